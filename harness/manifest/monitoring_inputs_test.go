package manifest

import "testing"

func TestMonitoringObjectsCountAsUsed(t *testing.T) {
	for kind, want := range map[string]InputState{"ServiceMonitor": InputUsed, "PodMonitor": InputUsed, "PrometheusRule": InputUsed,
		"Prometheus": InputUsed, "Alertmanager": InputIrrelevant} {
		f := &file{name: "a.yaml", text: []byte("apiVersion: monitoring.coreos.com/v1\nkind: " + kind + "\nmetadata: {name: a}\nspec: {}\n")}
		f.parse()
		got := f.inputs()
		if len(got) != 1 || got[0].State != want {
			t.Errorf("%s: got %+v, want the state %s", kind, got, want)
		}
	}
}
