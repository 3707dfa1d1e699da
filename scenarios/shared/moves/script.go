package moves

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
)

// Script is an ordered list of moves. Its methods ignore moves that are not in Table.
type Script []Move

// Phrases implements scenario.MoveList.
func (s Script) Phrases() []string { return lists.Map(s, Move.String) }

// ValueHelp lists one example of each move, for the help of a parameter of this type.
func (Script) ValueHelp() string { return Shared.Examples() }

// MoveHelp describes each move, and says which ones need a certain kind of workload.
func (Script) MoveHelp() []scenario.MoveHelp {
	annotated := &Grammar[Move]{}
	for _, d := range Table {
		s := d.Syntax
		if !d.Supports(recording.KindDeployment) {
			s.Help += " (StatefulSet only)"
		} else if !d.Supports(recording.KindStatefulSet) {
			s.Help += " (not for a StatefulSet)"
		}
		annotated.Moves = append(annotated.Moves, &s)
	}
	return annotated.Describe()
}

// maxDescribedLength is the longest list of moves, in bytes, that a result's first sentence spells out.
const maxDescribedLength = 70

// Describe returns a noun phrase for moves, such as "the script [update, scale 20]" or "a script of 9 moves".
func Describe(noun string, phrases []string) string {
	if list := strings.Join(phrases, ", "); len(list) <= maxDescribedLength || len(phrases) == 1 {
		return fmt.Sprintf("the %s [%s]", noun, list)
	}
	return fmt.Sprintf("a %s of %d moves", noun, len(phrases))
}

// CreatesWorkload reports whether the move creates the workload for the first time.
func (m Move) CreatesWorkload() bool { return m.Keyword == Create || m.Keyword == CreateBeside }

// CreatesWorkload reports whether the workload does not exist until the first move.
func (s Script) CreatesWorkload() bool { return len(s) > 0 && s[0].CreatesWorkload() }

// Check returns an error for the first move that is impossible at its position, or for the kind.
func (s Script) Check(kind recording.WorkloadKind) error {
	for i, m := range s {
		if d := m.Definition(); d != nil && !d.Supports(kind) {
			return scriptError(i, "%s: a %s does not support this move; remove it", m, kind)
		}
		if err := s.checkRestore(i); err != nil {
			return err
		}
		if m.CreatesWorkload() && i > 0 {
			return scriptError(i, "%s: the %s already exists at this point; make this the first move", m, kind)
		}
		if err := cmp.Or(s.checkFaultOrder(i), s.checkWebhookOrder(i)); err != nil {
			return err
		}
	}
	return nil
}

// CheckReplicas returns an error for the first percentage that leads to too many replicas. sizes holds
// the replica count before each move.
func (s Script) CheckReplicas(sizes []int) error {
	for i, m := range s {
		if m.ScalePercent == nil {
			continue
		}
		if err := checkReplicas(m.String(), m.Replicas(sizes[i])); err != nil {
			return scriptError(i, "%v", err)
		}
	}
	return nil
}

// maxDuration limits a duration in a move. A week outlasts the timers of real manifests. Parsing does
// not enforce it, because stored recordings may exceed it.
const maxDuration = 7 * 24 * time.Hour

// CheckDurations implements scenario.DurationChecker.
func (s Script) CheckDurations() error {
	for i, m := range s {
		if err := CheckDuration(i, Wait, m.Wait); err != nil {
			return err
		}
	}
	return nil
}

// CheckDuration returns an error if a duration of the move at an index is too long. d may be nil.
func CheckDuration(index int, name string, d *scenario.Duration) error {
	if d == nil || d.AsTimeDuration() <= maxDuration {
		return nil
	}
	return scriptError(index, "%s %s is too long, expected a duration up to %.0fh, such as 30s or 10m", name, d, maxDuration.Hours())
}

func scriptError(index int, format string, args ...any) error {
	return scenario.NewFieldError(fmt.Sprintf("script[%d]", index), format, args...)
}

// Needs returns base together with the capabilities that the moves require.
func (s Script) Needs(base ...cluster.Capability) cluster.Capabilities {
	if s.evictsIstiod() { // only local processes can be replaced after a delay
		base = append(base, cluster.CapabilityIstiodProcesses)
	}
	for _, m := range s {
		if d := m.Definition(); d != nil && d.Needs != "" && !slices.Contains(base, d.Needs) {
			base = append(base, d.Needs)
		}
	}
	return base
}
