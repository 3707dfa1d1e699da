package rollout

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// Keywords of the moves that take no argument.
const (
	MoveUpdate      = "update"
	MoveRollBack    = "roll back"
	MovePromote     = "promote"
	MovePromoteFull = "promote full"
	MoveSkipStep    = "skip step"
	MoveSkipAll     = "skip all steps"
	MoveAbort       = "abort"
	MoveRetry       = "retry"
	// MoveApplyAgain reapplies the manifest as it was at the last update.
	MoveApplyAgain = "apply again"
	// MoveRestartController stops the controller and starts it again.
	MoveRestartController = "restart controller"
	// MoveStopController and MoveKillController leave the Rollout without a controller until
	// MoveRestartController.
	MoveStopController = string(rollouts.ActStop)
	MoveKillController = string(rollouts.ActKill)
	// MoveAnalysisSucceeds and MoveAnalysisFails end the running analysis.
	MoveAnalysisSucceeds = string(rollouts.ActPass)
	MoveAnalysisFails    = string(rollouts.ActFail)
	// MoveRestartPods sets spec.restartAt.
	MoveRestartPods = string(rollouts.ActRestart)
	// MoveUnpinStable removes the pod template hash from the selector of the stable or active
	// Service.
	MoveUnpinStable = string(rollouts.ActUnpin)
	// MoveDropLastWeight removes the last setWeight step.
	MoveDropLastWeight = "drop last weight"
)

// keywords lists all moves that take no argument.
var keywords = []string{MoveUpdate, MoveRollBack, MovePromote, MovePromoteFull, MoveSkipStep, MoveSkipAll,
	MoveAbort, MoveRetry, MoveDropLastWeight, MoveApplyAgain, MoveRestartPods, MoveAnalysisSucceeds,
	MoveAnalysisFails, MoveUnpinStable, MoveStopController, MoveKillController, MoveRestartController}

// synonyms maps alternative spellings, such as those of the kubectl plugin, to keywords.
var synonyms = map[string]string{
	"promote --full": MovePromoteFull, "promote --skip-current-step": MoveSkipStep, "promote --skip-all-steps": MoveSkipAll,
	"undo": MoveRollBack, "rollback": MoveRollBack,
	"restart": MoveRestartPods, "start controller": MoveRestartController,
}

// ScriptMove is one entry of a script: a user action or a fault. It is either a keyword or one of
// the fields of Details.
type ScriptMove struct {
	Keyword string
	// Revision is the rollback target. 0 means the previous revision.
	Revision int
	Details
}

// Details holds the moves that take an argument, and the modifiers By and AtOnce.
type Details struct {
	Lose   *Pods              `json:"lose,omitempty"`
	Regain *Pods              `json:"regain,omitempty"`
	Scale  *int               `json:"scale,omitempty"`
	Steps  *rolloutspec.Steps `json:"steps,omitempty"`
	Wait   *scenario.Duration `json:"wait,omitempty"`
	Set    *Fields            `json:"set,omitempty"`
	// Load is the load that an HPA sees, as a percentage of its target at the current replica
	// count.
	Load *int `json:"load,omitempty"`
	// Controller is the release that replaces the running controller.
	Controller string `json:"controller,omitempty"`
	// Until modifies the previous move: the next move starts as soon as the canary has this
	// percentage of the traffic.
	Until *int `json:"until,omitempty"`
	// By names who performs the move on a user's cluster: one of ExternalActors, or "" for Reckon.
	By string `json:"by,omitempty"`
	// AtOnce applies the move right after the controller's first reaction to the previous one,
	// without waiting for pods or timers.
	AtOnce bool `json:"atOnce,omitempty"`
}

// Pods selects a number of pods from the version whose role is Of. A regain move without a number
// restores all lost pods.
type Pods struct {
	Pods int `json:"pods,omitempty"`
	// Percent replaces Pods: a share of the ready pods to lose, or of the lost pods to regain.
	Percent int    `json:"percent,omitempty"`
	Of      string `json:"of"`
}

// outOf returns how many of total pods are meant. A percentage is rounded up.
func (p Pods) outOf(total int) int {
	if p.Percent > 0 {
		return (total*p.Percent + 99) / 100
	}
	return p.Pods
}

// String returns a phrase such as "3 canary", "80% stable" or "canary".
func (p Pods) String() string {
	switch {
	case p.Percent > 0:
		return fmt.Sprintf("%d%% %s", p.Percent, p.Of)
	case p.Pods > 0:
		return fmt.Sprintf("%d %s", p.Pods, p.Of)
	}
	return p.Of
}

// Roles that a version can have.
const (
	RoleCanary = "canary"
	RoleStable = "stable"
)

// ExternalActors returns the actors that can perform a move instead of Reckon. Reckon then waits
// for the move.
func ExternalActors() []string { return []string{"git", "you"} }

// Roles returns the valid values of Pods.Of.
func Roles() []string { return []string{RoleCanary, RoleStable} }

// Shape returns the type that describes a move written as a YAML mapping.
func (ScriptMove) Shape() any { return Details{} }

const (
	atOnce = " at once"
	by     = " by "
)

