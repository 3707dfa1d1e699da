package analysis

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/analysis/inference"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// planInput holds what is available only while a run is planned.
type planInput struct {
	manifests *manifest.Set
	rollout   manifest.Object
	queries   []plannedQuery
}

// load stores everything that the run needs from the user's manifests in the derived parameters.
func (p *Params) load(func(string) string) error {
	p.adoptTemplateNamespace()
	p.inferNamespace()
	in := planInput{queries: p.plannedQueries()}
	in.manifests, in.rollout = p.LoadedManifests()
	p.loadRecordingRules(in)
	p.ReadsPodHealth = slices.ContainsFunc(p.plannedSelectors(), requestmetrics.ReadsPodHealth)
	p.limitReplicas()
	p.loadScrape(in)
	if in.manifests == nil { // the sample
		return nil
	}
	p.findInvalidAnalyses(in)
	p.prepareScriptedMetrics()
	p.inferMetrics(in)
	p.LeavesErrorsToProviders = p.leavesErrorsToProviders(in.queries)
	p.rejectInvalidRules(in)
	return nil
}

// A plannedQuery is the query of a Prometheus metric with the arguments of one analysis.
type plannedQuery struct {
	metric metricField
	// analysis is the path of the analysis in the Rollout.
	analysis string
	text     string
	// Query is expanded through the recording rules.
	promql.Query
}

// plannedQueries returns the queries of all analyses. It omits those that are invalid or have an
// unresolved argument, which fail whatever series exist.
func (p *Params) plannedQueries() (out []plannedQuery) {
	t := p.timeline()
	if t.checkLimits() != nil {
		return nil
	}
	for _, analysis := range analysisPaths(t.Workload()) {
		args := p.argsAt(analysis)
		for _, m := range metricsOf(t.templatesAt(analysis)...) {
			text, _ := m.get("provider.prometheus.query").(string)
			if text == "" || !isResolved(text, args) {
				continue
			}
			text = substituteArgs(text, args)
			if query, err := p.Rules.Expand(text); err == nil && !(p.onPrometheus2 && promql.CallsNativeFunction(text)) {
				out = append(out, plannedQuery{m, analysis, text, query.Query})
			}
		}
	}
	return out
}

// isResolved reports whether every template action in a text refers to one of args. Their values may have braces.
func isResolved(text string, args map[string]string) bool {
	return strings.Count(text, "{{") == lists.Count(rolloutspec.ArgReference.FindAllStringSubmatch(text, -1), func(ref []string) bool {
		_, ok := args[ref[1]]
		return ok
	})
}

// substituteArgs replaces the references to args in a text, and keeps the others.
func substituteArgs(text string, args map[string]string) string {
	return rolloutspec.ArgReference.ReplaceAllStringFunc(text, func(ref string) string {
		if value, ok := args[rolloutspec.ArgReference.FindStringSubmatch(ref)[1]]; ok {
			return value
		}
		return ref
	})
}

// argsAt returns the arguments of the analysis at a path in the Rollout, including the templates' defaults.
func (p *Params) argsAt(analysis string) map[string]string {
	t, out := p.timeline(), map[string]string{}
	read := func(o *unstructured.Unstructured, path string) {
		for _, arg := range userobjects.Items(o, path+".args") {
			if value, ok := p.argValue(o, arg); ok {
				out[fmt.Sprint(userobjects.Get(o, arg+".name"))] = value
			}
		}
	}
	for _, template := range t.templatesAt(analysis) {
		read(template, "spec")
	}
	read(t.Workload(), analysis)
	return out
}

var (
	metadataKey = regexp.MustCompile(`^metadata\.(labels|annotations)\[['"](.+)['"]\]$`)
	// experimentReference matches a reference to a template of an Experiment.
	experimentReference = regexp.MustCompile(`\{\{\s*templates\.([^\s{}.]+)\.(podTemplateHash|replicaset\.name)\s*\}\}`)
)

func (p *Params) argValue(o *unstructured.Unstructured, arg string) (value string, ok bool) {
	ro := p.UserObjects().Workload()
	field, _ := userobjects.Get(o, arg+".valueFrom.fieldRef.fieldPath").(string)
	switch hash, key := userobjects.Get(o, arg+".valueFrom.podTemplateHashValue"), metadataKey.FindStringSubmatch(field); {
	case hash == "Stable" || field == "status.stableRS":
		return inference.StableHash, true
	case hash != nil || field == "status.currentPodHash":
		return inference.LatestHash, true
	case field == "metadata.namespace":
		return p.metricsNamespace(), true
	case key != nil:
		value, _ = tree.MapAt(ro.Object, "metadata", key[1])[key[2]].(string)
		return value, true
	case field != "":
		found := userobjects.Get(ro, field)
		return fmt.Sprint(found), found != nil
	}
	literal := userobjects.Get(o, arg+".value")
	return experimentReference.ReplaceAllStringFunc(fmt.Sprint(literal), func(ref string) string {
		match := experimentReference.FindStringSubmatch(ref)
		experiment, _, _ := strings.Cut(arg, ".analyses")
		isStable := slices.ContainsFunc(userobjects.Items(o, experiment+".templates"), func(template string) bool {
			return userobjects.Get(o, template+".name") == match[1] && userobjects.Get(o, template+".specRef") == "stable"
		})
		hash := inference.LatestHash
		if isStable {
			hash = inference.StableHash
		}
		if match[2] == "podTemplateHash" {
			return hash
		}
		return ro.GetName() + "-" + hash + "-" + match[1]
	}), literal != nil
}
