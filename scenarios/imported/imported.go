// Package imported has the answer keys of evidence that others took: a controller's log,
// gauges of istiod. Such evidence is thin, so a key claims what holds however it went between
// the lines, and lists the rest as not asked.
package imported

import (
	"context"
	"errors"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// NotAsked begins the notes of what evidence cannot answer.
const NotAsked = "not asked: "

func notAsked(what, why string) string { return NotAsked + what + " (" + why + ")" }

// past is what scenarios share that have happened, and that nobody plays.
type past struct{}

var errPast = errors.New("what was imported cannot be played")

func (past) Needs(any) cluster.Capabilities                   { return cluster.Existing.Offers }
func (past) Components(cluster.Capabilities) []string         { return nil }
func (past) Check(any, map[string]string) error               { return errPast }
func (past) Script(context.Context, any, *driver.Stage) error { return errPast }
func (past) Expected(any) time.Duration                       { return 0 }

// sampled defines the series of the samples of its name.
func sampled(name, unit, doc string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Doc: doc, Sample: &series.FromSample{Series: name}}
}
