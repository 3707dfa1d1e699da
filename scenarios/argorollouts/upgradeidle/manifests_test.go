package upgradeidle

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
)

// TestRealisticManifestsAreLoaded covers Helm and Kustomize output, exported lists, and files with
// several documents.
func TestRealisticManifestsAreLoaded(t *testing.T) {
	t.Parallel()
	p := plannedParams(t, func(p *Params) { p.ManifestPath = "../../../manifests/examples/shop" })
	f, err := p.read()
	if err != nil {
		t.Fatal(err)
	}
	if n := len(f.Rollouts) + len(f.Dependencies); n < 30 {
		t.Errorf("only %d objects are loaded", n)
	}
	if len(f.Problems)+len(f.UnknownKindObjects) > 0 {
		t.Errorf("problems %v, unknown %v", f.Problems, f.UnknownKindObjects)
	}
	got := map[string]InventoryEntry{}
	for _, m := range p.Inventory.Rollouts {
		got[m.Key()] = m
	}
	for key, want := range map[string]struct {
		member   rollouts.UpgradeTraits
		features string
		scaled   bool
	}{
		"shop/checkout": {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true, TemplateHasPodAntiAffinity: true},
			"own podAntiAffinity, nginx", true},
		"shop/payments": {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true,
			AntiAffinity: rollouts.AntiAffinityPreferred},
			"preferred anti-affinity", false},
		"catalog/catalog-api": {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true,
			AntiAffinity: rollouts.AntiAffinityRequired},
			"required anti-affinity", true},
		"catalog/catalog-worker": {rollouts.UpgradeTraits{CreatedByUpdate: true}, "workloadRef", false},
		"web/storefront":         {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true}, "istio, managed routes", false},
		"web/assets":             {rollouts.UpgradeTraits{CreatedByUpdate: true}, "istio, metadata, dynamicStableScale", false},
		"search/search": {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true,
			AnalysisStepOmitsDefaults: true}, "inline analysis", false},
		"search/suggest": {rollouts.UpgradeTraits{CreatedByUpdate: true, AntiAffinity: rollouts.AntiAffinityPreferred},
			"preferred anti-affinity", false},
		"media/media":      {rollouts.UpgradeTraits{CreatedByUpdate: true}, "metadata, analysis", false},
		"media/thumbnails": {rollouts.UpgradeTraits{}, "spec.paused", false},
		"media/archive":    {rollouts.UpgradeTraits{CreatedByUpdate: true}, "", false},
		"finance/ledger":   {rollouts.UpgradeTraits{CreatedByUpdate: true, WaitsForManualPromotion: true}, "inline analysis", false},
		"finance/reports":  {rollouts.UpgradeTraits{CreatedByUpdate: true}, "", false},
	} {
		m, there := got[key]
		if !there {
			t.Errorf("%s is missing", key)
			continue
		}
		if features := strings.Join(m.Features, ", "); m.UpgradeTraits != want.member || features != want.features ||
			m.Autoscaled != want.scaled || m.UntestableReason != "" {
			t.Errorf("%s: %+v", key, m)
		}
		delete(got, key)
	}
	for key := range got {
		t.Errorf("%s is not expected", key)
	}
}

func TestPausedParameterPausesRolloutsThatCanPause(t *testing.T) {
	t.Parallel()
	p := plannedParams(t, func(p *Params) { p.ManifestPath, p.KeepPaused = "../../../manifests/examples/shop", true })
	var paused []string
	for _, m := range p.Inventory.Rollouts {
		if m.PausedMidUpdate {
			paused = append(paused, m.Key())
		}
	}
	slices.Sort(paused)
	if want := []string{"catalog/catalog-api", "finance/ledger", "search/search", "shop/checkout", "shop/payments",
		"web/storefront"}; !slices.Equal(paused, want) {
		t.Errorf("paused %q, want %q", paused, want)
	}
}

// manifestText returns a Rollout with the given canary fields and extra spec fields.
func manifestText(name, canary, more string) string {
	return "{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: " + name + "}, spec: {" + more +
		" selector: {matchLabels: {a: b}}, strategy: {canary: {" +
		canary + "}}, template: {metadata: {labels: {a: b}}, spec: {containers: [{name: a, image: i}]}}}}"
}

