package upgradeidle

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// Names of the script steps. Steps that run once per upgrade get the release appended, as in "start
// v1.9.2".
const (
	stepUpdate  = "update the fleet"
	stepPrepare = "change what others would change"
	stepIdle    = "calm"
	stepStop    = "stop for"
	stepCRDs    = "CRDs of"
	stepAccept  = "ask the CRDs of"
	stepStart   = "start"
	stepWatch   = "watch"
	stepReapply = "apply again"
	stepScale   = "one replica more"
	stepPromote = "promote the paused"
)

// The Rollouts must settle within settleLimit plus settleForEach per Rollout. These timeouts only end
// a run that goes wrong; no prediction depends on them.
const (
	settleLimit   = 60 * time.Second
	settleForEach = 500 * time.Millisecond
	// pollInterval is how often the script checks the recorded state.
	pollInterval = 200 * time.Millisecond
)

// upgradeScript holds the state of an upgrade-noop run.
type upgradeScript struct {
	*Params
	st        *driver.Driver
	manifests *manifest.Set
	members   []InventoryEntry
	commands  argorollouts.Commands
	states    objectCache
}

// runScript deploys the Rollouts under the old controller, upgrades the controller, and checks that
// the Rollouts still work.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	if p.Inventory == nil {
		return upgrades.ErrNoInventory
	}
	f, err := p.plannedManifests()
	if err != nil {
		return err
	}
	last := p.upgradeSequence()[len(p.upgradeSequence())-1].to
	s := &upgradeScript{Params: p, st: st, manifests: adapted(f), members: p.Inventory.Rollouts, states: objectCache{},
		commands: argorollouts.NewCommands(st.Client, scenario.ModelVersion(last))}
	s.manifests.Rollouts = lists.Filter(s.manifests.Rollouts, func(ro manifest.Object) bool {
		return slices.ContainsFunc(s.members, func(m InventoryEntry) bool { return m.is(ro) })
	})
	return s.run(ctx)
}

func (s *upgradeScript) run(ctx context.Context) error {
	err := s.st.Steps(ctx, []driver.Step{
		{Name: upgrades.StepDeploy, Do: s.deploy}, {Name: stepUpdate, Do: s.update},
		{Name: stepPrepare, Do: s.prepare}, {Name: stepIdle, Do: s.waitUntilIdle},
	})
	if err != nil {
		return err
	}
	for _, l := range s.upgradeSequence() {
		if err := s.runUpgrade(ctx, l); err != nil {
			return err
		}
	}
	if s.st.Controller.CheckRunning() != nil { // a claim reports the exit, and the remaining steps need a controller
		return nil
	}
	return s.st.Steps(ctx, []driver.Step{
		{Name: stepReapply, Do: s.reapply}, {Name: stepScale, Do: s.scale}, {Name: stepPromote, Do: s.promote},
	})
}

// limit returns the timeout for all Rollouts to settle.
func (s *upgradeScript) limit() time.Duration {
	return settleLimit + time.Duration(len(s.members))*settleForEach
}

// runUpgrade replaces the CRDs and the controller, and then watches the Rollouts.
func (s *upgradeScript) runUpgrade(ctx context.Context, l upgrade) error {
	before := s.storedSpecs()
	return s.st.Steps(ctx, []driver.Step{
		{Name: l.step(stepStop), Do: s.st.Controller.Stop},
		{Name: l.step(stepCRDs), Do: func(ctx context.Context) error { return s.st.InstallCRDs(ctx, l.to) }},
		{Name: l.step(stepAccept), Do: func(ctx context.Context) error { s.logPrunedFields(l, before); return s.dryRunManifests(ctx) }},
		{Name: l.step(stepStart), Do: func(ctx context.Context) error { return s.st.Controller.Start(ctx, l.to) }},
		{Name: l.step(stepWatch), Do: s.watch},
	})
}

