package report

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/scorecard"
)

// describeApplication returns a sentence with the measurements of a user's application.
func describeApplication(a *judge.ApplicationResult) string {
	var start, stop []string
	add := func(to *[]string, format string, sec *float64) {
		if sec != nil {
			*to = append(*to, fmt.Sprintf(format, judge.FormatMeasured(*sec)))
		}
	}
	add(&start, "was ready after %s", a.ReadySec)
	add(&start, "answered after %s", a.AnsweredSec)
	if a.Hook != "" {
		stop = append(stop, map[judge.HookOutcome]string{judge.HookRan: "ran its preStop hook", judge.HookFailed: "failed its preStop hook"}[a.Hook])
	}
	served := map[bool]string{false: "served for %s", true: "served for at least %s"}[a.IsStillServing]
	if a.ServedAfterSignalSec != nil {
		served += " (" + judge.FormatMeasured(*a.ServedAfterSignalSec) + " after SIGTERM)"
	}
	add(&stop, served, a.ServedSec)
	if a.WasKilled {
		stop = append(stop, "was killed")
	} else if a.ExitCode != nil {
		stop = append(stop, fmt.Sprintf("exited with code %d", *a.ExitCode))
	}
	var out []string
	if len(start) > 0 {
		out = append(out, "A new pod "+joinWithAnd(start)+".")
	}
	if len(stop) > 0 {
		out = append(out, "A deleted pod "+joinWithAnd(stop)+".")
	}
	if len(out) == 0 {
		return "No start or stop of a pod was measured."
	}
	return strings.Join(out, " ")
}

// applicationRemarks returns the causes, the measurements and the caveats of a run of the user's own images.
func applicationRemarks(v judge.Verdict) (out []remark) {
	if v.Application == nil || isUnusable(v) {
		return nil
	}
	for _, c := range v.Application.Causes {
		if c.Failed > 0 {
			out = append(out, remark{"Problem",
				fmt.Sprintf("%s That lost %s.", c.Sentence, count(int(c.Failed), "request"))})
		} else {
			out = append(out, remark{"Warning", c.Sentence})
		}
		out = append(out, remark{"Fix", c.Fix + "."})
	}
	out = append(out, remark{"Measured", describeApplication(v.Application)})
	for _, text := range v.Application.Caveats {
		out = append(out, remark{"Note", text + "."})
	}
	return out
}

const (
	labelRealImages = "real images"
	noRealAnswer    = "no run of your images got an answer"
	settingsIntro   = "To use the measured times in check and in simulated runs, add these entries to .reckon.yaml:"
)

// missingRealAnswer returns why a test of the user's own images cannot pass, or "".
func (v scorecardView) missingRealAnswer() string {
	switch {
	case v.HasUnstartedChange:
		return "the changed application did not start, although the old one did"
	case v.HasNoRealAnswer:
		return noRealAnswer
	}
	return ""
}

// podsNotes says in words which pods answered a question.
var podsNotes = map[scorecard.Pods]string{scorecard.RealPods: "Answered with real images.", scorecard.SimulatedPods: "Answered with simulated pods."}

// settingsLines returns the part of a settings file that states what was measured, or nil.
func (v scorecardView) settingsLines() (out []string) {
	for _, row := range v.Rows {
		if row.Assume != "" {
			out = append(out, "  - "+row.Assume)
		}
	}
	if len(out) == 0 {
		return nil
	}
	return append([]string{"assume:"}, out...)
}
