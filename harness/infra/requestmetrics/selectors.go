package requestmetrics

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/suggest"
)

// catalog knows which series the workload can ever have: those of any pod that was seen, behind any
// Service or Ingress that was seen, with any status.
type catalog struct {
	entries map[entry]bool
	// pods has an element for each label set that a pod has had.
	pods map[string]recording.RequestFlow
}

type entry struct {
	service string
	ingress recording.IngressPath
}

func (c *catalog) add(workload string, flows []recording.RequestFlow) {
	if c.entries == nil {
		c.entries, c.pods = map[entry]bool{}, map[string]recording.RequestFlow{"": {}} // no ready endpoint
	}
	for _, f := range flows {
		if f.Service != "" || f.Percent > 0 {
			c.entries[entry{f.Service, f.Ingress}] = true
		}
		if f.Pod == "" && f.PodLabels != nil {
			f.Pod = workload + "-" + f.PodLabels[recording.RolloutHashLabel] + "-xxxxx"
		}
		f.OtherServices = nil
		c.pods[f.Pod+string(encodeLabels(f.PodLabels))] = f
	}
}

// candidate describes possible series: labels has one value for each label, and choices has several.
type candidate struct {
	labels  labels
	choices map[string][]string
}

func (c candidate) values(label string) []string {
	if values, ok := c.choices[label]; ok {
		return values
	}
	return []string{c.labels[label]}
}

// envoyFlags lists the common values of response_flags.
var envoyFlags = []string{"-", "UH", "UF", "UO", "UC", "UR", "UT", "URX", "UPE", "NR", "NC",
	"DC", "DI", "DPE", "FI", "LH", "LR", "RL", "SI"}

func (c *catalog) candidates(namespace string, families []*family) (out []candidate) {
	statuses := []string{"0"} // Envoy's code for a request without a response
	for status := 100; status < 600; status++ {
		statuses = append(statuses, strconv.Itoa(status))
	}
	for _, fam := range families {
		for e := range c.entries {
			for _, f := range c.pods {
				f.Service, f.Ingress = e.service, e.ingress
				l := fam.labels(f)
				if l == nil || fam.isInPod && f.Pod == "" {
					continue
				}
				for _, name := range fam.names() {
					choices := map[string][]string{promql.NameLabel: {name}, fam.boundLabel(name): fam.bucketLabels(name), fam.statusLabel: statuses}
					if fam.statusFormat == StatusClass {
						choices[fam.statusLabel] = []string{"1xx", "2xx", "3xx", "4xx", "5xx"}
					}
					for _, others := range []labels{fam.errorLabels, fam.newVersionLabels} {
						for label, value := range others {
							choices[label] = []string{l[label], value}
						}
					}
					if fam.counter == istioCounter {
						choices[flagsLabel] = envoyFlags
					}
					out = append(out, fam.scrapedCandidates(candidate{l, choices}, name, podOf(namespace, f))...)
				}
			}
		}
	}
	return out
}

// findUnknownSelectors returns the selectors in queries that match no candidate.
func findUnknownSelectors(queries []string, rules Rules, candidates []candidate) (out []recording.UnknownSelector) {
	for _, text := range queries {
		q, err := rules.Expand(text)
		if err != nil {
			reason := "its selectors cannot be checked: " + err.Error()
			out = append(out, recording.UnknownSelector{Query: text, Selector: text, Reason: reason})
		}
		for _, s := range q.Selectors {
			if reason := explainMismatch(s, candidates); reason != "" {
				out = append(out, recording.UnknownSelector{Query: text, Selector: s.String(), Reason: reason})
			}
		}
	}
	return out
}

// explainMismatch names the first matcher that leaves no candidate. It returns "" if there is none.
func explainMismatch(s promql.Selector, candidates []candidate) string {
	const maxListed = 6
	ofMetric := candidates
	for _, m := range s {
		matching := func(all []candidate) []candidate {
			return lists.Filter(all, func(c candidate) bool { return slices.ContainsFunc(c.values(m.Label), m.Matches) })
		}
		candidates = matching(candidates)
		switch {
		case len(candidates) > 0 && m.Label == promql.NameLabel:
			ofMetric = candidates
		case len(candidates) > 0:
		case m.Label == promql.NameLabel:
			return "unknown metric " + m.Value + suggest.DidYouMean(m.Value, valuesOf(ofMetric, m.Label))
		case len(matching(ofMetric)) > 0:
			return fmt.Sprintf("no series has %s together with the labels before it", m)
		case len(valuesOf(ofMetric, m.Label)) == 0:
			return "unknown label " + m.Label
		default:
			return fmt.Sprintf("no series has %s; its values are %s", m, suggest.List(valuesOf(ofMetric, m.Label), maxListed))
		}
	}
	return ""
}

// valuesOf returns the sorted values that a label can have.
func valuesOf(candidates []candidate, label string) []string {
	seen := map[string]bool{}
	for _, c := range candidates {
		for _, value := range c.values(label) {
			seen[value] = true
		}
	}
	delete(seen, "")
	return slices.Sorted(maps.Keys(seen))
}

// mixesVersions reports whether a selector of the query matches the current requests of several versions.
func (s *simulation) mixesVersions(query string, rules Rules) bool {
	q, err := rules.Expand(query)
	if err != nil {
		return false
	}
	byVersion := map[string][]candidate{}
	for _, f := range s.flows {
		if version := f.PodLabels[recording.VersionLabel]; f.Pod != "" && f.Percent > 0 {
			one := catalog{entries: map[entry]bool{{f.Service, f.Ingress}: true}, pods: map[string]recording.RequestFlow{f.Pod: f}}
			byVersion[version] = append(byVersion[version], one.candidates(s.namespace, s.families)...)
		}
	}
	return slices.ContainsFunc(q.Selectors, func(selector promql.Selector) bool {
		return lists.Count(slices.Collect(maps.Values(byVersion)), func(of []candidate) bool { return explainMismatch(selector, of) == "" }) > 1
	})
}
