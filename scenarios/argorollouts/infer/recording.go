package infer

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// RecordingSource opens the recording of a namespace. It must support being called more than once.
type RecordingSource func() (io.ReadCloser, error)

// each yields every record of the recording and returns the recording's duration.
func (t RecordingSource) each(yield func(*recording.Record) error) (time.Duration, error) {
	f, err := t()
	if err != nil {
		return 0, err
	}
	defer f.Close()
	r, err := recording.NewReader(f)
	if err != nil {
		return 0, err
	}
	defer r.Close()
	for {
		f, err := r.Next()
		if errors.Is(err, io.EOF) {
			return time.Duration(r.Trailer().EndNS), nil
		}
		if err == nil {
			err = yield(&f)
		}
		if err != nil {
			return 0, err
		}
	}
}

// receivedObject is an object state with the time at which it was received.
type receivedObject struct {
	at time.Duration
	recording.Object
}

// InferFromRecording infers the script of the named Rollout from a recording.
func InferFromRecording(source RecordingSource, base time.Time, namespace, name, version string) (*InferredScript, error) {
	var all []receivedObject
	var fault *recording.Record // the first injected fault
	end, err := source.each(func(f *recording.Record) error {
		if f.Object != nil {
			all = append(all, receivedObject{f.ReceivedAt(), *f.Object})
		} else if f.Injection != nil && fault == nil {
			fault = new(*f)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b receivedObject) int { return cmp.Compare(a.ResourceVersion, b.ResourceVersion) })
	r := NewMoveDetector(namespace, name)
	others := slices.DeleteFunc(slices.Clone(all), func(o receivedObject) bool { return o.Resource == recording.ResourcePods })
	for _, o := range others {
		if fault != nil && o.at >= fault.ReceivedAt() {
			break
		}
		if err := r.Observe(o.at, o.Object); err != nil {
			return nil, err
		}
	}
	if fault != nil {
		if err := r.stopAtFault(fault.ReceivedAt(), fault.Injection.Text, all); err != nil {
			return nil, err
		}
	}
	s, err := r.InferScript(version, base, end)
	if err == nil {
		s.alignMoveTimes(others)
		s.podOwners, s.Params.LiveRollout.NoPodsReason = findPodOwners(r, all, s.Moves[0].ResourceVersion)
	}
	return s, err
}

// stopAtFault ends detection at a fault that a drill injected, which is named by its move. A script
// needs a move at which its guards start, so the fault becomes that move if there is no earlier one.
func (r *MoveDetector) stopAtFault(at time.Duration, name string, all []receivedObject) error {
	if r.stopReason != "" {
		return nil
	}
	if len(r.moves) == 0 {
		move, err := rolloutscript.Grammar.Parse(name)
		if err != nil {
			return fmt.Errorf("the injected fault %q: %w", name, err)
		}
		first := ObservedMove{Move: move, ObservedAt: at - 1, before: r.now.clone()}
		for _, o := range all {
			if o.at >= at {
				break
			}
			first.ResourceVersion = o.ResourceVersion + 1
		}
		r.moves = append(r.moves, first)
	}
	r.stop(at, "the model does not cover the move %q", name)
	return nil
}

// alignMoveTimes backdates each move so that it precedes every object change that it may have caused.
// Watches on different resources race with each other, so an effect can be received before its cause.
func (s *InferredScript) alignMoveTimes(all []receivedObject) {
	for i := range s.Moves {
		a := &s.Moves[i]
		from, _ := slices.BinarySearchFunc(all, a.ResourceVersion,
			func(o receivedObject, rv uint64) int { return cmp.Compare(o.ResourceVersion, rv) })
		for _, o := range all[from:] {
			a.ObservedAt = min(a.ObservedAt, o.at)
		}
		for _, o := range all[:from] {
			if o.at >= a.ObservedAt {
				s.late = append(s.late, recording.Gap{
					Resource: o.Resource, FromNS: int64(a.ObservedAt - 1), ToNS: int64(o.at), Lossless: true,
					Reason: "a change that preceded a move was received after the move",
				})
			}
		}
	}
}

// CopyFiltered copies the records for which keep returns true to w, and closes w. It also inserts the
// records in others, which must be sorted by time.
func (t RecordingSource) CopyFiltered(w *recording.Writer, others []recording.Record, keep func(*recording.Record) (bool, error)) error {
	end, err := t.each(func(f *recording.Record) error {
		for ; len(others) > 0 && others[0].ReceivedNS <= f.ReceivedNS; others = others[1:] {
			if err := w.Append(others[0]); err != nil {
				return err
			}
		}
		kept, err := keep(f)
		if err != nil || !kept {
			return err
		}
		return w.Append(*f)
	})
	for _, f := range others {
		err = errors.Join(err, w.Append(f))
	}
	return errors.Join(err, w.Close(int64(end)))
}

// WriteRecording copies the records that concern the Rollout to w, and adds a script step for each move.
func (s *InferredScript) WriteRecording(source RecordingSource, namespace, name string, w *recording.Writer) error {
	workload := ""
	if d := s.Params.UserRollout.Deployment(); d != nil {
		workload = d.Name
	}
	mine := NewMoveDetector(namespace, name)
	return source.CopyFiltered(w, s.steps(), func(f *recording.Record) (bool, error) {
		switch {
		case f.Step != nil:
			return false, nil
		case f.Object == nil:
			return true, nil
		case f.Object.Resource == recording.ResourceIngresses || f.Object.Resource == series.EndpointSlices:
			return f.Object.Namespace == namespace, nil
		case f.Object.Resource == recording.ResourcePods:
			return f.Object.Namespace == namespace && slices.Contains(s.podOwners, owner(f.Object.Body, "ReplicaSet")), nil
		}
		return mine.isRelevant(*f.Object) && (f.Object.Resource != workloads || f.Object.Name == workload), nil
	})
}

// steps returns the records to add to the recording: the start and end of each script step, and a gap
// marker for each object state that was received out of order.
func (s *InferredScript) steps() []recording.Record {
	var out []recording.Record
	for i, phase := range s.Params.Script.Phases(s.Params.Steps) {
		start, end := s.Moves[i].ObservedAt-1, s.CoveredUntil
		if i+1 < len(s.Moves) {
			end = s.Moves[i+1].ObservedAt - 1
		}
		out = append(out, runner.StepRecords(phase.Title, start, max(start, end))...)
	}
	out = slices.Concat(out, runner.StepRecords(runner.StepWaitUntilIdle, s.CoveredUntil, s.CoveredUntil),
		runner.StepRecords(runner.StepQuietPeriod, s.CoveredUntil, s.CoveredUntil))
	for i := range s.late {
		out = append(out, recording.Record{ReceivedNS: s.late[i].ToNS, Gap: &s.late[i]})
	}
	slices.SortStableFunc(out, func(a, b recording.Record) int { return cmp.Compare(a.ReceivedNS, b.ReceivedNS) })
	return out
}
