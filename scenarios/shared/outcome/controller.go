package outcome

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// controllerComponent is the recording.Log.Component of the Argo Rollouts controller.
const controllerComponent = "argo-rollouts"

// Names of the series that are read from the controller's log.
const (
	seriesLogLines        = "controller.lines"
	seriesRecoveredPanics = "controller.recovered-panics"
	seriesCrashes         = "controller.crashes"
	seriesErrors          = "controller.errors"
)

// restOfMessage captures the rest of the first line of a quoted log message.
const restOfMessage = `((?:[^"\\]|\\[^n])*)`

// The controller logs recovered panics and failed reconciles in processNextWorkItem
// (utils/controller/controller.go). The Go runtime prints the panics that end the process.
var (
	recoveredPanicPattern = regexp.MustCompile(`Recovered from panic: ` + restOfMessage)
	crashPattern          = regexp.MustCompile(`^(?:panic|fatal error): (.*)`)
	errorPattern          = regexp.MustCompile(`syncHandler error: ` + restOfMessage)
	anyLinePattern        = regexp.MustCompile(`^()`)
	numberPattern         = regexp.MustCompile(`[0-9]+`)
)

// expectedErrors are parts of the errors that are not loops: write conflicts, retries while pods
// start, shutdowns, and what other guards report (panics and invalid specs).
var expectedErrors = []string{"the object has been modified", "delaying ", "context canceled", "Recovered from Panic", "Invalid value: "}

// A loop is a failure that repeats minRepeats times over minLoopDuration. The controller's backoff
// doubles from 1 ms to 10 s, so a pause of more than maxRetryPause ends a loop.
const (
	minRepeats      = 10
	minLoopDuration = 5 * time.Second
	maxRetryPause   = 15 * time.Second
)

// loop tracks the latest unbroken sequence of one failure.
type loop struct {
	first, last time.Duration
	count       int
}

func (l *loop) add(at time.Duration) {
	if l.count == 0 || at-l.last > maxRetryPause {
		*l = loop{first: at}
	}
	l.last, l.count = at, l.count+1
}

func (l *loop) isEstablished() bool {
	return l.count >= minRepeats && l.last-l.first >= minLoopDuration
}

// PanicLoopDetector finds out during a run that the controller panics on every retry.
type PanicLoopDetector struct{ panics loop }

// Observe reads one log line. It returns an error once the panics have become a loop.
func (d *PanicLoopDetector) Observe(at time.Duration, line string) error {
	match := recoveredPanicPattern.FindStringSubmatch(line)
	if match == nil {
		return nil
	}
	d.panics.add(at)
	if !d.panics.isEstablished() {
		return nil
	}
	return fmt.Errorf("the controller keeps panicking: %s", unescape(match[1]))
}

// AddControllerGuards adds the guards on the log of the Argo Rollouts controller. They cover the whole
// recording. predicted may be nil. Call it after setting p.ComputeExtraSeries.
func AddControllerGuards(p *judge.Prediction, limits map[string]float64, predicted *Predicted) {
	AddControllerGuardsFrom("", p, limits, predicted)
}

// AddControllerGuardsFrom is AddControllerGuards for the log from the start of a step on.
func AddControllerGuardsFrom(firstStep string, p *judge.Prediction, limits map[string]float64, predicted *Predicted) {
	var panics, errorLoop *finding
	if predicted != nil {
		panics, errorLoop = &finding{}, &finding{}
		if predicted.Panic != "" {
			panics = &finding{value: 1, impact: "the controller panic: " + predicted.Panic}
		}
	}
	addGuard(p, judge.ControllerPanicGuard, limits, panics)
	addGuard(p, GuardErrorLoop, limits, errorLoop)
	fromLog := func(name, description string, match *regexp.Regexp) series.Definition {
		return series.Definition{Name: name, Description: description, Log: &series.FromLog{Component: controllerComponent, Match: match}}
	}
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		fromLog(seriesLogLines, "lines of the controller's log", anyLinePattern),
		fromLog(seriesRecoveredPanics, "panics that the controller recovered from", recoveredPanicPattern),
		fromLog(seriesCrashes, "panics that ended the controller", crashPattern),
		fromLog(seriesErrors, "failed reconciles", errorPattern))
	addSeries(p, func(set *series.Set) map[string]finding {
		in, isReached := set.ResolveWindow(series.Window{FirstStep: firstStep})
		skipped := finding{skipReason: "the controller's log was not recorded"}
		switch {
		case !isReached:
			skipped.skipReason = fmt.Sprintf("the run ended before the step %q", firstStep)
		case len(pointsOf(set, seriesLogLines)) > 0:
			return map[string]finding{judge.ControllerPanicGuard: findPanic(set, in.From),
				GuardErrorLoop: findErrorLoop(set, in.From)}
		}
		return map[string]finding{judge.ControllerPanicGuard: skipped, GuardErrorLoop: skipped}
	})
}

func findPanic(set *series.Set, from time.Duration) finding {
	what, panics := "crash with a panic", pointsFrom(set, seriesCrashes, from)
	if len(panics) == 0 {
		what, panics = "panic", pointsFrom(set, seriesRecoveredPanics, from)
	}
	if len(panics) == 0 {
		return finding{}
	}
	if len(panics) > 1 {
		what += fmt.Sprintf(" %d times", len(panics))
	}
	return finding{value: 1, since: panics[0].Time, source: panics[0].SourceRef,
		impact: fmt.Sprintf("the controller %s (%s)", what, unescape(panics[0].Value.Text))}
}

func findErrorLoop(set *series.Set, from time.Duration) (out finding) {
	loops := map[string]*loop{}
	for _, p := range pointsFrom(set, seriesErrors, from) {
		if slices.ContainsFunc(expectedErrors, func(part string) bool { return strings.Contains(p.Value.Text, part) }) {
			continue
		}
		key := numberPattern.ReplaceAllString(p.Value.Text, "")
		if loops[key] == nil {
			loops[key] = &loop{}
		}
		l := loops[key]
		l.add(p.Time)
		if l.isEstablished() && set.End-l.last <= maxRetryPause && !isDuringEndedFault(set, p.Time) {
			out = finding{value: 1, since: l.first, source: p.SourceRef,
				impact: fmt.Sprintf("the controller in an error loop (%d times: %s)", l.count, unescape(p.Value.Text))}
		}
	}
	return out
}

// faultLogDelay is how long after a fault's end the controller may still log an error that it caused.
const faultLogDelay = time.Second

// isDuringEndedFault reports whether a fault applied at the given time, and ended before the run did.
// A loop counts only if it outlasts such a fault.
func isDuringEndedFault(set *series.Set, at time.Duration) bool {
	return slices.ContainsFunc(set.InjectedFaults, func(f series.InjectedFault) bool {
		return f.End > 0 && f.Begin <= at && at <= f.End+faultLogDelay
	})
}

func unescape(message string) string { return strings.ReplaceAll(message, `\"`, `"`) }

// pointsOf returns the points of a series that this package defined.
func pointsOf(set *series.Set, name string) []series.Point {
	if s, err := set.Get(name); err == nil {
		return s.Points
	}
	return nil
}

func pointsFrom(set *series.Set, name string, from time.Duration) []series.Point {
	return lists.Filter(pointsOf(set, name), func(p series.Point) bool { return p.Time >= from })
}
