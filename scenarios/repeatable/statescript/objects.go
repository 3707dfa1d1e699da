package statescript

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A Manifest is a Kubernetes object, or a JSON merge patch with the kind and name of its target. It needs
// no apiVersion, because each kind has one.
type Manifest map[string]any

// UnmarshalJSON replaces the manifest. Without it, decoding would merge it with a default.
func (m *Manifest) UnmarshalJSON(text []byte) error {
	*m = nil
	return json.Unmarshal(text, (*map[string]any)(m))
}

// Kind returns the object's kind.
func (m Manifest) Kind() string { return tree.StringAt(m, "kind") }

// Name returns the object's name.
func (m Manifest) Name() string { return tree.StringAt(m, "metadata", "name") }

// ID returns the kind and the name, as in "Service/stable".
func (m Manifest) ID() string { return m.Kind() + "/" + m.Name() }

// The kinds of workloads.
const (
	KindRollout     = "Rollout"
	KindDeployment  = "Deployment"
	KindStatefulSet = "StatefulSet"
)

// Other kinds that the scenarios treat specially.
const (
	kindPDB             = "PodDisruptionBudget"
	kindReplicaSet      = "ReplicaSet"
	kindPod             = "Pod"
	kindAnalysisRun     = "AnalysisRun"
	kindExperiment      = "Experiment"
	kindClusterTemplate = "ClusterAnalysisTemplate"
	kindTrafficSplit    = "TrafficSplit"
)

// resourceJobs is the resource of the Jobs that analyses start.
const resourceJobs = "jobs.batch"

// A use says what a run with a Rollout does about a kind.
type use int

const (
	// recorded kinds are recorded in every run.
	recorded use = iota
	// custom kinds get a CRD without a schema, and are recorded in the runs that use them.
	custom
	// input kinds are only read by the controller.
	input
)

type kindInfo struct {
	apiVersion, resource string
	use                  use
}

// kinds lists what a run may create or change, in the API versions that the controller uses by default.
var kinds = map[string]kindInfo{
	KindRollout:             {"argoproj.io/v1alpha1", "rollouts", recorded},
	kindAnalysisRun:         {"argoproj.io/v1alpha1", "analysisruns", recorded},
	kindExperiment:          {"argoproj.io/v1alpha1", "experiments", recorded},
	"AnalysisTemplate":      {"argoproj.io/v1alpha1", "analysistemplates", input},
	kindClusterTemplate:     {"argoproj.io/v1alpha1", "clusteranalysistemplates", input},
	kindPod:                 {"v1", "pods", recorded},
	"Service":               {"v1", "services", recorded},
	kindReplicaSet:          {"apps/v1", "replicasets", recorded},
	KindDeployment:          {"apps/v1", "deployments", recorded},
	"Job":                   {"batch/v1", "jobs", recorded},
	kindPDB:                 {"policy/v1", "poddisruptionbudgets", input},
	"ServiceAccount":        {"v1", "serviceaccounts", input},
	KindStatefulSet:         {"apps/v1", "statefulsets", input},
	"ControllerRevision":    {"apps/v1", "controllerrevisions", input},
	"PersistentVolumeClaim": {"v1", "persistentvolumeclaims", input},
	"Ingress":               {"networking.k8s.io/v1", "ingresses", recorded},
	"VirtualService":        {"networking.istio.io/v1alpha3", "virtualservices", recorded},
	"DestinationRule":       {"networking.istio.io/v1alpha3", "destinationrules", recorded},
	kindTrafficSplit:        {"split.smi-spec.io/v1alpha1", "trafficsplits", custom},
	"TraefikService":        {"traefik.io/v1alpha1", "traefikservices", custom},
	"Mapping":               {"getambassador.io/v2", "mappings", custom},
	"ApisixRoute":           {"apisix.apache.org/v2", "apisixroutes", custom},
	appMeshVirtualService:   {"appmesh.k8s.aws/v1beta2", "virtualservices", custom},
	"VirtualRouter":         {"appmesh.k8s.aws/v1beta2", "virtualrouters", custom},
	"VirtualNode":           {"appmesh.k8s.aws/v1beta2", "virtualnodes", custom},
}

// builtInRecords lists the kinds that a run without a Rollout records.
var builtInRecords = []string{KindDeployment, kindReplicaSet, KindStatefulSet, "ControllerRevision",
	"PersistentVolumeClaim", kindPDB, kindPod}

// isCustom reports whether the object needs a CRD.
func (m Manifest) isCustom() bool {
	group := kinds[m.Kind()].groupVersionResource().Group
	return strings.Contains(group, ".") && !strings.HasSuffix(group, ".k8s.io")
}

// appMeshVirtualService tells App Mesh's kind apart from Istio's.
const appMeshVirtualService = "VirtualService.appmesh"

// apiKind returns the kind under which the API server knows an entry of kinds.
func apiKind(kind string) string {
	name, _, _ := strings.Cut(kind, ".")
	return name
}

func (k kindInfo) groupVersionResource() schema.GroupVersionResource {
	groupVersion, _ := schema.ParseGroupVersion(k.apiVersion) // the table is valid
	return groupVersion.WithResource(k.resource)
}

