package statescript

import (
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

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
	kindTraefikService  = "TraefikService"
)

// A use says what a run with a Rollout does about a kind.
type use int

const (
	// recorded kinds are recorded in every run.
	recorded use = iota
	// custom kinds get a CRD without a schema, and are recorded in the runs that use them.
	custom
	// input kinds are only read by the controller, and are recorded in the runs that have them.
	input
	// setUp kinds are created before the first move, and are not recorded.
	setUp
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
	"ServiceAccount":        {"v1", "serviceaccounts", setUp},
	KindStatefulSet:         {"apps/v1", "statefulsets", input},
	"ControllerRevision":    {"apps/v1", "controllerrevisions", input},
	"PersistentVolumeClaim": {"v1", "persistentvolumeclaims", input},
	"Ingress":               {"networking.k8s.io/v1", "ingresses", recorded},
	"VirtualService":        {"networking.istio.io/v1alpha3", "virtualservices", recorded},
	"DestinationRule":       {"networking.istio.io/v1alpha3", "destinationrules", recorded},
	kindTrafficSplit:        {"split.smi-spec.io/v1alpha1", "trafficsplits", custom},
	kindTraefikService:      {"traefik.io/v1alpha1", "traefikservices", custom},
	"Mapping":               {"getambassador.io/v2", "mappings", custom},
	"ApisixRoute":           {"apisix.apache.org/v2", "apisixroutes", custom},
	appMeshVirtualService:   {"appmesh.k8s.aws/v1beta2", "virtualservices", custom},
	"VirtualRouter":         {"appmesh.k8s.aws/v1beta2", "virtualrouters", custom},
	"VirtualNode":           {"appmesh.k8s.aws/v1beta2", "virtualnodes", custom},
}

// builtInRecords lists the kinds that a run without a Rollout records.
var builtInRecords = []string{KindDeployment, kindReplicaSet, KindStatefulSet, "ControllerRevision",
	"PersistentVolumeClaim", kindPDB, kindPod}

func (m Manifest) isSetUp() bool { return kinds[m.Kind()].use == setUp }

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
	if p.find(kindTraefikService) != nil { // up to v1.9, the controller looks in another API group by default
		apiVersion := kinds[kindTraefikService].apiVersion
		out.ControllerArgs = []string{"--traefik-api-group", path.Dir(apiVersion), "--traefik-api-version", apiVersion}
	}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		info := kinds[kind]
		if kind == kindTrafficSplit && p.SMIVersion != "" {
			info.apiVersion = path.Join(path.Dir(info.apiVersion), p.SMIVersion)
			out.ControllerArgs = append(out.ControllerArgs, "--traffic-split-api-version", p.SMIVersion)
		}
		isUsed := p.find(kind) != nil || kind == kindTrafficSplit && mentions("smi")
		switch {
		case info.use == recorded, info.use == input && isUsed:
			out.Resources = append(out.Resources, scenario.Resource{GroupVersionResource: info.groupVersionResource(),
				IsClusterScoped: kind == kindClusterTemplate})
		case info.use == custom && isUsed:
			out.Resources = append(out.Resources,
				scenario.Resource{GroupVersionResource: info.groupVersionResource(), CustomKind: apiKind(kind)})
		}
	}
	return out
}

// resourceJobs is the resource of the Jobs that analyses start.
const resourceJobs = "jobs.batch"
