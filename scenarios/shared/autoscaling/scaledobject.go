package autoscaling

import (
	"cmp"
	"math"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A ScaledObject is the KEDA autoscaler of a user's workload, as userobjects.Set.UseScaledObject prepared it.
type ScaledObject struct{ *unstructured.Unstructured }

// FindScaledObject returns the ScaledObject that a run creates, or nil. set may be nil.
func FindScaledObject(set *userobjects.Set) *ScaledObject {
	if o := set.ScaledObject(); o != nil {
		return &ScaledObject{o}
	}
	return nil
}

// UnpredictedReason is why a run with a ScaledObject has no prediction.
const UnpredictedReason = "KEDA can change the replica count at any moment, which the model does not cover"

// Notes returns the notes for the result of a script that runs this ScaledObject.
func (s *ScaledObject) Notes() []string {
	out := []string{"KEDA runs ScaledObject " + s.GetName() + " on simulated values. The run starts at load 100. Each load is " +
		"relative to the replica count at that move, or to the last one above 0, and lasts until the next load"}
	const paused = "autoscaling.keda.sh/paused"
	annotations := s.GetAnnotations()
	if isPaused, _ := strconv.ParseBool(annotations[paused]); isPaused || annotations[paused+"-replicas"] != "" {
		out = append(out, "not tested: scaling, because an annotation pauses ScaledObject "+s.GetName()+"; remove it to test the triggers")
	}
	return out
}

func (s *ScaledObject) number(field string, byDefault int) int {
	if n, ok := userobjects.Get(s.Unstructured, field).(int64); ok {
		return int(n)
	}
	return byDefault
}

// MinReplicasAfterLoad returns the lowest replica count that a load move justifies.
func (s *ScaledObject) MinReplicasAfterLoad(current, percent int) int {
	minimum := s.number("spec.minReplicaCount", 0)
	if percent == 0 {
		return min(current, s.number("spec.idleReplicaCount", minimum))
	}
	return min(current, max(1, minimum, current*percent/100), s.number("spec.maxReplicaCount", 100))
}

// reactionTime returns how long KEDA and the HPA controller can take to notice a new load. It includes a
// scrape, and the delay of their writes.
func (s *ScaledObject) reactionTime() time.Duration {
	return time.Duration(s.number("spec.pollingInterval", 30))*time.Second + SyncPeriod + 2*time.Second
}

// longestDelay returns how long a cooldown, a stabilization window or a scaling policy can hold back a change.
func (s *ScaledObject) longestDelay() time.Duration {
	const behavior = "spec.advanced.horizontalPodAutoscalerConfig.behavior."
	const defaultDelay, defaultPolicyPeriod = 300, 15
	seconds := max(defaultPolicyPeriod, s.number("spec.cooldownPeriod", defaultDelay), s.number("spec.initialCooldownPeriod", 0),
		s.number(behavior+"scaleDown.stabilizationWindowSeconds", defaultDelay), s.number(behavior+"scaleUp.stabilizationWindowSeconds", 0))
	for _, direction := range []string{"scaleUp", "scaleDown"} {
		for _, policy := range userobjects.Items(s.Unstructured, behavior+direction+".policies") {
			seconds = max(seconds, s.number(policy+".periodSeconds", 0))
		}
	}
	return time.Duration(seconds) * time.Second
}

// ExpectedDuration returns how long KEDA takes to start and to follow the given number of load moves.
// It is 0 if s is nil.
func (s *ScaledObject) ExpectedDuration(loads int) time.Duration {
	if s == nil {
		return 0
	}
	return 30*time.Second + time.Duration(loads)*(s.longestDelay()+2*s.reactionTime())
}

// A trigger is one that reads userobjects.TriggerMetric.
type trigger struct {
	threshold float64
	// isPerPod is true for the metricType Value, whose value falls as pods are added, like a latency. An
	// AverageValue is a total, which the HPA divides by the replica count.
	isPerPod bool
}

// value returns the trigger's value under a load that the given number of pods would serve at the threshold.
func (t trigger) value(demand float64, readyPods int) float64 {
	if t.isPerPod {
		demand /= float64(max(readyPods, 1))
	}
	return math.Floor(t.threshold*demand*1000) / 1000 // KEDA passes on milli-units; rounding up could add a replica
}

// triggers returns the triggers that read Prometheus by index, and whether another one reads cpu or memory.
func (s *ScaledObject) triggers() (out map[int]trigger, readsResources bool) {
	out = map[int]trigger{}
	for i, path := range userobjects.Items(s.Unstructured, "spec.triggers") {
		text, _ := userobjects.Get(s.Unstructured, path+".metadata.threshold").(string)
		threshold, err := strconv.ParseFloat(text, 64)
		if err != nil {
			readsResources = true
			continue
		}
		kind := cmp.Or(userobjects.Get(s.Unstructured, "spec.advanced.scalingModifiers.metricType"),
			userobjects.Get(s.Unstructured, path+".metricType"))
		out[i] = trigger{threshold, kind == "Value"}
	}
	return out, readsResources
}
