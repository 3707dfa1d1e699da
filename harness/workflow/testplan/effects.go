package testplan

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/harness/util/wildcard"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// An effect lists the questions whose answers some fields can change.
type effect struct {
	// matches takes a path such as "Service/spec/ports/0/port".
	matches   func(path string) bool
	questions []scorecard.Question
}

// within returns a function that matches the fields of a pattern, and all that they contain.
func within(pattern string) func(path string) bool {
	return wildcard.Compile(pattern+"{,/**}", wildcard.Braces)
}

// Parts of patterns. graphKind stands for a kind in the paths of graphFacts.
const (
	podFields       = "*/spec/template/spec/"
	containerFields = podFields + "{containers,initContainers}/*/"
	metadataFields  = "*/{metadata,spec/template/metadata}/"
	graphKind       = "graph"
)

// Groups of questions.
var (
	analysisQuestions = []scorecard.Question{scorecard.QuestionBadRelease, scorecard.QuestionGoodRelease}
	revisionQuestions = []scorecard.Question{scorecard.QuestionRollback, scorecard.QuestionBrokenRelease}
	// requestQuestions stop pods that get real requests.
	requestQuestions = []scorecard.Question{scorecard.QuestionUpdate, scorecard.QuestionRollback,
		scorecard.QuestionAbort}
	releaseQuestions = slices.Concat(requestQuestions, revisionQuestions, analysisQuestions)
	drainQuestion    = []scorecard.Question{scorecard.QuestionDrain}
	podQuestions     = slices.Concat(requestQuestions, revisionQuestions, drainQuestion)
	allQuestions     = slices.Concat(releaseQuestions, drainQuestion)
)

var (
	isImage = within(containerFields + "image")
	// isApplicationInput matches what only the application reads, so that simulated pods ignore it.
	isApplicationInput = within("{ConfigMap,Secret,ServiceAccount," +
		containerFields + "{command,args,workingDir,env,envFrom,volumeMounts,securityContext,imagePullPolicy}," +
		podFields + "{securityContext,serviceAccount,serviceAccountName,automountServiceAccountToken," +
		"imagePullSecrets,enableServiceLinks,dnsConfig,dnsPolicy,hostAliases}," +
		podFields + "volumes/*/{name,configMap,secret,projected,emptyDir,downwardAPI}}")
)

// effects has the first row that matches a field decide. It leaves out the question change, which every edit gets,
// and which shows whether the new objects are admitted and their pods start. It also leaves out optional questions.
var effects = []effect{
	{isImage, nil},
	{isApplicationInput, nil},
	{within("*/status"), nil},
	{within(containerFields + "resources"), nil}, // the graph has their effect on quotas and placement
	{within("HorizontalPodAutoscaler/spec/{metrics,behavior}"), nil},
	{within(manifest.KindNamespace), allQuestions}, // its labels set the Pod Security level

	// The graph has the effect of labels on selectors, and of annotations on sidecars. Queries can use both.
	{within(metadataFields + "labels/{app.kubernetes.io/version,helm.sh/chart,chart}"), nil},
	{within(metadataFields + "{labels,annotations/prometheus.io}"), analysisQuestions},
	{within("{Rollout,Deployment,StatefulSet}/{metadata,spec/template/metadata}/annotations"), nil},

	{within("{AnalysisTemplate,ClusterAnalysisTemplate}"), analysisQuestions},
	{within("Rollout/spec/strategy/canary/{analysis,steps/*/analysis}"), analysisQuestions},
	{within("*/spec/{rollbackWindow,revisionHistoryLimit}"), revisionQuestions},
	{within("*/spec/{strategy,updateStrategy,minReadySeconds,progressDeadlineSeconds,progressDeadlineAbort}"),
		releaseQuestions},
	{within("{Service,Ingress,IngressRoute,TraefikService,HTTPRoute,VirtualService,DestinationRule}"),
		releaseQuestions},
	{within("PodDisruptionBudget"), drainQuestion},

	{within("{" + containerFields + "lifecycle," + podFields + "terminationGracePeriodSeconds}"),
		slices.Concat(requestQuestions, drainQuestion)},
	{within(containerFields + "{readinessProbe,startupProbe,livenessProbe}"), podQuestions},
	{within(podFields + "{affinity,topologySpreadConstraints,nodeSelector,tolerations,priorityClassName}"),
		podQuestions},
	{within("{PersistentVolumeClaim," + podFields + "volumes}"), podQuestions},

	{within(graphKind + "/{needs,omittedContainers}"), []scorecard.Question{scorecard.QuestionUpdate}},
	{within(graphKind + "/pdbPods"), drainQuestion},
	{within(graphKind + "/{quotas,placement,peers}"), podQuestions},

	{within("*"), allQuestions},
}

// graphFacts is how a workload relates to other objects, as far as that can affect a run. effects names its fields.
type graphFacts struct {
	Replicas          [2]int                         `json:"replicas"`
	PDBPods           int                            `json:"pdbPods"`
	Peers             peerFacts                      `json:"peers"`
	Needs             map[string]int                 `json:"needs"`
	Assumptions       settingsfile.Assumptions       `json:"assumptions"`
	Quotas            map[string]manifest.QuotaShare `json:"quotas"`
	Policies          []manifest.Reference           `json:"policies"`
	OmittedContainers []judge.Substitution           `json:"omittedContainers"`
	Placement         *userobjects.Placement         `json:"placement,omitempty"`
}

