// Package istioconfig implements the scenario istio-config. It loads a mesh into one istiod, and
// records the configuration that istiod sends to each class of proxy. An Istio upgrade gate compares
// two such recordings.
package istioconfig

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
)

// Name is the scenario's name.
const Name = "istio-config"

// Params holds the parameters of istio-config.
type Params struct {
	ManifestPath   string   `json:"fleet" doc:"your manifests: anything that check renders, the output of kubectl get, or - for standard input; empty uses a sample mesh"`
	Revision       string   `json:"revision" doc:"Git revision, or directory with another copy of the files, from which to read the manifests"`
	ValuesFiles    []string `json:"values" doc:"Helm values files for the charts among your manifests, as in check"`
	SettingsPath   string   `json:"settings" doc:"file with istiod's Helm values, an IstioOperator, the istio ConfigMap or a mesh config; it replaces the settings among the manifests"`
	HelmValues     []string `json:"helmValues" doc:"Helm values for istiod, as in helm --set, such as compatibilityVersion=1.30; they override those in the settings"`
	Env            []string `json:"env" doc:"environment variables for istiod, as NAME=VALUE; they override those in the settings"`
	ProxyVersions  []string `json:"proxyVersions" doc:"further Istio versions that each proxy connects as, besides istiod's own; a comparison treats the first as the old version"`
	FullProxies    []string `json:"fullProxies" doc:"workloads, as NAMESPACE/NAME, whose outbound configuration is recorded even if another proxy of a large mesh has the same"`
	RequireCRDs    []string `json:"requireCRDs,omitempty" doc:"kinds of the Gateway API, such as TLSRoute, whose objects are loaded only if the manifests include their CRD"`
	SampleServices int      `json:"services" min:"30" max:"5000" doc:"number of Services in the sample mesh"`
	// Inventory and CRDs hold what was read from the manifests when the run was planned.
	Inventory *usermesh.Inventory          `json:"inventory,omitempty" derived:"yes"`
	CRDs      []*unstructured.Unstructured `json:"crds,omitempty" derived:"yes"`
}

// Scenario defines istio-config.
var Scenario = scenario.Definition[*Params]{
	Name:    Name,
	Summary: "which configuration does istiod send to the proxies of your mesh, and which unrelated changes make it push?",

	Guards:   guardDescriptions,
	Defaults: func() *Params { return &Params{SampleServices: defaultSampleServices} },
	RequiredCapabilities: scenario.ConstantFunc[*Params](
		cluster.Capabilities{cluster.CapabilityScriptedMesh, cluster.CapabilityIstiodProcesses}),
	MinimalControllers: true,
	UsesOnlyXDS:        true,
	Components:         scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:              (*Params).validate,
	Predict:            (*Params).predict,
	Script:             (*Params).runScript,
	ExpectedDuration:   (*Params).expectedDuration,
	LoadParamFiles:     (*Params).loadFiles,
}

const defaultSampleServices = 30

func (p *Params) validate(map[string]string) error {
	if p.ManifestPath != "" && p.SampleServices != defaultSampleServices {
		return scenario.NewFieldError("services", "it sets the size of the sample mesh, which fleet replaces; set only one of them")
	}
	for _, variable := range p.Env {
		if name, _, ok := strings.Cut(variable, "="); !ok || len(validation.IsEnvVarName(name)) > 0 {
			return scenario.NewFieldError("env", "%q is not a valid setting, expected NAME=VALUE", variable)
		}
	}
	for _, kind := range p.RequireCRDs {
		if err := usermesh.CheckKindNeedingCRD(kind); err != nil {
			return scenario.NewFieldError("requireCRDs", "%v", err)
		}
	}
	for i, version := range p.ProxyVersions {
		if version == "" || slices.Contains(p.ProxyVersions[:i], version) {
			return scenario.NewFieldError("proxyVersions", "%q is empty or repeated, expected distinct versions such as 1.30.2", version)
		}
	}
	return nil
}

// expectedDuration estimates the time to start istiod and make the unrelated changes, plus the time to
// create each object and to configure each proxy.
func (p *Params) expectedDuration() time.Duration {
	const fixed, perObject, perProxy = 15 * time.Second, 10 * time.Millisecond, 20 * time.Millisecond
	if p.Inventory == nil {
		return fixed
	}
	return fixed + time.Duration(len(p.Inventory.Objects))*perObject + time.Duration(len(p.proxies()))*perProxy
}