// predictDocs returns the prediction for a file with the given YAML documents.
func predictDocs(t *testing.T, docs ...string) judge.Prediction {
	t.Helper()
	file := filepath.Join(t.TempDir(), "f.yaml")
	if err := os.WriteFile(file, []byte(strings.Join(docs, "\n---\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := Scenario.Predict(plannedParams(t, func(p *Params) { p.ManifestPath = file }),
		scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(cluster.ProviderEmbedded)})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestPredictionListsAffectedRolloutsFirst(t *testing.T) {
	t.Parallel()
	const preferred = "antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: {weight: 1}}"
	unchanged, redone := manifestText("idle", "", ""), manifestText("redone", preferred, "")
	lost, invalid := manifestText("lost", "stableService: gone", ""), manifestText("invalid", preferred, "replicas: three,")
	pod := func(name string) string { return "{apiVersion: v1, kind: Pod, metadata: {name: " + name + "}}" }
	for name, c := range map[string]struct {
		docs   []string
		note   string
		tables []string // table titles, and the first and last cell of each row
		claims []string // the prediction for each Rollout, in order
	}{
		"one of each": {
			[]string{unchanged, lost, invalid, redone, "- 1"}, "affected by v1.9.2: 1 of 4 Rollouts, drill/redone (redeployed)",
			[]string{
				"Affected by v1.9.2: 1 of 4 Rollouts (1 untouched, 1 redeployed, 2 not tested)", "drill/redone: preferred anti-affinity",
				"What to do", "redeployed: first replace the strategy's antiAffinity with podAntiAffinity in the pod template",
				"Not tested: 2 of 4 Rollouts", "drill/lost: it refers to Service drill/gone",
				"drill/invalid: it is not valid: spec.replicas is a string",
				"Documents that were not loaded", "f.yaml:9: not a Kubernetes object",
			},
			[]string{"drill/redone redeployed", "drill/lost not tested", "drill/invalid not tested", "drill/idle untouched"},
		},
		"nothing tested": {
			[]string{lost}, "none of the Rollouts can be tested, so this result does not show whether the upgrade is safe",
			[]string{"Affected by v1.9.2: unknown", "Not tested: 1 of 1 Rollouts", "drill/lost: it refers to Service drill/gone"},
			[]string{"drill/lost not tested"},
		},
		"nothing touched": {
			[]string{unchanged, pod("a"), pod("b"), pod("c")}, "affected by v1.9.2: 0 of 1 Rollouts",
			[]string{"Affected by v1.9.2: 0 of 1 Rollouts (1 untouched)", "Documents that were not loaded",
				"f.yaml:3: Pod a (v1): skipped, because Reckon does not load this kind (and 2 more Pod)"},
			[]string{"drill/idle untouched"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := predictDocs(t, c.docs...)
			if p.Notes[0] != c.note {
				t.Errorf("the first note is %q, want %q", p.Notes[0], c.note)
			}
			var got, claims []string
			for _, table := range p.Tables {
				got = append(got, table.Title)
				for _, row := range table.Rows {
					got = append(got, row[0]+": "+row[len(row)-1])
				}
			}
			if !slices.EqualFunc(got, c.tables, strings.HasPrefix) {
				t.Errorf("tables\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(c.tables, "\n"))
			}
			for _, claim := range p.Claims {
				if strings.HasPrefix(claim.ID, "drill/") {
					claims = append(claims, claim.ID+" "+claim.Check.Predicted())
				}
			}
			if !slices.Equal(claims, c.claims) {
				t.Errorf("claims %q, want %q", claims, c.claims)
			}
		})
	}
}

func TestLoadedClaimCountsUnreadableDocuments(t *testing.T) {
	t.Parallel()
	for want, docs := range map[string][]string{"all objects": {manifestText("a", "", "")},
		"all objects except 1": {manifestText("a", "", ""), "a: b: c"}} {
		if got := predictDocs(t, docs...).Claims[0]; got.ID != "loaded" || got.Check.Predicted() != want {
			t.Errorf("%s: %s, want %s", got.ID, got.Check.Predicted(), want)
		}
	}
}

func TestOneClusterHoldsOneRolloutOfAName(t *testing.T) {
	t.Parallel()
	const rollout = `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: shop},
  spec: {replicas: %d, selector: {matchLabels: {app: web}}, strategy: {canary: {}},
    template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}}`
	for replicas, problems := range map[int]int{2: 0, 3: 1} {
		dir := t.TempDir()
		for environment, n := range map[string]int{"dev": 2, "prod": replicas} {
			err := os.CopyFS(filepath.Join(dir, environment), fstest.MapFS{
				"kustomization.yaml": {Data: []byte("resources: [web.yaml]\n")},
				"web.yaml":           {Data: fmt.Appendf(nil, rollout, n)},
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		got := plannedParams(t, func(p *Params) { p.ManifestPath = dir }).Inventory
		if len(got.Rollouts) != 1 || len(got.Problems) != problems {
			t.Errorf("with %d replicas in prod: got %d Rollouts and %v", replicas, len(got.Rollouts), got.Problems)
		}
	}
}
