package testplan

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
)

func scriptOf(t scorecard.PlannedRun) string {
	i := slices.IndexFunc(t.Args, func(arg string) bool { return strings.HasPrefix(arg, "script=") })
	return strings.TrimPrefix(t.Args[i], "script=")
}

// describeChanges lists what answers the question change in each row, and whether other questions have runs.
func describeChanges(g *Generated) string {
	var out []string
	for _, row := range g.Scorecard.Rows {
		e := row.Questions[0]
		text := fmt.Sprintf("%s %s:", row.Name, e.Question)
		for _, f := range e.CertainProblems {
			text += fmt.Sprint(" ", f.Severity, "/", f.Rule)
		}
		for _, t := range e.Runs {
			text += " " + scriptOf(t)
			text += strings.Repeat(" assuming", len(t.Premises))
			if t.OldCell == t.Cell {
				text += " all known"
			} else if t.OldCell != "" {
				text += " paired"
			}
		}
		if slices.ContainsFunc(row.Questions[1:], func(e scorecard.PlannedQuestion) bool { return len(e.Runs) > 0 }) {
			text += " and more"
		}
		out = append(out, text)
	}
	return strings.Join(out, "; ")
}

func TestChange(t *testing.T) {
	const sync = `"sync .#shop/web@app.yaml"`
	canary := workloadYAML("Rollout", "web", 4, "strategy: {canary: {steps: [{setWeight: 25}, {pause: {duration: 1h}}]}}")
	blueGreen := workloadYAML("Rollout", "web", 2, "strategy: {blueGreen: {activeService: web, autoPromotionEnabled: false}}")
	stepless, deployment := workloadYAML("Rollout", "web", 2, "strategy: {canary: {}}"), workloadYAML("Deployment", "web", 2, "paused: false")
	service := serviceYAML("web", "web")
	claim := "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}, " +
		"spec: {storageClassName: slow, accessModes: [ReadWriteMany], resources: {requests: {storage: 1Gi}}}}\n"
	job := "---\n{apiVersion: batch/v1, kind: Job, metadata: {name: migrate, namespace: shop}, " +
		"spec: {template: {spec: {restartPolicy: Never, containers: [{name: a, image: a}]}}}}\n"
	withClaim := func(size string) string {
		return strings.Replace(deployment, "containers:", "volumes: [{name: d, persistentVolumeClaim: {claimName: data}}], containers:", 1) +
			strings.NewReplacer("storageClassName: slow, ", "", "1Gi", size).Replace(claim)
	}
	perMille := func(first int) string {
		strategy := fmt.Sprintf("strategy: {canary: {stableService: web, canaryService: next, "+
			"trafficRouting: {maxTrafficWeight: 1000, plugins: {example/router: {}}}, "+
			"steps: [{setWeight: %d}, {setWeight: 250}, {setWeight: 500}, {pause: {duration: 5m}}]}}", first)
		return workloadYAML("Rollout", "web", 4, strategy) + service + serviceYAML("next", "web")
	}
	abortsAtHalf := "shop/web change: [" + sync + ", until 50, abort, retry, revert] all known"
	bump := strings.NewReplacer(":1'", ":2'").Replace
	for name, c := range map[string]struct{ old, now, want string }{
		"an image":             {canary, bump(canary), "shop/web change: [" + sync + ", until 25, abort, retry, revert] all known"},
		"an image, blue-green": {blueGreen + service, bump(blueGreen) + service, "shop/web change: [" + sync + ", abort, retry, revert] all known"},
		"an image, no steps":   {stepless, bump(stepless), "shop/web change: [" + sync + ", abort at once, retry, revert] all known"},
		"a Deployment's image": {deployment, bump(deployment), "Deployment shop/web change: [" + sync + ", revert] all known"},
		"a variable": {deployment, strings.Replace(deployment, "name: app,", "name: app, env: [{name: A}],", 1),
			"Deployment shop/web change: [" + sync + ", revert] paired"},
		"weights per mille":            {perMille(100), bump(perMille(100)), abortsAtHalf},
		"a weight below 100 per mille": {perMille(30), bump(perMille(30)), abortsAtHalf},
		"no update": {canary, canary + service,
			"shop/web change: warning/readiness-probe warning/shutdown-delay [" + sync + ", revert] and more"},
		"a removed Service": {blueGreen + service, blueGreen, "shop/web change: error/object-removed [" + sync +
			", revert] assuming [update, " + sync + ", promote] assuming assuming paired and more"},
		"a renamed Service": {deployment + service, deployment + serviceYAML("www", "web"),
			"Deployment shop/web change: [" + sync + ", revert] assuming and more"},
		"an edited claim": {canary + claim, canary + strings.Replace(claim, "slow", "fast", 1),
			"PersistentVolumeClaim shop/data change: error/immutable-field warning/new-reference"},
		"an edited Job":  {canary + job, canary + strings.Replace(job, "image: a", "image: b", 1), "Job shop/migrate change: warning/immutable-field"},
		"a larger claim": {withClaim("1Gi"), withClaim("2Gi"), "Deployment shop/web change: [" + sync + "] and more"},
		"another kind":   {deployment, stepless, "shop/web change: [create] and more; Deployment shop/web change: warning/"},
	} {
		t.Run(name, func(t *testing.T) {
			q, before := inRepository(t, map[string]string{"app.yaml": c.now}), t.TempDir()
			if err := os.WriteFile(before+"/app.yaml", []byte(c.old), 0o644); err != nil {
				t.Fatal(err)
			}
			q.Against = before
			g := mustGenerate(t, q)
			if got := describeChanges(g); got != c.want {
				t.Errorf("got  %s\nwant %s\n%+v", got, c.want, g.Scorecard.Rows[0].Questions[0].NotTested)
			}
			if strings.HasSuffix(c.want, "all known") && len(g.Plan.Cells) != 1 {
				t.Errorf("%d runs, want 1", len(g.Plan.Cells))
			}
		})
	}
}

