package check_test

import "testing"

func TestADamagedMonitorLeavesARolloutCheckedInPart(t *testing.T) {
	t.Parallel()
	for endpoint, want := range map[string]int{"interval: 15s": 0, "port: other": 0, "interval: 2min": 1, "intervall: 2m": 1} {
		r := checkFile(t, analysedCart(prometheus("sum(rate(http_requests_total[1m]))"), "successCondition: result[0] > 0")+
			"\n---\napiVersion: monitoring.coreos.com/v1\nkind: PodMonitor\nmetadata: {name: all}\n"+
			"spec: {namespaceSelector: {any: true}, selector: {}, podMetricsEndpoints: [{"+endpoint+"}]}\n")
		if got := r.Coverage.Total().Partial; got != want {
			t.Errorf("%s: %d Rollouts are checked in part, expected %d", endpoint, got, want)
		}
	}
}
