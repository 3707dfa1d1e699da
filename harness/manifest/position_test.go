package manifest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/yamlpos"
)

// indented returns a Rollout as an item of a List.
func indented(name string) string {
	return "- " + strings.ReplaceAll(strings.TrimSpace(named(name)), "\n", "\n  ") + "\n"
}

// Find returns the correct line for every form in which objects are stored.
func TestFieldsOfObjectsHaveTheirLines(t *testing.T) {
	t.Parallel()
	pretty := strings.NewReplacer(`{`, "{\n", `,`, ",\n", `[`, "[\n\t").Replace
	for name, text := range map[string]string{
		"documents":               "# first\n" + named("a") + "---\n\n" + named("b"),
		"joined":                  named("a") + named("b") + named("c"),
		"a List":                  "apiVersion: v1\nitems:\n" + indented("a") + "# between\n" + indented("b") + "kind: List\n",
		"a List of one":           "apiVersion: v1\nitems:\n" + indented("a") + "kind: List\n",
		"a list alone":            indented("a") + indented("b"),
		"a List that is no JSON":  "{kind: List, items: [\n" + strings.ReplaceAll(asJSON("a"), `"`, "'") + ",\n" + asJSON("b") + "]}",
		"JSON":                    pretty(asJSON("a")),
		"JSON one after another":  pretty(asJSON("a")) + "\n" + pretty(asJSON("b")) + "\n",
		"a JSON List":             pretty(`{"x":{"items":[1]},"kind":"List","items":[` + asJSON("a") + "," + asJSON("b") + `],"metadata":{}}`),
		"a JSON List of one":      pretty(`{"kind":"List","items":[` + asJSON("a") + `]}`),
		"a JSON array":            "---\n" + pretty("["+asJSON("a")+","+asJSON("b")+"]"),
		"JSON Lists and an array": pretty(`{"items":[`+asJSON("a")+`]}`) + pretty("["+asJSON("b")+"]"),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			found := Parse("x", []byte(text))
			if len(found.Objects) == 0 || slices.ContainsFunc(found.Problems, isNotJoined) {
				t.Fatalf("%d objects, problems %v in\n%s", len(found.Objects), found.Problems, text)
			}
			split := strings.Split(text, "\n")
			for _, o := range found.Objects {
				at := o.FieldPosition("metadata", "name")
				if at.MatchedDepth != 2 || !strings.Contains(split[at.Line-1], o.GetName()) {
					t.Errorf("name of %s: %+v in\n%s", o, at, text)
				}
				if none := o.FieldPosition("metadata", "labels", "x"); none.MatchedDepth != 1 ||
					!strings.Contains(split[none.Line-1], "metadata") {
					t.Errorf("labels of %s: %+v in\n%s", o, none, text)
				}
			}
		})
	}
}

func TestGeneratedObjectsHaveOneLine(t *testing.T) {
	t.Parallel()
	if got := (Object{Line: 7}).FieldPosition("spec"); got != (yamlpos.Position{Line: 7}) {
		t.Errorf("%+v", got)
	}
}

// When one chart is rendered for two environments, each Rollout gets the objects of its own.
func TestObjectsAreMatchedByRendering(t *testing.T) {
	t.Parallel()
	scaler := "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: %s, namespace: shop}\nspec: {maxReplicas: %d, scaleTargetRef: {kind: Rollout, name: %s}}\n"
	routed := strings.Replace(rollout, "canary: {", "canary: {stableService: web, ", 1)
	service := "---\napiVersion: v1\nkind: Service\nmetadata: {name: web, namespace: shop}\n---\n"
	all := &ParseResult{}
	for rendering, text := range map[string]string{
		"prod": routed + service + fmt.Sprintf(scaler, "cart", 360, "cart"), "stage": routed + service +
			fmt.Sprintf(scaler, "cart", 1, "cart"), "dev": routed, "": fmt.Sprintf(scaler, "other", 9, "other"),
	} {
		for _, o := range Parse("x", []byte(text)).Objects {
			o.RenderingID = rendering
			all.Objects = append(all.Objects, o)
		}
	}
	f, err := all.GroupIntoSet("")
	if err != nil || len(f.Rollouts) != 3 || len(f.Problems) > 0 {
		t.Fatalf("%d Rollouts, problems %v, %v", len(f.Rollouts), f.Problems, err)
	}
	for _, ro := range f.Rollouts {
		most := 0
		if s := f.AutoscalerFor(ro); s != nil {
			most = s.MaxReplicas
		}
		// An environment does not borrow another's autoscaler, but its references still resolve.
		if want := map[string]int{"prod": 360, "stage": 1}[ro.RenderingID]; most != want {
			t.Errorf("%s scales up to %d, want %d", ro.RenderingID, most, want)
		}
		if web := f.ResolveReference(ro, "Service", "web"); web == nil || ro.RenderingID != "dev" && web.RenderingID != ro.RenderingID {
			t.Errorf("%s has %v", ro.RenderingID, web)
		}
	}
}
