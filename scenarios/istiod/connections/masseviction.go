package connections

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// Values of MassEvictionParams.RemovalMethod.
const (
	RemoveByKill      = "kill"
	RemoveByTerminate = "terminate"
	RemoveByEviction  = "evict"
	RemoveBySIGSTOP   = "stop"
)

// MassEvictionParams are the parameters of istiod-mass-eviction.
type MassEvictionParams struct {
	MeshParams
	ReplicasToEvict     int               `json:"evict" min:"1" max:"40" doc:"number of replicas to remove at once, oldest first"`
	RemovalMethod       string            `json:"how" enum:"kill,terminate,evict,stop" doc:"kill (SIGKILL), terminate (SIGTERM), evict (Eviction API), or stop (SIGSTOP, like a lost node; embedded only)"`
	ReplacedAfter       scenario.Duration `json:"replacedAfter" max:"6h" doc:"delay before replacement replicas start (embedded only)"`
	Webhook             string            `json:"webhook" enum:"none,Fail" doc:"Fail adds an injector webhook that refuses pods while no replica is Ready (embedded only)"`
	WebhookCoversIstiod bool              `json:"webhookCoversIstiod,omitempty" doc:"the webhook also applies to istiod's own pods"`
}

// StepEvict is the step that removes the replicas.
const StepEvict = "evict istiod"

// MassEvictionScenario defines istiod-mass-eviction: most istiod replicas are removed at once
// and replaced. Their connections move to the survivors and stay there.
var MassEvictionScenario = scenario.Definition[*MassEvictionParams]{
	Name:    "istiod-mass-eviction",
	Summary: "remove most istiod replicas at once: how long are proxies disconnected, and how unbalanced do connections get?",

	Guards:               massEvictionGuards(),
	Defaults:             defaultMassEvictionParams,
	RequiredCapabilities: (*MassEvictionParams).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*MassEvictionParams).validate,
	Predict:              (*MassEvictionParams).predict,
	Script:               (*MassEvictionParams).runScript,
	ExpectedDuration:     (*MassEvictionParams).expectedDuration,
}

func massEvictionGuards() map[string]string {
	out := GuardDescriptions()
	out[outcome.GuardRefusedPods] = outcome.RefusedPodsDescription
	return out
}

// needs returns the required cluster capabilities. SIGSTOP, a delayed replacement and the webhook need
// istiod to run as local processes.
func (p *MassEvictionParams) needs() cluster.Capabilities {
	needs := p.MeshParams.needs()
	if p.RemovalMethod == RemoveBySIGSTOP || p.ReplacedAfter > 0 || p.Webhook == WebhookFail {
		needs = append(needs, cluster.CapabilityIstiodProcesses)
	}
	return needs
}

func defaultMassEvictionParams() *MassEvictionParams {
	return &MassEvictionParams{MeshParams: defaultMeshParams(8, 400), ReplicasToEvict: 6, RemovalMethod: RemoveByKill, Webhook: "none"}
}

func (p *MassEvictionParams) validate(map[string]string) error {
	if p.ReplicasToEvict > p.Replicas {
		return scenario.NewFieldError("evict", "cannot remove %d of %d replicas; lower evict or raise replicas",
			p.ReplicasToEvict, p.Replicas)
	}
	if p.WebhookCoversIstiod && p.Webhook != WebhookFail {
		return scenario.NewFieldError("webhookCoversIstiod", "there is no webhook; also set webhook: %s", WebhookFail)
	}
	return p.MeshParams.validateMesh()
}

func (p *MassEvictionParams) expectedDuration() time.Duration {
	return p.ReplacedAfter.AsTimeDuration() + p.MeshParams.estimateDuration(p.rebalanceTime(p.events()))
}

// events returns the model's events, timed from the eviction.
func (p *MassEvictionParams) events() []connmodel.Event {
	ready := slices.Repeat([]time.Duration{p.ReplacedAfter.AsTimeDuration() + AssumedReplicaStartupTime}, p.ReplicasToEvict)
	return append(connmodel.ReplicaLeaveEvents(0, p.departure(), connmodel.FirstReplicaNumbers(p.ReplicasToEvict)...),
		connmodel.ReplicaReadyEvents(ready...)...)
}

func (p *MassEvictionParams) departure() connmodel.ReplicaDeparture {
	return departureFor(p.removalMethod(nil)) // pods and local processes end their connections alike
}

// runScript removes the oldest replicas and waits for their replacements.
func (p *MassEvictionParams) runScript(ctx context.Context, st *driver.Driver) error {
	if p.Webhook == WebhookFail {
		return p.runWithInjector(ctx, st)
	}
	return p.MeshParams.runWithChange(ctx, st, istiodChange{
		StepName: StepEvict, ReplicasAfter: p.Replicas, SettleTime: p.rebalanceTime(p.events()),
		Do: func(ctx context.Context, st *driver.Driver) error {
			return p.evict(ctx, st, p.ReplacedAfter.AsTimeDuration())
		},
	})
}

