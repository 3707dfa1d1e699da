// Package livedrill runs a script of moves on a Rollout in the user's own cluster. It makes only
// the writes listed in an approved plan, and undoes them afterward.
package livedrill

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// Drill is a sequence of moves to run on an existing Rollout in the user's cluster.
type Drill struct {
	livewatch.Run
	Name   string
	Script rolloutscript.Script
	// JournalDir is the directory of the undo journals.
	JournalDir string
	// AllowDrift permits changing the spec of a Rollout that Argo CD or Flux manages.
	AllowDrift bool
}

// Plan lists everything that a drill will do, with the predicted effects.
type Plan struct {
	Drill   string `json:"drill"`
	Context string `json:"context"`
	Server  string `json:"server"`
	// ClusterUID is the UID of the kube-system namespace.
	ClusterUID string `json:"cluster"`
	Rollout    string `json:"rollout"`
	// ArgoRolloutsVersion is the release of Argo Rollouts.
	ArgoRolloutsVersion string `json:"argoRollouts"`
	Replicas            int    `json:"replicas"`
	// PodTemplateHash is the current pod template hash, and SpecDigest is a digest of the Rollout's spec.
	PodTemplateHash string `json:"template"`
	SpecDigest      string `json:"spec"`
	// AllowedWrites lists every patch that the drill may make. OtherFieldManagers lists the Rollout's
	// other field managers.
	AllowedWrites      []trust.AllowedWrite `json:"writes"`
	OtherFieldManagers []string             `json:"managers"`
	Steps              []PlanStep           `json:"moves"`
	GuardForecasts     []GuardForecast      `json:"worst"`
	// Evictions is nil if the drill evicts no pods.
	Evictions *Evictions `json:"evictions,omitempty"`
	// StopCommand is the kubectl command that stops the drill.
	StopCommand string     `json:"lever"`
	Notes       []string   `json:"notes,omitempty"`
	Gate        judge.Gate `json:"gate"`
}

// PlanStep is one move of a plan and its predicted result.
type PlanStep struct {
	Move string `json:"move"`
	// UntilCanaryWeight, if set, starts the next step as soon as the canary's traffic weight reaches
	// this percentage.
	UntilCanaryWeight *int `json:"until,omitempty"`
	// PredictedSeconds is the predicted duration, without pod start-up, analyses and waiting for the user.
	PredictedSeconds int `json:"seconds"`
	// Skipped is true if the step is expected to be skipped, because no update will be in progress.
	Skipped bool `json:"skipped,omitempty"`
	// WrittenField is the changed field, "status" for a command, or "" if Reckon writes nothing.
	WrittenField string `json:"writes,omitempty"`
	PerformedBy  string `json:"by"`
	// EvictedPods is the maximum number of pods that the step evicts.
	EvictedPods int `json:"evicts,omitempty"`
	// StateIfInterrupted is the state that the Rollout reaches if Reckon exits after this step.
	StateIfInterrupted SteadyState `json:"left"`
}

// Title returns the numbered heading that is printed for the step, such as "2: abort". index is the
// step's position, counted from 0.
func (s PlanStep) Title(index int) string {
	title := fmt.Sprintf("%d: %s", index+1, s.Move)
	if s.UntilCanaryWeight != nil {
		title += fmt.Sprintf(" until the weight is at least %d", *s.UntilCanaryWeight)
	}
	return title
}

// PredictedDuration returns the step's predicted duration.
func (s PlanStep) PredictedDuration() time.Duration {
	return time.Duration(s.PredictedSeconds) * time.Second
}

// PredictedDuration returns the predicted duration of all steps.
func (p *Plan) PredictedDuration() (total time.Duration) {
	for _, s := range p.Steps {
		total += s.PredictedDuration()
	}
	return total
}

// SteadyState describes a Rollout once its controller is idle. StableHash and DesiredHash are pod
// template hashes. A template that does not exist yet is shown as "new" and a number.
type SteadyState struct {
	StableHash   string `json:"stable"`
	DesiredHash  string `json:"wanted"`
	CanaryWeight int    `json:"weight"`
	Aborted      bool   `json:"aborted,omitempty"`
	// EvictedPods is the maximum number of pods evicted so far. The state assumes that their
	// replacements become ready.
	EvictedPods int `json:"evicted,omitempty"`
	// ExceededGuards lists the guards (safety limits) that are still exceeded in this state, each with
	// its value.
	ExceededGuards []string `json:"unsafe,omitempty"`
}

