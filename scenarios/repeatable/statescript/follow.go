package statescript

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// maxStatelessSteps ends a run whose controller fails to become idle in so many steps, in which the other run's did.
// Each takes seconds.
const maxStatelessSteps = 6

// A follower makes the moves of another run, each from the state that the other run had before it.
type follower struct {
	*session
	own, other *states.Replay
	// hashes maps the hashes that the other version computes to those that this one does.
	hashes map[string]string
	// hasOtherHashes is set after the move upgrade, which gets the objects with the other version's hashes.
	hasOtherHashes bool
}

func (s *session) follow(ctx context.Context, checkpoints []recording.Checkpoint) error {
	f := follower{session: s, hashes: map[string]string{},
		own: states.NewLiveReplay(s.params.HasRollout()), other: states.NewLiveReplay(s.params.HasRollout())}
	stateless, hasState := 0, true
	for _, c := range checkpoints {
		var m Move
		if err := json.Unmarshal(c.Move.Script, &m); err != nil {
			return fmt.Errorf("move %d of the other run: %w", c.Move.Number, err)
		}
		if err := f.goTo(ctx, &c, hasState); err != nil {
			return fmt.Errorf("restoring the state before move %d: %w", c.Move.Number, err)
		}
		c.Move.IsFollowing = true
		outcome, err := s.makeStep(ctx, m, s.checkpoint(c.Move).Move)
		if err != nil {
			return err
		}
		hasState = !recording.LeavesNoState(outcome)
		if !hasState && !recording.LeavesNoState(c.Outcome) && !s.Repeatable.IsRerun {
			stateless++
		}
		if stateless == maxStatelessSteps {
			break
		}
	}
	return nil
}

// goTo takes the run to a checkpoint. The objects are restored only if they differ from it.
//
// A version that computes another hash takes the objects for an update. That is a finding of the move upgrade, which
// gets them as they are. For other moves, they get this version's hashes, so that it goes on at the same point.
func (f *follower) goTo(ctx context.Context, c *recording.Checkpoint, hasState bool) error {
	if f.Repeatable.IsRerun {
		return f.restore(ctx, *c, nil)
	}
	own := f.own.StateOf(f.objects(), f.Clock.Now())
	other := f.other.StateOf(c.Objects, c.At)
	if !f.hasOtherHashes {
		f.learnHashes()
	}
	changes := slices.DeleteFunc(own.ChangesFrom(other), states.Change.IsWording) // each version has its own words
	switch {
	case c.Move.Kind == recording.MoveUpgrade:
		f.hasOtherHashes = len(f.hashes) > 0
		return f.restore(ctx, *c, nil)
	case !hasState || len(changes) > 0 || f.hasOtherHashes || f.isReapplied || c.Move.Kind == moves.RestartPods:
		// Unless it must catch up, the controller runs during the move, which shows whether it notices the change.
		// No controller notices a deletion afterwards.
		c.Move.CatchesUp = !hasState || slices.ContainsFunc(changes, isActedOn)
		c.Move.PrecedesController = c.Move.CatchesUp && c.Move.Kind != moveDelete
		f.hasOtherHashes = false
		return f.restore(ctx, *c, f.hashes)
	}
	return f.remember(c.Move, f.translationOf(*c, f.hashes))
}

// learnHashes pairs the hashes that stand for the same in both runs. Equal ones say nothing, because a restore may
// have brought them into this run.
func (f *follower) learnHashes() {
	own := f.own.Hashes()
	for meaning, other := range f.other.Hashes() {
		if own[meaning] != "" && own[meaning] != other {
			f.hashes[other] = own[meaning]
		}
	}
}

// isActedOn reports whether a version may do more about a difference than to write that field again.
func isActedOn(c states.Change) bool { return c.Aspect().LeadsTo(states.AspectStatus) }
