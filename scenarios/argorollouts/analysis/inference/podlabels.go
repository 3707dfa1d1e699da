package inference

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/harness/util/suggest"
)

var (
	serviceLabels = []string{"job", "service", "kubernetes_name", "kubernetes_service", "kubernetes_service_name", "k8s_service", "svc"}
	// nameLabel matches the labels that name a workload. An application may set those of ownNameLabel
	// itself, and takes those of configuredNameLabel from its own configuration.
	nameLabel = regexp.MustCompile(`^(exported_|kubernetes_|k8s_)?(job|svc|service|app|application|container|deployment|workload|` +
		`rollout|component|name)(_name)?$|^app_kubernetes_io_`)
	ownNameLabel        = regexp.MustCompile(`^(exported_\w+|app|application|service|component)(_name)?$`)
	configuredNameLabel = regexp.MustCompile(`^(application|service_name|app_name)$`)
	namespaceLabel      = words(`namespace|ns`)
	podNameLabel        = regexp.MustCompile(`(^|_)pod(_?name)?$|^hostname$`)
	revisionLabel       = words(`hash|revision`)
	versionLabel        = words(`version|tag|release`)
	roleValue           = regexp.MustCompile(`(?i)(^|[^a-z])(canary|stable|preview|active|baseline|primary|blue|green)($|[^a-z])`)
	// genericJobs are the jobs of common scrape configurations that cover every application.
	genericJobs = []string{"kubernetes-service-endpoints", "kubernetes-endpoints"}
)

// A podSelector decides which pods the labels in the queries select.
type podSelector struct {
	Workload
	// hasMonitor is true if the manifests show how the pods are scraped.
	hasMonitor  bool
	assumptions []string
}

// newPodSelector completes the scrape configuration with what the selectors of the application's metrics
// and of up imply, if the manifests do not show it.
func newPodSelector(w Workload, uses []use, declared []requestmetrics.Metric) *podSelector {
	s := &podSelector{Workload: w, hasMonitor: len(w.Scrape.App) > 0}
	if s.hasMonitor {
		return s
	}
	var matchers []promql.Matcher
	for _, u := range uses {
		d := declarationOf(u.name, declared)
		if u.name == requestmetrics.Up || d != nil || !requestmetrics.IsBuiltIn(u.name) && foreignGap(u.name) == nil {
			matchers = append(matchers, lists.Filter(s.withoutOwnName(u.matchers), func(m promql.Matcher) bool { return d == nil || d.Labels[m.Label] == "" })...)
		}
	}
	s.assumeServicesAreScraped(matchers)
	up := &draft{}
	byLabel := matchersByLabel(lists.Filter(uses, func(u use) bool { return u.name == requestmetrics.Up }))
	for _, label := range slices.Sorted(maps.Keys(byLabel)) {
		if nameLabel.MatchString(label) {
			_ = s.infer(up, label, byLabel[label]) // the run reports a selector that matches nothing
		}
	}
	if len(up.Labels) > 0 {
		maps.Copy(up.Labels, s.Scrape.Labels)
		s.Scrape.Labels, s.assumptions = up.Labels, append(s.assumptions, up.assumptions...)
	}
	return s
}

// withoutOwnName leaves out the matchers that name the workload, if the selector picks a version by its hash.
// The name then stands for the application, even if the stable Service has that name too.
func (s *podSelector) withoutOwnName(selector []promql.Matcher) []promql.Matcher {
	if !slices.ContainsFunc(selector, namesHash) {
		return selector
	}
	return lists.Filter(selector, func(m promql.Matcher) bool { return !slices.ContainsFunc(s.names, m.Matches) })
}

// assumeServicesAreScraped adds a job for each Service, if a matcher names one that selects a single
// version. No constant label could follow such a Service from one version to the next.
func (s *podSelector) assumeServicesAreScraped(matchers []promql.Matcher) {
	matchers = lists.Filter(matchers, func(m promql.Matcher) bool {
		isSatisfied := slices.ContainsFunc(s.valuesOf(m.Label), m.Matches)
		// The job for annotated pods knows no Services, so it is the application that sets such a label.
		isOwn := s.isAnnotated && m.Label == "service" && slices.ContainsFunc(s.names, m.Matches)
		return slices.Contains(serviceLabels, m.Label) && isPositive(m) && !isSatisfied && !isOwn &&
			!slices.ContainsFunc(genericJobs, m.Matches)
	})
	isNamed := func(one service) bool {
		return slices.ContainsFunc(matchers, func(m promql.Matcher) bool { return m.Matches(one.name) })
	}
	if !slices.ContainsFunc(s.services, func(one service) bool { return one.isForOneVersion && isNamed(one) }) {
		return
	}
	labels := lists.Unique(lists.Map(matchers, func(m promql.Matcher) string { return m.Label }))
	for _, one := range lists.Filter(s.services, func(one service) bool { return one.isForOneVersion || isNamed(one) }) {
		job := scrape.Job{Service: one.name, PodSelector: one.selector.String(), Interval: s.Scrape.DefaultInterval(),
			Discovered: scrape.Labels{}, Relabelings: []scrape.Relabeling{
				{Action: "labelmap", Regex: scrape.MetaPrefix + "pod_label_(.+)"},
				{Action: "labelmap", Regex: scrape.MetaPrefix + "(namespace|pod)(?:_name)?"},
				{Action: "labelmap", Regex: "__meta_(kubernetes_namespace|kubernetes_pod_name)"},
			}}
		for _, label := range append(labels, "job") {
			job.Discovered[label] = one.name
		}
		s.Scrape.App = append(s.Scrape.App, job)
	}
	s.assumptions = append(s.assumptions, fmt.Sprintf("the label %s names the Service through which a pod is scraped, "+
		"so it selects only that Service's pods; if all pods have one value, add it to labels", strings.Join(labels, " or ")))
}

