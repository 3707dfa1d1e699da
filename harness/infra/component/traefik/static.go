package traefik

import (
	"encoding/json"
	"fmt"

	"reckon.dev/reckon/harness/model/routers"
)

func (c Config) entryAddress() string { return fmt.Sprintf("127.0.0.1:%d", c.Port) }

// staticConfiguration returns Traefik's configuration file. It has one entry point, and the one provider
// that reads this kind of route. The API, the dashboard, metrics and plugins are off unless configured.
func (c Config) staticConfiguration(kind routers.Kind, viewURL, token string) []byte {
	name, provider := c.provider(kind)
	provider["endpoint"], provider["token"] = viewURL, token
	text, err := json.Marshal(fields{ // JSON is YAML
		"global":      fields{"checkNewVersion": false, "sendAnonymousUsage": false},
		"entryPoints": fields{"web": fields{"address": c.entryAddress()}},
		"log":         fields{"level": "INFO", "noColor": true},
		"providers":   fields{name: provider},
	})
	if err != nil {
		panic(err) // strings and booleans always marshal
	}
	return text
}

// provider returns the name and the settings of the provider for a kind of route.
func (c Config) provider(kind routers.Kind) (string, fields) {
	namespaces := []string{c.Namespace}
	switch kind {
	case routers.NGINX:
		return "kubernetesIngressNGINX", fields{"watchNamespace": c.Namespace, "watchIngressWithoutClass": true, "disableSvcExternalName": true}
	case routers.GatewayAPI:
		return "kubernetesGateway", fields{"namespaces": namespaces}
	case routers.Traefik:
		return "kubernetesCRD", fields{"namespaces": namespaces, "allowEmptyServices": !c.DropsEmptyServices}
	}
	return "kubernetesIngress", fields{"namespaces": namespaces, "allowEmptyServices": true}
}
