package rules

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/podspec"
	"reckon.dev/reckon/harness/util/tree"
)

// RuleReadinessProbe reports pods that get requests as soon as they run.
const RuleReadinessProbe findings.RuleID = "readiness-probe"

func init() {
	register(Rule{ID: RuleReadinessProbe, IsCommon: true, Decides: onlyUpdate, NeedsService: true,
		checkWorkload: (*reportBuilder).checkReadinessProbe})
}

// checkReadinessProbe reports pods that get requests from a Service as soon as their containers start. A
// startup probe or a readiness gate delays that too.
func (w *reportBuilder) checkReadinessProbe(f *manifest.Set, o podOwner) []Finding {
	if len(o.ports) == 0 || len(o.PodSpec.Containers) == 0 || len(o.PodSpec.ReadinessGates) > 0 || o.DroppedByPatch != nil ||
		slices.ContainsFunc(o.PodSpec.Containers, func(c corev1.Container) bool {
			return c.Image == "auto" || !prestop.IsSidecar(c) && (c.ReadinessProbe != nil || c.StartupProbe != nil)
		}) {
		return nil
	}
	ports := lists.Filter(o.requestPorts(), func(p servicePort) bool {
		return tree.MapAt(p.service.Object, "spec")["publishNotReadyAddresses"] != true
	})
	startup := w.assumptions(o.Object).StartupTime
	if len(ports) == 0 || startup != nil && *startup == 0 {
		return nil
	}
	assumption := "This assumes that the application needs time to start."
	if startup != nil {
		assumption = fmt.Sprintf("By the settings, the application needs %g s to start.", startup.Seconds())
	}
	i := prestop.ServingContainer(o.PodSpec)
	field := fmt.Sprintf("spec.template.spec.containers[%d]", i)
	out := Finding{Object: o.Object, Related: o.services, Finding: findings.Finding{
		Rule: RuleReadinessProbe, TriggerEvent: "a pod starts", Severity: findings.SeverityWarning,
		Summary:    "Without a readiness probe, a new pod gets requests and replaces an old one before it can answer. " + assumption,
		Violations: []findings.Violation{{BadOutcome: "a pod gets requests before it can answer them"}},
	}}
	w.markRoutine(f, &out, o)
	w.locateRoutine(f, &out, o.templateSource, field+".readinessProbe")
	out.Proposed = tcpProbeFixes(o, i, ports)
	return []Finding{out}
}

// tcpProbeFixes proposes a readiness probe on the port through which a container gets requests.
func tcpProbeFixes(o podOwner, container int, ports []servicePort) []Fix {
	c, field := o.PodSpec.Containers[container], fmt.Sprintf("spec.template.spec.containers[%d]", container)
	indexOf := func(port intstr.IntOrString) int {
		return slices.IndexFunc(c.Ports, func(p corev1.ContainerPort) bool {
			return declares([]corev1.ContainerPort{p}, port)
		})
	}
	numberOf := func(port intstr.IntOrString) int32 {
		if i := indexOf(port); i >= 0 {
			return c.Ports[i].ContainerPort
		}
		return port.IntVal
	}
	ports = lists.Filter(ports, func(p servicePort) bool {
		return p.isTCP && (indexOf(p.target) >= 0 || len(c.Ports) == 0 && p.target.IntVal > 0)
	})
	numbers := lists.Unique(lists.Map(ports, func(p servicePort) int32 { return numberOf(p.target) }))
	if len(numbers) == 0 {
		return nil
	}
	fix := Fix{Cost: "it shows only that the port is open, and no pod becomes ready if it is not"}
	if _, probed := podspec.ProbePort(c.LivenessProbe); slices.Contains(numbers, numberOf(probed)) {
		numbers = []int32{numberOf(probed)}
	} else if len(numbers) > 1 || len(c.Ports) == 0 {
		fix.Risk = "the files do not show that the container always listens on this port"
	}
	edit := render.Edit{Object: o.templateSource, Field: field + ".readinessProbe"}
	var port any = int64(numbers[0])
	if i := indexOf(intstr.FromInt32(numbers[0])); i >= 0 && c.Ports[i].Name != "" {
		port = c.Ports[i].Name // it stays right if a value or a patch changes the number
	} else if i >= 0 {
		edit.SameAs = fmt.Sprintf("%s.ports[%d].containerPort", field, i)
	}
	edit.Value = map[string]any{"tcpSocket": map[string]any{"port": port}}
	fix.Description = fmt.Sprintf("give container %s a TCP readiness probe on port %v", c.Name, port)
	fix.Edits = []render.Edit{edit}
	return []Fix{fix}
}
