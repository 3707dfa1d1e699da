package infer

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// RecordingSource opens the recording of a namespace. It must support being called more than once.
type Tape func() (io.ReadCloser, error)

// each yields every record of the recording and returns the recording's duration.
func (t Tape) each(yield func(*recording.Fact) error) (time.Duration, error) {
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
type received struct {
	at time.Duration
	recording.Object
}

// Read infers the script of the named Rollout from a recording.
func Read(tape Tape, base time.Time, namespace, name, version string) (*Story, error) {
	var all []received
	end, err := tape.each(func(f *recording.Fact) error {
		if f.Object != nil {
			all = append(all, received{f.At(), *f.Object})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(all, func(a, b received) int { return cmp.Compare(a.RV, b.RV) })
	r := NewReader(namespace, name)
	others := slices.DeleteFunc(slices.Clone(all), func(o received) bool { return o.Resource == runner.Pods })
	for _, o := range others {
		if err := r.See(o.at, o.Object); err != nil {
			return nil, err
		}
	}
	s, err := r.Story(version, base, end)
	if err == nil {
		s.place(others)
		s.podOwners, s.Params.Found.NoPods = findPodOwners(r, all, s.Acts[0].RV)
	}
	return s, err
}

// alignMoveTimes moves each move's start before the receipt of anything that it may have caused.
// This is needed because watches on different resources race with each other.
func (s *Story) place(all []received) {
	for i := range s.Acts {
		a := &s.Acts[i]
		from, _ := slices.BinarySearchFunc(all, a.RV, func(o received, rv uint64) int { return cmp.Compare(o.RV, rv) })
		for _, o := range all[from:] {
			a.At = min(a.At, o.at)
		}
		for _, o := range all[:from] {
			if o.at >= a.At {
				s.late = append(s.late, recording.Gap{
					Resource: o.Resource, FromNS: int64(a.At - 1), ToNS: int64(o.at), Lossless: true, Reason: "what came before a move was received after it",
				})
			}
		}
	}
}

// Copy writes the records that keep accepts to w and closes it. It merges in others, which must be
// sorted by time.
func (t Tape) Copy(w *recording.Writer, others []recording.Fact, keep func(*recording.Fact) (bool, error)) error {
	end, err := t.each(func(f *recording.Fact) error {
		for ; len(others) > 0 && others[0].T <= f.T; others = others[1:] {
			if err := w.Append(others[0]); err != nil {
				return err
			}
		}
		wanted, err := keep(f)
		if err != nil || !wanted {
			return err
		}
		return w.Append(*f)
	})
	for _, f := range others {
		err = errors.Join(err, w.Append(f))
	}
	return errors.Join(err, w.Close(int64(end)))
}

// Write copies the records that concern the Rollout to w, and adds a script step for each move.
func (s *Story) Write(tape Tape, namespace, name string, w *recording.Writer) error {
	workload := ""
	if d := s.Params.Subject.Deployment(); d != nil {
		workload = d.Name
	}
	mine := NewReader(namespace, name)
	return tape.Copy(w, s.steps(), func(f *recording.Fact) (bool, error) {
		switch {
		case f.Step != nil:
			return false, nil
		case f.Object == nil:
			return true, nil
		case f.Object.Resource == runner.Pods:
			return f.Object.Namespace == namespace && slices.Contains(s.podOwners, owner(f.Object.Body, "ReplicaSet")), nil
		case !mine.Mine(*f.Object) || f.Object.Resource == workloads && f.Object.Name != workload:
			return false, nil
		}
		return true, nil
	})
}

// steps returns the step records that running the script would have produced, and the gaps for late
// states.
func (s *Story) steps() []recording.Fact {
	var out []recording.Fact
	step := func(name string, from, to time.Duration) {
		out = append(out, recording.Fact{T: int64(from), Step: &recording.Step{Name: name, Phase: "begin"}}, recording.Fact{T: int64(to), Step: &recording.Step{Name: name, Phase: "end"}})
	}
	for i, title := range s.Params.Script.Titles() {
		end := s.End
		if i+1 < len(s.Acts) {
			end = s.Acts[i+1].At - 1
		}
		step(title, s.Acts[i].At-1, max(end, s.Acts[i].At-1))
	}
	step(runner.StepRest, s.End, s.End)
	step(runner.StepQuiet, s.End, s.End)
	for i := range s.late {
		out = append(out, recording.Fact{T: s.late[i].ToNS, Gap: &s.late[i]})
	}
	slices.SortStableFunc(out, func(a, b recording.Fact) int { return cmp.Compare(a.T, b.T) })
	return out
}