// peerFacts describes a workload's peers without their names.
type peerFacts struct {
	HasAll      bool
	OmittedPods int
	SharedKinds []string
	Replicas    []int
}

// graphFacts leaves out the placement, which only a comparison of two states needs.
func (w *testedWorkload) graphFacts() graphFacts {
	deployed := w.manifests.ObjectsDeployedWith(w.Object)
	peers, hasAll := w.manifests.PeersOf(w.Object, deployed)
	return graphFacts{
		Replicas: [2]int{w.MinReplicas, w.MaxReplicas}, PDBPods: w.PDBPods,
		Peers: peerFacts{HasAll: hasAll,
			OmittedPods: len(userobjects.OmittedPods(w.manifests, w.Object, deployed, peers)),
			SharedKinds: lists.Map(peers, func(p manifest.Peer) string { return p.SharedKind }),
			Replicas:    lists.Map(peers, func(p manifest.Peer) int { return p.Replicas })},
		Needs: w.unmetNeeds(), Assumptions: w.Assumptions,
		Quotas: w.manifests.QuotaShares(w.Object, nil), Policies: w.manifests.ForeignPolicies(w.Object),
		OmittedContainers: userobjects.OmittedContainers(w.manifests, w.Object, userobjects.SimulatedPods),
	}
}

// A leaf is a field without fields of its own, with its value as JSON.
type leaf struct{ object, path, value string }

// leaves returns the fields of the workload and of the objects that are deployed with it, and its graphFacts.
func (w *testedWorkload) leaves() sets.Set[leaf] {
	out := sets.New[leaf]()
	var add func(object string, n tree.Node)
	add = func(object string, n tree.Node) {
		children := n.Children()
		for _, child := range children {
			add(object, child)
		}
		if len(children) == 0 && n.Value != nil {
			value, _ := json.Marshal(n.Value) // it is plain data
			out.Insert(leaf{object, strings.Join(n.Path, "/"), string(value)})
		}
	}
	for name, o := range w.renderedObjects() {
		add(name, tree.Node{Path: []string{tree.StringAt(o, "kind")}, Value: o})
	}
	facts := w.graphFacts()
	if p, ok := userobjects.Collect(w.manifests, w.Object, userobjects.SimulatedPods).Placement(w.MinReplicas); ok {
		facts.Placement = &p
	}
	var fields map[string]json.RawMessage
	text, _ := json.Marshal(facts) // it is plain data
	_ = json.Unmarshal(text, &fields)
	for name, value := range fields {
		out.Insert(leaf{path: graphKind + "/" + name, value: string(value)})
	}
	return out
}

// changedFields returns the paths of the fields that differ between two states of a workload.
func changedFields(old, now *testedWorkload) []string {
	return lists.Map(old.leaves().SymmetricDifference(now.leaves()).UnsortedList(), func(l leaf) string {
		return l.path
	})
}

// questionsOfFields returns the questions whose answers the changed fields can change.
func (c change) questionsOfFields() sets.Set[scorecard.Question] {
	out := sets.New[scorecard.Question]()
	for _, path := range c.fields {
		row, _ := lists.Find(effects, func(e effect) bool { return e.matches(path) })
		out.Insert(row.questions...)
	}
	if c.now.runsRealImages && !c.startsUpdate() && slices.ContainsFunc(c.fields, isApplicationInput) {
		out.Insert(scorecard.QuestionUpdate) // no pod reads the new input until then
	}
	return out
}

// limitQuestions tells the workload which of its questions and errors the change cannot affect. It leaves all to a
// workload that could not run before, and to one whose change is not in its objects.
func (c change) limitQuestions() {
	if c.old == nil || c.changesVersion() || len(c.fields) == 0 && !c.mapsNewImage || !c.old.canRun() &&
		c.now.canRun() {
		return
	}
	affected := c.questionsOfFields()
	for _, f := range lists.Filter(c.now.findings, c.isNew) {
		if f.Severity != findings.SeverityInfo {
			affected.Insert(lists.Filter(allQuestions, rules.RuleOf(f).CanExplain)...)
		}
		if isError(f) {
			affected.Insert(scorecard.QuestionFindings)
		}
	}
	c.now.affected, c.now.isNew = affected, c.isNew
}

func (w *testedWorkload) canRun() bool {
	w.findRejections()
	return len(w.rejections) == 0 && w.Problem == "" && !w.hasRefusedPods()
}

// isUnaffected reports whether the workload is part of a change that cannot affect a question.
func (w *testedWorkload) isUnaffected(q scorecard.Question) bool {
	return w.affected != nil && !w.affected.Has(q)
}

// errorsToReproduce returns the errors of check, apart from those that a change leaves as they were.
func (w *testedWorkload) errorsToReproduce() []findings.Finding {
	return lists.Filter(w.findings, func(f findings.Finding) bool {
		return isError(f) && (w.isNew == nil || w.isNew(f))
	})
}
