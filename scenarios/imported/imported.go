// Package imported evaluates data that was collected outside Reckon: an Argo Rollouts controller
// log or istiod's connection gauges. Such data is sparse, so the predictions claim only what must
// hold between data points and list the other claims as skipped.
package imported

import (
	"context"
	"errors"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// SkippedPrefix starts each note about a claim that the imported data cannot verify.
const SkippedPrefix = "not asked: "

func skippedNote(what, why string) string { return SkippedPrefix + what + " (" + why + ")" }

// baseScenario is embedded by the imported scenarios, which can be evaluated but not run.
type baseScenario struct{}

var errNotRunnable = errors.New("what was imported cannot be played")

func (baseScenario) Needs(any) cluster.Capabilities                    { return cluster.Existing.Capabilities }
func (baseScenario) Components(cluster.Capabilities) []string          { return nil }
func (baseScenario) Check(any, map[string]string) error                { return errNotRunnable }
func (baseScenario) Script(context.Context, any, *driver.Driver) error { return errNotRunnable }
func (baseScenario) ExpectedDuration(any) time.Duration                { return 0 }

// sampled defines a series from the samples of the same name.
func sampled(name, unit, doc string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Doc: doc, Sample: &series.FromSample{Series: name}}
}
