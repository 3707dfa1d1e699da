// Package findings defines the results of "reckon check": which workloads violate a rule, by how
// much, which line causes it, and how to fix it.
package findings

import (
	"fmt"
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// Location is a line in a file. Lines are numbered from 1.
type Location struct {
	File string `json:"file"`
	Line int    `json:"line"`
}

func (p Location) String() string { return fmt.Sprintf("%s:%d", p.File, p.Line) }

// Finding reports that one workload violates one rule.
type Finding struct {
	// Traits are those of the rule. They are not stored, and only scorecards need them.
	Traits Traits `json:"-"`
	// Rule is the rule's ID, and TriggerEvent describes the event that the rule simulates.
	Rule         RuleID `json:"situation"`
	TriggerEvent string `json:"when"`
	// Severity decides whether the finding fails the check. Reports of older releases have none.
	Severity Severity `json:"severity,omitempty"`
	// Summary says in one sentence, with units, what happens to the workload.
	Summary string `json:"summary,omitempty"`
	// CauseKey is the same for the findings of one workload that have the same cause, if it is set.
	CauseKey string `json:"cause,omitempty"`
	// Variant separates findings of one rule that need different descriptions.
	Variant Variant `json:"-"`
	// DeployedAs names the overlay, Application or release that deploys the workload, if any.
	DeployedAs string `json:"deployedAs,omitempty"`
	// WrittenAs is the workload's name and location in a plain manifest, if an overlay or Application
	// deploys that manifest. Fingerprints use it, and so do baselines without severities.
	WrittenAs WorkloadRef `json:"-"`
	// Source is set if the finding is about a source that was not rendered, and not about a workload.
	Source *UnrenderedSource `json:"source,omitempty"`
	// Fixes are alternative ways to remove the finding.
	Fixes []Fix `json:"fixes,omitempty"`
	// FixedInVersion is the first release of Argo Rollouts without the fault, if the release causes it.
	FixedInVersion string `json:"fixedIn,omitempty"`
	// Kind is the workload's kind. It is empty for a Rollout.
	Kind string `json:"kind,omitempty"`
	// WorkloadName is the workload's "namespace/name", prefixed with Kind if that is set.
	WorkloadName string      `json:"rollout"`
	Manifest     Location    `json:"manifest"`
	Violations   []Violation `json:"harms"`
	// Replicas is the replica count at which the violations occur.
	Replicas int `json:"replicas,omitempty"`
	// MaxSafeReplicas is the highest count such that all counts from 1 up to it are safe.
	MaxSafeReplicas int `json:"safeUpToReplicas"`
	// SuggestedEdit is the smallest fix, or nil if none is known.
	SuggestedEdit *Edit `json:"edit,omitempty"`
	// FixLocation is the line to edit, or the start of the manifest if no fix is known.
	// FixLineIsShared reports that other releases inherit the same line.
	FixLocation     Location `json:"decided"`
	FixLineIsShared bool     `json:"shared,omitempty"`
	// Reproduction is nil if no run shows the finding. Stored findings have only ReproduceArgs, which are
	// printed from it.
	Reproduction  *Reproduction `json:"-"`
	ReproduceArgs []string      `json:"run,omitempty"`
	// Question is the question of "reckon test" that reproduces the finding, or "".
	Question string `json:"-"`
	// IsMinor is set for a warning that reports for people only count: one that almost every workload has, about a
	// workload with little at stake, and any about a workload that nothing deploys.
	IsMinor bool `json:"minor,omitempty"`
	// Precondition is a manifest change that the finding depends on. If it is set, the workload is
	// not affected yet.
	Precondition string `json:"behind,omitempty"`
	// IsCaution is set by "reckon test" on a warning whose harm rests on an assumption.
	IsCaution bool `json:"caution,omitempty"`
	// AcceptReason is the user's reason for accepting the finding.
	AcceptReason string `json:"accepted,omitempty"`
	// AcceptAnnotation is the value of the workload's reckon.dev/accept annotation.
	AcceptAnnotation string `json:"-"`
}

// A Variant is a rule's key for one form of its findings. Reports for people print the warnings with the same
// rule and variant once.
type Variant string

// Sentence returns the Summary, or else the event and its violations.
func (f Finding) Sentence() string {
	if f.Summary != "" {
		return f.Summary
	}
	event := joinNonEmpty(" and ", f.Precondition, f.TriggerEvent)
	return fmt.Sprintf("When %s: %s.", event, strings.Join(lists.Map(f.Violations, Violation.String), "; "))
}

// Command returns the shell command that reproduces the finding, or "" if there is none.
func (f Finding) Command() string { return strings.Join(f.CommandWords(), " ") }

// CommandWords returns the words of Command, quoted where needed.
func (f Finding) CommandWords() []string {
	var out []string
	for i, word := range f.ReproduceArgs {
		if i == 0 {
			out = append(out, "reckon")
		}
		out = append(out, ShellQuote(word))
	}
	return out
}

// ShellQuote quotes a word for bash and zsh. Text that reports would have to escape is written
// byte by byte, so that the printed command still names the same file.
func ShellQuote(word string) string {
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

// plain matches a word that needs no shell quoting.
var plain = regexp.MustCompile(`^[A-Za-z0-9_./:=@%+,-][A-Za-z0-9_./:=@%+,#-]*$`)

// Violation is either a guard above its limit or a bad final state (BadOutcome).
type Violation struct {
	Guard      string  `json:"guard,omitempty"`
	Worst      float64 `json:"worst,omitempty"`
	Limit      float64 `json:"limit,omitempty"`
	BadOutcome string  `json:"end,omitempty"`
	// OutcomeClaim names the claim and value by which a real run would confirm the bad final state,
	// such as "final-promoted is 0".
	OutcomeClaim string `json:"claim,omitempty"`
}

// OutcomeClaimID returns the ID of the claim in OutcomeClaim, or "".
func (h Violation) OutcomeClaimID() string {
	id, _, _ := strings.Cut(h.OutcomeClaim, " ")
	return id
}

func (h Violation) String() string {
	if h.OutcomeClaim != "" {
		return fmt.Sprintf("%s (%s)", h.BadOutcome, h.OutcomeClaim)
	}
	if h.Guard == "" {
		return h.BadOutcome
	}
	return fmt.Sprintf("%s %.4g, limit %.4g", h.Guard, h.Worst, h.Limit)
}

// A Fix is one way to remove a finding.
type Fix struct {
	// Description says what to change, and Cost what the owner gives up for it.
	Description string `json:"description"`
	Cost        string `json:"cost,omitempty"`
	// Diff is a unified diff of the repository's files. With it applied, rendering and checking again
	// removed the finding. It is empty if the change could not be written as a diff.
	Diff string `json:"diff,omitempty"`
	// Unverified is set if the workload was not checked again with the change.
	Unverified bool `json:"unverified,omitempty"`
}

// A FixOutcome tells what --fix did about one finding.
type FixOutcome struct {
	Rule        RuleID      `json:"situation"`
	Workload    WorkloadRef `json:"workload"`
	Description string      `json:"description,omitempty"`
	Cost        string      `json:"cost,omitempty"`
	// Files lists the files that the fix changes.
	Files []string `json:"files,omitempty"`
	// Edits lists what the fix changes in the rendered objects.
	Edits []ObjectEdit `json:"edits,omitempty"`
	// SharedWith lists the other workloads that are rendered from a changed file.
	SharedWith []WorkloadRef `json:"sharedWith,omitempty"`
	// Obstacle tells why the fix was not applied.
	Obstacle string `json:"obstacle,omitempty"`
}

// An ObjectEdit lists the fields of one object that a fix changes.
type ObjectEdit struct {
	Object string        `json:"object"`
	Fields []FieldChange `json:"fields"`
}

// Edit is a suggested change to one field of a manifest.
type Edit struct {
	// Field is a path such as "spec.strategy.canary.steps", and CurrentValue is its value.
	Field        string `json:"field"`
	CurrentValue string `json:"now"`
	// OffendingPath is the offending element of Field: "spec.strategy.canary.steps[2]".
	OffendingPath string `json:"at"`
	// Instruction describes the change to the user.
	Instruction string `json:"do"`
}
