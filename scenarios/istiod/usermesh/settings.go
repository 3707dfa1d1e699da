package usermesh

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	helm "helm.sh/helm/v4/pkg/chart/v2/loader"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/util/tree"
)

// valueKeys are the values of the istiod chart that can change what istiod sends. Those in pilotKeys
// may also be below "pilot".
var (
	pilotKeys = []string{"env", "traceSampling"}
	valueKeys = append([]string{"meshConfig", "global", "profile", "platform", "compatibilityVersion", "telemetry"}, pilotKeys...)
)

// meshConfigKeys are common fields of MeshConfig, and otherValueKeys are common values that have no
// effect here. They identify the format of a file.
var (
	meshConfigKeys = []string{"defaultConfig", "rootNamespace", "trustDomain", "trustDomainAliases", "outboundTrafficPolicy",
		"inboundTrafficPolicy", "accessLogFile", "accessLogFormat", "accessLogEncoding", "enableTracing", "enableAutoMtls",
		"enablePrometheusMerge", "defaultProviders", "extensionProviders", "discoverySelectors", "defaultServiceExportTo",
		"defaultVirtualServiceExportTo", "defaultDestinationRuleExportTo", "defaultHttpRetryPolicy", "localityLbSetting",
		"connectTimeout", "protocolDetectionTimeout", "tcpKeepalive", "h2UpgradePolicy", "pathNormalization", "meshMTLS",
		"tlsDefaults", "serviceSettings", "dnsRefreshRate", "ingressClass", "ingressControllerMode", "configSources"}
	otherValueKeys = []string{"pilot", "revision", "resources", "replicaCount", "autoscaleEnabled", "autoscaleMin",
		"sidecarInjectorWebhook", "hub", "tag"}
)

// loadSettings sets Settings from the user's file, or else from the manifests.
func (l *loader) loadSettings(ctx context.Context, releases []render.IstioRelease) (err error) {
	file := l.options.SettingsFile
	if file != "" {
		l.Settings, err = l.readSettingsFile(ctx, file)
	} else {
		l.Settings, err = l.findSettings(releases)
	}
	if invalid := l.Settings.Validate(); err == nil && invalid != nil {
		err = fmt.Errorf("%s: %w", l.Settings.Sources[0], invalid)
	}
	if err != nil && file != "" {
		return SettingsError{err}
	} else if err != nil {
		return err
	}
	s := &l.Settings
	if len(s.Sources) == 0 {
		l.Notes = append(l.Notes, "The manifests hold no settings for istiod, so Istio's defaults apply")
	}
	s.RootNamespace = cmp.Or(s.meshString("rootNamespace"), tree.StringAt(s.Values, "global", "istioNamespace"), "istio-system")
	for _, config := range []fields{s.MeshConfig, tree.MapAt(s.Values, "meshConfig")} {
		if config["configSources"] != nil {
			delete(config, "configSources")
			l.NotLoaded = append(l.NotLoaded, Omission{Object: "configSources of the mesh config", Location: s.Sources[0],
				Reason: "istiod is not connected to other servers; pass their resources as manifests"})
		}
	}
	for _, content := range []fields{s.Values, s.MeshConfig} {
		redact.MeshConfig(content)
	}
	return nil
}

// mesh returns a top-level field of the user's mesh config, or nil.
func (s Settings) mesh(field string) any {
	if value := s.MeshConfig[field]; value != nil {
		return value
	}
	return tree.MapAt(s.Values, "meshConfig")[field]
}

func (s Settings) meshString(field string) string {
	text, _ := s.mesh(field).(string)
	return text
}

// findSettings returns the settings among the manifests. It prefers what the user wrote to what a chart
// has made of it, because that includes the defaults of the installed version.
func (l *loader) findSettings(releases []render.IstioRelease) (Settings, error) {
	var all []Settings
	for _, r := range releases {
		if r.Chart == "istiod" {
			all = append(all, l.fromValues(r.Values, r.Location))
		}
	}
	for _, o := range l.byKind[kindOperator] {
		if s, installsIstiod := l.fromOperator(o); installsIstiod {
			all = append(all, s)
		}
	}
	if len(all) == 0 {
		for _, o := range l.byKind[kindConfigMap] {
			s, err := l.fromConfigMap(o)
			if err != nil {
				return s, fmt.Errorf("%s: %s: %w", o.Location(), o, err)
			} else if len(s.Sources) > 0 {
				all = append(all, s)
			}
		}
	}
	if len(all) == 0 {
		return Settings{}, nil
	}
	content := func(s Settings) string { return manifest.DigestOf(s.Values, s.MeshConfig, s.MeshNetworks, s.Env) }
	if different := lists.GroupBy(all, content); len(different) > 1 {
		return Settings{}, fmt.Errorf("%s and %s configure istiod differently; pass the one to use as the mesh config",
			different[0][0].Sources[0], different[1][0].Sources[0])
	}
	return all[0], nil
}

