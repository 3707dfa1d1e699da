package istio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/engine"
	release "helm.sh/helm/v4/pkg/release/v1"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/helm"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/util/tree"
)

// settings is a user's configuration of istiod, in the form that an istiod process takes.
type settings struct {
	mesh, networks map[string]any
	env            map[string]string
	// domain is the cluster's DNS domain, and network the network that injected sidecars report.
	domain, network string
	// substitutions describes what was changed or left out.
	substitutions []string
}

// resolveSettings renders the istiod chart below assets with the user's values, and removes what would
// make a local istiod listen on or contact other addresses.
func resolveSettings(ctx context.Context, assets string, user component.IstiodSettings) (*settings, error) {
	s := &settings{mesh: map[string]any{}, networks: map[string]any{}, env: map[string]string{}}
	if err := s.readChart(ctx, assets, user.HelmValues); err != nil {
		return nil, fmt.Errorf("rendering the istiod chart with your Helm values: %w", err)
	}
	s.network = tree.StringAt(user.HelmValues, "global", "network")
	s.mesh, s.networks = tree.Merge(s.mesh, user.MeshConfig), tree.Merge(s.networks, user.MeshNetworks)
	maps.Copy(s.env, user.Env)
	s.isolateMesh()
	s.isolateEnv(user)
	return s, nil
}

func (s *settings) readChart(ctx context.Context, assets string, values map[string]any) error {
	charts, err := loadCharts(assets)
	if err != nil {
		return err
	}
	r := &release.Release{Name: releaseIstiod, Namespace: Namespace, Version: 1, Chart: charts.istiod, Info: &release.Info{},
		Config: tree.Merge(map[string]any{}, values)}
	if err := helm.Render(ctx, engine.Engine{}, common.DefaultCapabilities, r); err != nil {
		return err
	}
	objects, err := incluster.DecodeManifests(strings.NewReader(r.Manifest))
	if err != nil {
		return err
	}
	var istiod appsv1.Deployment
	for _, o := range objects {
		data, _, _ := unstructured.NestedStringMap(o.Object, "data")
		switch {
		case o.GetKind() == "Deployment":
			err = quantity.FromUnstructured(o.Object, &istiod)
		case o.GetKind() == "ConfigMap" && data["mesh"] != "":
			err = errors.Join(yaml.Unmarshal([]byte(data["mesh"]), &s.mesh), yaml.Unmarshal([]byte(data["meshNetworks"]), &s.networks))
		}
		if err != nil {
			return err
		}
	}
	if len(istiod.Spec.Template.Spec.Containers) == 0 {
		return errors.New("they deploy no istiod; use the values of the cluster that runs the control plane")
	}
	container := istiod.Spec.Template.Spec.Containers[0]
	if i := slices.Index(container.Args, "--domain"); i >= 0 && i+1 < len(container.Args) {
		s.domain = container.Args[i+1]
	}
	s.domain = cmp.Or(s.domain, "cluster.local")
	for _, v := range container.Env {
		if v.ValueFrom == nil {
			s.env[v.Name] = v.Value
		} else if v.ValueFrom.ConfigMapKeyRef != nil || v.ValueFrom.SecretKeyRef != nil {
			s.substitute("istiod's variable %s was left out, because its value is in a ConfigMap or Secret", v.Name)
		}
	}
	for _, path := range [][]string{{"extraContainerArgs"}, {"pilot", "extraContainerArgs"}} {
		if len(tree.ListAt(values, path...)) > 0 {
			s.substitute("istiod's extraContainerArgs were left out")
		}
	}
	return nil
}

func (s *settings) substitute(format string, args ...any) {
	s.substitutions = append(s.substitutions, fmt.Sprintf(format, args...))
}

// isolateMesh adapts the mesh config. Its fields can be spelled in two ways.
func (s *settings) isolateMesh() {
	for _, key := range []string{"configSources", "config_sources"} {
		if s.mesh[key] != nil {
			delete(s.mesh, key)
			s.substitute("the mesh config's %s were left out: istiod read only the loaded manifests", key)
		}
	}
	for _, key := range []string{"discoverySelectors", "discovery_selectors"} {
		if selectors, _ := s.mesh[key].([]any); len(selectors) > 0 {
			marker := map[string]any{"matchLabels": map[string]any{"kubernetes.io/metadata.name": markerNamespace}}
			s.mesh[key] = append(slices.Clone(selectors), marker)
		}
	}
}

