package report

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"html/template"
	"io"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

//go:embed *.tmpl *.css *.js
var assets embed.FS

// pageTemplates parses the HTML templates on first use, because most commands write no HTML.
var pageTemplates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"count": count, "value": FormatValue, "optional": FormatOptional, "secs": FormatDuration,
		"claimValue": judge.FormatClaimValue, "visible": Sanitize,
		"soft": withSoftBreaks, "seenIn": formatObjectRefs, "unbroken": isShortNumber,
		"css": readAsset[template.CSS], "script": readAsset[template.JS],
	}).ParseFS(assets, "*.tmpl"))
})

// readAsset returns an embedded style sheet or script. It is part of the binary, so templates can
// include it without escaping.
func readAsset[T template.CSS | template.JS](name string) (T, error) {
	text, err := assets.ReadFile(name)
	return T(text), err
}

// writePage executes an HTML template into a buffer and then copies it to w, so that a template
// error leaves no partial page. subject names the page in the error.
func writePage(w io.Writer, name, subject string, data any) error {
	var b bytes.Buffer
	if err := pageTemplates().ExecuteTemplate(&b, name, data); err != nil {
		return fmt.Errorf("rendering the %s: %w", subject, err)
	}
	_, err := b.WriteTo(w)
	return err
}

// WriteRunHTML writes a run's report as a self-contained page that works offline and without
// JavaScript. It fails if w fails or the chart uses an undefined series, which is a bug.
func WriteRunHTML(w io.Writer, r RunData) error {
	c, err := newChart(r)
	if err != nil {
		return err
	}
	return writePage(w, "report.html.tmpl", "report", newView(r, c))
}

// pageView is the template data for a run's page.
type pageView struct {
	Title                          string
	Badges                         []badge
	Fidelity                       string
	Sentence, PredictionSentence   string
	Reasons, Notes                 []string
	MatchedClaims, OtherClaims     []claimView
	ParamGroups                    []paramGroup
	Verdict                        judge.Verdict
	Versions, SourceEdits          []string
	RecordingSize, Started         string
	ClaimsHeld, GuardsHeld         string
	Claims                         []claimView
	Guards                         []guardView
	Chart                          *chart
	Tables                         []judge.Table
	SummaryTables                  []judge.Table
	TrafficTables, Details         []judge.Table
	Routing                        *routingView
	WeightMismatches               *judge.Table
	KeyFigures, Reconvergence      []judge.Table
	Substitutions, RoutineChanges  *judge.Table
	Unexplained                    []bool
	Binaries                       []binaryView
	ClusterProperties, Params, Run []pair
	ChangedParams                  string
}

// badge is one result label in the headline.
type badge struct{ Label, Class, Glyph string }

// newBadge returns a badge with the symbol and colour of a run result.
func newBadge(label string, tone Word) badge {
	switch tone {
	case WordSafe, WordCompleted:
		return badge{label, "good", glyph(judge.StatusHeld)}
	case WordUnsafe:
		return badge{label, "bad", glyph(judge.StatusBroken)}
	case WordInvalid:
		return badge{label, "invalid", "?"}
	}
	return badge{label, "inconclusive", "?"}
}

// badges returns the badge of a run's result, and a second one if the prediction was wrong.
func badges(h Headline) []badge {
	out := []badge{newBadge(string(h.Word), h.Word)}
	if h.Mispredicted {
		out = append(out, newBadge(mispredictedLabel, WordUnsafe))
	}
	return out
}

// Badges returns the lead's label for the templates.
func (l lead) Badges() []badge { return []badge{newBadge(l.Label, l.Tone)} }

type claimView struct {
	judge.ClaimResult
	ElementID, Label, Class, Glyph, At string
}

type guardView struct {
	judge.GuardResult
	ElementID, Label, Class, Glyph, At string
	Description                        string
	Explanations                       []string
	Bullet                             bullet
}

// bullet is a bullet graph of a safety metric: its worst observed value, its limit and its
// predicted value. Each is a percentage of the graph's width; -1 is not drawn.
type bullet struct{ Worst, Limit, Expected float64 }

