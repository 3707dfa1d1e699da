package states

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// controllerComponent is the component of the controller's log.
const controllerComponent = "argo-rollouts"

// testedComponents are the failed parts of a run whose controller has exited.
var testedComponents = []string{controllerComponent, "kube-controller-manager"}

// A stepReader splits the records of a repeatable run into steps.
type stepReader struct {
	*Replay
	steps []*recordedStep
	// open is the step in progress, if any.
	open  *recordedStep
	calls Fields
	// outside holds the requests that no step has. A legacy run has counted them all at its end.
	outside recordedStep
	// failure is as in Run. isLost is set once the recording cannot be trusted.
	failure          string
	isLost, isLegacy bool
}

type recordedStep struct {
	move          recording.Move
	begin, end    time.Duration
	before, after Snapshot
	calls         Fields
	requests      map[string]int
	outcome       string
	// panic is the first line of a panic, and events lists the reasons of the events.
	panic  string
	events []string
	// versions lists the objects as they were written during the step.
	versions []*Object
}

func readSteps(recorded io.Reader) (*stepReader, error) {
	r, err := recording.NewReader(recorded)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	p := &stepReader{Replay: NewReplay(r.Header, Repeatable), calls: Fields{}}
	for {
		record, err := r.Next()
		if errors.Is(err, io.EOF) {
			return p, nil
		} else if err != nil {
			return nil, err
		}
		if !p.isLost {
			p.addRecord(record)
		}
	}
}

func (p *stepReader) addRecord(record recording.Record) {
	switch {
	case record.Object != nil:
		p.addObject(p.Add(record))
	case record.Step != nil && record.Step.Phase == "begin":
		p.beginStep(record)
	case record.Step != nil && p.open != nil:
		p.endStep(record.ReceivedAt(), record.Step.Error)
	case record.Log != nil && record.Log.Component == controllerComponent && p.open != nil:
		p.open.addLogLine(record.Log.Line)
	case record.Log != nil && record.Log.Component == recording.EndpointComponent:
		call, arguments, _ := strings.Cut(record.Log.Line, " ")
		p.calls[call] = arguments
	case record.Sample != nil && record.Sample.Series == recording.ControllerRequestsMetric:
		cmp.Or(p.open, &p.outside).addRequests(record.Sample)
	case record.Gap != nil && len(p.steps) == 0 && record.Gap.Resource != recording.ResourcePods:
		// The watch of a CRD that another run has just installed can expire at once. It lists the objects again.
	case record.Gap != nil && !record.Gap.Lossless:
		p.failure, p.isLost = "the recording lost changes of "+record.Gap.Resource, true
	case record.Fault != nil:
		p.addFault(record.Fault)
	}
}

// addFault ends the run. The step that the fault has interrupted has been recorded as ended.
func (p *stepReader) addFault(fault *recording.RunFailure) {
	p.isLost = true
	last := len(p.steps) - 1
	switch {
	case !slices.Contains(testedComponents, fault.FailedPart):
		p.failure, p.steps = fault.FailedPart+" failed: "+fault.Detail, p.steps[:max(last, 0)]
	case last < 0:
		p.steps = []*recordedStep{{move: recording.Move{Number: 1, Kind: recording.MoveCreate, Phrase: "create"},
			outcome: recording.ControllerExited}}
	default:
		p.steps[last].outcome = recording.ControllerExited
	}
}

func (p *stepReader) beginStep(record recording.Record) {
	p.open = &recordedStep{begin: record.ReceivedAt(), before: p.Snapshot()}
	if move := record.Step.Move; move != nil {
		p.open.move, p.calls = *move, Fields{}
		maps.Copy(p.calls, move.Calls)
		return
	}
	p.isLegacy = true
	p.open.move = parseLegacyMove(record.Step.Name)
	if last := len(p.steps) - 1; last >= 0 {
		previous := p.steps[last]
		p.open.move.StartsFailing = previous.outcome == recording.ControllerFails ||
			previous.outcome == recording.MoveSkipped && previous.move.StartsFailing
	}
}

