package rules

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/model/k8sversion"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// podOwner is a Deployment, StatefulSet or Rollout, with the settings that matter for restarts,
// evictions and autoscaling.
type podOwner struct {
	manifest.Object
	*workload.Manifest
	// templateSource holds the pod template. It is the workload, or the Deployment of its workloadRef.
	templateSource manifest.Object
	templateLabels labels.Set
	// pdbPods counts the pods that its PDB selects, including those of other workloads. Each workload
	// counts with its autoscaler's minimum.
	pdbPods int
	// isAutoscaled is set if it has an autoscaler that the rule autoscaler-target does not call ineffective.
	isAutoscaled bool
	// services are those that select its pods, apart from a canary or preview Service. ports are their balancedPorts.
	services []manifest.Object
	ports    []servicePort
	err      error
}

// intParam returns a parameter's value, or 0 if it is not an integer.
func (o podOwner) intParam(param string) int {
	n, _ := strconv.Atoi(o.FormatValue(param))
	return n
}

// atMinimum returns the workload as it is when its autoscaler has scaled it down.
func (o podOwner) atMinimum() podOwner {
	o.Manifest = o.AtAutoscalerMinimum()
	return o
}

// readPodOwners reads the valid Deployments, StatefulSets and Rollouts.
func readPodOwners(f *manifest.Set) []podOwner {
	objects := slices.DeleteFunc(slices.Concat(f.Workloads, f.Rollouts, f.DuplicateRollouts),
		func(o manifest.Object) bool { return o.InvalidReason != "" })
	all, graph := make([]podOwner, len(objects)), f.Graph()
	parallel.For(len(all), func(i int) {
		pods := graph.PodsOf(objects[i])
		all[i].Object, all[i].templateSource, all[i].templateLabels = objects[i], pods.Source, pods.Labels()
		all[i].Manifest, all[i].err = workload.ReadWorkload(objects[i], f.PodTemplate(objects[i]), f.AutoscalerAndPDBsOf(objects[i]))
		all[i].isAutoscaled = f.HasWorkingAutoscaler(objects[i])
		all[i].services = f.ProductionServices(objects[i], manifest.PodLabelsOf(objects[i].Object, f.PodTemplate(objects[i])))
		all[i].ports = balancedPorts(all[i].services)
	})
	selected := map[manifest.Object][]*podOwner{}
	for i, o := range all {
		if o.err == nil && o.ValuesByParam["limit"] != nil {
			selected[o.SourceOf("limit")] = append(selected[o.SourceOf("limit")], &all[i])
		}
	}
	for _, of := range selected {
		pods, sum := map[string]int{}, 0 // workloads with the same name belong to different environments
		for _, o := range of {
			replicas := o.atMinimum().intParam("replicas")
			sum += replicas - pods[o.String()]
			pods[o.String()] = replicas
		}
		for _, o := range of {
			o.pdbPods = sum - pods[o.String()] + o.atMinimum().intParam("replicas")
		}
	}
	return all
}

// workloadFindings returns the findings of the rules that have checkWorkload. The other arguments are the
// results of rejectedObjectFindings.
func (w *reportBuilder) workloadFindings(f *manifest.Set, rejected []Finding,
	unusable sets.Set[*unstructured.Unstructured]) []Finding {
	rejected = lists.Filter(rejected, func(f Finding) bool { return f.Severity == findings.SeverityError })
	isRejected := sets.New(lists.Map(rejected,
		func(f Finding) *unstructured.Unstructured { return f.Object.Unstructured })...)
	all := slices.DeleteFunc(readPodOwners(f), func(o podOwner) bool {
		return unusable.Has(o.Unstructured) || o.err != nil && isRejected.Has(o.Unstructured)
	})
	found := make([][]Finding, len(all))
	w.Progress.For("checking workloads", len(all), func(i int) { found[i] = w.workload(f, all[i]) })
	for _, o := range all {
		w.report.AddCaveats(RefOf(o.Object).Manifest, statefulSetNotes(o)...)
	}
	return slices.Concat(found...)
}

func (w *reportBuilder) workload(set *manifest.Set, o podOwner) []Finding {
	if o.err != nil {
		return []Finding{uncheckedWorkload(o.Object, o.err.Error())}
	}
	if o.intParam("replicas") == 0 {
		return nil
	}
	var out []Finding
	for _, r := range registered {
		if r.checkWorkload != nil && r.appliesTo(o.Object) {
			out = append(out, r.checkWorkload(w, set, o)...)
		}
	}
	return out
}