// watch waits for the watch period and then for the updates that the new controller has started, which
// would otherwise be blamed on the next step. It returns an error if the controller has exited.
func (s *upgradeScript) watch(ctx context.Context) error {
	_ = s.st.Sleep(ctx, s.WatchDuration.AsTimeDuration()) // RunStep reports an interruption, which is not a crash
	if ctx.Err() == nil && s.st.Controller.CheckRunning() == nil {
		_ = s.waitUntilIdle(ctx) // the claims report Rollouts that do not settle
	}
	return s.st.Controller.CheckRunning()
}

// dryRunManifests applies each previously accepted manifest as a dry run against the current CRDs,
// and records rejections.
func (s *upgradeScript) dryRunManifests(ctx context.Context) error {
	for i, ro := range s.manifests.Rollouts {
		if !s.exists(s.members[i]) {
			continue
		}
		err := s.apply(ctx, ro, client.DryRunAll)
		if err != nil && ctx.Err() == nil {
			upgrades.RecordRejection(s.st, ro, err)
		}
	}
	return ctx.Err()
}

// apply merge-patches a manifest onto the stored object. It replaces lists, as GitOps tools do.
func (s *upgradeScript) apply(ctx context.Context, o manifest.Object, opts ...client.PatchOption) error {
	body, err := json.Marshal(o.Object)
	if err != nil {
		return err
	}
	target := upgrades.NewEmptyObject(o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName())
	return s.st.Client.Patch(ctx, target, client.RawPatch(types.MergePatchType, body), opts...)
}

// reapply applies every Rollout's manifest again and waits until the cluster is idle.
func (s *upgradeScript) reapply(ctx context.Context) error {
	for i, ro := range s.manifests.Rollouts {
		if !s.exists(s.members[i]) {
			continue
		}
		if err := s.apply(ctx, ro); err != nil {
			upgrades.RecordRejection(s.st, ro, err)
		}
	}
	return s.waitUntilIdle(ctx)
}

// scale adds one replica to every Rollout that is neither autoscaled nor paused by spec.paused.
func (s *upgradeScript) scale(ctx context.Context) error {
	for _, m := range s.members {
		v, there := s.states.of(s.st.Recorder, m.Key())
		if !there || m.Autoscaled || m.isSpecPaused() {
			continue
		}
		body := fmt.Sprintf(`{"spec":{"replicas":%d}}`, ptr.Deref(v.Spec.Replicas, 1)+1)
		if err := s.patch(ctx, "argoproj.io/v1alpha1", "Rollout", m.Namespace, m.Name, types.MergePatchType, body); err != nil {
			return err
		}
	}
	return s.waitUntilIdle(ctx)
}

// promote fully promotes every Rollout that still has an update in progress.
func (s *upgradeScript) promote(ctx context.Context) error {
	awake := func(m InventoryEntry) bool {
		v, _ := s.states.of(s.st.Recorder, m.Key())
		return !m.isSpecPaused() && !v.HasCondition("InvalidSpec", "True")
	}
	err := s.await(ctx, "waiting for all Rollouts to be promoted", s.filterMembers(awake),
		func(_ InventoryEntry, v *series.ObjectView) bool { return isHealthy(v) }, s.newPromoter(ctx))
	if err != nil {
		return err
	}
	return s.waitUntilIdle(ctx)
}

func (s *upgradeScript) patch(ctx context.Context, version, kind, namespace, name string, how types.PatchType, body string) error {
	o := upgrades.NewEmptyObject(version, kind, namespace, name)
	if err := s.st.Client.Patch(ctx, o, client.RawPatch(how, []byte(body))); err != nil {
		return fmt.Errorf("patching %s %s/%s: %w", kind, namespace, name, err)
	}
	return nil
}

// isSettled reports whether a Rollout's phase is Healthy, Paused or Degraded.
func isSettled(v *series.ObjectView) bool {
	return slices.Contains([]string{"Healthy", "Paused", "Degraded"}, v.Status.Phase)
}