// GuardForecast holds the worst value that a guard (a safety limit) is predicted to reach during the
// drill, for several replica counts.
type GuardForecast struct {
	Guard string `json:"guard"`
	// Title and Unit are for display. They are left out of JSON so that they do not affect the plan's hash.
	Title  string          `json:"-"`
	Unit   string          `json:"-"`
	Limit  float64         `json:"limit"`
	Points []ForecastPoint `json:"at"`
}

// ForecastPoint is a guard's worst value at one replica count. Reason explains why that count was
// chosen.
type ForecastPoint struct {
	Replicas int     `json:"replicas"`
	Reason   string  `json:"why"`
	Value    float64 `json:"value"`
}

// Hash returns a digest of the plan. It excludes durations, which change as the scale-down delays
// of earlier updates run out.
func (p *Plan) Hash() string {
	timeless := *p
	timeless.Steps = slices.Clone(p.Steps)
	for i := range timeless.Steps {
		timeless.Steps[i].PredictedSeconds = 0
	}
	// Users pin hashes, so a release must not change them with a note, or with a guard that it adds.
	// A plan in which that guard is exceeded does need a new review.
	timeless.Notes = p.hashedNotes()
	timeless.GuardForecasts = slices.DeleteFunc(slices.Clone(p.GuardForecasts), func(g GuardForecast) bool {
		return g.Guard == outcome.GuardMissedDeadline && !slices.ContainsFunc(g.Points, func(at ForecastPoint) bool { return at.Value > g.Limit })
	})
	return digest(timeless)
}

func coverageNotes(version string) []string {
	return scenario.VersionSet{scenario.ArgoRollouts: {version}}.CoverageNotes()
}

// hashedNotes returns the notes, with the one on an unread release as it was when hashes first covered it.
func (p *Plan) hashedNotes() []string {
	version := p.ArgoRolloutsVersion
	shown := coverageNotes(version)
	others := slices.DeleteFunc(slices.Clone(p.Notes), func(note string) bool { return slices.Contains(shown, note) })
	if len(others) == len(p.Notes) || slices.Contains([]string{"1.7.1", "1.8.0"}, strings.TrimPrefix(version, "v")) { // these had none
		return others
	}
	rules, _ := rollouts.RulesFor(version)
	return slices.Insert(others, 0, fmt.Sprintf(
		"Argo Rollouts %s has not been compared with the model: the prediction uses the nearest release line, %s", version, rules.Group))
}

func digest(v any) string {
	raw, err := json.Marshal(v)
	if err != nil {
		panic(err) // plain data always marshals
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:6])
}

// StopAnnotation on a Rollout stops a running drill and prevents new ones.
const StopAnnotation = "reckon.dev/stop"

// RequiredTier returns the trust tier that a script needs. It fails if a move is not supported on a
// live cluster.
func RequiredTier(s rolloutscript.Script) (trust.Tier, error) {
	out := trust.TierWatch
	for i, m := range s {
		r, err := scopeOf(m)
		if err != nil {
			return "", fmt.Errorf("script[%d]: %w", i, err)
		}
		out = out.With(r.tier)
	}
	return out, nil
}

// ReadPermissions returns the RBAC permissions needed to watch a namespace of a trusted cluster and
// to plan drills in it.
func ReadPermissions(site livewatch.Site) []trust.Permission {
	return append(site.WatchPermissions(), trust.Permission{Namespace: site.Namespace, Resource: autoscalers, Verbs: []string{"list"}})
}

// RequiredPermissions returns the RBAC permissions to run a script, including those to read.
func RequiredPermissions(namespace, name string, s rolloutscript.Script) []trust.Permission {
	out := ReadPermissions(livewatch.Site{Namespace: namespace})
	for _, w := range writesOf(namespace, name, s) {
		out = append(out, trust.Permission{Namespace: namespace, Resource: w.Resource, Verbs: []string{w.Verb},
			ResourceNames: []string{name}})
	}
	if evictsPods(s) { // pod names are not known in advance, so RBAC cannot restrict these to the Rollout's
		out = append(out, trust.Permission{Namespace: namespace, Resource: "pods", Verbs: []string{"get", "list", "watch"}},
			trust.Permission{Namespace: namespace, Resource: evictions, Verbs: []string{"create"}})
	}
	return out
}

// writesOf returns the patches that a script may make. A spec change also needs status writes,
// because restoring it may require a promotion.
func writesOf(namespace, name string, s rolloutscript.Script) []trust.AllowedWrite {
	var resources []string
	for _, m := range s {
		r, _ := scopeOf(m) // RequiredTier has already rejected unsupported moves.
		resources = append(resources, r.resource)
		if r.field != nil {
			resources = append(resources, r.resource+"/status")
		}
	}
	return writesTo(namespace, name, resources...)
}

