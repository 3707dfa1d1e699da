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
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// SkippedClaimNotePrefix starts each note about a claim that the imported data cannot verify.
const SkippedClaimNotePrefix = "skipped checks: "

func skippedNote(what, why string) string { return SkippedClaimNotePrefix + what + " (" + why + ")" }

var errNotRunnable = errors.New("an imported recording can be evaluated, but not run as a drill")

// define completes the definition of an imported scenario, which can be evaluated but not run.
func define[P any](d scenario.Definition[*P]) scenario.Definition[*P] {
	d.Defaults = func() *P { return new(P) }
	d.RequiredCapabilities = scenario.ConstantFunc[*P](cluster.ExistingClusterDescription.Capabilities)
	d.Check = func(*P, map[string]string) error { return errNotRunnable }
	d.Script = func(*P, context.Context, *driver.Driver) error { return errNotRunnable }
	d.ExpectedDuration = scenario.ConstantFunc[*P](time.Duration(0))
	return d
}

// sampled defines a time series whose points are the recorded metric samples with the same name.
func sampled(name, unit, doc string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Description: doc, Sample: &series.FromSample{MetricName: name}}
}
