package driver

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/recording"
)

// MarkReady marks the named pod ready once, and stops marking the other pods of its version.
func (r *ReadinessController) MarkReady(name, version string) {
	r.mu.Lock()
	r.released[blockedPod{name, version}], r.policies[version] = true, policy{frozen: true}
	r.mu.Unlock()
	r.wake()
}

// IsHeldUnready reports whether the script keeps the named pod unready.
func (r *ReadinessController) IsHeldUnready(name, version string) bool {
	pod := &corev1.Pod{}
	pod.Name, pod.Labels = name, map[string]string{recording.VersionLabel: version}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isBlocked(pod)
}

// releasedAmong returns the pods that MarkReady named and that are still to be marked.
func (r *ReadinessController) releasedAmong(pods []*corev1.Pod) []*corev1.Pod {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool {
		return !r.released[blockedPod{pod.Name, pod.Labels[recording.VersionLabel]}]
	})
}

func (r *ReadinessController) forgetRelease(pod *corev1.Pod) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.released, blockedPod{pod.Name, pod.Labels[recording.VersionLabel]})
}