// Plan returns what the drill would do now. It does not write to the cluster.
func (d *Drill) Plan(ctx context.Context) (p *Plan, err error) {
	err = d.withTarget(ctx, nil, func(t *target) (err error) {
		p, _, err = d.plan(ctx, t)
		return err
	})
	return p, err
}

// withTarget watches the Rollout while use runs, without keeping a recording. The client that use
// receives can make only the given writes.
func (d *Drill) withTarget(ctx context.Context, writes []trust.AllowedWrite, use func(*target) error) error {
	rec, err := d.StartRecording(ctx, os.DevNull, func(error) {})
	if err != nil {
		return err
	}
	t, err := d.target(rec, writes)
	if err == nil {
		err = use(t)
	}
	return errors.Join(err, rec.Close(ctx))
}

// target starts following the Rollout, with a client that can make only the given writes.
func (d *Drill) target(rec *livewatch.NamespaceRecorder, writes []trust.AllowedWrite) (*target, error) {
	if err := d.CheckRolloutExists(rec, d.Name); err != nil {
		return nil, err
	}
	t := &target{Run: d.Run, name: d.Name, recorder: rec, wrote: &writtenVersions{}, live: rec.TrackRollout(d.Namespace, d.Name)}
	var err error
	t.client, err = newClient(d.Site, rec, t.wrote, writes)
	return t, err
}

func (d *Drill) plan(ctx context.Context, t *target) (*Plan, *infer.RolloutState, error) {
	left, err := LoadJournals(d.JournalDir, d.Access.KubeSystemUID)
	if err != nil {
		return nil, nil, err
	}
	if slices.ContainsFunc(left, func(j *Journal) bool { return j.Namespace == d.Namespace && j.RolloutName == d.Name }) {
		return nil, nil, trust.Refuse(
			"%s/%s: another drill is running or left changes behind; if none is running, run `reckon clean --context %s`",
			d.Namespace, d.Name, d.Access.Context)
	}
	o, err := t.get(ctx)
	if err != nil {
		return nil, nil, err
	}
	now, _, err := t.currentState()
	if err != nil {
		return nil, nil, err
	}
	if err := d.checkPreconditions(o, now); err != nil {
		return nil, nil, err
	}
	scaler, maxReplicas, err := d.autoscaler(ctx)
	if err != nil {
		return nil, nil, err
	}
	if scaler != "" && slices.ContainsFunc(d.Script, func(m rolloutscript.ScriptMove) bool { return m.ScaleTo != nil && m.PerformedBy == "" }) {
		return nil, nil, trust.Refuse(
			"HorizontalPodAutoscaler %s controls the replicas of %s and would undo the script's scale move", scaler, d.Name)
	}
	params := now.Params.WithScript(d.Script)
	spec, _, _ := unstructured.NestedMap(o.Object, "spec")
	stop := fmt.Sprintf("kubectl -n %s annotate rollout %s %s=WHY", d.Namespace, d.Name, StopAnnotation)
	out := &Plan{
		Drill: d.Drill, Context: d.Access.Context, Server: d.Access.Server, ClusterUID: d.Access.KubeSystemUID,
		Rollout:             d.Namespace + "/" + d.Name,
		ArgoRolloutsVersion: d.ArgoRolloutsVersion, Replicas: params.Replicas, PodTemplateHash: now.DesiredHash, SpecDigest: digest(spec),
		AllowedWrites:      writesOf(d.Namespace, d.Name, d.Script),
		OtherFieldManagers: managers(o), StopCommand: stop, Gate: d.Gate,
	}
	phases, timings := d.Script.Phases(params.Steps), params.PhaseTimings(d.ArgoRolloutsVersion)
	out.Steps = d.steps(params, phases, timings)
	if err := out.planEvictions(phases, timings); err != nil {
		return nil, nil, err
	}
	sizes := []ForecastPoint{{Replicas: params.Replicas, Reason: "now"}}
	if maxReplicas > params.Replicas {
		sizes = append(sizes, ForecastPoint{Replicas: maxReplicas, Reason: "maxReplicas of HorizontalPodAutoscaler " + scaler})
	}
	if d.ProductionReplicas > 0 {
		sizes = append(sizes, ForecastPoint{Replicas: d.ProductionReplicas, Reason: "the parameter productionReplicas"})
	}
	if out.GuardForecasts, err = d.worst(params, sizes); err != nil {
		return nil, nil, err
	}
	out.Notes = append(coverageNotes(d.ArgoRolloutsVersion), rollbackCaveats(params)...)
	if out.Evictions != nil {
		out.Notes = append(out.Notes, "the predicted values leave out the evictions, so the measured values can be worse")
	}
	if tool := gitOpsOwner(o); tool != nil && changesSpec(d.Script) {
		out.Notes = append(out.Notes,
			fmt.Sprintf("--allow-drift: the Rollout is managed by %s and will differ from Git during the drill. %s. "+
				"That would end the drill as invalid", tool, tool.reverts))
	}
	return out, now, nil
}

