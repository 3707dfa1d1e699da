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

func TestADamagedMonitoringObjectIsAnError(t *testing.T) {
	for _, kind := range []string{"ServiceMonitor", "PodMonitor", "PrometheusRule"} {
		text := "apiVersion: monitoring.coreos.com/v1\nkind: " + kind + "\nmetadata: {name: a}\nspec: {\n"
		_, err := Parse("a.yaml", []byte(text)).GroupIntoSet("shop")
		if err == nil {
			t.Errorf("a %s with invalid YAML was ignored", kind)
		}
	}
}