// evict removes the replicas. A negative delay means that they are not replaced.
func (p *MassEvictionParams) evict(ctx context.Context, st *driver.Driver, replacedAfter time.Duration) error {
	victims := st.ControlPlane.Replicas()
	if len(victims) < p.ReplicasToEvict {
		return fmt.Errorf("istiod has only %d replicas, but the scenario must remove %d", len(victims), p.ReplicasToEvict)
	}
	_, err := st.ControlPlane.Evict(ctx, victims[:p.ReplicasToEvict],
		component.Eviction{Method: p.removalMethod(st.Capabilities), ReplacementDelay: replacedAfter})
	if errors.Is(err, context.Canceled) {
		return context.Cause(ctx)
	}
	return err
}

// removalMethod maps the RemovalMethod parameter to the method for pods or for local processes.
func (p *MassEvictionParams) removalMethod(on cluster.Capabilities) string {
	if on.Has(cluster.CapabilityKubelet) {
		return map[string]string{RemoveByKill: ForceDelete, RemoveByTerminate: GracefulDelete,
			RemoveByEviction: EvictionAPI}[p.RemovalMethod]
	}
	return map[string]string{RemoveByKill: SIGKILL, RemoveByTerminate: SIGTERM, RemoveByEviction: SIGTERM,
		RemoveBySIGSTOP: SIGSTOP}[p.RemovalMethod]
}

// predict returns the scenario's claims, guards and tables. The values shown assume
// AssumedReplicaStartupTime, but the claims are checked with the recorded startup times.
func (p *MassEvictionParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.MeshParams, in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	out := k.BasePrediction(p.describeEvent(), in.Guards)
	out.Claims = append(k.SteadyStateClaims(),
		k.ImbalanceClaim(StepEvict, connmodel.RuleImbalancePlateau, connmodel.RuleReconnectWave),
		k.ReconnectsClaim(StepEvict, k.nominal.expectReconnectRate(p.ConnectionLifetime().Shortest()),
			connmodel.RuleWaveDamping, connmodel.RuleTimeBeforeRebalancing),
		k.RebalanceTimeClaim(StepEvict),
	)
	out.Claims = append(out.Claims, k.OutageClaims()...)
	out.Claims = append(out.Claims, k.AllConnectedClaim())
	if p.RemovalMethod == RemoveByEviction && in.Capabilities.Has(cluster.CapabilityKubelet) {
		p.addPDBClaims(&out)
	}
	out.Tables = append([]judge.Table{p.formulaTable(), k.nominal.TimelineTable("Connections after the eviction")}, p.incidentTables()...)
	if p.ReplicasToEvict == p.Replicas {
		countNoReplicaAsNoLoad(&out)
	}
	if p.Webhook == WebhookFail {
		p.addInjectorClaims(&out, in.Guards)
	}
	return out, nil
}

// countNoReplicaAsNoLoad makes the guard on the busiest replica read 0 while no replica has a
// connection. Its usual series is undefined then, which would make the guard inconclusive.
func countNoReplicaAsNoLoad(out *judge.Prediction) {
	def := out.SeriesDefinitions[slices.IndexFunc(out.SeriesDefinitions, func(d series.Definition) bool {
		return d.Name == series.ConnectionMaxToMeanRatioSeries
	})]
	ratio := def.Mesh.Value
	def.Name, def.Mesh = def.Name+".or-zero", &series.FromMesh{Value: func(s *series.MeshState) (float64, bool) {
		if value, ok := ratio(s); ok {
			return value, true
		}
		return 0, true
	}}
	out.SeriesDefinitions = append(out.SeriesDefinitions, def)
	out.Guards[slices.IndexFunc(out.Guards, func(g judge.Guard) bool { return g.ID == BusiestReplicaGuard })].Series = def.Name
}

// describeEvent names the removal for a result's first sentence.
func (p *MassEvictionParams) describeEvent() string {
	event := map[string]string{RemoveByKill: "the loss", RemoveByTerminate: "the termination", RemoveByEviction: "the eviction",
		RemoveBySIGSTOP: "a hang"}[p.RemovalMethod]
	return event + " of " + plural.Count(p.ReplicasToEvict, "replica")
}

