package moves

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Syntax describes how one move is written. M is the type that holds a parsed move.
//
// Most moves need only a name and help. A move with an argument also sets Example and Pattern, and
// finds the text after its name in Arguments.Operand. IsSet, Parse and Format are for a move that
// has a field of its own, and therefore a mapping form.
type Syntax[M any] struct {
	Name    string
	Aliases []string
	Group   Group
	// Help is the move's description in the manual.
	Help string
	// Example shows the move with its argument. It is empty if the name alone is a valid move.
	Example string
	// Pattern is a regular expression for the text after the name, including the leading space.
	Pattern string
	// PrefixPattern is a regular expression for optional words before a keyword, which M parses itself.
	PrefixPattern string
	// NeverAtOnce excludes the suffixes "by" and "at once" from the JSON schema.
	NeverAtOnce bool
	// IsSet reports whether the move's field is set.
	IsSet func(*M) bool
	// Parse stores the words after the name. It is nil if the move can only be written as a mapping.
	Parse  func(*M, []string) error
	Format func(M) string
	// Check optionally validates the arguments.
	Check func(M) error
}

// IsKeyword reports whether the name alone is a valid move.
func (s *Syntax[M]) IsKeyword() bool { return s.Example == "" }

// IsMappingOnly reports whether the move has no phrase form.
func (s *Syntax[M]) IsMappingOnly() bool { return s.IsSet != nil && s.Parse == nil }

// Grammar parses and formats the moves of one script language. M is Move, or a type that adds the
// arguments of moves for one workload kind.
type Grammar[M any] struct {
	Moves []*Syntax[M]
	// Get and Set read and write the part of an M that all kinds share.
	Get func(*M) Move
	Set func(*M, Move)
}

// Adapt returns the syntax of a shared move for use in g.
func (g *Grammar[M]) Adapt(s Syntax[Move]) Syntax[M] {
	out := Syntax[M]{Name: s.Name, Aliases: s.Aliases, Group: s.Group, Help: s.Help, Example: s.Example, Pattern: s.Pattern}
	if s.IsSet != nil {
		out.IsSet = func(m *M) bool { return s.IsSet(new(g.Get(m))) }
		out.Format = func(m M) string { return s.Format(g.Get(&m)) }
	}
	if s.Check != nil {
		out.Check = func(m M) error { return s.Check(g.Get(&m)) }
	}
	if s.Parse != nil {
		out.Parse = func(m *M, args []string) error {
			shared := g.Get(m)
			err := s.Parse(&shared, args)
			g.Set(m, shared)
			return err
		}
	}
	return out
}

// Index returns the position of m's syntax in g.Moves, or -1.
func (g *Grammar[M]) Index(m M) int {
	if keyword := g.Get(&m).Keyword; keyword != "" {
		return slices.IndexFunc(g.Moves, func(s *Syntax[M]) bool { return s.Name == keyword })
	}
	return slices.IndexFunc(g.Moves, func(s *Syntax[M]) bool { return s.IsSet != nil && s.IsSet(&m) })
}

const (
	atOnce = " at once"
	by     = " by "
)

// externalActors returns the words that may follow "by" in a move, such as "update by git". Reckon
// does not perform such a move but waits for it.
func externalActors() []string { return []string{"git", "you"} }

// Decode sets m to the move in a JSON string or object. mapping points to the part of m into which
// an object is decoded.
func (g *Grammar[M]) Decode(text []byte, m *M, mapping any) (err error) {
	var phrase string
	if json.Unmarshal(text, &phrase) == nil {
		*m, err = g.Parse(phrase)
		return err
	}
	*m = *new(M)
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(mapping); err != nil {
		return fmt.Errorf("invalid move %s: %s; %s", text, strings.TrimPrefix(err.Error(), "json: "), g.Hint())
	}
	var keys []string
	given := 0
	for _, s := range g.Moves {
		if s.IsSet != nil {
			if !slices.Contains(keys, s.Name) {
				keys = append(keys, s.Name)
			}
			if s.IsSet(m) {
				given++
			}
		}
	}
	if given != 1 {
		return fmt.Errorf("invalid move %s: a mapping must have exactly one of the keys %s; %s", text, strings.Join(keys, ", "), g.Hint())
	}
	userobjects.RedactLiterals(g.Get(m).Patch)
	return g.check(*m)
}

// Format returns m as a phrase.
func (g *Grammar[M]) Format(m M) string {
	shared := g.Get(&m)
	text := shared.Keyword
	switch {
	case shared.RollbackRevision > 0:
		text = fmt.Sprintf("%s to %d", text, shared.RollbackRevision)
	case shared.Operand != "":
		text += " " + shared.Operand
	case text == "":
		if i := g.Index(m); i >= 0 {
			text = g.Moves[i].Format(m)
		}
	}
	if shared.PerformedBy != "" {
		text += by + shared.PerformedBy
	}
	if shared.WithoutWaiting {
		text += atOnce
	}
	return text
}

// Parse parses and validates a move that is written as a keyword or a phrase.
func (g *Grammar[M]) Parse(phrase string) (m M, err error) {
	text, now := strings.CutSuffix(strings.Join(strings.Fields(phrase), " "), atOnce)
	text, who, _ := strings.Cut(text, by)
	if err := g.parse(&m, text); err != nil {
		return m, err
	}
	shared := g.Get(&m)
	shared.WithoutWaiting, shared.PerformedBy = now, who
	g.Set(&m, shared)
	return m, g.check(m)
}

