package kind

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/poll"
)

// awaitReady waits until pods can be created, run and resolve DNS names. If ctx ends first, the
// error states what was not ready.
func awaitReady(ctx context.Context, client clientset.Interface, n int) error {
	var missing string
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		missing = notReadyReason(ctx, client, n)
		return missing == "", nil
	})
	if err != nil && missing != "" {
		return fmt.Errorf("%w: %s", err, missing)
	}
	return err
}

// notReadyReason returns why the cluster is not ready, or "" if it is.
func notReadyReason(ctx context.Context, client clientset.Interface, n int) string {
	list, err := client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err.Error()
	}
	var waiting []string
	for _, node := range list.Items {
		if why := notReady(node); why != "" {
			waiting = append(waiting, why)
		}
	}
	if len(waiting) > 0 || len(list.Items) < n {
		return fmt.Sprintf("%d of %d nodes are ready; %s", len(list.Items)-len(waiting), n, strings.Join(waiting, "; "))
	}
	dns, err := client.AppsV1().Deployments("kube-system").Get(ctx, "coredns", metav1.GetOptions{})
	if err != nil {
		return err.Error()
	}
	if dns.Status.AvailableReplicas == 0 {
		return "no CoreDNS pod is available"
	}
	if _, err := client.CoreV1().ServiceAccounts("default").Get(ctx, "default", metav1.GetOptions{}); err != nil {
		return err.Error()
	}
	return ""
}

func notReady(node corev1.Node) string {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue {
			return ""
		} else if c.Type == corev1.NodeReady {
			return fmt.Sprintf("node %s: %s", node.Name, c.Message)
		}
	}
	return "node " + node.Name + " has not reported its status"
}
