package moves

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/webhook"
)

// Names of the moves that take the sidecar injector's webhook down and bring it back.
const (
	WebhookDown = "webhook down"
	WebhookUp   = "webhook up"
)

// roleIstiod is the PodSelection.Role of an evict move that evicts istiod.
const roleIstiod = "istiod"

// The mesh of a script that evicts istiod.
const (
	istiodReplicas = 3
	meshProxies    = 6
	// replacementDelay stands for scheduling a new istiod pod and pulling its image.
	replacementDelay = 10 * time.Second
	// meshRecoveryLimit bounds each wait for istiod and its proxies. A proxy's backoff is at most 30 s.
	meshRecoveryLimit = 3 * time.Minute
	// pushQuietPeriod is far longer than istiod's debounce time of 100 ms.
	pushQuietPeriod = 2 * time.Second
)

const webhookRefusal = "Reckon does not change the admission webhooks of an existing cluster; omit --context"

var meshMoves = []*Definition{
	{
		Syntax: Syntax[Move]{Name: Evict, Group: GroupMesh, Example: "evict 80% istiod", Pattern: ` [0-9]+( ?%)?( (pods?|of))* istiod( pods?)?`,
			Help: fmt.Sprintf("terminates some of %d real istiod replicas (rounded up), and replaces them after %s",
				istiodReplicas, replacementDelay),
			IsSet:  (*Move).EvictsIstiod,
			Parse:  evictMove.Parse,
			Format: evictMove.Format,
			Check: func(m Move) error {
				p := *m.Evict
				p.Role = RoleStable
				return cmp.Or(p.check(), ErrorIf(p.Percent == 0 && (p.Count < 1 || p.Count > istiodReplicas),
					"%s: a script runs %d istiod replicas; specify 1 to %[2]d, or a percentage", m.Evict, istiodReplicas))
			}},
		Needs: cluster.CapabilityScriptedMesh, Perform: (*Target).evictIstiod,
		Refusal: "Reckon does not evict the istiod of an existing cluster; omit --context",
	},
	{
		Syntax: Syntax[Move]{Name: WebhookDown, Group: GroupMesh, Help: "makes the sidecar injector's webhook unreachable, so that new pods are refused"},
		Needs:  cluster.CapabilityScriptedReadiness, Refusal: webhookRefusal, Perform: (*Target).webhookDown,
	},
	{
		Syntax: Syntax[Move]{Name: WebhookUp, Group: GroupMesh, Help: "ends `webhook down`, and waits until the controllers retry the refused pods"},
		Needs:  cluster.CapabilityScriptedReadiness, Refusal: webhookRefusal, Perform: (*Target).webhookUp,
	},
}

// EvictsIstiod reports whether the move evicts istiod instead of the workload's pods.
func (m Move) EvictsIstiod() bool { return m.Evict != nil && m.Evict.Role == roleIstiod }

func (s Script) evictsIstiod() bool {
	return slices.ContainsFunc(s, func(m Move) bool { return m.EvictsIstiod() })
}

// MeshNote describes the istiod replicas and proxies that the script runs. It is "" if there are none.
func (s Script) MeshNote() string {
	if !s.evictsIstiod() {
		return ""
	}
	return fmt.Sprintf("istiod runs as %d local processes without a PodDisruptionBudget, and %d simulated proxies connect to it; "+
		"a replacement starts %s after an eviction", istiodReplicas, meshProxies, replacementDelay)
}

// TakesWebhookDown reports whether the script has the move "webhook down".
func (s Script) TakesWebhookDown() bool {
	return slices.ContainsFunc(s, func(m Move) bool { return m.Keyword == WebhookDown })
}

// checkWebhookOrder returns an error if the move at index i finds the webhook in the state that it sets.
func (s Script) checkWebhookOrder(i int) error {
	state := WebhookUp
	for _, m := range s[:i] {
		if m.Keyword == WebhookDown || m.Keyword == WebhookUp {
			state = m.Keyword
		}
	}
	if s[i].Keyword == state {
		return scriptError(i, "%s: the webhook is already in that state; alternate %q and %q", state, WebhookDown, WebhookUp)
	}
	return nil
}

// meshFaults holds the faults of this file from which the cluster has not recovered yet.
type meshFaults struct {
	evictions []*recorder.InjectedFault
	// outage is the latest outage of the webhook. awaitsRetry is set once it has ended.
	outage      *webhook.Outage
	awaitsRetry bool
}

// startMesh starts istiod and connects proxies that report the weights that they receive.
func (t *Target) startMesh(ctx context.Context) error {
	if err := t.Driver.ControlPlane.Deploy(ctx, component.IstiodSpec{Replicas: istiodReplicas}); err != nil {
		return err
	}
	t.hasMesh = true
	return t.Driver.ControlPlane.Connect(ctx, driver.ProxyConfig{Proxies: meshProxies, StartTogether: true, ReportWeights: true})
}

// evictIstiod terminates the oldest replicas.
func (t *Target) evictIstiod(ctx context.Context, m Move) error {
	istiod, fault := t.Driver.ControlPlane, t.Driver.Recorder.RecordInjection(m.String())
	t.mesh.evictions = append(t.mesh.evictions, fault)
	victims := istiod.Replicas()
	victims = victims[:m.Evict.OutOf(len(victims))]
	if _, err := istiod.Evict(ctx, victims, component.Eviction{Method: "SIGTERM", ReplacementDelay: replacementDelay}); err != nil {
		return err
	}
	for _, name := range victims {
		if !slices.Contains(istiod.Replicas(), name) {
			fault.RecordEffect("terminated replica %s", name)
		}
	}
	return nil
}

func (t *Target) webhookDown(ctx context.Context, m Move) (err error) {
	t.mesh.awaitsRetry = false
	t.mesh.outage, err = webhook.StartOutage(ctx, t.Driver, m.String(), nil)
	return err
}

func (t *Target) webhookUp(ctx context.Context, _ Move) error {
	t.mesh.awaitsRetry = true
	return t.mesh.outage.End(ctx)
}

// AwaitsMeshAfter reports whether AwaitMeshRecovery is due after a move. skipsWait is set if the next
// move follows at once.
func (t *Target) AwaitsMeshAfter(m Move, skipsWait, isLast bool) bool {
	isDue := isLast || !skipsWait && (m.EvictsIstiod() || m.Keyword == WebhookUp)
	return isDue && (t.hasMesh || t.mesh.awaitsRetry)
}

// AwaitMeshRecovery waits until the refused pods have been retried, istiod has all its replicas, and
// the proxies are connected and up to date. The guards report a recovery that does not happen.
func (t *Target) AwaitMeshRecovery(ctx context.Context) (err error) {
	if t.mesh.awaitsRetry {
		t.mesh.awaitsRetry, err = false, t.mesh.outage.AwaitRetry(ctx)
	}
	if istiod := t.Driver.ControlPlane; err == nil && t.hasMesh {
		if err = istiod.AwaitReady(ctx, istiodReplicas, meshRecoveryLimit); err == nil {
			for _, fault := range t.mesh.evictions {
				fault.RecordEnd()
			}
			t.mesh.evictions = nil
			err = cmp.Or(istiod.AwaitConnected(ctx, meshRecoveryLimit), istiod.AwaitQuiet(ctx, pushQuietPeriod, meshRecoveryLimit))
		}
	}
	if errors.Is(err, driver.ErrNotReached) {
		return nil
	}
	return err
}