// examples shows the syntax of the moves that take an argument.
var examples = []string{"lose 3 canary", "regain canary", "scale 20", "load 150", "wait 30s", "controller v1.9.2",
	"until 25", "roll back to 12"}

// syntaxHint describes the move syntax for error messages.
func syntaxHint() string {
	return "expected " + strings.Join(keywords, ", ") + "; one like " + strings.Join(examples, ", ") +
		`; or {steps: [...]}, {set: {rollbackWindow: 3}}; each but until may end with "by git", "by you" or "at once"`
}

// UnmarshalJSON parses a keyword, a phrase such as "scale 20", or a mapping with exactly one move
// field.
func (m *ScriptMove) UnmarshalJSON(text []byte) error {
	var phrase string
	if json.Unmarshal(text, &phrase) == nil {
		out, err := parse(phrase)
		if err != nil {
			return err
		}
		*m = out
		return nil
	}
	var out Details
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&out); err != nil {
		return fmt.Errorf("bad move %s: %s; %s", text, strings.TrimPrefix(err.Error(), "json: "), syntaxHint())
	}
	if out.count() != 1 {
		return fmt.Errorf("bad move %s: a mapping has exactly one of lose, regain, scale, load, steps, set, wait, controller, until; %s",
			text, syntaxHint())
	}
	*m = ScriptMove{Details: out}
	return m.check()
}

func (d Details) count() int {
	n := 0
	for _, set := range []bool{d.Lose != nil, d.Regain != nil, d.Scale != nil, d.Load != nil, d.Steps != nil,
		d.Set != nil, d.Wait != nil, d.Controller != "", d.Until != nil} {
		if set {
			n++
		}
	}
	return n
}

// check validates the move's arguments.
func (m ScriptMove) check() error {
	for _, pods := range []*Pods{m.Lose, m.Regain} {
		if pods != nil && !slices.Contains(Roles(), pods.Of) {
			return fmt.Errorf("%q is no version whose pods can be named, expected %s%s", pods.Of,
				strings.Join(Roles(), " or "), suggest.Hint(pods.Of, Roles()))
		}
		if pods != nil && pods.Percent != 0 && (pods.Percent < 0 || pods.Percent > 100 || pods.Pods != 0) {
			return fmt.Errorf("expected either a number of pods or a percentage from 1 to 100")
		}
	}
	switch {
	case m.By != "" && !slices.Contains(ExternalActors(), m.By):
		return fmt.Errorf("by %s: expected %s%s", m.By, strings.Join(ExternalActors(), " or "), suggest.Hint(m.By, ExternalActors()))
	case m.Lose != nil && m.Lose.Pods < 1 && m.Lose.Percent == 0:
		return fmt.Errorf("lose: how many pods? Expected at least 1, such as %q", examples[0])
	case m.Regain != nil && m.Regain.Pods < 0:
		return fmt.Errorf("regain: %d is no number of pods", m.Regain.Pods)
	case m.Scale != nil && (*m.Scale < 0 || *m.Scale > maxReplicas):
		return fmt.Errorf("scale: %d is no number of replicas, expected 0 to %d", *m.Scale, maxReplicas)
	case m.Load != nil && (*m.Load < 1 || *m.Load > 10000):
		return fmt.Errorf("load: expected 1 to 10000 percent, not %d", *m.Load)
	case m.Set != nil:
		return m.Set.check()
	case m.Until != nil && (*m.Until < 0 || *m.Until > 100):
		return fmt.Errorf("until: %d is no weight to wait for, expected 0 to 100", *m.Until)
	case m.Controller != "" && scenario.CheckRelease("", m.Controller) != nil:
		return fmt.Errorf("controller: %q is no version, expected one such as v1.9.2, or directory@v1.9.2", m.Controller)
	case m.Until != nil && m.AtOnce:
		return fmt.Errorf("until waits, and so cannot be at once")
	}
	return nil
}

// fillers are words that a phrase may contain for readability. The parser ignores them.
var fillers = []string{"of", "to", "pod", "pods"}

// parse parses a move written as a keyword or a phrase.
func parse(phrase string) (ScriptMove, error) {
	text, now := strings.CutSuffix(strings.Join(strings.Fields(phrase), " "), atOnce)
	out := ScriptMove{Details: Details{AtOnce: now}}
	if rest, who, given := strings.Cut(text, by); given {
		text, out.By = rest, who
	}
	if synonym, ok := synonyms[text]; ok {
		text = synonym
	}
	if slices.Contains(keywords, text) {
		out.Keyword = text
		return out, out.check()
	}
	if revision, ok := strings.CutPrefix(text, MoveRollBack+" to "); ok {
		n, err := strconv.Atoi(revision)
		if err != nil || n < 1 {
			return ScriptMove{}, fmt.Errorf("roll back to %s: expected a revision, such as %q", revision, MoveRollBack+" to 12")
		}
		out.Keyword, out.Revision = MoveRollBack, n
		return out, out.check()
	}
	verb, rest, _ := strings.Cut(text, " ")
	args := slices.DeleteFunc(strings.Fields(rest), func(word string) bool { return slices.Contains(fillers, word) })
	if err := out.parsePhrase(verb, args); err != nil {
		return ScriptMove{}, err
	}
	return out, out.check()
}

