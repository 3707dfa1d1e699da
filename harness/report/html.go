package report

import (
	"bytes"
	"cmp"
	"embed"
	"encoding/json"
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
		"count": count, "number": number, "optional": optional, "secs": formatSeconds, "visible": Sanitize,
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
	Summary, Fidelity              string
	Reasons                        []string
	Verdict                        judge.Verdict
	Versions, SourceEdits          []string
	RecordingSize, Started         string
	ClaimsHeld, GuardsHeld         string
	Claims                         []claimView
	Guards                         []guardView
	Chart                          *chart
	Tables                         []judge.Table
	TrafficTables, Details         []judge.Table
	WeightMismatches               *judge.Table
	Unexplained                    []bool
	Binaries                       []binaryView
	ClusterProperties, Params, Run []pair
	ChangedParams                  string
}

// badge is one result label in the headline.
type badge struct{ Label, Class, Glyph string }

// badges converts a run's result labels to HTML badges, each with a text, a symbol and a colour.
func badges(a RunResultLabels) []badge {
	var out []badge
	for _, word := range a.words() {
		b := badge{strings.ToUpper(word), word, "?"}
		switch word {
		case predicted, safe:
			b.Class, b.Glyph = "good", glyph(judge.StatusHeld)
		case unpredicted, unsafe:
			b.Class, b.Glyph = "bad", glyph(judge.StatusBroken)
		}
		out = append(out, b)
	}
	return out
}

type claimView struct {
	judge.ClaimResult
	ElementID, Label, Class, Glyph, At string
	ShowPrediction                     bool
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
	v := r.Verdict
	out := pageView{
		Title: ResultLabelsOf(v).String() + " " + v.Cell, Badges: badges(ResultLabelsOf(v)),
		Summary: runSentence(v), Fidelity: fidelity(v), Verdict: v, Versions: versions(v), SourceEdits: sourceEdits(v),
		RecordingSize: count(int(v.RecordCount), "fact") + " in " + formatSeconds(v.DurationSec),
		Chart:         c, Tables: r.Prediction.Tables,
		ClusterProperties: pairs(v.Cluster.Properties), Params: params(r.Header.Params), Run: runPairs(r),
		ChangedParams: strings.Join(r.ChangedParams, " "), Binaries: binariesOf(v),
	}
	if !r.Header.StartTime.IsZero() {
		out.Started = r.Header.StartTime.UTC().Format("2006-01-02 15:04:05 UTC")
	}
	if v.Outcome == judge.Fail || len(v.Reasons) > 1 { // otherwise the summary sentence already gives the only reason
		out.Reasons = v.Reasons
	}
	out.results(r)
	out.traffic(v)
	return out
}

func (p *pageView) traffic(v judge.Verdict) {
	p.TrafficTables = measureTables(v)
	if t := disagreementTable(v); len(t.Rows) > 0 {
		p.WeightMismatches = &t
	}
	p.Unexplained = lists.Map(v.Disagreements, func(d judge.Disagreement) bool { return !d.Explained })
	for _, c := range v.Claims {
		if c.Detail != nil && len(c.Detail.Rows) > 0 {
			detail := *c.Detail
			detail.Title = c.ID + ": " + detail.Title
			p.Details = append(p.Details, detail)
		}
	}
}

func (p *pageView) results(r RunData) {
	v := r.Verdict
	claims, guards := tallyClaims(v), tallyGuards(v)
	p.ClaimsHeld = fmt.Sprintf("%d of %d held", claims.held, claims.all)
	p.GuardsHeld = fmt.Sprintf("%d of %d held", guards.held, guards.all)
	for i, c := range v.Claims {
		p.Claims = append(p.Claims, claimView{
			ClaimResult: c, ElementID: fmt.Sprintf("claim-%d", i+1), Label: claimWord(c, v.Gate),
			Class: string(c.Status), Glyph: glyph(c.Status), At: formatInstant(c.AtSec, r), ShowPrediction: c.Status != judge.StatusHeld,
		})
	}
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
	begin := toSeconds(in.From)
	if begin == 0 || *sec < begin || *sec > toSeconds(in.To) {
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

// params returns one pair per parameter if raw is a JSON object.
func params(raw json.RawMessage) []pair {
	var m map[string]json.RawMessage
	if json.Unmarshal(raw, &m) != nil {
		if text := strings.TrimSpace(string(raw)); text != "" && text != "null" {
			return []pair{{"parameters", text}}
		}
		return nil
	}
	var out []pair
	for _, k := range slices.Sorted(maps.Keys(m)) {
		var text string
		if json.Unmarshal(m[k], &text) != nil {
			var b bytes.Buffer
			_ = json.Compact(&b, m[k]) // cannot fail: it was parsed above
			text = b.String()
		}
		out = append(out, pair{k, text})
	}
	return out
}

// runPairs returns the fields that identify the run.
func runPairs(r RunData) []pair {
	v := r.Verdict
	out := []pair{{"run", v.RunID}, {"drill", v.Drill}, {"cell", v.Cell}, {"repetition", fmt.Sprint(v.Repetition)}}
	if r.Header.RunID != "" {
		out = append(out, pair{"seed", fmt.Sprint(r.Header.Seed)}, pair{"recorded by", "reckon " + r.Header.ReckonVersion})
	}
	return append(out, pair{"gate", fmt.Sprintf("claims %s, guards %s", cmp.Or(v.Gate.Claims, "fail"), cmp.Or(v.Gate.Guards, "fail"))})
}
