package engine

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// newRedaction returns the recorder's Redact hook, or nil if no pod gets the user's values.
func newRedaction(sets []*userobjects.Set, namespace string) func(recording.Record) {
	if !slices.ContainsFunc(sets, (*userobjects.Set).RunsRealImages) {
		return nil
	}
	redact := userobjects.NewRedactor(sets, namespace)
	return func(f recording.Record) {
		switch call := f.APICall; {
		case f.Object != nil:
			f.Object.Body = redact.Body(f.Object.Resource, f.Object.Body)
		case call != nil:
			call.Body, call.FailureStatus = redact.Body(call.Resource, call.Body), redact.Body("", call.FailureStatus)
			call.Error = redact.Text(call.Error)
		case f.Log != nil:
			f.Log.Line = redact.Text(f.Log.Line)
		case f.Step != nil:
			f.Step.Error = redact.Text(f.Step.Error)
		case f.Fault != nil:
			f.Fault.Detail = redact.Text(f.Fault.Detail)
		case f.Traffic != nil:
			for i, failure := range f.Traffic.Failures {
				f.Traffic.Failures[i].FirstError = redact.Text(failure.FirstError)
			}
		}
	}
}
