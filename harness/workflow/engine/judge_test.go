package engine

import (
	"encoding/json"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
)

// A cluster's capabilities determine the claims, so they must be known.
func TestPredictionRejectsUnknownCapabilities(t *testing.T) {
	for name, c := range map[string]struct {
		cluster recording.Cluster
		want    string // expected in the error; empty for success
	}{
		"embedded, before recordings said": {recording.Cluster{Provider: cluster.ProviderEmbedded}, ""},
		"a cluster that was never there":   {recording.Cluster{}, ""},
		"all that a provider offers": {recording.Cluster{Provider: cluster.ProviderKind,
			Capabilities: []string{"kubelet", "traffic", "mesh", "start-up-time"}}, ""},
		"real pods that say nothing":   {recording.Cluster{Provider: cluster.ProviderKind}, "provider kind is specified without its capabilities"},
		"a provider that is not known": {recording.Cluster{Provider: "cloud"}, "provider cloud is specified without its capabilities"},
		"a name that is not known, misread": {recording.Cluster{Provider: cluster.ProviderKind,
			Capabilities: []string{"kubelet", "trafic"}},
			`unknown provider capability "trafic"`},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := PredictFromHeader(recording.Header{Scenario: "rollback-window", Params: json.RawMessage(`{}`), Cluster: c.cluster,
				Components: []recording.Component{{Name: "argo-rollouts", Version: "v1.8.2"}, {Name: "kubernetes", Version: "v1.37.2"}}})
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
				t.Errorf("%v, want %q", err, c.want)
			}
		})
	}
}
