package driver

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"
)

// A ConfigReference names a ConfigMap or Secret, or a key in one, without which a kubelet does not start a pod.
type ConfigReference struct {
	Kind, Name string
	// Key is empty for the object itself, and Volume for an environment variable.
	Key, Volume string
}

// ConfigReferences returns the required references of a pod, in the order in which a kubelet resolves them.
func ConfigReferences(spec *corev1.PodSpec) (out []ConfigReference) {
	add := func(kind, name, volume string, optional *bool, items ...corev1.KeyToPath) {
		if ptr.Deref(optional, false) || !isObjectName(name) {
			return
		}
		out = append(out, ConfigReference{kind, name, "", volume})
		for _, item := range items {
			out = append(out, ConfigReference{kind, name, item.Key, volume})
		}
	}
	for _, v := range spec.Volumes {
		if r := v.ConfigMap; r != nil {
			add("ConfigMap", r.Name, v.Name, r.Optional, r.Items...)
		}
		if r := v.Secret; r != nil {
			add("Secret", r.SecretName, v.Name, r.Optional, r.Items...)
		}
		for _, source := range ptr.Deref(v.Projected, corev1.ProjectedVolumeSource{}).Sources {
			if r := source.ConfigMap; r != nil {
				add("ConfigMap", r.Name, v.Name, r.Optional, r.Items...)
			}
			if r := source.Secret; r != nil {
				add("Secret", r.Name, v.Name, r.Optional, r.Items...)
			}
		}
	}
	out = slices.DeleteFunc(out, func(r ConfigReference) bool { return !isMounted(spec, r.Volume) })
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) {
		for _, source := range c.EnvFrom {
			if r := source.ConfigMapRef; r != nil {
				add("ConfigMap", r.Name, "", r.Optional)
			}
			if r := source.SecretRef; r != nil {
				add("Secret", r.Name, "", r.Optional)
			}
		}
		for _, env := range c.Env {
			source := ptr.Deref(env.ValueFrom, corev1.EnvVarSource{})
			if r := source.ConfigMapKeyRef; r != nil {
				add("ConfigMap", r.Name, "", r.Optional, corev1.KeyToPath{Key: r.Key})
			}
			if r := source.SecretKeyRef; r != nil {
				add("Secret", r.Name, "", r.Optional, corev1.KeyToPath{Key: r.Key})
			}
		}
	}
	return out
}

// isObjectName reports whether an object can have a name. One that cannot is a placeholder, which the
// user's pipeline replaces.
func isObjectName(name string) bool { return len(validation.IsDNS1123Subdomain(name)) == 0 }

// isMounted reports whether a container uses a volume. A kubelet ignores the others.
func isMounted(spec *corev1.PodSpec, volume string) bool {
	return slices.ContainsFunc(slices.Concat(spec.InitContainers, spec.Containers), func(c corev1.Container) bool {
		return slices.ContainsFunc(c.VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == volume }) ||
			slices.ContainsFunc(c.VolumeDevices, func(d corev1.VolumeDevice) bool { return d.Name == volume })
	})
}

// refusal returns what a kubelet reports if the object or key is missing.
func (r ConfigReference) refusal() refusal {
	message := fmt.Sprintf("%s %q not found", strings.ToLower(r.Kind), r.Name)
	if r.Key != "" {
		message = fmt.Sprintf("couldn't find key %s in %s %s", r.Key, r.Kind, r.Name)
	}
	if r.Volume == "" {
		return refusal{"CreateContainerConfigError", message}
	}
	return refusal{"FailedMount", fmt.Sprintf("MountVolume.SetUp failed for volume %q: %s", r.Volume, message)}
}

// A MissingPort is a port name in a probe that the probe's container does not declare.
type MissingPort struct{ Probe, Container, Port string }

// FindMissingPort returns the first port that keeps a pod from ever becoming ready. A kubelet discards the
// result of a probe whose port it cannot resolve, so such a liveness probe does no harm.
func FindMissingPort(spec *corev1.PodSpec) (MissingPort, bool) {
	for _, c := range slices.Concat(spec.InitContainers, spec.Containers) { // only sidecars among the former have probes
		for i, probe := range []*corev1.Probe{c.StartupProbe, c.ReadinessProbe} {
			p := ptr.Deref(probe, corev1.Probe{})
			port := cmp.Or(ptr.Deref(p.HTTPGet, corev1.HTTPGetAction{}).Port, ptr.Deref(p.TCPSocket, corev1.TCPSocketAction{}).Port)
			if port.Type == intstr.String && !slices.ContainsFunc(c.Ports, func(p corev1.ContainerPort) bool { return p.Name == port.StrVal }) {
				return MissingPort{[]string{"Startup", "Readiness"}[i], c.Name, port.StrVal}, true
			}
		}
	}
	return MissingPort{}, false
}

// ClaimNames returns the names of the PersistentVolumeClaims that a pod uses.
func ClaimNames(pod *corev1.Pod) (out []string) {
	for _, v := range pod.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			out = append(out, v.PersistentVolumeClaim.ClaimName)
		} else if v.Ephemeral != nil {
			out = append(out, pod.Name+"-"+v.Name)
		}
	}
	return out
}
