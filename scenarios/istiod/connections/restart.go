package connections

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// RestartParams are the parameters of istiod-restart.
type RestartParams struct {
	MeshParams
	ToVersion string                    `json:"to" doc:"istiod version to update to (a release or DIRECTORY@RELEASE); empty restarts the same version"`
	MaxSurge  intorpercent.IntOrPercent `json:"maxSurge" doc:"extra replicas during the restart, as a number or percentage; Istio's chart uses 100%"`
}

// StepRestart is the step that replaces the replicas.
const StepRestart = "restart istiod"

// RestartScenario defines istiod-restart: every istiod replica is replaced, as in a rollout
// restart or an upgrade. All connections move, and those that moved together later expire together.
var RestartScenario = scenario.Definition[*RestartParams]{
	Name:    "istiod-restart",
	Summary: "restart or upgrade istiod: how long are proxies disconnected, and do they reconnect in waves later?",

	Guards:               GuardDescriptions(),
	Defaults:             defaultRestartParams,
	RequiredCapabilities: (*RestartParams).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*RestartParams).validate,
	Predict:              (*RestartParams).predict,
	Script:               (*RestartParams).runScript,
	ExpectedDuration:     (*RestartParams).expectedDuration,
	Releases:             (*RestartParams).releasesByComponent,
}

func defaultRestartParams() *RestartParams {
	return &RestartParams{MeshParams: defaultMeshParams(4, 300), MaxSurge: intorpercent.IntOrPercent{Value: 100, Percent: true}}
}

func (p *RestartParams) validate(map[string]string) error {
	if v := scenario.ModelVersion(p.ToVersion); p.ToVersion != "" && !semver.IsValid(v) {
		return scenario.NewFieldError("to", "%q is not a valid version; use one from `reckon build --list`, or DIRECTORY@VERSION",
			p.ToVersion)
	}
	if p.MaxSurge.Value < 1 {
		return scenario.NewFieldError("maxSurge",
			"a surge of %s is too small; allow at least 1 extra replica, because an old replica stops only after a new one is Ready",
			p.MaxSurge)
	}
	return p.MeshParams.validateMesh()
}

// releasesByComponent returns the cell's istiod version and the version that replaces it, or nil
// for a plain restart.
func (p *RestartParams) releasesByComponent() map[string][]string {
	if p.ToVersion == "" {
		return nil
	}
	return map[string][]string{scenario.Istiod: {"", p.ToVersion}}
}

// VersionFields implements scenario.VersionHolder.
func (p *RestartParams) VersionFields() (component string, fields []*string) {
	return scenario.Istiod, []*string{&p.ToVersion}
}

func (p *RestartParams) expectedDuration() time.Duration {
	batches := (p.Replicas + p.surge() - 1) / p.surge()
	return time.Duration(batches)*AssumedReplicaStartupTime + p.MeshParams.estimateDuration(p.settleTime())
}

// surge returns MaxSurge as a number of replicas.
func (p *RestartParams) surge() int {
	return max(1, min(p.Replicas, p.MaxSurge.Resolve(p.Replicas, true)))
}

// events returns the model's events. An old replica stops when a new one is Ready.
func (p *RestartParams) events() []connmodel.Event {
	return connmodel.RollingRestart{Replicas: p.Replicas, BatchSize: p.surge(), ReadyAfter: AssumedReplicaStartupTime,
		Departure: departureFor(SIGTERM)}.Events()
}

// settleTime returns how long to observe: until the wave of reconnects one lifetime after the
// restart has passed.
func (p *RestartParams) settleTime() time.Duration {
	return p.ConnectionLifetime().Longest() + echoTail
}

// echoTail is extra observation time after one connection lifetime. Proxies that reconnected late
// during the restart also expire late.
const echoTail = 25 * time.Second

// runScript replaces all replicas and observes for one connection lifetime.
func (p *RestartParams) runScript(ctx context.Context, st *driver.Driver) error {
	return p.MeshParams.runWithChange(ctx, st, istiodChange{
		StepName: StepRestart, ReplicasAfter: p.Replicas, SettleTime: p.settleTime(),
		Do: func(ctx context.Context, st *driver.Driver) error {
			spec := p.IstiodSpec()
			spec.Version = p.ToVersion
			return st.ControlPlane.Restart(ctx, spec, p.surge())
		},
	})
}

// predict returns the scenario's claims, guards and tables. The values shown assume
// AssumedReplicaStartupTime, but the claims are checked with the recorded startup times.
func (p *RestartParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.MeshParams, in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	event := "a rolling restart"
	if p.ToVersion != "" {
		event = "a rolling update to " + p.ToVersion
	}
	out := k.BasePrediction(event, in.Guards)
	// New replicas become Ready at different times while old ones still run, so nominal times
	// cannot predict this peak.
	for i := range out.Guards {
		if out.Guards[i].ID == BusiestReplicaGuard {
			out.Guards[i].PredictedWorst = nil
		}
	}
	out.Claims = append(k.SteadyStateClaims(),
		k.ImbalanceClaim(StepRestart, connmodel.RuleSIGTERMClosesStreams, connmodel.RuleUniformReplicaChoice),
		k.ReconnectsClaim(StepRestart, k.nominal.expectReconnectRate(p.ConnectionLifetime().Shortest()),
			connmodel.RuleSIGTERMClosesStreams, connmodel.RuleWaveDamping),
		k.RebalanceTimeClaim(StepRestart))
	out.Claims = append(out.Claims, k.OutageClaims()...)
	out.Claims = append(out.Claims, k.AllConnectedClaim())
	out.Tables = []judge.Table{p.formulaTable(), k.nominal.TimelineTable("Connections after the restart")}
	return out, nil
}

func (p *RestartParams) formulaTable() judge.Table {
	f := connmodel.ProxyPool{Connections: p.Connections, Replicas: p.Replicas, Lifetime: p.ConnectionLifetime()}
	from, to := p.ConnectionLifetime().ReconnectWaveInterval(1)
	half, _ := p.ConnectionLifetime().WaveHalfLife()
	rate, chance := equilibriumRows(f, "")
	return newFormulaTable(
		rate, chance,
		[2]string{"replicas replaced at once", fmt.Sprintf("%d of %d", p.surge(), p.Replicas)},
		[2]string{"proxies that reconnect",
			fmt.Sprintf("all %d; those that pick another old replica reconnect again", p.Connections)},
		[2]string{"time from a reconnect to the next reconnect wave", fmt.Sprintf("%.1f to %.1f s", from.Seconds(), to.Seconds())},
		[2]string{"height of each wave, relative to the previous one",
			fmt.Sprintf("%.1f %%", 100*p.ConnectionLifetime().WaveDampingFactor())},
		[2]string{"time until the waves are half as high", half.Round(time.Second).String()},
	)
}
