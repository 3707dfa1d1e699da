package timescale

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/tree"
)

// Kind is what a timer controls.
type Kind int

// The kinds of timer.
const (
	// Pause is a pause step or autoPromotionSeconds.
	Pause Kind = iota + 1
	// ScaleDownDelay applies after a promotion or an abort.
	ScaleDownDelay
	ProgressDeadline
	MinReady
	Experiment
	// Termination is a pod's grace period, or the time that a simulated pod takes to terminate.
	Termination
	// Stabilization is a stabilization window of a HorizontalPodAutoscaler.
	Stabilization
	// Wait is a wait move.
	Wait
	// Scaling is a timer of a KEDA ScaledObject, or of the HPA that it configures.
	Scaling
	// Startup is the time that the application of a simulated pod takes to start.
	Startup
	// ProbeDelay is the initialDelaySeconds of a readiness or startup probe.
	ProbeDelay
)

// kindByField identifies timers by the name of their field, or by that of its parent and its own.
// It omits the intervals and delays of analyses. A run takes no measurements, and relies on a long
// initialDelay to keep an analysis running until the script ends it.
var kindByField = map[string]Kind{
	"pause.duration": Pause, "autoPromotionSeconds": Pause,
	"scaleDownDelaySeconds": ScaleDownDelay, "abortScaleDownDelaySeconds": ScaleDownDelay,
	"progressDeadlineSeconds": ProgressDeadline, "minReadySeconds": MinReady,
	"experiment.duration":           Experiment,
	"terminationGracePeriodSeconds": Termination, "linger": Termination,
	"stabilizationWindowSeconds": Stabilization, "script.wait": Wait,
	"." + scenario.StartupTimeParam: Startup,
}

// opaqueFields hold free-form data, in which a field with a timer's name means something else.
var opaqueFields = []string{"metadata", "status", "provider", "plugin", "plugins", "containers", "initContainers"}

// defaultByKind holds the defaults of Argo Rollouts (utils/defaults/defaults.go:28-32, v1.8.2). A
// Deployment has the same progress deadline.
var defaultByKind = map[Kind]time.Duration{ScaleDownDelay: 30 * time.Second, ProgressDeadline: 10 * time.Minute}

// A Timer is one duration in a scenario's parameters.
type Timer struct {
	Kind     Kind
	Duration time.Duration
	// Object is the kind and name of the Kubernetes object that has the timer. If there is none, Param
	// names the parameter that has it.
	Object, Param string
	// Field is the path within the object or the parameters.
	Field string
	// IsDefault means that the field is unset, and Duration is the controller's default.
	IsDefault bool

	// isFixed means that the timer cannot be changed, so the others must be ordered around it.
	isFixed bool
	// set changes the timer in the document that it was found in.
	set func(time.Duration)
}

func (t Timer) substitution(short time.Duration) judge.Substitution {
	out := judge.Substitution{Object: cmp.Or(t.Object, judge.ParamsObject), Field: t.Field,
		Original: Format(t.Duration), Applied: Format(short), Reason: scenario.ShortenedReason}
	if t.IsDefault {
		out.Original += " by default"
	}
	return out
}

// Format returns d without trailing zero units, such as "10m" for "10m0s".
func Format(d time.Duration) string {
	return strings.NewReplacer("h0m0s", "h", "m0s", "m").Replace(d.String())
}

// findTimers returns the timers in the JSON form of a scenario's parameters, in a stable order.
func findTimers(params map[string]any, unset []string) []Timer {
	var f finder
	for _, name := range slices.Sorted(maps.Keys(params)) {
		at := Timer{Param: name, Field: name}
		if n, ok := params[name].(json.Number); ok && strings.HasPrefix(n.String(), "-") && slices.Contains(unset, name) {
			f.addDefault(at, params, name)
		} else {
			f.visit(at, "", name, params[name], func(v any) { params[name] = v })
		}
	}
	return f.timers
}

type finder struct{ timers []Timer }

