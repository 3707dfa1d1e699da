package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

const (
	drillName       = "chaos"
	undisturbedName = "undisturbed"
	// undisturbedRuns is two so that the comparison knows what varies without a fault.
	undisturbedRuns = 2
	// DefaultParallel keeps two CPUs busy, because a run mostly waits.
	DefaultParallel = 6
)

// Options specify a new sweep.
type Options struct {
	plan.Overrides
	campaign.ChaosOptions
	// DefaultScenario is tested if Overrides names no manifest. Empty means "rollout".
	DefaultScenario string
}

// workloadOf returns the scenario that tests the user's manifest and the manifest's path, or "" and "".
func workloadOf(o plan.Overrides) (scenarioName, path string) {
	for _, w := range [][2]string{{"rollout", o.RolloutPath}, {"deployment", o.DeploymentPath}, {"statefulset", o.StatefulSetPath}} {
		if w[1] != "" {
			return w[0], w[1]
		}
	}
	return "", ""
}

// defaultAssignments returns the parameters that apply unless the user sets them.
func defaultAssignments(scenarioName string, hasManifest bool) []string {
	if scenarioName != "rollout" {
		return []string{"script=[update, roll back]", scenario.FastParam + "=true"}
	}
	out := []string{"script=[update, abort, retry, roll back]", scenario.FastParam + "=true"}
	if !hasManifest {
		out = append(out, "replicas=4", "steps=[25, pause forever]", "scaleDownDelaySeconds=1", "abortScaleDownDelaySeconds=1")
	}
	return out
}

// UserAssignments returns the parameters that the user set for a sweep, without Reckon's defaults.
func UserAssignments(m *campaign.Manifest) []string {
	_, path := workloadOf(m.Overrides)
	defaults := defaultAssignments(m.Plan.Cells[0].Scenario, path != "")
	return slices.DeleteFunc(slices.Clone(m.Overrides.ParamAssignments), func(a string) bool { return slices.Contains(defaults, a) })
}

// Plan validates the options and returns the manifest of the sweep's campaign. Its only cell is the
// undisturbed script.
func Plan(ctx context.Context, o Options) (campaign.Manifest, error) {
	selected, err := selectFaults(o.Faults)
	name, path := workloadOf(o.Overrides)
	if file, _, _ := strings.Cut(path, "#"); file == manifest.StdinPath {
		err = errors.New("a chaos sweep cannot read the manifest from standard input, because its drill files refer to it; save it to a file")
	}
	if err != nil {
		return campaign.Manifest{}, exit.UsageError(err)
	}
	name = cmp.Or(name, o.DefaultScenario, "rollout")
	o.ParamAssignments = append(defaultAssignments(name, path != ""), o.ParamAssignments...)
	m := campaign.Manifest{Drill: drills.ScenarioPrefix + name, Overrides: o.Overrides, Chaos: &campaign.ChaosSpec{ChaosOptions: o.ChaosOptions}}
	// The user's script is planned first, so that errors refer to it as it was written.
	plain, err := resolve.PlanDrill(ctx, m.Drill, o.Overrides)
	if err != nil {
		return m, err
	}
	params, err := assignedParams(o.Overrides)
	if err = cmp.Or(err, checkNoAPIFault(plain.Cells[0])); err != nil {
		return m, exit.UsageError(err)
	}
	written, _ := params["script"].([]any)
	text, _ := json.Marshal(append([]any{chaos.ProxyMove}, written...)) // the values came from YAML
	o.ParamAssignments = append(slices.Clone(o.ParamAssignments), "script="+string(text))
	if m.Plan, err = resolve.PlanDrill(ctx, m.Drill, o.Overrides); err != nil {
		return m, err
	}
	base := &m.Plan.Cells[0]
	m.Plan.Drill, base.Drill, base.Name, base.Repetitions = drillName, drillName, undisturbedName, undisturbedRuns
	m.Chaos.Fingerprint = m.Plan.Hash()
	for _, f := range selected {
		m.Chaos.Fingerprint += " " + f.name
	}
	return m, nil
}

// checkNoAPIFault rejects a script with API faults, whose runs could not serve as undisturbed ones.
func checkNoAPIFault(cell plan.Cell) error {
	s, params, err := cell.LoadScenario()
	if err != nil {
		return err
	}
	if needs := s.RequiredCapabilities(params); needs.Has(cluster.CapabilityAPIProxy) || needs.Has(cluster.CapabilityLeaderElection) {
		return errors.New("--set script: a chaos sweep injects its own API faults; remove those of the script, or use `reckon run`")
	}
	return nil
}

func isUndisturbed(c plan.Cell) bool { return strings.HasPrefix(c.Name, undisturbedName) }

// An attempt is the first run of a case, or one of its reruns.
type attempt struct {
	chaos.Case
	// rerun is 0 for the first run.
	rerun int
	// resyncAfter is the number of the move that a resync follows, or 0.
	resyncAfter int
}

func (a attempt) cellName() string {
	if a.rerun == 0 {
		return caseName(a.Case)
	}
	return fmt.Sprintf("%s, rerun %d", caseName(a.Case), a.rerun)
}

// disturb returns a copy of the user's script with the attempt's moves.
func (a attempt) disturb(script []any) ([]any, error) {
	move, err := faultMove(a.Case)
	if err != nil {
		return nil, err
	}
	at := a.Point.Move - 1
	if at < 0 || at >= len(script) || a.resyncAfter > len(script) {
		return nil, fmt.Errorf("%s: the script has only %d moves", a.cellName(), len(script))
	}
	phrase := func(i int) string { text, _ := script[i].(string); return text }
	if strings.HasSuffix(phrase(at), " at once") {
		move += " at once"
	}
	out := slices.Clone(script)
	if next := a.resyncAfter; next > 0 {
		if next < len(script) && strings.HasPrefix(phrase(next), "until ") { // it belongs to the move before it
			next++
		}
		out = slices.Insert(out, max(next, at+1), any(chaos.ResyncMove))
	}
	return slices.Insert(out, at, any(move)), nil
}

// cell returns the attempt's cell. It is derived from the undisturbed cell, so that the user's
// manifests are read only once.
func (a attempt) cell(undisturbed plan.Cell) (plan.Cell, error) {
	cell := undisturbed
	cell.Name, cell.Repetitions = a.cellName(), 1
	_, params, err := cell.LoadScenario()
	if err != nil {
		return cell, err
	}
	var stored struct{ Script []any }
	if err := json.Unmarshal(cell.Params, &stored); err != nil {
		return cell, err
	}
	script, err := a.disturb(stored.Script[min(1, len(stored.Script)):]) // without chaos.ProxyMove
	if err != nil {
		return cell, err
	}
	text, _ := json.Marshal(script) // the values came from JSON
	if params, err = scenario.WithParam(params, "script", text); err != nil {
		return cell, fmt.Errorf("%s: %w", cell.Name, err)
	}
	cell.Params, err = json.Marshal(params)
	return cell, err
}
