package workload

import (
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/recording"
)

func TestTheTemplateOfARevision(t *testing.T) {
	t.Parallel()
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: ObjectName, UID: "ours"}}
	set := func(owner *appsv1.Deployment, revision, version string) appsv1.ReplicaSet {
		rs := appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{
			Annotations:     map[string]string{revisionAnnotation: revision},
			OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(owner, appsv1.SchemeGroupVersion.WithKind("Deployment"))},
		}}
		rs.Spec.Template.Labels = map[string]string{recording.VersionLabel: version}
		return rs
	}
	other := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Name: ObjectName, UID: "of the same name, before"}}
	sets := []appsv1.ReplicaSet{set(d, "10", V3), set(d, "2", V1), set(other, "9", "theirs"), set(d, "", "unnumbered"), set(d, "4", V2)}
	for name, tt := range map[string]struct {
		sets     []appsv1.ReplicaSet
		revision int
		want     string
	}{
		"the one before": {sets, 0, "v2 <nil>"},
		"by its number":  {sets, 2, "v1 <nil>"},
		"the present":    {sets, 10, "v3 <nil>"},
		"another's":      {sets, 9, " unable to find specified revision 9 in history"},
		"none before":    {sets[:1], 0, ` no rollout history found for deployment "drill"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			template, err := templateOf(d, tt.sets, tt.revision)
			if got := fmt.Sprint(template.Labels[recording.VersionLabel], " ", err); got != tt.want {
				t.Errorf("%s, want %s", got, tt.want)
			}
		})
	}
}