// visit collects the timers in value, which is the field name of parent or an element of that field.
func (f *finder) visit(at Timer, parent, name string, value any, replace func(any)) {
	switch v := value.(type) {
	case map[string]any:
		f.visitMap(at, name, v)
	case []any:
		for i, element := range v {
			f.visit(at.child(fmt.Sprintf("[%d]", i)), parent, name, element, func(short any) { v[i] = short })
		}
	case nil: // a patch that removes a field restores its default
		if d := defaultByKind[kindByField[name]]; d > 0 && strings.HasPrefix(at.Field, "script[") {
			f.timers = append(f.timers, Timer{Kind: kindByField[name], Duration: d, Param: at.Param, Field: at.Field,
				IsDefault: true, isFixed: true, set: func(time.Duration) {}})
		}
	case json.Number:
		f.add(at, kindOf(parent, name), v.String(), value, replace, func(d time.Duration) any { return d / time.Second })
	case string:
		if move := strings.Fields(v); name == "script" && len(move) > 1 && move[0] == "wait" {
			f.add(at, Wait, move[1], value, replace, func(d time.Duration) any { return strings.Replace(v, move[1], Format(d), 1) })
		} else {
			f.add(at, kindOf(parent, name), v, value, replace, func(d time.Duration) any { return Format(d) })
		}
	}
}

func (f *finder) visitMap(at Timer, name string, fields map[string]any) {
	object := unstructured.Unstructured{Object: fields}
	spec, isObject := fields["spec"].(map[string]any)
	isObject = isObject && object.GetKind() != ""
	if isObject {
		at = Timer{Object: object.GetKind() + " " + object.GetName()}
	}
	if isObject && object.GetKind() == "ScaledObject" {
		f.visitScaledObject(at.child("spec"), spec)
		return
	}
	for _, key := range slices.Sorted(maps.Keys(fields)) {
		if !slices.Contains(opaqueFields, key) {
			f.visit(at.child("."+key), name, key, fields[key], func(v any) { fields[key] = v })
		}
	}
	for i, container := range tree.MapsAt(fields, "containers") {
		f.addProbeDelays(at.child(fmt.Sprintf(".containers[%d]", i)), container)
	}
	if isObject && name != "patch" && (object.GetKind() == "Rollout" || object.GetKind() == "Deployment") {
		f.addWorkloadDefaults(at.child("spec"), spec)
	}
}

func (f *finder) addProbeDelays(at Timer, container map[string]any) {
	const field = "initialDelaySeconds"
	for _, name := range []string{"readinessProbe", "startupProbe"} {
		probe := tree.MapAt(container, name)
		if n, isSet := probe[field].(json.Number); isSet {
			f.add(at.child("."+name+"."+field), ProbeDelay, n.String(), n, func(v any) { probe[field] = v },
				func(d time.Duration) any { return d / time.Second })
		}
	}
}

// addWorkloadDefaults adds the timers that run although the workload's spec does not set them.
func (f *finder) addWorkloadDefaults(at Timer, spec map[string]any) {
	add := func(at Timer, fields map[string]any, name string) {
		if fields[name] == nil {
			f.addDefault(at.child("."+name), fields, name)
		}
	}
	add(at, spec, "progressDeadlineSeconds")
	strategies, _ := spec["strategy"].(map[string]any)
	for _, name := range []string{"blueGreen", "canary"} {
		// Other canaries have no default delays, and the controller rejects scaleDownDelaySeconds in them.
		s, ok := strategies[name].(map[string]any)
		if ok && (name == "blueGreen" || s["trafficRouting"] != nil && s["dynamicStableScale"] != true) {
			add(at.child(".strategy."+name), s, "scaleDownDelaySeconds")
			add(at.child(".strategy."+name), s, "abortScaleDownDelaySeconds")
		}
	}
}

func (t Timer) child(path string) Timer {
	t.Field = strings.TrimPrefix(t.Field+path, ".")
	return t
}

func kindOf(parent, name string) Kind { return cmp.Or(kindByField[parent+"."+name], kindByField[name]) }

// add adds a timer if kind is set and text is a positive duration or number of seconds. That excludes
// 0, which often means "never".
func (f *finder) add(t Timer, kind Kind, text string, original any, replace func(any), encode func(time.Duration) any) {
	if kind == 0 {
		return
	}
	if _, err := strconv.Atoi(text); err == nil {
		text += "s"
	}
	d, err := time.ParseDuration(text)
	if err != nil || d <= 0 {
		return
	}
	t.Kind, t.Duration = kind, d
	t.set = func(short time.Duration) {
		replace(original)
		if short != d {
			replace(encode(short))
		}
	}
	f.timers = append(f.timers, t)
}

// addDefault adds the timer of an unset field, which is written only if it is shortened.
func (f *finder) addDefault(t Timer, fields map[string]any, name string) {
	original, present := fields[name]
	t.Kind, t.Duration, t.IsDefault = kindByField[name], defaultByKind[kindByField[name]], true
	t.set = func(short time.Duration) {
		switch {
		case short != t.Duration:
			fields[name] = short / time.Second
		case present:
			fields[name] = original
		default:
			delete(fields, name)
		}
	}
	f.timers = append(f.timers, t)
}
