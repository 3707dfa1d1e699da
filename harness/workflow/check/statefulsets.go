package check

import (
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/model/k8sversion"
	"reckon.dev/reckon/harness/util/tree"
)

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
