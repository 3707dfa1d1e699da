package testplan

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
)

func TestAPlainTestChoosesByWhatIsAtStake(t *testing.T) {
	deployment := func(name string, replicas int) string {
		return workloadYAML("Deployment", name, replicas, "paused: false") + serviceYAML(name, name)
	}
	blocked := func(name string, replicas int) string {
		pdb := pdbYAML("maxUnavailable: 0, selector: {matchLabels: {app: web}}")
		return deployment(name, replicas) + strings.ReplaceAll(pdb, "web", name)
	}
	series := func(workload func(string, int) string) (out string) {
		for replicas := 4; replicas <= 15; replicas++ {
			out += workload(fmt.Sprint("w", replicas), replicas)
		}
		return out
	}
	exposed, quiet := deployment("web", 1)+ingressYAML("web"), deployment("quiet", 1)
	rollout := workloadYAML("Rollout", "canary", 1, "strategy: {canary: {}}")
	for name, c := range map[string]struct {
		files      map[string]string
		want, says string
	}{
		"the common warnings do not count": {map[string]string{"app.yaml": exposed + quiet + rollout}, "canary web",
			"Chose 2 of 3 workloads, among your own deployed ones, by what is at stake (Rollouts, outside traffic); " +
				"--all tests the rest."},
		"nothing is at stake": {map[string]string{"app.yaml": quiet}, "quiet", ""},
		"another project's manifest": {map[string]string{"app.yaml": quiet, "vendor/operator/install.yaml": exposed},
			"quiet", "Chose 1 of 2 workloads, among your own deployed ones; --all"},
		"an error in another project's manifest": {
			map[string]string{"app.yaml": exposed + quiet, "vendor/install.yaml": blocked("operator", 2)},
			"web operator", "(errors of check, outside traffic)"},
		"the largest fill the limit": {map[string]string{"app.yaml": series(deployment) + exposed},
			"w7 w8 w9 w10 w11 w12 w13 w14 w15 web", "(outside traffic, many replicas)"},
		"errors exceed the limit": {map[string]string{"app.yaml": series(blocked) + exposed},
			"w4 w5 w6 w7 w8 w9 w10 w11 w12 w13 w14 w15", "(errors of check)"},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, c.files)
			q.Questions = []scorecard.Question{scorecard.QuestionAbort}
			planned := mustGenerate(t, q).Scorecard
			var got []string
			for _, row := range planned.Rows {
				got = append(got, row.Name[strings.Index(row.Name, "/")+1:])
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("got  %s\nwant %s", strings.Join(got, " "), c.want)
			}
			if !strings.Contains(planned.Choice, c.says) || c.says == "" && planned.Choice != "" {
				t.Errorf("got  %s\nwant %s", planned.Choice, c.says)
			}
		})
	}
}
