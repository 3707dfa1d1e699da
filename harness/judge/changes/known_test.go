package changes

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/golden"
)

func TestRowsAreComplete(t *testing.T) {
	t.Parallel()
	var ids []string
	for _, r := range slices.Concat(loadRows()["argo-rollouts"], loadRows()["kubernetes"]) {
		isUnknown := func(name string) bool { return !states.Condition(name).IsValid() }
		conditions := strings.Split(strings.Join(slices.Concat(r.When, r.After), " or "), " or ")
		hasBadName := slices.ContainsFunc(conditions, isUnknown) && len(r.When)+len(r.After) > 0 ||
			slices.ContainsFunc(r.Breaks, func(g states.Guarantee) bool { return g.Rank() < 0 })
		lacksHarm := (r.Effect == Caution) != (r.Matters != "") || r.Effect == LessSafe && r.Breaks == nil
		hasBadRelease := slices.ContainsFunc(r.Releases, func(v string) bool { return !semver.IsValid(v) })
		if slices.Contains(ids, r.ID) || !strings.HasSuffix(r.Summary, ".") || r.Effect.rank() < 0 ||
			len(r.Changes) == 0 || hasBadName || lacksHarm || len(r.Releases) == 0 || hasBadRelease {
			t.Errorf("the row %q is incomplete, or not the only one with its ID", r.ID)
		}
		ids = append(ids, r.ID)
	}
}

func TestUpgradePages(t *testing.T) {
	t.Parallel()
	for _, step := range [][2]string{{"v1.7.2", "v1.8.3"}, {"v1.8.3", "v1.9.2"}, {"v1.9.2", "v1.10.1"}} {
		name := fmt.Sprintf("../../../../results/upgrades/argo-rollouts-%s-%s.md", step[0], step[1])
		golden.Check(t, name, []byte(pageOf(step[0], step[1])))
	}
}

func pageOf(old, new string) string {
	rows := Options{Component: "argo-rollouts", OldRelease: old, NewRelease: new}.changeRows()
	slices.SortStableFunc(rows, func(a, b *row) int { return a.Effect.rank() - b.Effect.rank() })
	page := fmt.Sprintf(`# What Argo Rollouts %[2]s changes from %[1]s

The [gate](../../docs/versions.md#gate) observed these changes on the real controllers. Other cases can show
more. This page is generated from [the table of known changes](../../harness/judge/changes/argo-rollouts.yaml).

| Effect | Change | Needs | Upstream | In the release notes |
|---|---|---|---|---|
`, old, new)
	for _, r := range rows {
		upstream, isMentioned := "unexplained", "yes"
		if r.Pull != 0 {
			upstream = fmt.Sprintf("[#%d](%s)", r.Pull, r.known().Reference)
		}
		if r.Unannounced || r.Pull == 0 {
			isMentioned = "**no**"
		}
		needs := lists.Map(r.Needs, func(need string) string {
			return "`" + strings.ReplaceAll(strings.TrimSuffix(need, "."), " or ", "` or `") + "`"
		})
		page += fmt.Sprintf("| %s | %s | %s | %s, %s | %s |\n", r.Effect, strings.TrimSpace(r.Summary+" "+r.Matters),
			strings.Join(needs, "; "), upstream, r.known().Release, isMentioned)
	}
	return page + "\nThe release notes list the titles of pull requests. A change counts as mentioned if its title " +
		"describes it (model-labelled).\n"
}
