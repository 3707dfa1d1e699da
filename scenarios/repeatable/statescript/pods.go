package statescript

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// conditionOf returns a pod's condition, or the zero value.
func conditionOf(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	found, _ := lists.Find(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind })
	return found
}

// gateOf returns the status of a pod's readiness gate. It is empty for a new pod, and False for a lost one.
func gateOf(pod *corev1.Pod) corev1.ConditionStatus {
	return conditionOf(pod, cluster.ReadinessGate).Status
}

func hasGate(pod *corev1.Pod) bool { return len(pod.Spec.ReadinessGates) > 0 }

func isReady(pod *corev1.Pod) bool {
	return conditionOf(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

// orderedPods returns the pods that have a readiness gate, in an order that does not depend on generated
// names: those of the newest version first, and among them the oldest.
func (s *session) orderedPods() []*corev1.Pod {
	owners := map[string]string{}
	for _, rs := range recordedObjects[appsv1.ReplicaSet](s, recording.ResourceReplicaSets) {
		owners[rs.Name] = stableKey(rs.ObjectMeta)
	}
	ownerOf := func(pod *corev1.Pod) string {
		if owner := metav1.GetControllerOf(pod); owner != nil {
			return cmp.Or(owners[owner.Name], pod.Name)
		}
		return pod.Name
	}
	pods := lists.Filter(recordedObjects[corev1.Pod](s, recording.ResourcePods), hasGate)
	slices.SortStableFunc(pods, func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(versionOf(b), versionOf(a)), cmp.Compare(ownerOf(a), ownerOf(b)),
			a.CreationTimestamp.Compare(b.CreationTimestamp.Time))
	})
	return pods
}

// stableKey orders the objects that the controller creates. It does not depend on a hash.
func stableKey(o metav1.ObjectMeta) string {
	owner := ""
	if controller := metav1.GetControllerOf(&o); controller != nil {
		owner = controller.Kind
	}
	return fmt.Sprint(owner, o.Annotations["rollout.argoproj.io/revision"],
		o.Annotations["deployment.kubernetes.io/revision"], o.Annotations["experiment.argoproj.io/template-name"],
		o.Labels["rollout-type"], o.Labels["step-index"], o.Labels[recording.VersionLabel])
}

func versionOf(pod *corev1.Pod) int {
	var n int
	_, _ = fmt.Sscanf(pod.Labels[recording.VersionLabel], "v%d", &n) // other pods come last
	return n
}

// newPods returns the pods that have never been ready.
func (s *session) newPods() []*corev1.Pod {
	return lists.Filter(s.orderedPods(), func(pod *corev1.Pod) bool { return gateOf(pod) == "" })
}

// maxReadyPods ends the move "ready all" if the controller keeps replacing the pods.
const maxReadyPods = 50

// ready makes one pod ready. The script repeats it for more.
func (s *session) ready(ctx context.Context, _ Move) error {
	return s.setGates(ctx, 1, corev1.ConditionTrue, s.newPods)
}

func (s *session) lose(ctx context.Context, m Move) error {
	return s.switchGates(ctx, *m.MakeUnready, corev1.ConditionTrue, corev1.ConditionFalse)
}

func (s *session) regain(ctx context.Context, m Move) error {
	return s.switchGates(ctx, *m.MakeReadyAgain, corev1.ConditionFalse, corev1.ConditionTrue)
}

func (s *session) switchGates(ctx context.Context, selection moves.PodSelection,
	from, to corev1.ConditionStatus) error {
	hasRole := s.roleTest(selection.Role)
	candidates := func() []*corev1.Pod {
		return lists.Filter(s.orderedPods(), func(pod *corev1.Pod) bool { return hasRole(pod) && gateOf(pod) == from })
	}
	return s.setGates(ctx, selection.OutOf(len(candidates())), to, candidates)
}

