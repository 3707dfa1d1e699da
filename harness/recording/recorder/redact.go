package recorder

import (
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/redact"
)

// RedactWith returns a value for Config.Redact that passes each text and object of a record through r.
func RedactWith(r *redact.Redactor) func(recording.Record) {
	return func(f recording.Record) {
		switch call := f.APICall; {
		case f.Object != nil:
			f.Object.Body = r.Body(f.Object.Resource, f.Object.Body)
		case call != nil:
			call.Body, call.FailureStatus = r.Body(call.Resource, call.Body), r.Body("", call.FailureStatus)
			call.Error = r.Text(call.Error)
		case f.Log != nil:
			f.Log.Line = r.Text(f.Log.Line)
		case f.Step != nil:
			f.Step.Error = r.Text(f.Step.Error)
		case f.Fault != nil:
			f.Fault.Detail = r.Text(f.Fault.Detail)
		case f.Traffic != nil:
			for i, failure := range f.Traffic.Failures {
				f.Traffic.Failures[i].FirstError = r.Text(failure.FirstError)
			}
		}
	}
}