// fromValues keeps the Helm values that can change what istiod sends.
func (l *loader) fromValues(values fields, location string) Settings {
	values = runtime.DeepCopyJSON(values)
	pilot := tree.MapAt(values, "pilot")
	if tree.MapAt(values, "sidecarInjectorWebhook")["enableNamespacesByDefault"] == true {
		l.injectsByDefault = true
	}
	maps.DeleteFunc(values, func(key string, _ any) bool { return !slices.Contains(valueKeys, key) })
	maps.DeleteFunc(pilot, func(key string, _ any) bool { return !slices.Contains(pilotKeys, key) })
	if len(pilot) > 0 {
		values["pilot"] = pilot
	}
	for _, env := range []fields{tree.MapAt(values, "env"), tree.MapAt(pilot, "env")} {
		for _, name := range slices.Sorted(maps.Keys(env)) {
			if !l.keepsVariable(name, fmt.Sprint(env[name]), location) {
				delete(env, name)
			}
		}
	}
	return Settings{Values: values, Sources: []string{location}}
}

// processVariable matches variables that describe istiod's pod or its Go runtime.
var processVariable = regexp.MustCompile(
	`^(GO[A-Z]+|LD_.*|KUBECONFIG|REVISION|PILOT_CERT_PROVIDER|CA_TRUSTED_NODE_ACCOUNTS)$`)

// keepsVariable reports whether one of istiod's variables is a feature flag. Others may be credentials.
func (l *loader) keepsVariable(name, value, location string) bool {
	isSwitch := value == "true" || value == "false"
	switch {
	case processVariable.MatchString(name) && !isSwitch:
	case redact.IsFeatureFlag(name, value):
		return true
	default:
		l.Notes = append(l.Notes,
			fmt.Sprintf("%s: istiod runs without %s, because its value may be a credential or an address", location, name))
	}
	return false
}

// fromOperator converts an IstioOperator to Helm values, as istioctl does.
func (l *loader) fromOperator(o manifest.Object) (s Settings, installsIstiod bool) {
	spec := runtime.DeepCopyJSON(specOf(o.Unstructured))
	pilot, profile := tree.MapAt(spec, "components", "pilot"), tree.StringAt(spec, "profile")
	if pilot["enabled"] == false || pilot["enabled"] == nil && (profile == "empty" || profile == "remote") {
		return s, false
	}
	values := helm.MergeMaps(tree.MapAt(spec, "values"), nil)
	if slices.Contains([]string{"demo", "preview", "ambient", "stable"}, profile) { // the others only select components
		values["profile"] = profile
	}
	if version := spec["compatibilityVersion"]; version != nil {
		values["compatibilityVersion"] = fmt.Sprint(version)
	}
	if config := tree.MapAt(spec, "meshConfig"); config != nil {
		values = helm.MergeMaps(values, fields{"meshConfig": config})
	}
	for _, variable := range tree.MapsAt(pilot, "k8s", "env") {
		if value := variable["value"]; value != nil {
			values = helm.MergeMaps(values, fields{"pilot": fields{"env": fields{tree.StringAt(variable, "name"): value}}})
		}
	}
	return l.fromValues(values, o.Location()), true
}

// fromConfigMap reads the istio ConfigMap of a revision, and the variables of that revision's istiod.
// The result has no source if the ConfigMap holds no mesh config.
func (l *loader) fromConfigMap(o manifest.Object) (s Settings, err error) {
	data, _ := o.Data()
	if _, ok := data["mesh"]; !ok {
		return s, nil
	}
	s.Sources = []string{o.Location()}
	if s.MeshConfig, err = parseMapping([]byte(data["mesh"])); err != nil {
		return s, fmt.Errorf("data.mesh: %w", err)
	}
	if s.MeshNetworks, err = parseMapping([]byte(data["meshNetworks"])); err != nil {
		return s, fmt.Errorf("data.meshNetworks: %w", err)
	} else if len(tree.MapAt(s.MeshNetworks, "networks")) == 0 {
		s.MeshNetworks = nil
	}
	istiod, ok := l.byID[objectID{kindDeployment, o.GetNamespace(), "istiod" + strings.TrimPrefix(o.GetName(), "istio")}]
	if !ok {
		return s, nil
	}
	var pod corev1.PodSpec
	if err := manifest.ConvertUnstructured(tree.MapAt(istiod.Object, "spec", "template", "spec"), &pod); err != nil {
		return s, fmt.Errorf("%s: %w", istiod, err)
	}
	s.Sources, s.Env = append(s.Sources, istiod.Location()), map[string]string{}
	for _, container := range pod.Containers {
		for _, v := range container.Env {
			if container.Name == "discovery" && v.ValueFrom == nil && l.keepsVariable(v.Name, v.Value, istiod.Location()) {
				s.Env[v.Name] = v.Value
			}
		}
	}
	return s, nil
}

// parseMapping parses a YAML mapping. An empty text gives nil.
func parseMapping(text []byte) (fields, error) {
	var content any
	converted, err := yaml.YAMLToJSONStrict(text)
	if err == nil {
		err = utiljson.Unmarshal(converted, &content)
	}
	if err != nil {
		return nil, errors.New(strings.Join(strings.Fields(err.Error()), " "))
	}
	out, ok := content.(fields)
	if !ok && content != nil {
		return nil, errors.New("expected a YAML mapping")
	}
	return out, nil
}
