package upgradenoop

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// Names of the script steps, which claims use as time windows. The steps of an upgrade are followed
// by the release; see upgrade.step.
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

// Timeouts. They only bound a run that goes wrong, and no claim depends on them. Each Rollout adds
// settleForEach to settleLimit.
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
		return bulkapply.ErrNoInventory
	}
	f, err := p.read()
	if err != nil {
		return err
	}
	if f.Digest != p.Inventory.Digest {
		return bulkapply.ManifestsChangedError(p.ManifestPath)
	}
	last := p.upgradeSequence()[len(p.upgradeSequence())-1].to
	s := &upgradeScript{Params: p, st: st, manifests: f, members: p.Inventory.Rollouts,
		commands: argorollouts.NewCommands(st.Client, scenario.ModelVersion(last))}
	return bulkapply.WithPodBinding(ctx, st, s.run)
}

func (s *upgradeScript) run(ctx context.Context) error {
	for _, act := range []func(context.Context) error{s.setUp, s.runUpgrades, s.probe} {
		if err := act(ctx); err != nil {
			return err
		}
	}
	return nil
}

// step runs do as a recorded script step.
func (s *upgradeScript) step(ctx context.Context, name string, do func(context.Context) error) error {
	return s.st.RunStep(ctx, name, do)
}

func (s *upgradeScript) limit() time.Duration {
	return settleLimit + time.Duration(len(s.members))*settleForEach
}

func (s *upgradeScript) setUp(ctx context.Context) error {
	for _, act := range []struct {
		step string
		do   func(context.Context) error
	}{{bulkapply.StepDeploy, s.deploy}, {stepUpdate, s.update}, {stepPrepare, s.prepare}, {stepIdle, s.waitUntilIdle}} {
		if err := s.step(ctx, act.step, act.do); err != nil {
			return err
		}
	}
	return nil
}

// runUpgrades replaces the CRDs and the controller for each upgrade in turn.
func (s *upgradeScript) runUpgrades(ctx context.Context) error {
	for _, l := range s.upgradeSequence() {
		before := s.storedSpecs()
		for _, act := range []struct {
			step string
			do   func(context.Context) error
		}{
			{stepStop, s.st.Controller.Stop},
			{stepCRDs, func(ctx context.Context) error { return s.st.InstallCRDs(ctx, l.to) }},
			{stepAccept, func(ctx context.Context) error { s.logPrunedFields(l, before); return s.dryRunManifests(ctx) }},
			{stepStart, func(ctx context.Context) error { return s.st.Controller.Start(ctx, l.to) }},
			{stepWatch, s.watch},
		} {
			if err := s.step(ctx, l.step(act.step), act.do); err != nil {
				return err
			}
		}
	}
	return nil
}

// watch waits for the watch period, and returns an error if the controller has exited.
func (s *upgradeScript) watch(ctx context.Context) error {
	if err := s.st.Sleep(ctx, s.WatchDuration.AsTimeDuration()); err != nil {
		return err
	}
	return s.st.Controller.CheckRunning()
}

// probe reapplies, scales and promotes the Rollouts after the last upgrade. It does nothing if the
// controller has exited.
func (s *upgradeScript) probe(ctx context.Context) error {
	if s.st.Controller.CheckRunning() != nil {
		return nil
	}
	for _, act := range []struct {
		step string
		do   func(context.Context) error
	}{{stepReapply, s.reapply}, {stepScale, s.scale}, {stepPromote, s.promote}} {
		if err := s.step(ctx, act.step, act.do); err != nil {
			return err
		}
	}
	return nil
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
			bulkapply.RecordRejection(s.st, ro, err)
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
	return s.st.Client.Patch(ctx, bareOf(o), client.RawPatch(types.MergePatchType, body), opts...)
}

func bareOf(o manifest.Object) *unstructured.Unstructured {
	return bulkapply.NewEmptyObject(o.GetAPIVersion(), o.GetKind(), o.GetNamespace(), o.GetName())
}

// reapply applies every Rollout's manifest again and waits until the cluster is idle.
func (s *upgradeScript) reapply(ctx context.Context) error {
	for i, ro := range s.manifests.Rollouts {
		if !s.exists(s.members[i]) {
			continue
		}
		if err := s.apply(ctx, ro); err != nil {
			bulkapply.RecordRejection(s.st, ro, err)
		}
	}
	return s.waitUntilIdle(ctx)
}

// scale adds one replica to every Rollout that is neither autoscaled nor paused by spec.paused.
func (s *upgradeScript) scale(ctx context.Context) error {
	for _, m := range s.members {
		v, there := s.states.of(s.st.Recorder, rolloutResource, m.Key())
		if !there || m.Autoscaled || m.isSpecPaused() {
			continue
		}
		body := fmt.Sprintf(`{"spec":{"replicas":%d}}`, int(size(&v))+1)
		if err := s.patch(ctx, "argoproj.io/v1alpha1", "Rollout", m.Namespace, m.Name, types.MergePatchType, body); err != nil {
			return err
		}
	}
	return s.waitUntilIdle(ctx)
}

// promote fully promotes every Rollout that still has an update in progress.
func (s *upgradeScript) promote(ctx context.Context) error {
	awake := func(m InventoryEntry) bool {
		v, _ := s.states.of(s.st.Recorder, rolloutResource, m.Key())
		return !m.isSpecPaused() && !v.HasCondition("InvalidSpec", "True")
	}
	err := s.await(ctx, "every Rollout promoted", s.filterMembers(awake),
		func(_ InventoryEntry, v *series.ObjectView) bool { return isHealthy(v) }, s.newPromoter(ctx))
	if err != nil {
		return err
	}
	return s.waitUntilIdle(ctx)
}

func (s *upgradeScript) patch(ctx context.Context, version, kind, namespace, name string, how types.PatchType, body string) error {
	o := bulkapply.NewEmptyObject(version, kind, namespace, name)
	if err := s.st.Client.Patch(ctx, o, client.RawPatch(how, []byte(body))); err != nil {
		return fmt.Errorf("patching %s %s/%s: %w", kind, namespace, name, err)
	}
	return nil
}

// isSettled reports whether a Rollout's phase is Healthy, Paused or Degraded.
func isSettled(v *series.ObjectView) bool {
	return slices.Contains([]string{"Healthy", "Paused", "Degraded"}, v.Status.Phase)
}
