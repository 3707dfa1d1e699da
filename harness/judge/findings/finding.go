// Package findings is what a check of a fleet says: which Rollouts a situation harms, how
// much, where that is decided and what would mend it.
package findings

import (
	"fmt"
	"regexp"
	"strings"
)

// Place is a line of a file, from 1.
type Place struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

func (p Place) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// Finding is a Rollout that a situation harms.
type Finding struct {
	// Situation is its id, and When the sentence that tells it.
	Situation string `json:"situation"`
	When      string `json:"when"`
	// Kind is that of a workload which is no Rollout.
	Kind string `json:"kind,omitempty"`
	// Rollout is "namespace/name", behind the Kind if there is one.
	Rollout  string `json:"rollout"`
	Manifest Place  `json:"manifest"`
	Harms    []Harm `json:"harms"`
	// Replicas is at how many they come.
	Replicas int `json:"replicas,omitempty"`
	// SafeTo is up to how many replicas, counted from one, none comes.
	SafeTo int `json:"safeUpToReplicas"`
	// Edit is the smallest that heals it, nil if none is known.
	Edit *Edit `json:"edit,omitempty"`
	// Decided is the line to edit, or else the manifest's; Shared says that other releases
	// have it from there too.
	Decided Place `json:"decided"`
	Shared  bool  `json:"shared,omitempty"`
	// Run are the arguments of the reckon that proves it on the real controller.
	Run []string `json:"run,omitempty"`
	// Behind is what somebody has to do first: the finding breaks nothing yet.
	Behind string `json:"behind,omitempty"`
	// Accepted is the reason why somebody lives with it.
	Accepted string `json:"accepted,omitempty"`
	// Accepts is the Rollout's Annotation.
	Accepts string `json:"-"`
}

// Command is the reckon that proves it, as a shell takes it; "" if there is none.
func (f Finding) Command() string { return strings.Join(f.Words(), " ") }

// Words are those of the command, each quoted if need be.
func (f Finding) Words() []string {
	var out []string
	for i, word := range f.Run {
		if i == 0 {
			out = append(out, "reckon")
		}
		out = append(out, shellQuote(word))
	}
	return out
}

// shellQuote quotes a word for bash and zsh. Text that reports would have to escape is written
// byte by byte, so that the printed command still names the same file.
func shellQuote(word string) string {
	if plain.MatchString(word) {
		return word
	}
	if !unprintable.MatchString(word) {
		return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(word) {
		if c != ':' && plain.Match([]byte{c}) {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	return "$'" + b.String() + "'"
}

// unprintable matches control characters, invalid UTF-8 and the markers of CI commands.
var unprintable = regexp.MustCompile(`[\p{Cc}\p{Cf}\x{FFFD}]|::|##`)

// plain is a word that means the same to a shell with and without quotes.
var plain = regexp.MustCompile(`^[A-Za-z0-9_./:=@%+,-][A-Za-z0-9_./:=@%+,#-]*$`)

// Harm is a guard above its limit, or else an end that nobody wants.
type Harm struct {
	Guard string  `json:"guard,omitempty"`
	Worst float64 `json:"worst,omitempty"`
	Limit float64 `json:"limit,omitempty"`
	End   string  `json:"end,omitempty"`
	// Claim is what shows the end in a run: "final-promoted is 0".
	Claim string `json:"claim,omitempty"`
}

func (h Harm) String() string {
	if h.Claim != "" {
		return fmt.Sprintf("%s (%s)", h.End, h.Claim)
	}
	if h.Guard == "" {
		return h.End
	}
	return fmt.Sprintf("%s %.4g, limit %.4g", h.Guard, h.Worst, h.Limit)
}

// Edit is a change of one field of a manifest.
type Edit struct {
	// Field is such as "spec.strategy.canary.steps", Now what it has.
	Field string `json:"field"`
	Now   string `json:"now"`
	// At is the part of the field that is wrong: "spec.strategy.canary.steps[2]".
	At string `json:"at"`
	// Do is what to do.
	Do string `json:"do"`
}
