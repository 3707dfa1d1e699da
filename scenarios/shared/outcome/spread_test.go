package outcome

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"
)

func TestSpread(t *testing.T) {
	t.Parallel()
	const zones = "maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: web}}"
	const honor, byHash = zones + ", nodeTaintsPolicy: Honor", zones + ", matchLabelKeys: [hash]"
	const empty, notInC = "3 zones with 2, 2 and 0 pods, although maxSkew is 1", "nodeSelector: {pool: general},"
	for name, tc := range map[string]struct {
		constraint, spec string
		// pods lists each pod's node and hash. The nodes a, b and c are in their own zones, and c is tainted.
		pods, want string
	}{
		"even":                    {zones, "", "a1 a1 b1 b1 c1", ""},
		"uneven":                  {zones, "", "a1 a1 a1 b1 b1 c1", "3 zones with 3, 2 and 1 pods, although maxSkew is 1"},
		"a larger maxSkew":        {strings.Replace(zones, "1", "2", 1), "", "a1 a1 a1 b1 b1 c1", ""},
		"a preference":            {strings.Replace(zones, "DoNotSchedule", "ScheduleAnyway", 1), "", "a1 a1 a1", ""},
		"other pods":              {strings.Replace(zones, "web", "db", 1), "", "a1 a1 a1", ""},
		"taints are ignored":      {zones, "", "a1 a1 b1 b1", empty},
		"taints are honored":      {honor, "", "a1 a1 b1 b1", ""},
		"a tolerated taint":       {honor, "tolerations: [{operator: Exists}],", "a1 a1 b1 b1", empty},
		"affinity is honored":     {zones, notInC, "a1 a1 b1 b1", ""},
		"affinity is ignored":     {zones + ", nodeAffinityPolicy: Ignore", notInC, "a1 a1 b1 b1", empty},
		"too few domains":         {honor + ", minDomains: 3", "", "a1 a1 b1 b1", "2 zones with 2 and 2 pods, although maxSkew is 1 and minDomains is 3"},
		"each version is even":    {byHash, "", "a1 b1 a2 b2", ""},
		"only the total is even":  {byHash, "", "a1 a1 b1 b1 c2", empty},
		"versions count together": {zones, "", "a1 b1 a2 b2", empty},
		"no scheduler": {zones, "nodeName: a,", "a1 a1 a1",
			`the pods bypass the scheduler; the parameter nodes makes the run use it`},
	} {
		var spec corev1.PodSpec
		if err := yaml.UnmarshalStrict([]byte("{"+tc.spec+" topologySpreadConstraints: [{"+tc.constraint+"}]}"), &spec); err != nil {
			t.Fatal(err)
		}
		p := placement{map[string]*corev1.Node{"without-zone": {}}, map[string]*placedPod{}, map[string]*corev1.PodSpec{"web": &spec}}
		for node, pool := range map[string]string{"a": "general", "b": "general", "c": "special"} {
			p.nodes[node] = &corev1.Node{}
			p.nodes[node].Labels = map[string]string{corev1.LabelTopologyZone: node, "pool": pool}
		}
		p.nodes["c"].Spec.Taints = []corev1.Taint{{Key: corev1.TaintNodeUnschedulable, Effect: corev1.TaintEffectNoSchedule}}
		for i, pod := range strings.Fields(tc.pods) {
			p.pods[fmt.Sprint(i)] = &placedPod{labels.Set{"app": "web", "hash": pod[1:]}, pod[:1], "web"}
		}
		if f := p.worstSpread(); cmp.Or(f.skipReason, f.impact) != tc.want {
			t.Errorf("%s: got %+v, want %q", name, f, tc.want)
		}
	}
}