// roleTest returns a test for the pods that now have a role. Every pod has the role "". Without a Rollout, the
// stable pods are those of earlier versions, if there are any.
func (s *session) roleTest(role string) func(*corev1.Pod) bool {
	isCurrent := func(pod *corev1.Pod) bool { return versionOf(pod) == s.Deployed[len(s.Deployed)-1] }
	isEarlier := func(pod *corev1.Pod) bool { return !isCurrent(pod) }
	switch ro := s.rollout(); {
	case role == "":
		return func(*corev1.Pod) bool { return true }
	case s.workload() == nil:
		return func(*corev1.Pod) bool { return false }
	case ro != nil && role == moves.RoleStable:
		return func(pod *corev1.Pod) bool { return pod.Labels[recording.RolloutHashLabel] == ro.Status.StableRS }
	case ro != nil:
		return func(pod *corev1.Pod) bool { return pod.Labels[recording.RolloutHashLabel] == ro.Status.CurrentPodHash }
	case role == moves.RoleStable && slices.ContainsFunc(s.orderedPods(), isEarlier):
		return isEarlier
	}
	return isCurrent
}

// evictionOrder lists the statuses of the readiness gate: lost pods, ready ones, and new ones.
var evictionOrder = []corev1.ConditionStatus{corev1.ConditionFalse, corev1.ConditionTrue, ""}

func (s *session) evict(ctx context.Context, m Move) error {
	pods := lists.Filter(s.orderedPods(), s.roleTest(m.Evict.Role))
	if len(pods) == 0 {
		return errSkipped
	}
	slices.SortStableFunc(pods, func(a, b *corev1.Pod) int {
		return slices.Index(evictionOrder, gateOf(a)) - slices.Index(evictionOrder, gateOf(b))
	})
	for i, pod := range pods[:m.Evict.OutOf(len(pods))] {
		response, err := moves.RequestEviction(ctx, s.Driver, pod.Namespace, pod.Name)
		if err != nil {
			return err
		}
		if response.Code != http.StatusCreated {
			return observation(fmt.Sprintf("the API server refuses eviction %d with status %d", i+1, response.Code))
		}
		if err := cmp.Or(s.Recorder.Sync(ctx, recording.ResourcePods), s.settle(ctx)); err != nil {
			return err
		}
	}
	return nil
}

// setGates sets the readiness gate of the first candidate, up to count times. The controller is idle
// before each write.
func (s *session) setGates(ctx context.Context, count int, status corev1.ConditionStatus,
	candidates func() []*corev1.Pod) error {
	if len(candidates()) == 0 {
		return errSkipped
	}
	body := fmt.Appendf(nil, `{"status":{"conditions":[{"type":%q,"status":%q}]}}`, cluster.ReadinessGate, status)
	for i := range count {
		if i > 0 {
			if err := s.settle(ctx); err != nil {
				return err
			}
			s.idleness.beginMove()
		}
		pods := candidates()
		if len(pods) == 0 {
			break
		}
		pod := pods[0].DeepCopy()
		if err := s.Client.Status().Patch(ctx, pod, client.RawPatch(types.StrategicMergePatchType, body)); err != nil {
			return err
		}
		if err := s.awaitWrite(ctx, kindPod, pod); err != nil {
			return err
		}
	}
	return nil
}

// awaitsExit reports whether a pod belongs to a Job whose result the script has yet to decide.
func awaitsExit(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodRunning && pod.Annotations[cluster.ScriptedExitAnnotation] != ""
}

// endJobPod ends one such pod. It succeeds if measurements pass, and otherwise fails.
func (s *session) endJobPod(ctx context.Context, _ time.Time) (bool, error) {
	pod, ok := lists.Find(recordedObjects[corev1.Pod](s, recording.ResourcePods), awaitsExit)
	if !ok {
		return false, nil
	}
	phase := corev1.PodFailed
	if result, _ := s.endpoint.state(); result == resultPasses {
		phase = corev1.PodSucceeded
	}
	return true, s.mergePatch(ctx, kindPod, pod.Name, nested(string(phase), "status", "phase"), true)
}