// parsePhrase parses a move that consists of a verb and its arguments.
func (m *ScriptMove) parsePhrase(verb string, args []string) error {
	switch verb {
	case "lose", "regain":
		pods, err := parsePods(args)
		if err != nil {
			return fmt.Errorf("%s: %w, expected one like %q", verb, err, examples[0])
		}
		if verb == "lose" {
			m.Lose = pods
		} else {
			m.Regain = pods
		}
		return nil
	case "scale", "load", "until":
		if len(args) != 1 {
			return fmt.Errorf("%s: expected one number", verb)
		}
		n, err := strconv.Atoi(strings.TrimSuffix(args[0], "%"))
		if err != nil {
			return fmt.Errorf("%s: %q is no number", verb, args[0])
		}
		switch verb {
		case "scale":
			m.Scale = &n
		case "load":
			m.Load = &n
		default:
			m.Until = &n
		}
		return nil
	case "wait":
		m.Wait = new(scenario.Duration)
		if err := m.Wait.UnmarshalText([]byte(strings.Join(args, ""))); err != nil {
			return fmt.Errorf("wait: %w", err)
		}
		return nil
	}
	if verb == "controller" && len(args) == 1 {
		m.Controller = args[0]
		return nil
	}
	text := strings.Join(append([]string{verb}, args...), " ")
	return fmt.Errorf("%q is no move%s; %s", text,
		suggest.Hint(text, append(slices.Clone(keywords), "lose", "regain", "scale", "load", "wait", "until", "controller")), syntaxHint())
}

// parsePods parses "3 canary", "canary 3", "80% canary" or "canary".
func parsePods(args []string) (*Pods, error) {
	var out Pods
	for _, arg := range strings.Fields(strings.ReplaceAll(strings.Join(args, " "), " %", "%")) {
		digits, percent := strings.CutSuffix(arg, "%")
		n, err := strconv.Atoi(digits)
		switch numeric := percent || strings.ContainsAny(arg, "0123456789"); {
		case !numeric && out.Of == "":
			out.Of = arg
		case !numeric || out.Pods != 0 || out.Percent != 0:
			return nil, fmt.Errorf("unexpected %q", arg)
		case err != nil || percent && (n < 1 || n > 100):
			return nil, fmt.Errorf("%q is not a number of pods or a whole percentage from 1 to 100", arg)
		case percent:
			out.Percent = n
		default:
			out.Pods = n
		}
	}
	if out.Of == "" {
		return nil, fmt.Errorf("whose pods? Say %s", strings.Join(Roles(), " or "))
	}
	return &out, nil
}

// MarshalJSON encodes the move as a phrase, or as a mapping if it has no phrase form.
func (m ScriptMove) MarshalJSON() ([]byte, error) {
	if m.Steps != nil || m.Set != nil {
		return json.Marshal(m.Details)
	}
	return json.Marshal(m.String())
}

// String returns the move as a phrase.
func (m ScriptMove) String() string {
	text := m.Keyword
	switch {
	case m.Revision > 0:
		text = fmt.Sprintf("%s to %d", m.Keyword, m.Revision)
	case m.Lose != nil:
		text = "lose " + m.Lose.String()
	case m.Regain != nil:
		text = "regain " + m.Regain.String()
	case m.Scale != nil:
		text = fmt.Sprintf("scale %d", *m.Scale)
	case m.Steps != nil:
		text = "edit steps to " + m.Steps.String()
	case m.Set != nil:
		text = "set " + m.Set.String()
	case m.Load != nil:
		text = fmt.Sprintf("load %d", *m.Load)
	case m.Wait != nil:
		text = "wait " + m.Wait.String()
	case m.Controller != "":
		text = "controller " + m.Controller
	case m.Until != nil:
		text = fmt.Sprintf("until %d", *m.Until)
	}
	if m.By != "" {
		text += by + m.By
	}
	if m.AtOnce {
		text += atOnce
	}
	return text
}

// AffectsController reports whether the move stops or starts the controller.
func (m ScriptMove) AffectsController() bool {
	return m.Controller != "" || m.Keyword == MoveRestartController || m.Keyword == MoveStopController || m.Keyword == MoveKillController
}

// Keywords returns the moves that take no argument.
func Keywords() []string { return slices.Clone(keywords) }

// MovePattern is a regular expression that matches move phrases. Editors use it through the JSON
// schema.
const MovePattern = `^(((update|roll ?back|undo|roll back to [0-9]+|promote( (--)?full| --skip-(current-step|all-steps))?|skip (step|all steps)|abort|retry|drop last weight|apply again|restart( pods)?|analysis (passes|fails)|unpin stable|load [0-9]+%?|(restart|start|stop|kill) controller|controller [^ ]+|(lose|regain)( [0-9]+( ?%)?)?( (pods?|of))* (canary|stable)( pods?)?|scale( to)? [0-9]+|wait [0-9a-zµ.]+)( by (git|you))?( at once)?)|until [0-9]+%?)$`
