package testplan

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
)

func TestDamagedInputIsReported(t *testing.T) {
	const (
		broken    = "---\napiVersion: argoproj.io/v1alpha1\nkind: Rollout\nspec: [\n"
		truncated = "---\n{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: cart, namespace: shop}, spec: {replicas: 4}}\n"
	)
	web, cart := workloadYAML("Rollout", "web", 4, "strategy: {canary: {}}"), workloadYAML("Rollout", "cart", 6, "strategy: {canary: {}}")
	for name, c := range map[string]struct {
		old, now, workload string
		isUpgrade          bool
		unread             int
		// want is part of a note, of a reason for not testing, or of the error.
		want string
	}{
		"a truncated Rollout":         {now: web + truncated, unread: 1},
		"it is not selected":          {now: web + truncated, workload: "web"},
		"newly truncated":             {old: web + cart, now: web + truncated, unread: 1},
		"truncated before":            {old: web + truncated, now: web + truncated, want: "cannot be read: app.yaml:"},
		"truncated before and edited": {old: web + truncated, now: web + strings.Replace(truncated, "4", "5", 1), unread: 1},
		"truncated in an upgrade":     {now: web + truncated, isUpgrade: true, unread: 1},
		"broken in an upgrade":        {now: web + broken, isUpgrade: true, unread: 1},
		"all broken in an upgrade":    {now: broken, isUpgrade: true, unread: 1},
		"broken and selected":         {now: web + broken, workload: "cart", want: "no workload matches, perhaps because of app.yaml:"},
		"a removed workload":          {old: web + cart, now: web, want: "has them: shop/cart"},
		"the last workload":           {old: web, now: "# nothing\n", want: "has them: shop/web"},
		"removed and selected":        {old: web, now: "# nothing\n", workload: "web", want: "the files contain none"},
		"a removed Ingress":           {old: routedYAML("") + ingressYAML("web"), now: routedYAML(""), want: "the change removes Ingress shop/web"},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"now/app.yaml": c.now, "old/app.yaml": c.old})
			t.Chdir("now")
			q.Questions, q.Workloads = []scorecard.Question{scorecard.QuestionUpdate}, strings.Fields(c.workload)
			if c.old != "" {
				q.Against = "../old"
			}
			if c.isUpgrade {
				q.FromVersion, q.Version = "v1.8.3", "v1.9.2"
			}
			g, err := Generate(t.Context(), q)
			if err != nil {
				if c.want == "" || !strings.Contains(err.Error(), c.want) {
					t.Fatalf("got the error %q, want %q", err, c.want)
				}
				return
			}
			notes := strings.Join(g.Scorecard.Notes, "\n")
			for _, row := range g.Scorecard.Rows {
				notes += "\n" + row.Questions[0].NotTested
			}
			if len(g.Scorecard.Unread) != c.unread || !strings.Contains(notes, c.want) {
				t.Errorf("got %d unread inputs and the notes %q, want %d and %q", len(g.Scorecard.Unread), notes, c.unread, c.want)
			}
		})
	}
}
