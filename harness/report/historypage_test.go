package report

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/html"

	"reckon.dev/reckon/harness/judge/history"
)

// historyPageOf renders cells with one letter for each night: safe, unsafe, invalid, mispredicted, or
// "-" for absent. The version changes on the sixth night. text is used wherever users' text can occur.
func historyPageOf(t *testing.T, text string, cells ...string) (page []byte, data historyData) {
	t.Helper()
	var records []*history.Record
	for night := range len(cells[0]) {
		r := &history.Record{ID: fmt.Sprint(night), Began: time.Date(2026, 3, 1+night, 2, 0, 0, 0, time.UTC), Drill: text,
			Setups:   []history.Setup{{Versions: map[string]string{text: fmt.Sprint("v", 1+night/5)}}},
			Measures: []history.Measure{{Kind: history.Guard, ID: "overload", Title: text, Unit: text, Limit: 1.5}}}
		for i, results := range cells {
			c := history.CellRecord{Name: fmt.Sprint(text, i), Result: history.Safe, Measures: []int{0}, Values: []float64{1}}
			switch results[night] {
			case '-':
				continue
			case 'u':
				c.Result, c.Values[0] = history.Unsafe, 20
			case 'i':
				c.Result, c.Reason, c.Measures, c.Values = history.Invalid, text, nil, nil
			case 'm':
				c.Mispredicted, c.FailsJob = true, true
			}
			r.Cells = append(r.Cells, c)
		}
		records = append(records, r)
	}
	var out bytes.Buffer
	if err := WriteHistoryHTML(&out, history.Analyze(records), "/"); err != nil {
		t.Fatal(err)
	}
	elements(t, out.Bytes(), func(n *html.Node, attr map[string]string) {
		if attr["id"] == "data" {
			if err := json.Unmarshal([]byte(n.FirstChild.Data), &data); err != nil {
				t.Fatal(err)
			}
		}
	})
	return out.Bytes(), data
}

func TestHistoryPageLeadsWithWhatNeedsAttention(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ cells, want []string }{
		"regression": {[]string{"sssssssu", "sussusus", "sssssuuu"}, []string{"REGRESSION 1 cell got worse on 2026-03-06",
			"Regressions 1", "2026-03-06 safe → unsafe c v1 → v2", "Too early to tell 1", "Flaky cells 1", "Changes since the previous night"}},
		"new failure": {[]string{"sssu"}, []string{"CHANGED 2026-03-04: 1 new failure"}},
		"one night":   {[]string{"u"}, []string{"NO CHANGE 2026-03-01 is the first night", "steady unsafe"}},
	} {
		page, _ := historyPageOf(t, "c", c.cells...)
		text := strings.Join(strings.Fields(plainText(t, page)), " ")
		for _, want := range c.want {
			var found bool
			_, text, found = strings.Cut(text, want)
			if !found {
				t.Errorf("%s: %q is missing or out of order", name, want)
				break
			}
		}
	}
}

func TestHistoryPageShowsMissingResultsAsMissing(t *testing.T) {
	t.Parallel()
	_, data := historyPageOf(t, "c", "ssssssss", "ms-isuuu")
	i := slices.IndexFunc(data.Cells, func(c cellData) bool { return c.Results[2] < 0 })
	cell, glyphs := data.Cells[i], ""
	for _, mark := range slices.Delete(cell.Results, 2, 3) {
		glyphs += data.Marks[mark].Glyph
	}
	if chart := cell.Charts[0]; glyphs != "≠✓?✓✕✕✕" || chart.Values != "1,1,,,1,20,20,20" || *chart.Limit != 1.5 {
		t.Errorf("got the marks %s and the chart %+v", glyphs, chart)
	}
}

func TestHistoryPageKeepsTextAsText(t *testing.T) {
	t.Parallel()
	const text = `"></script><!--<img src=x onerror=alert(1)>`
	page, data := historyPageOf(t, text, "sssisuuu", "sussusus")
	scripts := 0
	elements(t, page, func(n *html.Node, attr map[string]string) {
		if n.Data == "script" {
			scripts++
		}
		if attr["src"] != "" || attr["onerror"] != "" || n.Data == "link" {
			t.Errorf("the page has %s %v", n.Data, attr)
		}
	})
	if cell := data.Cells[0]; scripts != 2 || cell.Charts[0].Title != text || cell.Since != 5 {
		t.Errorf("got %d scripts and the cell %+v", scripts, cell)
	}
}