func TestChangeNeedsAnOlderState(t *testing.T) {
	q := inRepository(t, map[string]string{"app.yaml": workloadYAML("Deployment", "web", 2, "paused: false")})
	q.Questions = []scorecard.Question{scorecard.QuestionChange}
	if _, err := Generate(t.Context(), q); err == nil || !strings.Contains(err.Error(), "add --against") {
		t.Errorf("error %v", err)
	}
}

func TestPlansSayWhatARunCannotShow(t *testing.T) {
	deployment := workloadYAML("Deployment", "web", 2, "paused: false")
	blueGreen := workloadYAML("Rollout", "web", 2, "strategy: {blueGreen: {activeService: web}}") + serviceYAML("web", "web")
	for name, c := range map[string]struct {
		objects  string
		question scorecard.Question
		// Each is a part of the expected text, or empty if there must be none.
		caveat, notTested string
		rule              findings.RuleID
	}{
		"a moving tag": {objects: strings.Replace(deployment, ":1'", ":latest'", 1),
			question: scorecard.QuestionRollback, caveat: "has the tag latest"},
		"pods that never start": {
			objects: strings.Replace(deployment, "name: app,",
				"name: app, startupProbe: {tcpSocket: {port: none}},", 1),
			question: scorecard.QuestionDrain, notTested: "never become ready"},
		"a blue-green pod without a hook": {objects: blueGreen,
			question: scorecard.QuestionDrain, rule: findings.RuleIDShutdownDelay},
	} {
		t.Run(name, func(t *testing.T) {
			q := inRepository(t, map[string]string{"app.yaml": c.objects})
			q.Questions = []scorecard.Question{c.question}
			got := mustGenerate(t, q).Scorecard.Rows[0].Questions[0]
			var caveat string
			var rule findings.RuleID
			if len(got.Runs) > 0 {
				caveat = got.Runs[0].Caveat
			}
			if len(got.CertainProblems) > 0 {
				rule = got.CertainProblems[0].Rule
			}
			for _, text := range [][2]string{{caveat, c.caveat}, {got.NotTested, c.notTested}} {
				if !strings.Contains(text[0], text[1]) || text[1] == "" && text[0] != "" {
					t.Errorf("got %q, want %q", text[0], text[1])
				}
			}
			if got.Question != c.question || rule != c.rule {
				t.Errorf("question %s has the problem %q, want %s with %q", got.Question, rule, c.question, c.rule)
			}
		})
	}
}

func TestARemovedWorkloadIsACaution(t *testing.T) {
	kept, removed := workloadYAML("Deployment", "web", 2, "paused: false"), workloadYAML("Deployment", "mail", 2, "paused: false")
	q, before := inRepository(t, map[string]string{"app.yaml": kept}), t.TempDir()
	if err := os.WriteFile(before+"/app.yaml", []byte(kept+removed), 0o644); err != nil {
		t.Fatal(err)
	}
	q.Against = before
	if card := Fill(mustGenerate(t, q).Scorecard, nil); card.Count(scorecard.Caution) != 1 {
		t.Errorf("got %+v, want one caution", card.Rows)
	}
}
