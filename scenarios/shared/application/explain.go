package application

import (
	"cmp"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/prestop"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Explain makes the verdict describe how the application started and stopped within window, and why requests
// failed. Call it after the guard judge.ErrorsGuard has been added. The run must record pods and Events.
func Explain(out *judge.Prediction, objects *userobjects.Set, window series.Window) {
	lives := &series.Replay{Resources: []string{recording.ResourcePods, recording.ResourceEvents}, Decode: decodeLifeChange}
	out.SeriesDefinitions = append(out.SeriesDefinitions,
		series.Definition{Name: "application.pods", Description: "starts and stops of the application's pods", VariesByRun: true, Replay: lives})
	read := func(changes []series.ObjectChange, set *series.Set) observation {
		o := observation{set: set, container: containerToMeasure(objects), probe: probeOf(set)}
		o.in, _ = set.ResolveWindow(window) // a run that ends early has a window until then
		o.pods, o.noneReady = readPods(changes, o.container.Name)
		for _, p := range o.pods {
			o.stalls = append(o.stalls, p.addResponses(set, o.probe != nil)...)
		}
		return o
	}
	lives.AmendTraffic = func(changes []series.ObjectChange, set *series.Set) { read(changes, set).acceptStoppingPods() }
	observe := func(set *series.Set) observation { return read(set.ChangesOf(lives), set) }
	out.MeasureApplication = func(set *series.Set) *judge.ApplicationResult { return observe(set).result() }
	if i := slices.IndexFunc(out.Guards, func(g judge.Guard) bool { return g.ID == judge.ErrorsGuard }); i >= 0 {
		failed := out.Guards[i]
		for k, g := range out.Guards { // a machine that delays requests also fails probes
			out.Guards[k].InconclusiveReason = func(set *series.Set) string {
				if why := observe(set).doubt(failed); why != "" || g.InconclusiveReason == nil {
					return why
				}
				return g.InconclusiveReason(set)
			}
		}
	}
}

// doubt returns why the failures that exceed the guard's limit say nothing about the application, or "".
func (o observation) doubt(g judge.Guard) string {
	suspects, doubtful := o.attribute()
	failed, err := o.set.Get(g.Series) // the guard reports an error
	isExceeded := err == nil && slices.ContainsFunc(failed.Points, func(p series.Point) bool { return judge.Exceeds(p.Value.Num, g.Limit) })
	if !isExceeded || doubtful == 0 || slices.ContainsFunc(suspects, func(s suspect) bool { return s.Failed > 0 }) {
		return ""
	}
	return plural.Count(int(doubtful), "request") + " failed, but only in ways that a busy machine can cause, such as timeouts"
}

// containerToMeasure returns the container that serves requests.
func containerToMeasure(objects *userobjects.Set) corev1.Container {
	var pod corev1.PodSpec
	_ = manifest.ConvertUnstructured(tree.MapAt(objects.TemplateSource().Object, "spec", "template", "spec"), &pod) // the API server reports an invalid one
	endpoint := cmp.Or(objects.Application.Endpoint, &userobjects.Endpoint{})
	c, ok := lists.Find(slices.Concat(pod.Containers, pod.InitContainers), func(c corev1.Container) bool { return c.Name == endpoint.Container })
	if !ok && len(pod.Containers) > 0 {
		return pod.Containers[prestop.ServingContainer(pod)]
	}
	return c
}

// attribute assigns each failed request to a suspect, or counts it as doubtful.
func (o observation) attribute() (suspects []suspect, doubtful int64) {
	suspects = o.suspects()
	for _, bin := range o.set.OverlappingBins(driver.HTTPClient, o.in) {
		for _, f := range bin.Failures {
			s := &suspects[slices.IndexFunc(suspects, func(s suspect) bool { return s.explains(f, bin.Span()) })]
			if o.isDoubtful(f.Cause, bin.Span(), s) {
				s.doubtful, doubtful = s.doubtful+f.Count, doubtful+f.Count
			} else {
				s.Failed += f.Count
			}
		}
	}
	return suspects, doubtful
}

// stallEffects are the causes that follow if a pod's probes, or its requests to others, time out.
var stallEffects = []judge.CauseKind{judge.CauseNoReadyPod, judge.CauseRestarted, judge.CauseUnknown}

// isDoubtful reports whether this machine may have caused a failure. A timeout counts if a pod was down at
// that time, because the packets to a deleted pod's address are dropped.
func (o observation) isDoubtful(cause recording.Cause, sent series.Interval, s *suspect) bool {
	around := series.Interval{From: sent.From - reach, To: sent.To + reach}
	isStarved := o.set.StarvedTime(around) >= time.Second
	if slices.ContainsFunc(o.stalls, func(in series.Interval) bool { return in.From-reach <= sent.To && sent.From <= in.To+maxProxyLag }) &&
		(cause == recording.CauseTimedOut || slices.Contains(stallEffects, s.Kind)) {
		return true
	}
	if cause != recording.CauseTimedOut {
		isAboutStop := s.Kind == judge.CauseStoppedEarly || s.Kind == judge.CauseShutdownStatus
		return cause == recording.CauseClientLimit || isStarved && isAboutStop && s.isIndirect
	}
	isLate := slices.ContainsFunc(o.set.OverlappingBins(driver.HTTPClient, around), func(b series.TrafficBin) bool { return b.MaxSendDelay() >= slack })
	return s.Kind == judge.CauseUnknown || isLate || isStarved && s.isIndirect
}

// causes merges the suspects of all pods. Each cause is described by its worst pod.
func (o observation) causes() (out []judge.ApplicationCause) {
	suspects, _ := o.attribute()
	found := lists.Filter(suspects, func(s suspect) bool { return s.Failed+s.doubtful > 0 || s.isCaution })
	for _, same := range lists.GroupBy(found, func(s suspect) [2]string { return [2]string{string(s.Kind), s.Container} }) {
		cause := slices.MaxFunc(same, func(x, y suspect) int { return cmp.Compare(x.badness, y.badness) }).ApplicationCause
		cause.Failed = 0
		for _, s := range same {
			if slices.ContainsFunc(same, func(s suspect) bool { return s.Failed > 0 }) { // the cause is then certain
				cause.Failed += s.Failed + s.doubtful
			}
		}
		if cause.Failed > 0 || slices.ContainsFunc(same, func(s suspect) bool { return s.isCaution }) {
			out = append(out, cause)
		}
	}
	slices.SortStableFunc(out, func(x, y judge.ApplicationCause) int { return cmp.Compare(y.Failed, x.Failed) })
	return out
}