// steps returns the plan's steps with their predicted results.
func (d *Drill) steps(p *rolloutscript.Params, phases []rolloutscript.ScriptPhase, timings []rolloutscript.PhaseTiming) []PlanStep {
	var out []PlanStep
	for i, left := range p.InterruptedStates(d.ArgoRolloutsVersion, d.GuardLimits) {
		s := PlanStep{Move: left.LastMove.String(), UntilCanaryWeight: phases[i].UntilWeight,
			PerformedBy: cmp.Or(left.LastMove.PerformedBy, trust.FieldManager), StateIfInterrupted: steadyState(p, left)}
		s.Skipped = timings[i].StartsIdle && skippedWhenIdle(left.LastMove)
		if !s.Skipped {
			s.PredictedSeconds = timings[i].WaitSeconds + int(settleTime.Round(time.Second).Seconds())
		}
		if r, _ := scopeOf(left.LastMove); r.field != nil {
			s.WrittenField = strings.Join(r.field, ".")
		} else if r.resource != "" {
			s.WrittenField = "status"
		}
		out = append(out, s)
	}
	return out
}

func steadyState(p *rolloutscript.Params, left rolloutscript.InterruptedState) SteadyState {
	name := func(version string) string {
		if hash := p.LiveRollout.TemplateHashByVersion[version]; hash != "" {
			return hash
		}
		return "new " + version
	}
	out := SteadyState{StableHash: name(left.StableVersion), DesiredHash: name(left.DesiredVersion),
		CanaryWeight: left.CanaryWeight, Aborted: left.Aborted}
	for _, g := range left.Guards {
		if g.IsPredictedUnsafe() {
			out.ExceededGuards = append(out.ExceededGuards, fmt.Sprintf("%s %g", g.ID, *g.PredictedWorst))
		}
	}
	return out
}

func (d *Drill) worst(p *rolloutscript.Params, sizes []ForecastPoint) ([]GuardForecast, error) {
	var out []GuardForecast
	for _, size := range sizes {
		prediction, err := p.WithReplicas(size.Replicas).PredictScript(d.ArgoRolloutsVersion, d.GuardLimits)
		if err != nil {
			return nil, err
		}
		for i, g := range prediction.Guards {
			if len(out) <= i {
				out = append(out, GuardForecast{Guard: g.ID, Title: g.Title, Unit: prediction.GuardUnit(g), Limit: g.Limit})
			}
			size.Value = *g.PredictedWorst
			out[i].Points = append(out[i].Points, size)
		}
	}
	return out, nil
}

// autoscalers is the resource name of HorizontalPodAutoscalers.
const autoscalers = "horizontalpodautoscalers.autoscaling"

// autoscaler returns the name and maxReplicas of the Rollout's HorizontalPodAutoscaler, if it has
// one.
func (d *Drill) autoscaler(ctx context.Context) (name string, maxReplicas int, err error) {
	kube, err := clientset.NewForConfig(d.Access.RESTConfig())
	if err != nil {
		return "", 0, err
	}
	raw, err := kube.CoreV1().RESTClient().Get().AbsPath("/apis/autoscaling/v2/namespaces/" + d.Namespace +
		"/horizontalpodautoscalers").DoRaw(ctx)
	if apierrors.IsForbidden(err) { // the permission check reports this and blocks the run
		return "", 0, nil
	}
	if err != nil {
		return "", 0, fmt.Errorf("looking for an autoscaler of %s: %w", d.Name, err)
	}
	var list autoscalingv2.HorizontalPodAutoscalerList
	if err := json.Unmarshal(raw, &list); err != nil {
		return "", 0, err
	}
	for _, h := range list.Items {
		if h.Spec.ScaleTargetRef.Kind == "Rollout" && h.Spec.ScaleTargetRef.Name == d.Name {
			return h.Name, int(h.Spec.MaxReplicas), nil
		}
	}
	return "", 0, nil
}
