package manifest

import "testing"

func TestMonitoringObjectsCountAsUsed(t *testing.T) {
	for kind, want := range map[string]InputState{"ServiceMonitor": InputUsed, "PodMonitor": InputUsed, "PrometheusRule": InputUsed,
		"Prometheus": InputUsed, "Alertmanager": InputIrrelevant} {
		got := Parse("a.yaml", []byte("apiVersion: monitoring.coreos.com/v1\nkind: "+kind+"\nmetadata: {name: a}\nspec: {}\n")).Inputs
		if len(got) != 1 || got[0].State != want {
			t.Errorf("%s: got %+v, want the state %s", kind, got, want)
		}
	}
}
