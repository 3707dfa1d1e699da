package chaos

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
)

// ResyncMove is the move that makes the controller reconcile the workload, as its periodic resync does.
const ResyncMove = "resync"

// ProxyMove may start an undisturbed script, to route the controller through the API proxy without a
// fault. It is not counted or compared as a move.
const ProxyMove = "clear faults"

// A Run is what a comparison needs from one recording.
type Run struct {
	Verdict judge.Verdict
	// Link is the run's HTML report, relative to the directory of the sweep's reports. The caller sets it.
	Link string
	// Writes lists the controller's writes during the moves.
	Writes []Write

	moves []move
	// lostResource names a compared resource whose watch lost events.
	lostResource string
}

// A move is a recorded move with the state that it led to.
type move struct {
	number int
	text   string
	// endsAtWeight is set if the script continues at a canary weight, before the move has finished.
	endsAtWeight bool
	// startsAtOnce is set if the script did not wait for the previous move to settle.
	startsAtOnce bool
	// state holds the objects just before the next move, or at the end of the script.
	state states.State
	// reconvergence is nil if the move was not measured.
	reconvergence *judge.Reconvergence
}

func (m move) isUnsettled() bool { return m.reconvergence != nil && m.reconvergence.Seconds == nil }

func (m move) seconds() *float64 {
	if m.reconvergence == nil {
		return nil
	}
	return m.reconvergence.Seconds
}

// Stored format: recordings describe a move only by the name of its step, such as "2: abort at once".
// parseMove reads these parts of the name, so they must not change.
const (
	storedUntil  = " until "
	storedAtOnce = " at once"
)

var storedMoveStep = regexp.MustCompile(`^(\d+):? (.+)$`)

// parseMove reads the name of a recorded step. It reports false if the step is not a move.
func parseMove(stepName string) (move, bool) {
	match := storedMoveStep.FindStringSubmatch(stepName)
	if match == nil {
		return move{}, false
	}
	number, _ := strconv.Atoi(match[1])
	text := match[2]
	return move{number: number, text: text,
		endsAtWeight: strings.Contains(text, storedUntil), startsAtOnce: strings.HasSuffix(text, storedAtOnce)}, true
}

// ReadRun reads a recording whose verdict is v.
func ReadRun(recorded io.Reader, v judge.Verdict) (Run, error) {
	r, err := recording.NewReader(recorded)
	if err != nil {
		return Run{}, err
	}
	defer r.Close()
	p := replay{Run: Run{Verdict: v}, objects: states.NewReplay(r.Header, states.Disturbed),
		byVersion: map[uint64]*states.Object{}}
	for {
		record, err := r.Next()
		switch {
		case errors.Is(err, io.EOF):
			return p.finish(), nil
		case err != nil:
			return Run{}, err
		case record.Object != nil:
			p.addObject(record)
		case record.Step != nil:
			p.addStep(record.Step)
		case record.ControllerWrite != nil && len(p.moves) > 0:
			p.requests = append(p.requests, request{*record.ControllerWrite, p.moves[len(p.moves)-1].number, p.newestAtMove})
		case record.Gap != nil && !record.Gap.Lossless && states.IsCompared(record.Gap.Resource):
			p.lostResource = record.Gap.Resource
		}
	}
}

// A replay collects the moves and writes of a recording.
type replay struct {
	Run
	objects   *states.Replay
	byVersion map[uint64]*states.Object
	// snapshots holds the objects after each move.
	snapshots    []states.Snapshot
	requests     []request
	skippedMoves int
	// newest is the highest resourceVersion so far, and newestAtMove its value when the move began.
	newest, newestAtMove uint64
}

func (p *replay) addObject(record recording.Record) {
	if o := p.objects.Add(record); o != nil {
		p.byVersion[o.ResourceVersion] = o
		p.newest = max(p.newest, o.ResourceVersion)
	}
}

// addStep updates the state after the current move at every step boundary, so that the last move
// includes the quiet period that ends a script.
func (p *replay) addStep(step *recording.StepEvent) {
	if len(p.moves) > 0 {
		p.snapshots[len(p.moves)-1] = p.objects.Snapshot()
	}
	m, isMove := parseMove(step.Name)
	if !isMove || step.Phase != "begin" {
		return
	}
	if m.number == 1 && m.text == ProxyMove {
		p.skippedMoves = 1
		return
	}
	m.number -= p.skippedMoves
	if len(p.moves) > 0 && p.moves[len(p.moves)-1].number == m.number { // a further step of the same move
		return
	}
	if i := slices.IndexFunc(p.Verdict.Reconvergence, func(r judge.Reconvergence) bool { return r.Move == step.Name }); i >= 0 {
		m.reconvergence = &p.Verdict.Reconvergence[i]
	}
	p.moves, p.snapshots, p.newestAtMove = append(p.moves, m), append(p.snapshots, nil), p.newest
}

func (p *replay) finish() Run {
	for i, snapshot := range p.snapshots {
		p.moves[i].state = p.objects.State(snapshot)
	}
	p.Writes = p.describeWrites()
	return p.Run
}

// unusableReason returns why nothing can be concluded from the run, or "".
func (r Run) unusableReason() string {
	switch {
	case r.Verdict.Outcome == judge.Invalid:
		return "the run is invalid: " + strings.Join(r.Verdict.Reasons, "; ")
	case r.lostResource != "":
		return "the recording lost changes of " + r.lostResource
	case len(r.moves) == 0:
		return "no move was recorded"
	}
	return ""
}

// CheckUndisturbed returns an error if the undisturbed runs cannot serve as a reference.
func CheckUndisturbed(runs []Run) error {
	if len(runs) == 0 {
		return errors.New("there is no undisturbed run to compare with")
	}
	for _, r := range runs {
		if why := r.unusableReason(); why != "" {
			return fmt.Errorf("the undisturbed run cannot be used, because %s", why)
		}
		if !slices.EqualFunc(r.moves, runs[0].moves, func(a, b move) bool { return a.text == b.text }) {
			return errors.New("the undisturbed runs did not make the same moves")
		}
		if last := r.moves[len(r.moves)-1]; last.isUnsettled() {
			return fmt.Errorf("the workload does not settle after %q even without a fault; choose a script that ends in a steady state", last.text)
		}
	}
	return nil
}