// binaryView is one row in the table of the programs that a run used.
type binaryView struct{ Component, Version, Source, Binary, Digest string }

// binariesOf returns one row for each binary, and a placeholder row for a component without any.
func binariesOf(v judge.Verdict) []binaryView {
	var out []binaryView
	for _, c := range v.Components {
		digests := pairs(c.Digests)
		if len(digests) == 0 {
			digests = []pair{{"-", "-"}}
		}
		for _, d := range digests {
			out = append(out, binaryView{c.Name, c.Version, c.Source, d.Name, d.Value})
		}
	}
	return out
}

type pair struct{ Name, Value string }

func newView(r RunData, c *chart) pageView {
	v, h := r.Verdict, HeadlineOf(r.Verdict)
	out := pageView{
		Title: h.Label() + " " + h.Sentence, Badges: badges(h), Sentence: h.Sentence, PredictionSentence: PredictionSentence(v),
		Notes: pageNotes(v), Fidelity: fidelity(v), Verdict: v, Versions: versions(v), SourceEdits: sourceEdits(v),
		RecordingSize: count(int(v.RecordCount), "record") + " in " + FormatDuration(v.DurationSec),
		Chart:         c, Tables: r.Prediction.Tables, KeyFigures: keyFigureTables(v), Reconvergence: reconvergenceTables(v),
		ClusterProperties: pairs(v.Cluster.Properties), Run: runPairs(r),
		ChangedParams: strings.Join(lists.Map(r.ChangedParams, paramName), ", "), Binaries: binariesOf(v),
	}
	if !r.Header.StartTime.IsZero() {
		out.Started = r.Header.StartTime.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	out.Substitutions, out.RoutineChanges = substitutionTables(v.Substitutions)
	out.Params, out.ParamGroups = paramTables(r.Header.Params)
	if h.Word != WordInvalid || len(v.Reasons) > 1 { // otherwise the headline already gives the only reason
		out.Reasons = v.Reasons
	}
	out.results(r)
	out.traffic(v)
	return out
}

const scriptedReadinessNote = "Pods are simulated and become ready on a timer, so durations are not measurements of your workload."

// pageNotes returns everything that limits what the verdict shows.
func pageNotes(v judge.Verdict) []string {
	var out []string
	if HasScriptedReadiness(v) {
		out = append(out, scriptedReadinessNote)
	}
	for _, r := range remarksOf(v) {
		out = append(out, r.label+": "+r.text)
	}
	out = append(out, notesOf(v)...)
	for _, g := range v.Guards {
		for _, note := range g.Notes {
			out = append(out, g.Name()+": "+note)
		}
	}
	return out
}

func (p *pageView) traffic(v judge.Verdict) {
	p.SummaryTables = summaryTables(v)
	p.TrafficTables, p.Routing = measureTables(v), newRoutingView(v)
	if t := disagreementTable(v); len(t.Rows) > 0 {
		p.WeightMismatches = &t
	}
	p.Unexplained = lists.Map(v.Disagreements, func(d judge.Disagreement) bool { return !d.Explained })
	for _, c := range v.Claims {
		if c.Detail != nil && len(c.Detail.Rows) > 0 {
			detail := *c.Detail
			detail.Title = c.Name() + ": " + detail.Title
			p.Details = append(p.Details, detail)
		}
	}
}

func (p *pageView) results(r RunData) {
	v := r.Verdict
	claims, guards := tallyClaims(v), tallyGuards(v)
	p.ClaimsHeld = fmt.Sprintf("%d of %s matched", claims.held, count(claims.all, "claim"))
	p.GuardsHeld = fmt.Sprintf("%d of %s met", guards.held, count(guards.all, "limit"))
	for i, c := range v.Claims {
		p.Claims = append(p.Claims, claimView{
			ClaimResult: c, ElementID: fmt.Sprintf("claim-%d", i+1), Label: claimWord(c, v.Gate),
			Class: string(c.Status), Glyph: glyph(c.Status), At: formatInstant(c.AtSec, r),
		})
	}
	p.MatchedClaims = lists.Filter(p.Claims, func(c claimView) bool { return c.Status == judge.StatusHeld })
	p.OtherClaims = lists.Filter(p.Claims, func(c claimView) bool { return c.Status != judge.StatusHeld })
	meanings := r.guardExplanations()
	for i, g := range v.Guards {
		p.Guards = append(p.Guards, guardView{
			GuardResult: g, ElementID: fmt.Sprintf("guard-%d", i+1), Label: guardWord(g), Class: string(g.Status),
			Glyph: glyph(g.Status), At: formatInstant(g.AtSec, r), Explanations: meanings[g.ID],
			Description: cmp.Or(r.Prediction.SeriesDescription(g.Series), g.Sentence), Bullet: newBullet(g),
		})
	}
}

// isShortNumber reports whether a table cell is a short number, which must not wrap.
func isShortNumber(cell string) bool {
	return len(cell) > 0 && len(cell) <= 30 && (cell[0] == '-' || '0' <= cell[0] && cell[0] <= '9')
}

// breakable matches where long paths and resource names may break.
var breakable = regexp.MustCompile(`(/|[a-z]\.)([a-zA-Z])`)

// withSoftBreaks escapes s and allows line breaks after slashes and dots.
func withSoftBreaks(s string) template.HTML {
	escaped := template.HTMLEscapeString(Sanitize(s))
	return template.HTML(breakable.ReplaceAllString(escaped, "$1<wbr>$2"))
}

// glyph returns a symbol for a status, for quick scanning.
func glyph(s judge.Status) string {
	switch s {
	case judge.StatusHeld:
		return "✓"
	case judge.StatusBroken:
		return "✕"
	}
	return "?"
}

// formatInstant formats a time as an offset from the start of the chart and from the start of the
// recording. Failure messages use the latter.
func formatInstant(sec *float64, r RunData) string {
	if sec == nil {
		return ""
	}
	text := formatRecordingTime(sec)
	if r.SeriesSet == nil {
		return text
	}
	in, _ := r.SeriesSet.ResolveWindow(r.Prediction.Chart.Window)
	begin := judge.RoundSeconds(in.From)
	if begin == 0 || *sec < begin || *sec > judge.RoundSeconds(in.To) {
		return text
	}
	return fmt.Sprintf("%.3f s on the chart (%s)", *sec-begin, text)
}

func newBullet(g judge.GuardResult) bullet {
	b := bullet{-1, -1, -1}
	upper := max(g.Limit, ptr.Deref(g.Worst, g.Limit), ptr.Deref(g.PredictedWorst, g.Limit))
	if !(upper > 0) {
		return b
	}
	scale := func(v float64) float64 { return round3(max(0, v/upper*96)) }
	b.Limit = scale(g.Limit)
	if g.Worst != nil {
		b.Worst = scale(*g.Worst)
	}
	if g.PredictedWorst != nil {
		b.Expected = scale(*g.PredictedWorst)
	}
	return b
}

func pairs(m map[string]string) []pair {
	return lists.Map(slices.Sorted(maps.Keys(m)), func(k string) pair { return pair{k, m[k]} })
}

// runPairs returns the fields that identify the run.
func runPairs(r RunData) []pair {
	v := r.Verdict
	out := []pair{{"run", v.RunID}, {"drill", v.Drill}, {"cell", v.Cell}, {"repetition", fmt.Sprint(v.Repetition)}}
	if r.Header.RunID != "" {
		out = append(out, pair{"seed", fmt.Sprint(r.Header.Seed)}, pair{"recorded by", "reckon " + r.Header.ReckonVersion})
	}
	effect := func(setting string) string {
		if setting == "report" {
			return "is reported, and by default does not fail the run"
		}
		return "fails the run"
	}
	return append(out, pair{"wrong prediction", effect(v.Gate.Claims)}, pair{"exceeded limit", effect(v.Gate.Guards)})
}