// fillers are words that a phrase may contain for readability. The parser ignores them.
var fillers = []string{"of", "to", "pod", "pods"}

func (g *Grammar[M]) parse(m *M, text string) error {
	var found *Syntax[M] // the move with the longest name that starts the text
	var names []string
	for _, s := range g.Moves {
		if s.IsKeyword() && (s.Name == text || slices.Contains(s.Aliases, text)) {
			g.Set(m, Move{Keyword: s.Name})
			return nil
		}
		if s.IsMappingOnly() {
			continue
		}
		names = append(names, s.Name)
		if s.Pattern != "" && strings.HasPrefix(text+" ", s.Name+" ") && (found == nil || len(s.Name) > len(found.Name)) {
			found = s
		}
	}
	if revision, ok := strings.CutPrefix(text, RollBack+" to "); ok {
		n, err := strconv.Atoi(revision)
		g.Set(m, Move{Keyword: RollBack, RollbackRevision: n})
		return ErrorIf(err != nil || n < 1, "roll back to %s: expected a revision number, such as %q", revision, RollBack+" to 12")
	}
	if found != nil {
		if done, err := g.parseArguments(m, found, text[len(found.Name):]); done {
			return err
		}
	}
	return fmt.Errorf("unknown move %q%s; %s", text, suggest.DidYouMean(text, names), g.Hint())
}

// parseArguments parses the text after a move's name. It returns false if the text is not that move.
func (g *Grammar[M]) parseArguments(m *M, s *Syntax[M], rest string) (bool, error) {
	if s.Parse == nil {
		matches := regexp.MustCompile("^(" + s.Pattern + ")$").MatchString(rest)
		g.Set(m, Move{Keyword: s.Name, Arguments: Arguments{Operand: strings.TrimSpace(rest)}})
		return matches || !s.IsKeyword(), ErrorIf(!matches, "%s: missing or invalid argument; write it like %q", s.Name, s.Example)
	}
	words := strings.Fields(strings.ReplaceAll(rest, " %", "%"))
	if err := s.Parse(m, slices.DeleteFunc(words, func(word string) bool { return slices.Contains(fillers, word) })); err != nil {
		return true, fmt.Errorf("%s: %w", s.Name, err)
	}
	return g.Index(*m) >= 0, nil // moves may share a name
}

func (g *Grammar[M]) check(m M) error {
	if who := g.Get(&m).PerformedBy; who != "" && !slices.Contains(externalActors(), who) {
		return fmt.Errorf("unknown actor %q after \"by\", expected %s%s", who, strings.Join(externalActors(), " or "),
			suggest.DidYouMean(who, externalActors()))
	}
	if check := g.Moves[g.Index(m)].Check; check != nil {
		return check(m)
	}
	return nil
}

// Keywords returns the moves that take no argument.
func (g *Grammar[M]) Keywords() (out []string) {
	for _, s := range g.Moves {
		if s.IsKeyword() {
			out = append(out, s.Name)
		}
	}
	return out
}

// Examples lists one example of each move.
func (g *Grammar[M]) Examples() string {
	var out []string
	for _, s := range g.Moves {
		out = append(out, cmp.Or(s.Example, s.Name))
	}
	return strings.Join(out, ", ")
}

// Hint describes the syntax for error messages.
func (g *Grammar[M]) Hint() string {
	return "valid moves are " + g.Examples() + `; a move may end with "by git", "by you" or "at once"`
}

// Pattern returns a regular expression that matches the phrases. Editors use it through the JSON
// schema.
func (g *Grammar[M]) Pattern() string {
	var phrases, plain []string
	for _, s := range g.Moves {
		if s.IsKeyword() {
			for _, word := range slices.Concat([]string{s.Name}, s.Aliases) {
				phrases = append(phrases, s.PrefixPattern+regexp.QuoteMeta(word))
			}
		}
		if s.NeverAtOnce {
			plain = append(plain, s.Name+s.Pattern)
		} else if s.Pattern != "" {
			phrases = append(phrases, s.Name+s.Pattern)
		}
	}
	suffixed := "(" + strings.Join(phrases, "|") + ")(" + by + "(" + strings.Join(externalActors(), "|") + "))?(" + atOnce + ")?"
	return "^(" + strings.Join(append([]string{suffixed}, plain...), "|") + ")$"
}

// A Group is a heading in the list of moves. It names what the moves act on.
type Group string

// The groups of moves.
const (
	GroupRelease    Group = "release"
	GroupAnalysis   Group = "analysis"
	GroupPod        Group = "pod"
	GroupNode       Group = "node"
	GroupController Group = "controller"
	GroupAPI        Group = "API"
	GroupMesh       Group = "mesh"
	GroupTiming     Group = "timing"
)

var groupOrder = []Group{GroupRelease, GroupAnalysis, GroupPod, GroupNode, GroupController, GroupAPI, GroupMesh, GroupTiming}

// Describe returns an example and a description of each move, ordered by group.
func (g *Grammar[M]) Describe() (out []scenario.MoveHelp) {
	for _, group := range groupOrder {
		for _, s := range g.Moves {
			if s.Group == group {
				out = append(out, scenario.MoveHelp{Group: string(group), Example: cmp.Or(s.Example, s.Name), Doc: s.Help})
			}
		}
	}
	return out
}
