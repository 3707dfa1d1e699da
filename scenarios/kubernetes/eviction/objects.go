package eviction

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/manifests/kwok"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// runLabel is the label and taint key that reserves a node for one run.
const runLabel = "reckon.dev/run"

// runID returns the random suffix of a namespace name. The full name could exceed the limit of 63
// characters in labels and taints.
func runID(namespace string) string { return namespace[strings.LastIndexByte(namespace, '-')+1:] }

func nodeName(namespace, suffix string) string {
	return workload.ObjectName + "-" + runID(namespace) + suffix
}

// node returns a simulated node that is reserved for one run. Runs share a cluster, so draining a
// shared node would affect the others.
func node(namespace, suffix string) (*corev1.Node, error) {
	text, err := kwok.Files.ReadFile("node.yaml")
	if err != nil {
		return nil, err
	}
	n := &corev1.Node{}
	if err := utilyaml.UnmarshalStrict(text, n); err != nil {
		return nil, fmt.Errorf("manifests/kwok/node.yaml: %w", err)
	}
	n.Name = nodeName(namespace, suffix)
	n.Labels[corev1.LabelHostname] = n.Name
	n.Labels[runLabel] = runID(namespace)
	n.Spec.Taints = []corev1.Taint{{Key: runLabel, Value: runID(namespace), Effect: corev1.TaintEffectNoSchedule}}
	n.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: n.Name}}
	return n, nil
}

// pinToNodes restricts the pods to the run's own nodes if the script drains a node.
func (r *scriptRun) pinToNodes(pod *corev1.PodSpec) {
	if r.drains() {
		pin(pod, runID(r.Namespace))
	}
}

func pin(pod *corev1.PodSpec, id string) {
	pod.NodeSelector = map[string]string{runLabel: id}
	pod.Tolerations = []corev1.Toleration{{Key: runLabel, Operator: corev1.TolerationOpEqual, Value: id,
		Effect: corev1.TaintEffectNoSchedule}}
}

// buildPDB returns the i-th PodDisruptionBudget object.
func (p *Params) buildPDB(namespace string, i int) *policyv1.PodDisruptionBudget {
	limit := workload.IntOrString(p.PDBLimit)
	b := workload.NewPDB(namespace, limit)
	b.Name = samplePDBName(i)
	if p.PDBLimitField == PDBMaxUnavailable {
		b.Spec.MinAvailable, b.Spec.MaxUnavailable = nil, &limit
	}
	if p.UnhealthyPodEvictionPolicy != PolicyUnset {
		b.Spec.UnhealthyPodEvictionPolicy = new(policyv1.UnhealthyPodEvictionPolicyType(p.UnhealthyPodEvictionPolicy))
	}
	return b
}

// AdaptObjects implements workload.ObjectAdapter.
func (p *Params) AdaptObjects(set *userobjects.Set) {
	var pdbs []*policyv1.PodDisruptionBudget
	for i := 0; p.PDBLimitField != NoPDB && i < min(p.PDBCount, maxPDBs); i++ {
		pdbs = append(pdbs, p.buildPDB("", i))
	}
	workload.RequirePDBs(set, pdbs,
		judge.DecidesNothing("the parameters budget, budgets, limit and unhealthyPodEvictionPolicy define the PDBs"))
	if !p.drains() {
		return
	}
	reason := judge.DecidesNothing("all pods must start on the node that is drained, which is reserved for the run")
	var pinned corev1.PodSpec
	pin(&pinned, "RUN-ID")
	for _, f := range []struct {
		name  string
		value any
	}{{"nodeSelector", pinned.NodeSelector}, {"tolerations", pinned.Tolerations}, {"nodeName", nil}, {"affinity", nil},
		{"topologySpreadConstraints", nil}} {
		set.Replace(set.Workload(), "spec.template.spec."+f.name, f.value, reason)
	}
}

// maxPDBs is the maximum of the parameter budgets.
const maxPDBs = 2

// samplePDBName returns "drill" for the first PDB and "drill-2" for the second.
func samplePDBName(i int) string {
	return [maxPDBs]string{workload.ObjectName, workload.ObjectName + "-2"}[i]
}

// pdbName returns the name that the i-th PDB has in a run.
func (p *Params) pdbName(i int) string {
	if set := p.UserObjects(); set != nil {
		if pdbs := set.OfKind("PodDisruptionBudget"); i < len(pdbs) {
			return pdbs[i].GetName()
		}
	}
	return samplePDBName(i)
}
