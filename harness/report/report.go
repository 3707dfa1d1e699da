// Package report renders verdicts, comparisons, gate decisions and check findings as terminal text,
// JSON, JUnit, SARIF, Markdown and HTML. It only writes to an io.Writer and uses no clock, network
// or cluster, so the same input always gives the same bytes.
package report

import (
	"fmt"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/text"
)

// RunData holds everything that a report shows about one run. Text and Markdown reports need only
// Verdict and ChangedParams. If SeriesSet is nil, the HTML page has no timeline.
type RunData struct {
	Header  recording.Header
	Verdict judge.Verdict
	// ChangedParams lists the parameters that differ from their defaults and from the manifest, as NAME=VALUE.
	ChangedParams []string
	Prediction    judge.Prediction
	SeriesSet     *series.Set
	// SparklinePath caches the SVG path of the run's miniature chart, so that the caller can free
	// the much larger SeriesSet.
	SparklinePath string
	// DecisiveParams returns the parameters for which another value would change whether a safety
	// limit is exceeded. It is slow, and may be nil.
	DecisiveParams func() []judge.DecisiveParam
}

// guardExplanations returns sentences for each safety limit, keyed by its ID, that name the
// parameter changes that would reverse its result.
func (r RunData) guardExplanations() map[string][]string {
	out := map[string][]string{}
	if r.DecisiveParams == nil {
		return out
	}
	for _, g := range r.Verdict.Guards {
		for _, t := range r.DecisiveParams() {
			if t.Guard == g.ID {
				out[g.ID] = append(out[g.ID], t.Describe(g.Unit))
			}
		}
	}
	return out
}

// number formats a value without needless digits.
func number(v float64) string { return series.Number(v).String() }

// formatSeconds formats seconds, which the judge has already rounded to milliseconds.
func formatSeconds(s float64) string { return text.Decimal(s) + " s" }

// count is like plural.Count, but groups thousands: "1,200 claims".
func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return groupThousands(int64(n)) + " " + plural.Of(noun)
}

// groupThousands formats an integer with commas between thousands.
func groupThousands(n int64) string {
	s := strconv.FormatInt(n, 10)
	for i := len(s) - 3; i > 0 && s[i-1] != '-'; i -= 3 {
		s = s[:i] + "," + s[i:]
	}
	return s
}

func versions(v judge.Verdict) []string { return recording.DescribeComponents(v.Components) }

// sourceEdits lists the source changes made before building, so that the reader knows that the
// verdict is not about the released binary.
func sourceEdits(v judge.Verdict) []string {
	var out []string
	for _, c := range v.Components {
		for _, e := range c.Edits {
			out = append(out, c.Name+": "+e)
		}
	}
	return out
}

// fidelity describes which parts of the test cluster were real and which were simulated. Every
// report must include it, so that readers know what the result covers.
func fidelity(v judge.Verdict) string {
	switch {
	case v.Cluster.Fidelity == "":
		return v.Cluster.Provider + ": the recording does not say which parts were simulated"
	case v.Cluster.Provider == "":
		return v.Cluster.Fidelity
	}
	return v.Cluster.Provider + ": " + v.Cluster.Fidelity
}

// runName returns the cell's name with the repetition number.
func runName(v judge.Verdict) string {
	return fmt.Sprintf("%s, repetition %d", v.Cell, v.Repetition)
}

// formatObjectRefs lists object versions without duplicates. A resource that had no objects yet is
// described as such.
func formatObjectRefs(refs ...string) string {
	var out []string
	for ref := range strings.SplitSeq(strings.Join(refs, ", "), ", ") {
		if resource, none := strings.CutPrefix(ref, "no "); none {
			ref = "no " + resource + " object yet"
		}
		out = append(out, ref)
	}
	return strings.Join(lists.Unique(out), ", ")
}

// Verdicts returns the verdict of each run.
func Verdicts(runs []RunData) []judge.Verdict {
	return lists.Map(runs, func(r RunData) judge.Verdict { return r.Verdict })
}

// evidence is the result of one check in a run, with the data that supports it. It unifies
// judge.ClaimResult (a prediction) and judge.GuardResult (a safety limit).
type evidence struct {
	kind, id, title, sentence, why string
	status                         judge.Status
	atSec                          *float64
	objects, basis                 []string
	samples                        int
}

// evidenceOf returns the results of a verdict's claims, followed by those of its guards.
func evidenceOf(v judge.Verdict) []evidence {
	var out []evidence
	for _, c := range v.Claims {
		out = append(out, evidence{"claim", c.ID, c.Name(), c.Sentence, c.Why, c.Status, c.AtSec, c.Objects, c.Basis, c.Samples})
	}
	for _, g := range v.Guards {
		out = append(out, evidence{"guard", g.ID, g.Name(), g.Sentence, g.Why, g.Status, g.AtSec, g.Objects, g.Basis, g.Samples})
	}
	return out
}
