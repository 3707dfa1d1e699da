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

// Words are the moves that need no more than their name.
const (
	Update      = "update"
	RollBack    = "roll back"
	Promote     = "promote"
	PromoteFull = "promote full"
	SkipStep    = "skip step"
	SkipAll     = "skip all steps"
	Abort       = "abort"
	Retry       = "retry"
	// Apply is somebody who applies the manifest again as it was at the last update.
	Apply = "apply again"
	// Restart ends the controller and starts it again.
	Restart = "restart controller"
	// Stop and Kill leave the Rollout without a controller, until Restart.
	Stop = string(rollouts.ActStop)
	Kill = string(rollouts.ActKill)
	// Pass and Fail end the analysis that runs.
	Pass = string(rollouts.ActPass)
	Fail = string(rollouts.ActFail)
	// RestartPods writes spec.restartAt.
	RestartPods = string(rollouts.ActRestart)
	// Unpin takes the hash out of the selector of the stable or active Service.
	Unpin = string(rollouts.ActUnpin)
	// DropWeight takes the last setWeight out of the steps.
	DropWeight = "drop last weight"
)

// words lists them as they are written.
var words = []string{Update, RollBack, Promote, PromoteFull, SkipStep, SkipAll, Abort, Retry, DropWeight, Apply, RestartPods, Pass, Fail, Unpin, Stop, Kill, Restart}

// synonyms are other ways to write a word: those of kubectl's plugin, and one word for two.
var synonyms = map[string]string{
	"promote --full": PromoteFull, "promote --skip-current-step": SkipStep, "promote --skip-all-steps": SkipAll, "undo": RollBack, "rollback": RollBack,
	"restart": RestartPods, "start controller": Restart,
}

// A Move is one thing that somebody does to the Rollout, or that befalls it: a word, or
// one of the fields of Details.
type Move struct {
	Word string
	// Revision is the one that is rolled back to; 0: the one before.
	Revision int
	Details
}

// Details are the moves that need more than a word.
type Details struct {
	Lose   *Pods              `json:"lose,omitempty"`
	Regain *Pods              `json:"regain,omitempty"`
	Scale  *int               `json:"scale,omitempty"`
	Steps  *rolloutspec.Steps `json:"steps,omitempty"`
	Wait   *scenario.Duration `json:"wait,omitempty"`
	Set    *Fields            `json:"set,omitempty"`
	// Load is what an autoscaler finds, in percent of what it wants the replicas to carry.
	Load *int `json:"load,omitempty"`
	// Controller is the release that takes the controller's place.
	Controller string `json:"controller,omitempty"`
	// Until is no move of its own: what comes next is made as soon as that much of the
	// traffic is the canary's, percent.
	Until *int `json:"until,omitempty"`
	// By is who makes the move on a cluster of somebody's: one of Others, or Reckon itself.
	By string `json:"by,omitempty"`
	// AtOnce: the move is made as soon as the controller has answered the one before, and
	// what that was to bring by and by is not waited for.
	AtOnce bool `json:"atOnce,omitempty"`
}

// Pods are some of a version's: Of is one of roles. Regaining none is regaining all.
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

// The roles that a version can have.
const (
	Canary = "canary"
	Stable = "stable"
)

// Others are those who may make a move in Reckon's place, which then waits for it.
func Others() []string { return []string{"git", "you"} }

// Roles lists them.
func Roles() []string { return []string{Canary, Stable} }

// Shape is a move as a mapping.
func (Move) Shape() any { return Details{} }

const (
	atOnce = " at once"
	by     = " by "
)

// forms are the ways to write a move that is no word.
var forms = []string{"lose 3 canary", "regain canary", "scale 20", "load 150", "wait 30s", "controller v1.9.2", "until 25", "roll back to 12"}

// expected says how a move is written.
func expected() string {
	return "expected " + strings.Join(words, ", ") + "; one like " + strings.Join(forms, ", ") + `; or {steps: [...]}, {set: {rollbackWindow: 3}}; each but until may end with "by git", "by you" or "at once"`
}

// UnmarshalJSON reads a word, a phrase, or a mapping with one of the fields.
func (m *Move) UnmarshalJSON(text []byte) error {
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
		return fmt.Errorf("bad move %s: %s; %s", text, strings.TrimPrefix(err.Error(), "json: "), expected())
	}
	if out.count() != 1 {
		return fmt.Errorf("bad move %s: a mapping has exactly one of lose, regain, scale, load, steps, set, wait, controller, until; %s", text, expected())
	}
	*m = Move{Details: out}
	return m.check()
}

func (d Details) count() int {
	n := 0
	for _, set := range []bool{d.Lose != nil, d.Regain != nil, d.Scale != nil, d.Load != nil, d.Steps != nil, d.Set != nil, d.Wait != nil, d.Controller != "", d.Until != nil} {
		if set {
			n++
		}
	}
	return n
}