// valuesOf returns the value of a label for each target. It is "" where the label is missing.
func (s *podSelector) valuesOf(label string) (out []string) {
	for _, pod := range s.pods {
		for _, target := range s.Scrape.AppTargets(pod) {
			out = append(out, target.Labels[label])
		}
	}
	return lists.Unique(out)
}

func (s *podSelector) isPodLabel(label string) bool {
	return slices.ContainsFunc(s.pods, func(pod scrape.Pod) bool {
		return slices.Contains(lists.Map(slices.Collect(maps.Keys(pod.Labels)), scrape.LabelName), label)
	})
}

func isSet(value string) bool { return value != "" }

func namesHash(m promql.Matcher) bool {
	return strings.Contains(m.Value, LatestHash) || strings.Contains(m.Value, StableHash)
}

// describesPods reports whether a label is about pods or other objects, and not about requests.
func (s *podSelector) describesPods(label string, matchers []promql.Matcher) bool {
	return s.isPodLabel(label) || slices.Contains(serviceLabels, label) || slices.ContainsFunc(s.valuesOf(label), isSet) ||
		slices.ContainsFunc([]*regexp.Regexp{nameLabel, namespaceLabel, podNameLabel, revisionLabel, versionLabel},
			func(pattern *regexp.Regexp) bool { return pattern.MatchString(label) }) ||
		slices.ContainsFunc(matchers, func(m promql.Matcher) bool { return namesHash(m) || roleValue.MatchString(m.Value) })
}

// infer adds a label to a metric if the targets do not have it, and its value fits the manifests.
func (s *podSelector) infer(d *draft, label string, matchers []promql.Matcher) *Gap {
	const maxListed = 4
	if s.inferVersion(d, label, matchers) {
		return nil
	}
	values := s.valuesOf(label)
	i := slices.IndexFunc(matchers, func(m promql.Matcher) bool { return !slices.ContainsFunc(values, m.Matches) })
	if i < 0 {
		return nil
	}
	values = lists.Filter(values, isSet)
	isReplaceable := !s.hasMonitor && label == "job" || s.honorsLabels && ownNameLabel.MatchString(label)
	if gap := s.serviceGap(matchers[i], len(values) > 0 && !isReplaceable); gap != nil {
		return gap
	}
	if len(values) > 0 && !isReplaceable {
		return s.mismatch(matchers[i], "no pod has %s; its values are %s", matchers[i], suggest.List(values, maxListed))
	}
	for _, c := range s.candidates(label, matchers) {
		if !slices.ContainsFunc(matchers, func(m promql.Matcher) bool { return !slices.ContainsFunc(c.values, m.Matches) }) {
			set(&d.Labels, label, c.declared)
			if s.hasMonitor {
				d.relyOn(fmt.Sprintf("the application sets %s=%q itself", label, c.declared),
					"the monitor does not, so the query matches nothing otherwise")
			} else {
				d.assume("the pods of all versions have %s=%q", label, c.declared)
			}
			return nil
		}
	}
	switch m := matchers[i]; {
	case s.isPodLabel(label):
		return s.mismatch(m, "no series has %s, because the scrape does not copy that label from the pods; "+
			"a ServiceMonitor or PodMonitor needs it in podTargetLabels", m)
	case nameLabel.MatchString(label):
		known := slices.Concat(lists.Map(s.services, func(one service) string { return one.name }), s.names)
		return newGap(Mismatch, "%s matches no Service, label or container of the Rollout%s", m, suggest.DidYouMean(m.Value, known))
	default:
		return newGap(Mismatch, "%s matches no label of the Rollout's pods", m)
	}
}