// needs implements scenario.Definition.Repeatable.
func (p *Params) needs() *scenario.RepeatableRun {
	if !p.HasRollout() {
		return &scenario.RepeatableRun{Resources: lists.Map(builtInRecords, func(kind string) scenario.Resource {
			return scenario.Resource{GroupVersionResource: kinds[kind].groupVersionResource()}
		})}
	}
	text, _ := json.Marshal(p) // it was decoded from JSON
	mentions := func(key string) bool { return strings.Contains(string(text), `"`+key+`":`) }
	out := &scenario.RepeatableRun{HasScriptedPlugins: mentions("plugins") || mentions("plugin")}
	switch {
	case p.StaleReads:
	case mentions("experiment") || p.find(kindExperiment) != nil:
		out.WriteDelay = experimentWriteDelay
	default:
		out.WriteDelay = writeDelay
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		info := kinds[kind]
		if kind == kindTrafficSplit && p.SMIVersion != "" {
			info.apiVersion = path.Join(path.Dir(info.apiVersion), p.SMIVersion)
			out.ControllerArgs = []string{"--traffic-split-api-version", p.SMIVersion}
		}
		isUsed := p.find(kind) != nil || kind == kindTrafficSplit && mentions("smi")
		switch {
		case info.use == recorded:
			out.Resources = append(out.Resources, scenario.Resource{GroupVersionResource: info.groupVersionResource()})
		case info.use == custom && isUsed:
			out.Resources = append(out.Resources,
				scenario.Resource{GroupVersionResource: info.groupVersionResource(), CustomKind: apiKind(kind)})
		}
	}
	return out
}

// find returns the first object of a kind, or nil.
func (p *Params) find(kind string) Manifest {
	found, _ := lists.Find(p.Objects, func(m Manifest) bool { return m.Kind() == kind })
	return found
}

// declared returns the object with an ID, or nil.
func (p *Params) declared(id string) Manifest {
	found, _ := lists.Find(p.Objects, func(m Manifest) bool { return m.ID() == id })
	return found
}

// HasRollout reports whether the workload is a Rollout.
func (p *Params) HasRollout() bool { return p.find(KindRollout) != nil }

// Workload returns the object that the moves change. Beside a Rollout, a Deployment only holds its template.
func (p *Params) Workload() Manifest {
	for _, kind := range []string{KindRollout, KindDeployment} {
		if found := p.find(kind); found != nil {
			return found
		}
	}
	return p.find(KindStatefulSet)
}

func (m Manifest) check() error {
	if _, known := kinds[m.Kind()]; !known {
		return fmt.Errorf("unknown kind %q, expected one of %s", m.Kind(),
			strings.Join(slices.Sorted(maps.Keys(kinds)), ", "))
	}
	if m.Name() == "" {
		return errors.New("metadata.name is missing")
	}
	return checkContained(m)
}

// checkContained returns an error if an object could make the controller contact anything but the
// scripted endpoint.
func checkContained(m Manifest) error {
	for value := range tree.All(map[string]any(m)) {
		members, _ := value.(map[string]any)
		for _, metric := range tree.MapsAt(members, "metrics") {
			if err := checkProvider(tree.MapAt(metric, "provider")); err != nil {
				return fmt.Errorf("metric %s: %w", tree.StringAt(metric, "name"), err)
			}
		}
	}
	return nil
}

// addressFields maps the providers that a run can serve to the field with their address.
var addressFields = map[string]string{"web": "url", "prometheus": "address", "job": ""}

func checkProvider(provider map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(provider)) {
		field, known := addressFields[name]
		switch {
		case !known:
			return fmt.Errorf("provider %s would contact another system; use web, prometheus or job", name)
		case tree.Get(provider, name, "authentication") != nil:
			return fmt.Errorf("%s.authentication would contact another system; remove it", name)
		case field != "" && !strings.HasPrefix(tree.StringAt(provider, name, field), EndpointURL):
			return fmt.Errorf("%s.%s must start with %s, which stands for the run's own endpoint", name, field,
				EndpointURL)
		}
	}
	return nil
}

// sampleFields holds what the sample of each kind of workload has, beside the common fields.
var sampleFields = map[string]string{
	KindRollout:     `"progressDeadlineSeconds": 360000, "strategy": {"canary": {}}`,
	KindDeployment:  `"progressDeadlineSeconds": 360000`,
	KindStatefulSet: `"serviceName": "app"`,
}

// SampleWorkload returns a workload with the default strategy, whose pods become ready when the script says so.
func SampleWorkload(kind string) (out Manifest) {
	const text = `{"kind": %q, "metadata": {"name": "app"}, "spec": {
		"replicas": 2, "selector": {"matchLabels": {"app": "app"}}, %s,
		"template": {"metadata": {"labels": {"app": "app", %q: "v1"}}, "spec": {
			"nodeName": %q, "readinessGates": [{"conditionType": %q}], "automountServiceAccountToken": false,
			"containers": [{"name": "app", "image": "app", "ports": [{"containerPort": 8080}]}]}}}}`
	_ = json.Unmarshal(fmt.Appendf(nil, text, kind, sampleFields[kind], recording.VersionLabel,
		cluster.SimulatedNodeName(0), cluster.ReadinessGate), &out)
	return out
}
