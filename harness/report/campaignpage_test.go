package report

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"reckon.dev/reckon/harness/judge"
)

func campaignOf(t *testing.T, missing int, all ...RunData) []byte {
	t.Helper()
	c := CampaignPage{ID: "20261224T120000Z-d", Drill: "d", RunsWithoutVerdict: missing}
	for i, r := range all {
		c.Runs = append(c.Runs, LinkedRun{r, "../../runs/" + string(rune('a'+i)) + "/report.html"})
	}
	var page bytes.Buffer
	if err := WriteCampaignHTML(&page, c); err != nil {
		t.Fatal(err)
	}
	return page.Bytes()
}

func TestTheWorstRunsOfACampaignComeFirst(t *testing.T) {
	t.Parallel()
	var links []string
	sparklines := 0
	elements(t, campaignOf(t, 0, passing(t), inconclusive(t), failing(t), invalid(t)), func(n *html.Node, attr map[string]string) {
		switch {
		case n.Data == "a":
			links = append(links, strings.Split(attr["href"], "/")[3])
		case attr["class"] == "sparkline":
			sparklines++
		}
	})
	if want := []string{"c", "a", "b", "d"}; !slices.Equal(links, want) || sparklines != 4 {
		t.Errorf("%q with %d sparklines, want %q", links, sparklines, want)
	}
}

func TestCampaignWithMissingRunsIsIncomplete(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		missing int
		want    string
	}{
		"all": {0, "SAFE"}, "some": {2, "INCOMPLETE d: the campaign has not finished"},
	} {
		r := passing(t)
		r.Verdict.Guards[0].Status = judge.StatusHeld
		text := strings.Join(strings.Fields(plainText(t, campaignOf(t, c.missing, r))), " ")
		if !strings.Contains(text, c.want) {
			t.Errorf("%s: no %q in %s", name, c.want, text)
		}
	}
}

// The page must be the same if a run has only its cached sparkline and no series.
func TestSparklineIsKeptWithoutSeries(t *testing.T) {
	t.Parallel()
	r := passing(t)
	want := campaignOf(t, 0, r)
	r.SparklinePath = SparklinePath(r)
	r.SeriesSet = nil
	if r.SparklinePath == "" || !bytes.Equal(campaignOf(t, 0, r), want) {
		t.Error("the page differs if the run has no series")
	}
}

func TestHostileNamesStayTextInACampaign(t *testing.T) {
	t.Parallel()
	elements(t, campaignOf(t, 0, hostile(t), passing(t)), func(n *html.Node, attr map[string]string) {
		if n.Data == "script" && len(attr) > 0 || n.Data == "img" || attr["onerror"] != "" {
			t.Errorf("the page has %s %v", n.Data, attr)
		}
	})
}