// fixedEnv holds the variables that a local istiod needs besides those of every ProcessSet.
var fixedEnv = map[string]string{
	"PILOT_ENVOY_FILTER_STATS":      "true",
	"PILOT_MAX_REQUESTS_PER_SECOND": "10000",
	// The manifests include the gateways' pods and Services, and a controller would add more at an
	// unknown time.
	"PILOT_ENABLE_GATEWAY_API_DEPLOYMENT_CONTROLLER":   "false",
	"PILOT_ENABLE_GATEWAY_API_GATEWAYCLASS_CONTROLLER": "false",
	"PILOT_ENABLE_GATEWAY_API_STATUS":                  "false",
	// These two stop DNS queries for the gateways of other networks, and downloads of JWKS.
	"RESOLVE_HOSTNAME_GATEWAYS":  "false",
	"BLOCKED_CIDRS_IN_JWKS_URIS": "0.0.0.0/0,::/0",
}

var (
	// reservedEnv matches the variables that configure the process, its connections, the features that
	// ProcessSet turns off, or the timing of pushes.
	reservedEnv = regexp.MustCompile(`(?i)^(GO|LD_|DYLD_|OTEL_|GRPC_|KUBE|RECKON_|UNSAFE_|POD_|XDS_AUTH|EXTERNAL_|INJECT|VALIDATION_|` +
		`ISTIO_GPRC_|PILOT_DEBOUNCE_)|KUBECONFIG|^((HTTPS?|NO|ALL)_PROXY|PATH|HOME|TMPDIR|K_REVISION|USE_REMOTE_CERTS|ENABLE_CA_SERVER|` +
		`ENABLE_DEBUG_ON_HTTP|ISTIO_MULTIROOT_MESH|LOCAL_CLUSTER_SECRET_WATCHER|PILOT_CERT_PROVIDER|PILOT_(IGNORE|INCLUDE)_RESOURCES|` +
		`PILOT_ENABLE_(ANALYSIS|EDS_DEBOUNCE|IP_AUTOALLOCATE|NODE_UNTAINT_CONTROLLERS|WORKLOAD_ENTRY_.*))$`)
	// plainValue matches booleans, numbers and durations. No feature flag takes those as a host or file.
	plainValue = regexp.MustCompile(`(?i)^(true|false|-?\d+(\.\d+)?|(\d+(\.\d+)?(ns|us|ms|s|m|h))+)?$`)
	// textEnv matches the variables that may have any value.
	textEnv = regexp.MustCompile(`^(PILOT_\w+|REVISION|CLUSTER_ID|PLATFORM|COMPLIANCE_POLICY|TRUSTED_GATEWAY_CIDR|ENABLE_NATIVE_SIDECARS)$`)
	envName = regexp.MustCompile(`^\w+$`)
)

// isolateEnv keeps the feature flags and removes all other variables.
func (s *settings) isolateEnv(user component.IstiodSettings) {
	for _, name := range slices.Sorted(maps.Keys(s.env)) {
		fixed, isFixed := fixedEnv[name]
		isFlag := envName.MatchString(name) && !reservedEnv.MatchString(name) &&
			(plainValue.MatchString(s.env[name]) || textEnv.MatchString(name))
		if isFixed && fixed == s.env[name] || !isFixed && isFlag {
			continue
		}
		delete(s.env, name)
		if isSetByUser(user, name) {
			s.substitute("istiod's variable %s was left out, because Reckon runs istiod as an isolated local process", name)
		}
	}
	maps.Copy(s.env, fixedEnv)
	s.env["PILOT_ENABLE_GATEWAY_API"] = cmp.Or(s.env["PILOT_ENABLE_GATEWAY_API"], "true")
}

func isSetByUser(user component.IstiodSettings, name string) bool {
	_, inEnv := user.Env[name]
	_, inValues, _ := unstructured.NestedFieldNoCopy(user.HelmValues, "env", name)
	_, inPilotValues, _ := unstructured.NestedFieldNoCopy(user.HelmValues, "pilot", "env", name)
	return inEnv || inValues || inPilotValues
}

// configure writes the settings into dir, and returns a function that makes a replica use them. Of
// repeated flags and variables, the last one counts. Nothing may listen on closedPort: it is istiod's
// HTTP proxy, so that requests for other hosts fail before their names are resolved.
func (s *settings) configure(dir string, closedPort int) (func(*process.Spec), error) {
	args := []string{"--domain=" + s.domain}
	for flag, content := range map[string]map[string]any{"meshConfig": s.mesh, "networksConfig": s.networks} {
		file := filepath.Join(dir, "istiod-"+flag+".yaml")
		text, err := yaml.Marshal(content)
		if err == nil {
			err = os.WriteFile(file, text, 0o600)
		}
		if err != nil {
			return nil, fmt.Errorf("writing istiod's %s: %w", flag, err)
		}
		args = append(args, "--"+flag+"="+file)
	}
	env := []string{"HTTP_PROXY=http://" + loopback(closedPort), "HTTPS_PROXY=http://" + loopback(closedPort)}
	for name, value := range s.env {
		env = append(env, name+"="+value)
	}
	return func(spec *process.Spec) { spec.Args, spec.Env = append(spec.Args, args...), append(spec.Env, env...) }, nil
}