func (p *stepReader) endStep(at time.Duration, outcome string) {
	s := p.open
	s.end, s.after, s.calls, s.outcome = at, p.Snapshot(), maps.Clone(p.calls), outcome
	if s.panic != "" {
		s.outcome = recording.ControllerPanics
	}
	p.steps, p.open = append(p.steps, s), nil
	p.isLost = p.isLegacy && recording.LeavesNoState(s.outcome)
}

// addObject notes a write. A workload that was frozen when the step began starts it as it is thawed.
func (p *stepReader) addObject(o *Object) {
	if p.open == nil {
		return
	}
	id := idOf(o.Object)
	if start := p.open.before[id]; start != nil && start.isFrozen() {
		p.open.before[id] = o
		return
	}
	p.open.versions = append(p.open.versions, o)
}

func (o *Object) isFrozen() bool {
	return bytes.Contains(o.Body, []byte(`"`+recording.RestoreFinalizer+`"`))
}

func (s *recordedStep) addRequests(sample *recording.Sample) {
	if s.requests == nil {
		s.requests = map[string]int{}
	}
	request := createdKind.ReplaceAllString(sample.Labels[recording.RequestLabel], "Create objects")
	s.requests[request] += int(sample.Value)
}

// createdKind is not compared, because the controller's metric lacks it for a request in protobuf, as from v1.9.
var createdKind = regexp.MustCompile(`^Create \S*`)

// addLogLine notes an event or a panic. Events are read from the log, because client-go drops all but
// the first 25 of an object.
func (s *recordedStep) addLogLine(line string) {
	const recovered = "Recovered from panic: " // utils/controller/controller.go (v1.10.1)
	if text, isCrash := strings.CutPrefix(line, "panic: "); isCrash {
		s.panic = cmp.Or(s.panic, text)
	}
	if !strings.Contains(line, `"event_reason"`) && !strings.Contains(line, recovered) {
		return
	}
	var entry struct {
		Reason  string `json:"event_reason"`
		Message string `json:"msg"`
	}
	_ = json.Unmarshal([]byte(line), &entry) // a truncated line has neither
	if text, isPanic := strings.CutPrefix(entry.Message, recovered); isPanic {
		s.panic, _, _ = strings.Cut(text, "\n")
	} else if entry.Reason != "" {
		s.events = append(s.events, entry.Reason)
	}
}

// ReadCheckpoints returns the state before each step of a repeatable run. A legacy run has none.
func ReadCheckpoints(recorded io.Reader) ([]recording.Checkpoint, error) {
	p, err := readSteps(recorded)
	if err != nil || p.isLegacy {
		return nil, err
	}
	return lists.Map(p.steps, func(s *recordedStep) recording.Checkpoint {
		out := recording.Checkpoint{Move: s.move, At: p.start.Add(s.begin), Outcome: s.outcome}
		for _, id := range KeysOf(s.before) {
			out.Objects = append(out.Objects, *s.before[id].Object)
			out.Namespace = cmp.Or(out.Namespace, s.before[id].Namespace)
		}
		return out
	}), nil
}

// parseLegacyMove reads a move from the name of its step, such as "9: abort" or "9: proceed (ready 1)". Only the
// recordings of earlier releases need that.
func parseLegacyMove(stepName string) (out recording.Move) {
	number, phrase, _ := strings.Cut(stepName, ": ")
	if made, ok := strings.CutPrefix(phrase, "proceed ("); ok {
		phrase = strings.TrimSuffix(made, ")")
	}
	out.Number, _ = strconv.Atoi(number)
	out.Phrase = phrase
	kind, operand, _ := strings.Cut(phrase, " ")
	out.Kind = recording.MoveKind(kind)
	for _, long := range []recording.MoveKind{recording.MovePromoteFull, recording.MoveRollBack} {
		if strings.HasPrefix(phrase, string(long)) {
			out.Kind = long
		}
	}
	if out.Kind == recording.MoveWait {
		out.Wait, _ = time.ParseDuration(operand)
	}
	return out
}
