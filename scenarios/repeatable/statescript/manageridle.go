package statescript

import (
	"cmp"
	"context"
	"fmt"

	"reckon.dev/reckon/harness/recording"
)

// maxManagerProbes is how many probes kube-controller-manager must answer, without any change, before a status
// that does not match its pods counts as the final one. The comparison then shows what is wrong with it.
const maxManagerProbes = 12

// awaitManager is awaitIdle for a run without a Rollout. Runs share the work queues of kube-controller-manager,
// so it decides from the objects, and from a probe that takes longer on a slow machine.
func (s *session) awaitManager(ctx context.Context) error {
	version, changedAt := s.objectsVersion(), s.Clock.Now()
	for probes, pause := 0, quietTime; !s.idleness.isLooping(); {
		if err := s.Sleep(ctx, pause); err != nil {
			return err
		}
		if now := s.objectsVersion(); now != version {
			version, changedAt = now, s.Clock.Now()
			probes, pause = 0, quietTime
			s.idleness.activity++
			continue
		}
		if err := s.collectThawed(ctx); err != nil {
			return err
		}
		pending, isOutdated := cmp.Or(s.pendingPod(), s.pendingGarbage()), s.pendingStatus() != ""
		switch {
		case pending != "" && s.Clock.Since(changedAt) > stallTime:
			return fmt.Errorf("%s did not settle within %s: %w", pending, stallTime, context.DeadlineExceeded)
		case pending != "":
			pause = min(2*pause, maxPause)
			continue
		case probes > 0 && !isOutdated, probes == maxManagerProbes:
			return nil
		case isOutdated:
			pause = min(2*pause, maxPause)
		}
		if err := s.probeManager(ctx); err != nil {
			return err
		}
		probes++
	}
	return observation(recording.ControllerLoops)
}

func (s *session) probeManager(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, stallTime)
	defer cancel()
	if _, err := s.ProbeManager(ctx); err != nil {
		return fmt.Errorf("probing kube-controller-manager: %w", err)
	}
	return nil
}