func (w *reportBuilder) checkRule(f *manifest.Set, h workloadRule, m podOwner) []Finding {
	if h.appliesAtMinimum {
		m = m.atMinimum()
	}
	s, err := scenarios.Get(h.Scenario)
	sets, is := h.applies(m)
	if err != nil || !is {
		return nil
	}
	h.ParamOverrides = slices.Concat(h.ParamOverrides, sets)
	now := w.evaluateWorkload(h, s, m, h.ParamOverrides)
	if now.unsupported != nil {
		return []Finding{uncheckedWorkload(m.Object, fmt.Sprintf("%s: %v", h.Scenario, now.unsupported))}
	}
	if len(now.violations) == 0 {
		return nil
	}
	out := Finding{Object: m.Object,
		Finding: findings.Finding{Rule: h.ID, TriggerEvent: h.TriggerEvent, Violations: now.violations,
			Severity: findings.SeverityWarning, Summary: h.summarize(m), Reproduction: w.workloadReproduction(h, s, m, len(sets))}}
	if h.deliberateParam != nil && h.deliberateParam(m) != "" {
		out.Severity = findings.SeverityInfo
		w.locate(&out.Finding, m.Object, m.FieldOf(h.deliberateParam(m)))
		return []Finding{out}
	}
	for _, r := range h.remedies {
		if h.forbids != nil && h.forbids(w, f, m, r) {
			continue
		}
		if then := w.evaluateWorkload(h, s, m, slices.Concat(h.ParamOverrides, r.set)); then.unsupported != nil || len(then.violations) > 0 {
			continue
		}
		out.Proposed = append(out.Proposed, r.propose(m)...)
		if out.SuggestedEdit == nil {
			out.Severity = findings.SeverityError
			out.SuggestedEdit = &findings.Edit{Field: m.FieldPathByParam[r.param], OffendingPath: m.FieldOf(r.param),
				CurrentValue: m.FormatValue(r.param), Instruction: r.do}
			if h.instruct != nil {
				out.SuggestedEdit.Instruction = cmp.Or(h.instruct(m), r.do)
			}
			out.AcceptAnnotation = m.SourceOf(r.param).GetAnnotations()[findings.AcceptAnnotation]
			w.locateFix(&out.Finding, m.SourceOf(r.param))
		}
	}
	if h.doubt != nil && h.doubt(m) != "" {
		out.Severity, out.Summary = findings.SeverityWarning, out.Summary+" "+h.doubt(m)
	}
	return []Finding{out}
}

// evaluateWorkload evaluates a scenario for a manifest, with the overrides in sets.
func (a *evaluator) evaluateWorkload(h workloadRule, s scenario.Scenario, m podOwner, sets settings) evaluation {
	fill := func(params any) error {
		_, err := m.FillParams(params, func(string) bool { return false })
		return err
	}
	out := once(&a.results, fmt.Sprint(h.ID, m.ValuesByParam, sets), func() evaluation {
		params := s.Defaults()
		if fill(params) != nil {
			return evaluation{unsupported: errUnreadableValues}
		}
		var err error
		for _, set := range sets {
			if err == nil {
				params, err = withParam(params, set)
			}
		}
		if err != nil {
			return evaluation{unsupported: err}
		}
		p, err := scenario.Evaluate(s, params, input(a.version))
		return evaluation{violations: h.violations(withLimits(p, a.limits), 0), unsupported: err}
	})
	if errors.Is(out.unsupported, errUnreadableValues) {
		out.unsupported = cmp.Or(fill(s.Defaults()), out.unsupported)
	}
	return out
}

// errUnreadableValues is cached in place of an error that names a workload, because workloads with equal values share
// one evaluation.
var errUnreadableValues = errors.New("the scenario cannot read the workload's values")

// statefulSetNotes returns notes on a StatefulSet whose updates behave differently from Kubernetes
// 1.38 on. They do not fail the check, because that behaviour has not been confirmed on a real
// cluster.
func statefulSetNotes(o podOwner) []string {
	if o.err != nil || o.GetKind() != "StatefulSet" {
		return nil
	}
	content := o.UnstructuredContent()
	maxUnavailable, _, _ := unstructured.NestedString(content, "spec", "updateStrategy", "rollingUpdate", "maxUnavailable")
	partitioned := o.intParam("partition") > 0
	var changes []string
	if tree.StringAt(content, "spec", "updateStrategy", "type") == string(appsv1.RecreateStatefulSetStrategyType) {
		changes = append(changes, "its Recreate strategy is enabled by default and stops all pods on every update, which is not checked")
	}
	if partitioned && strings.HasSuffix(maxUnavailable, "%") {
		changes = append(changes, "maxUnavailable is a percentage of replicas minus partition")
	}
	if partitioned && tree.StringAt(content, "spec", "podManagementPolicy") == string(appsv1.ParallelPodManagement) {
		changes = append(changes, "unavailable pods below the partition no longer delay an update")
	}
	if len(changes) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%s, from Kubernetes 1.38 on: %s (%s)", o.String(), strings.Join(changes, "; "),
		k8sversion.UnconfirmedRulesNote)}
}