// check refuses numbers that mean nothing.
func (m Move) check() error {
	for _, pods := range []*Pods{m.Lose, m.Regain} {
		if pods != nil && !slices.Contains(Roles(), pods.Of) {
			return fmt.Errorf("%q is no version whose pods can be named, expected %s%s", pods.Of, strings.Join(Roles(), " or "), suggest.Hint(pods.Of, Roles()))
		}
		if pods != nil && pods.Percent != 0 && (pods.Percent < 0 || pods.Percent > 100 || pods.Pods != 0) {
			return fmt.Errorf("expected either a number of pods or a percentage from 1 to 100")
		}
	}
	switch {
	case m.By != "" && !slices.Contains(Others(), m.By):
		return fmt.Errorf("by %s: expected %s%s", m.By, strings.Join(Others(), " or "), suggest.Hint(m.By, Others()))
	case m.Lose != nil && m.Lose.Pods < 1 && m.Lose.Percent == 0:
		return fmt.Errorf("lose: how many pods? Expected at least 1, such as %q", forms[0])
	case m.Regain != nil && m.Regain.Pods < 0:
		return fmt.Errorf("regain: %d is no number of pods", m.Regain.Pods)
	case m.Scale != nil && (*m.Scale < 0 || *m.Scale > mostReplicas):
		return fmt.Errorf("scale: %d is no number of replicas, expected 0 to %d", *m.Scale, mostReplicas)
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

// fillers may stand in a phrase and mean nothing.
var fillers = []string{"of", "to", "pod", "pods"}

// parse reads a word or a phrase.
func parse(phrase string) (Move, error) {
	text, now := strings.CutSuffix(strings.Join(strings.Fields(phrase), " "), atOnce)
	out := Move{Details: Details{AtOnce: now}}
	if rest, who, given := strings.Cut(text, by); given {
		text, out.By = rest, who
	}
	if synonym, ok := synonyms[text]; ok {
		text = synonym
	}
	if slices.Contains(words, text) {
		out.Word = text
		return out, out.check()
	}
	if revision, ok := strings.CutPrefix(text, RollBack+" to "); ok {
		n, err := strconv.Atoi(revision)
		if err != nil || n < 1 {
			return Move{}, fmt.Errorf("roll back to %s: expected a revision, such as %q", revision, RollBack+" to 12")
		}
		out.Word, out.Revision = RollBack, n
		return out, out.check()
	}
	verb, rest, _ := strings.Cut(text, " ")
	args := slices.DeleteFunc(strings.Fields(rest), func(word string) bool { return slices.Contains(fillers, word) })
	if err := out.phrase(verb, args); err != nil {
		return Move{}, err
	}
	return out, out.check()
}

// phrase reads a verb and what it is about.
func (m *Move) phrase(verb string, args []string) error {
	switch verb {
	case "lose", "regain":
		pods, err := podsOf(args)
		if err != nil {
			return fmt.Errorf("%s: %w, expected one like %q", verb, err, forms[0])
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
	return fmt.Errorf("%q is no move%s; %s", text, suggest.Hint(text, append(slices.Clone(words), "lose", "regain", "scale", "load", "wait", "until", "controller")), expected())
}

// podsOf parses "3 canary", "canary 3", "80% canary" or "canary".
func podsOf(args []string) (*Pods, error) {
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

// MarshalJSON writes a phrase, or a mapping where there is none.
func (m Move) MarshalJSON() ([]byte, error) {
	if m.Steps != nil || m.Set != nil {
		return json.Marshal(m.Details)
	}
	return json.Marshal(m.String())
}

// String is the phrase.
func (m Move) String() string {
	text := m.Word
	switch {
	case m.Revision > 0:
		text = fmt.Sprintf("%s to %d", m.Word, m.Revision)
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

// OfController says whether the move ends or starts one.
func (m Move) OfController() bool {
	return m.Controller != "" || m.Word == Restart || m.Word == Stop || m.Word == Kill
}

// Words lists the moves that need no more than their name.
func Words() []string { return slices.Clone(words) }

// Pattern matches phrases, for editors.
const Pattern = `^(((update|roll ?back|undo|roll back to [0-9]+|promote( (--)?full| --skip-(current-step|all-steps))?|skip (step|all steps)|abort|retry|drop last weight|apply again|restart( pods)?|analysis (passes|fails)|unpin stable|load [0-9]+%?|(restart|start|stop|kill) controller|controller [^ ]+|(lose|regain)( [0-9]+( ?%)?)?( (pods?|of))* (canary|stable)( pods?)?|scale( to)? [0-9]+|wait [0-9a-zµ.]+)( by (git|you))?( at once)?)|until [0-9]+%?)$`
