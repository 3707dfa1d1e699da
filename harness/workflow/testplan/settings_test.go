package testplan

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/workflow/check"
)

func TestRunsFollowTheSettings(t *testing.T) {
	q := inRepository(t, map[string]string{
		"web.yaml": routedYAML("") + ingressYAML("web"), "old/web.yaml": routedYAML(""),
		"mail.yaml": workloadYAML("Deployment", "mail", 4, "") + serviceYAML("mail", "mail"),
		".reckon.yaml": "exclude: [old]\nlimits: {overload: 3, errors: 1}\nversions: {argo-rollouts: v1.8.3}\n" +
			"assume: [{shutdown: exit, shutdownDelay: 1m, proxyDelay: 3s}]\n",
	})
	q.All, q.Questions = true, []scorecard.Question{scorecard.QuestionUpdate}
	g, err := Generate(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	for want, runs := range map[string]int{"guards: {errors: 1, overload: 3}": 1,
		"guards: {errors: 1, missing-pods: 6, overload: 3}": 1, "shutdown: exit": 2, "preStop: 30s": 2, "proxyDelay: 3s": 2,
		"?exclude=old#": 2, "[v1.8.3]": 1} {
		if got := strings.Count(string(g.Text), want); got != runs {
			t.Errorf("%d runs have %q, want %d:\n%s", got, want, runs, g.Text)
		}
	}
	if notes := strings.Join(g.Scorecard.Notes, "\n"); !strings.Contains(notes, ".reckon.yaml: 1 path excluded") {
		t.Errorf("notes %q", notes)
	}
}

func TestSettingsAcceptARejectionThatOnlyATestFinds(t *testing.T) {
	for entry, want := range map[string]string{"workloads: [web]": "known", "workloads: [other]": "", "expires: 2020-01-01": ""} {
		q := inRepository(t, map[string]string{"rollouts/web.yaml": routedYAML(""),
			"base/kustomization.yaml": "resources: [ingress.yaml]\n", "base/ingress.yaml": ingressYAML("other"),
			".reckon.yaml": "accept: [{rule: broken-reference, reason: known, " + entry + "}]"})
		in, err := check.Inspect(t.Context(), q.Request)
		if err != nil {
			t.Fatal(err)
		}
		w := q.workloadsOf(in)[0]
		w.findRejections()
		if len(w.rejections) != 1 || w.rejections[0].AcceptReason != want {
			t.Errorf("%s: got %+v, want the reason %q", entry, w.rejections, want)
		}
	}
}
