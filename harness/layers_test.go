package harness_test

import (
	"path"
	"slices"
	"strings"
	"testing"
)

// layers lists the groups that each group may import, apart from itself and those in shared.
// docs/architecture.md shows the same rules.
var layers = map[string][]string{
	"harness/tools":      append([]string{"harness/cli", "harness/workflow", "drills", "scenarios", "results"}, libraries...),
	"harness/cli":        append([]string{"harness/workflow", "drills", "scenarios", "results"}, libraries...),
	"harness/reckontest": append([]string{"harness/workflow", "drills", "scenarios"}, libraries...),
	"harness/workflow":   append([]string{"drills", "scenarios", "results"}, libraries...),
	"drills":             append([]string{"scenarios"}, libraries...),
	"scenarios":          libraries,
	"harness/scenario":   {"harness/infra", "harness/judge", "harness/model", "harness/recording"},
	"harness/report":     {"harness/judge", "harness/recording"},
	"harness/infra":      {"harness/recording", "harness/model"},
	"harness/judge":      {"harness/recording"},
	"harness/recording":  {"harness/model"},
	"harness/manifest":   nil,
	"harness/model":      nil,
	"harness/util":       nil,
}

// libraries are the groups that know no particular scenario.
var libraries = []string{"harness/scenario", "harness/report", "harness/infra", "harness/judge", "harness/recording",
	"harness/manifest", "harness/model"}

// shared are utilities and embedded files, which every group may import.
var shared = []string{"harness/util", "manifests", "harness"}

// groupOf returns the group of a package of this module, such as "harness/judge" or "scenarios".
func groupOf(importPath string) string {
	parts := strings.Split(strings.TrimPrefix(importPath, module), "/")
	if parts[0] == "harness" && len(parts) > 1 {
		return "harness/" + parts[1]
	}
	return parts[0]
}

// isTestOnly reports whether a package's name marks it as a helper for tests.
func isTestOnly(importPath string) bool {
	return strings.HasSuffix(path.Base(importPath), "test") || strings.Contains(importPath, "/testutil")
}

func TestImportsFollowTheLayers(t *testing.T) {
	t.Parallel()
	for _, p := range slices.Concat(matching(t, "harness/..."), matching(t, "scenarios/..."), matching(t, "drills/...")) {
		from := groupOf(p.ImportPath)
		allowed, known := layers[from]
		if !known && from != "harness" {
			t.Errorf("%s is in no group of the layers table", p.ImportPath)
		}
		for _, imported := range p.Imports {
			to := groupOf(imported)
			if strings.HasPrefix(imported, module) && to != from && !slices.Contains(allowed, to) && !slices.Contains(shared, to) {
				t.Errorf("%s imports %s, but %s may not import %s", p.ImportPath, imported, from, to)
			}
		}
	}
}

func TestOnlyTestsImportTestHelpers(t *testing.T) {
	t.Parallel()
	for _, p := range matching(t, "...") {
		for _, imported := range p.Imports {
			if !isTestOnly(p.ImportPath) && (imported == "testing" || strings.HasPrefix(imported, module) && isTestOnly(imported)) {
				t.Errorf("%s imports %s, but its name does not end in \"test\"", p.ImportPath, imported)
			}
		}
	}
}

func TestEveryPackageHasADocComment(t *testing.T) {
	t.Parallel()
	for _, p := range matching(t, "...") {
		if p.Doc == "" {
			t.Errorf("%s has no doc comment", p.ImportPath)
		}
	}
}
