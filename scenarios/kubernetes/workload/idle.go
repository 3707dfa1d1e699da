package workload

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// hasCurrentStatuses reports whether the ReplicaSets have counted their ready pods, and the Deployment
// those of its ReplicaSets. On a busy machine, a controller can lag for longer than IdleTime.
func (s *DeploymentScript) hasCurrentStatuses() bool {
	sets := driver.LatestObjects[appsv1.ReplicaSet](s.Driver, recording.ResourceReplicaSets)
	return areStatusesCurrent(driver.LatestObjects[appsv1.Deployment](s.Driver, recording.ResourceDeployments), sets,
		driver.LatestObjects[corev1.Pod](s.Driver, recording.ResourcePods))
}

func areStatusesCurrent(deployments []appsv1.Deployment, sets []appsv1.ReplicaSet, pods []corev1.Pod) bool {
	ready := map[types.UID]int32{} // by controller
	for _, pod := range pods {
		isReady := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		})
		if owner := metav1.GetControllerOf(&pod); owner != nil && isReady {
			ready[owner.UID]++
		}
	}
	for _, set := range sets {
		if set.Status.ReadyReplicas != ready[set.UID] {
			return false
		}
		if owner := metav1.GetControllerOf(&set); owner != nil {
			ready[owner.UID] += set.Status.ReadyReplicas
		}
	}
	return !slices.ContainsFunc(deployments, func(d appsv1.Deployment) bool { return d.Status.ReadyReplicas != ready[d.UID] })
}

// AfterIdleSteps is a check whose prediction holds only if the controllers were idle at the end of each of
// Steps. If the script went on before that, a wrong prediction says nothing about the controllers.
type AfterIdleSteps struct {
	judge.Check
	Steps, Versions []string
}

func (c AfterIdleSteps) Expected() []series.Value {
	values, _ := judge.ExpectedValues(c.Check)
	return values
}

func (c AfterIdleSteps) Eval(set *series.Set) (judge.Finding, error) {
	f, err := c.Check.Eval(set)
	if err != nil || f.Status != judge.StatusBroken {
		return f, err
	}
	for _, name := range c.Steps {
		step := set.Step(name)
		if step == nil || !step.Ended {
			continue
		}
		for _, v := range c.Versions {
			counts, err := set.Join(series.Interval{From: step.End, To: step.End}, ReadyPodsSeries(v), AvailablePodsSeries(v))
			if err != nil {
				return f, err
			}
			if len(counts) > 0 && counts[0].Points[0].Value != counts[0].Points[1].Value {
				return judge.Inconclusivef("the step %q ended before the ReplicaSet of %s had counted its ready pods; "+
					"the machine was probably too busy", name, v), nil
			}
		}
	}
	return f, nil
}
