package timescale

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/tree"
)

const hpaBehavior = "advanced.horizontalPodAutoscalerConfig.behavior."

// scaledObjectTimers lists the timers below a ScaledObject's spec, with the defaults of KEDA and of the
// HPA controller.
var scaledObjectTimers = []struct {
	path      string
	byDefault time.Duration
}{
	{"pollingInterval", 30 * time.Second}, {"cooldownPeriod", 5 * time.Minute}, {"initialCooldownPeriod", 0},
	{hpaBehavior + "scaleDown.stabilizationWindowSeconds", 5 * time.Minute}, {hpaBehavior + "scaleUp.stabilizationWindowSeconds", 0},
}

// visitScaledObject collects the timers of a ScaledObject, including those that run by default.
func (f *finder) visitScaledObject(at Timer, spec map[string]any) {
	for _, t := range scaledObjectTimers {
		f.addScaling(at, spec, t.path, t.byDefault)
	}
	for _, direction := range []string{"scaleDown", "scaleUp"} {
		policies, _ := tree.MapAt(spec, strings.Split(hpaBehavior+direction, ".")...)["policies"].([]any)
		for i, item := range policies {
			if policy, ok := item.(map[string]any); ok {
				f.addScaling(at.child(fmt.Sprintf(".%s%s.policies[%d]", hpaBehavior, direction, i)), policy, "periodSeconds", 0)
			}
		}
	}
}

// addScaling adds the timer at a path below fields. If it is unset, it is written only once it is shortened.
func (f *finder) addScaling(at Timer, fields map[string]any, path string, byDefault time.Duration) {
	keys := strings.Split(path, ".")
	write := func(value any) { _ = unstructured.SetNestedField(fields, value, keys...) } // KEDA rejects a parent that is no map
	encode := func(d time.Duration) any { return int64(d / time.Second) }
	at = at.child("." + path)
	if n, isSet := tree.MapAt(fields, keys[:len(keys)-1]...)[keys[len(keys)-1]].(json.Number); isSet {
		f.add(at, Scaling, n.String(), n, write, encode)
		return
	}
	if byDefault == 0 {
		return
	}
	at.Kind, at.Duration, at.IsDefault = Scaling, byDefault, true
	at.set = func(short time.Duration) {
		unstructured.RemoveNestedField(fields, keys...)
		if short != byDefault {
			write(encode(short))
		}
	}
	f.timers = append(f.timers, at)
}