// formulaTable returns the model's closed-form results for the report.
func (p *MassEvictionParams) formulaTable() judge.Table {
	loss := connmodel.MassReplicaLoss{
		Connections: p.Connections, Replicas: p.Replicas, LostReplicas: p.ReplicasToEvict, Replacements: p.ReplicasToEvict,
		ReadyAfter: p.ReplacedAfter.AsTimeDuration() + AssumedReplicaStartupTime, Lifetime: p.ConnectionLifetime(),
	}
	dead, _ := loss.TimeBeforeRebalancing()
	over, _ := loss.RebalanceTime()
	admitted := "no replica survives"
	if d, ok := loss.AdmissionTime(p.EffectiveRequestLimit()); ok {
		admitted = formatSeconds(d)
	}
	rate, chance := equilibriumRows(loss.FinalPool(), "")
	return newFormulaTable(
		rate, chance,
		[2]string{"proxies that lose their replica", fmt.Sprintf("%.0f of %d", loss.DisplacedConnections(), p.Connections)},
		[2]string{fmt.Sprintf("time to admit them at %.3g/s per replica, without backoff", p.EffectiveRequestLimit()),
			admitted},
		[2]string{"imbalance (CoV) once the replacements are Ready, if all proxies reconnected before",
			fmt.Sprintf("%.0f %%", 100*loss.PeakCoV())},
		[2]string{"replicas that carry the load at that time",
			fmt.Sprintf("%.1f of %d", connmodel.EffectiveReplicas(loss.FinalPool().Replicas, loss.PeakCoV()), loss.FinalPool().Replicas)},
		[2]string{"time until the first of the new connections expires", formatSeconds(dead)},
		[2]string{"time until the last of the new connections expires", formatSeconds(over)},
		[2]string{"reconnect rate while they expire", fmt.Sprintf("%.1f/s", loss.FirstWaveReconnectRate())},
	)
}

// Series of Eviction API responses.
const (
	seriesEvictions = "evictions"
	seriesGranted   = "evictions.granted"
	seriesDenied    = "evictions.refused"
)

// addPDBClaims adds the claims about the chart's PodDisruptionBudget, which allows evicting all but
// one replica.
func (p *MassEvictionParams) addPDBClaims(out *judge.Prediction) {
	of := func(name, doc string, holds func(code int) bool) series.Definition {
		return series.Definition{Name: name, Description: doc,
			Call: &series.FromCall{Resource: "pods/eviction", Value: func(c *recording.APICall) (series.Value, bool) {
				return series.Number(float64(c.HTTPStatusCode)), holds(c.HTTPStatusCode)
			}}}
	}
	out.SeriesDefinitions = append(out.SeriesDefinitions,
		of(seriesEvictions, "responses of the Eviction API", func(code int) bool { return code != 0 }),
		of(seriesGranted, "evictions that the API server allowed", func(code int) bool { return code == http.StatusCreated }),
		of(seriesDenied, "evictions that the PodDisruptionBudget refused",
			func(code int) bool { return code == http.StatusTooManyRequests }))
	lets := min(p.ReplicasToEvict, max(0, p.Replicas-1))
	if p.Replicas == 1 { // the chart creates no PDB for a single replica
		lets = p.ReplicasToEvict
	}
	count := func(id, title, sentence, of string, n int) judge.Claim {
		return judge.Claim{ID: id, Title: title, Unit: "evictions", Sentence: sentence,
			Basis: []string{"Istio's chart sets minAvailable: 1 if there is more than one replica " +
				"(manifests/charts/istio-control/istio-discovery/templates/poddisruptionbudget.yaml, 1.31)"},
			Check: judge.EventCountCheck{SeriesName: of, Min: n, Max: n, LivenessSeries: seriesEvictions,
				Window: series.Window{FirstStep: StepEvict, LastStep: StepEvict}}}
	}
	out.Claims = append(out.Claims,
		count("granted", "Allowed evictions", "istiod's PodDisruptionBudget allows evicting all replicas but one", seriesGranted, lets),
		count("refused", "Refused evictions", "istiod's PodDisruptionBudget refuses to evict the last replica",
			seriesDenied, p.ReplicasToEvict-lets))
}

// incidentTables compares the model with the production incident that the drill istiod-incident
// reproduces. It returns nil for other mesh sizes.
func (p *MassEvictionParams) incidentTables() []judge.Table {
	seen := connmodel.ReferenceIncident()
	if p.Replicas != seen.Loss.Replicas || p.Connections != seen.Loss.Connections {
		return nil
	}
	t := judge.Table{
		Title: "A production incident (connection age 15 minutes) compared with the simulation",
		Head:  []string{"quantity", "reported", "simulated", "assessment", "reason"},
	}
	for _, r := range seen.CompareWithModel() {
		t.Rows = append(t.Rows, []string{r.ObservedQuantity, r.Observed, r.ModelResult, string(r.ModelAgreement), r.Reason})
	}
	return []judge.Table{t}
}
