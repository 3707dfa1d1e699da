package manifest

import (
	"cmp"
	"sync"

	"reckon.dev/reckon/harness/util/lists"
)

// monitoringIndex holds the objects of the Prometheus Operator by kind, grouped by name. They are parsed
// when they are first needed.
type monitoringIndex func() map[string][][]Object

func newMonitoringIndex(all []Object) monitoringIndex {
	all = lists.Filter(all, func(o Object) bool { return o.GroupVersionKind().Group == "monitoring.coreos.com" })
	return sync.OnceValue(func() map[string][][]Object {
		out := map[string][][]Object{}
		for _, namesakes := range lists.GroupBy(all, Object.String) {
			for i, o := range namesakes {
				namesakes[i], _ = o.Whole() // one that cannot be read has no spec
			}
			kind := namesakes[0].GetKind()
			out[kind] = append(out[kind], namesakes)
		}
		return out
	})
}

// MonitoringObjects returns the objects of a kind of the Prometheus Operator, such as ServiceMonitor or
// PrometheusRule, that are in a workload's environment, in any namespace. They have all their fields.
func (f *Set) MonitoringObjects(w Object, kind string) (out []Object) {
	if f.referable.monitoring == nil {
		return nil
	}
	for _, namesakes := range f.referable.monitoring()[kind] {
		if o := f.chooseFor(w, cmp.Or(namesakes[0].GetNamespace(), w.GetNamespace()), namesakes); o != nil {
			out = append(out, *o)
		}
	}
	return out
}