// serviceGap returns the gap for a matcher that no target satisfies, if it refers to a Service of the Rollout
// in a way that cannot work. isSetByScrape reports whether the label has only the values of the targets.
func (s *podSelector) serviceGap(m promql.Matcher, isSetByScrape bool) *Gap {
	// The name of a job in a hand-written scrape configuration can be anything.
	if !slices.Contains(serviceLabels, m.Label) || !isPositive(m) || m.Label == "job" && !s.hasMonitor {
		return nil
	}
	for _, one := range lists.Filter(s.services, func(one service) bool { return one.hasPods }) {
		host := one.name + "." + s.namespace
		switch {
		case m.Matches(one.name):
			isScraped := slices.ContainsFunc(s.Scrape.App, func(job scrape.Job) bool { return job.Service == one.name })
			if s.hasMonitor && isSetByScrape && !isScraped && !s.isAnnotated && !one.isAnnotated {
				gap := emptyGap(m, "%s matches nothing, because no monitor selects that Service and one of its ports", m)
				gap.Premise = "only the monitors in the manifests scrape the pods"
				return gap
			}
		case slices.ContainsFunc([]string{host, host + ".svc", host + ".svc.cluster.local"}, m.Matches):
			gap := emptyGap(m, "%s matches nothing, because a scrape gives the name of a Service (%s), not its DNS name", m, one.name)
			gap.Premise = "neither the application nor a relabeling sets that value"
			return gap
		}
	}
	return nil
}

// mismatch returns the gap for a matcher that the labels of the targets contradict. It is certain only if
// the matcher is meant for this workload, and no second scrape job is in sight.
func (s *podSelector) mismatch(m promql.Matcher, format string, args ...any) *Gap {
	isAboutWorkload := namesHash(m) || m.Label != "instance" && !namespaceLabel.MatchString(m.Label) &&
		(s.hasMonitor && slices.ContainsFunc(s.names, m.Matches) || s.isPodLabel(m.Label) && roleValue.MatchString(m.Value))
	isPodName := m.Label == "pod" && strings.HasPrefix(m.Value, s.names[0]+"-") && roleValue.MatchString(m.Value[len(s.names[0]):])
	if (isAboutWorkload || isPodName) && !(s.hasMonitor && s.isAnnotated) {
		return emptyGap(m, format, args...)
	}
	return newGap(Mismatch, format, args...)
}

// inferVersion handles a version that is part of the release, and that the previous release therefore did
// not have. A pod label counts only if the query gets its value from an argument.
func (s *podSelector) inferVersion(d *draft, label string, matchers []promql.Matcher) bool {
	m := matchers[0]
	if !versionLabel.MatchString(label) || m.Operator != "=" || m.Value == "" || namesHash(m) || roleValue.MatchString(m.Value) ||
		slices.ContainsFunc(matchers, func(other promql.Matcher) bool { return other.String() != m.String() }) {
		return false
	}
	values := s.valuesOf(label)
	isArgument := !slices.ContainsFunc(d.uses, func(u use) bool { return strings.Contains(u.query.Template, `"`+m.Value+`"`) })
	if !(slices.Equal(values, []string{m.Value}) && isArgument || slices.Equal(values, []string{""}) && slices.Contains(s.versions, m.Value)) {
		return false
	}
	set(&d.Labels, label, "previous")
	set(&d.NewVersionLabels, label, m.Value)
	d.assume("only the new version has %s, so each release updates the query too", m)
	return true
}

// A candidate is a value for a declaration, with the values that it stands for.
type candidate struct {
	declared string
	values   []string
}

// candidates returns the values that the scrape configuration or the application may give to a label.
func (s *podSelector) candidates(label string, matchers []promql.Matcher) []candidate {
	var names []string
	switch {
	case slices.ContainsFunc(matchers, namesHash) && !podNameLabel.MatchString(label):
		if s.knowsHash || !s.hasMonitor && revisionLabel.MatchString(label) {
			return []candidate{{"${hash}", []string{LatestHash, StableHash}}}
		}
	case s.hasMonitor && !ownNameLabel.MatchString(label):
	case namespaceLabel.MatchString(label):
		return []candidate{{"${namespace}", []string{s.namespace}}}
	case podNameLabel.MatchString(label):
		return []candidate{{"${pod}", lists.Map(s.pods, func(pod scrape.Pod) string { return pod.Name })}}
	case nameLabel.MatchString(label):
		names = slices.Concat(s.names, lists.Filter(examples(matchers...), func(value string) bool { return s.isFreeName(label, value) }))
	}
	return lists.Map(lists.Filter(names, isSet), func(name string) candidate { return candidate{name, []string{name}} })
}

// isFreeName reports whether a value that names no object is plausible nevertheless, because it is chosen
// in a configuration that is not among the manifests.
func (s *podSelector) isFreeName(label, value string) bool {
	if label == "job" {
		name := strings.TrimPrefix(value, s.namespace+"/")
		return slices.Contains(genericJobs, value) || slices.Contains(s.names, name) || slices.Contains(s.names, withoutSuffix(name))
	}
	isMisspelled := slices.ContainsFunc(s.names, func(name string) bool { return suggest.Distance(name, value) <= 2 })
	return configuredNameLabel.MatchString(label) && !isMisspelled && !roleValue.MatchString(value)
}
