package findings

import (
	"slices"
	"strings"
)

// Coverage tells how much of the manifests a check has examined.
type Coverage struct {
	// Kinds counts the rendered workloads by kind, Rollouts first.
	Kinds []KindCoverage `json:"kinds"`
	// Partial lists the workloads for which some rules could not be evaluated.
	Partial []WorkloadNote `json:"partial,omitempty"`
	// Assumed lists the workloads whose replica count the manifests do not determine.
	Assumed []WorkloadNote `json:"assumed,omitempty"`
	// Unrendered lists the sources whose objects are unknown. The workloads in them are not counted.
	Unrendered []UnrenderedSource `json:"unrendered,omitempty"`
	// Undeployed lists the workloads whose errors count as warnings, because nothing deploys them.
	Undeployed []WorkloadNote `json:"undeployed,omitempty"`
	// Inputs gives the state of every file and document.
	Inputs []Input `json:"inputs,omitempty"`
}

// An Input is a document, or a file or directory that is not split into documents.
type Input struct {
	File string `json:"file"`
	// Line is 0 for a whole file or directory.
	Line int `json:"line,omitempty"`
	// Object is the kind and name, if the input is an object.
	Object string `json:"object,omitempty"`
	// State is "used", "not-relevant" or "unreadable".
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"`
}

// KindCoverage counts the workloads of one kind. Checked includes Partial and OnlyDefaults.
type KindCoverage struct {
	Kind    string `json:"kind"`
	Total   int    `json:"total"`
	Checked int    `json:"checked"`
	Partial int    `json:"partial"`
	// OnlyDefaults counts those that were rendered with a chart's default values.
	OnlyDefaults int `json:"onlyDefaults,omitempty"`
}

// A WorkloadNote qualifies the result for one workload.
type WorkloadNote struct {
	Workload WorkloadRef `json:"workload"`
	Text     string      `json:"text"`
}

// An UnrenderedSource is a file, chart, overlay or Application whose objects are unknown.
type UnrenderedSource struct {
	Location Location `json:"place"`
	Name     string   `json:"name,omitempty"`
	// Cause and Remedy are the same for all sources with the same problem. Detail is specific to this one.
	Cause  string `json:"cause"`
	Detail string `json:"detail,omitempty"`
	Remedy string `json:"remedy,omitempty"`
	Risk   Risk   `json:"risk"`
	// IsSuspect is set for an input with RiskNone that may be a damaged manifest.
	IsSuspect bool `json:"suspect,omitempty"`
	// IsAddOn and MayHideOtherKinds are set for sources with RiskNone whose objects are unknown: the chart of
	// a cluster add-on, and a source without workloads that fails to render.
	IsAddOn           bool `json:"-"`
	MayHideOtherKinds bool `json:"-"`
	// Digest changes when the repository's part of the source changes.
	Digest string `json:"digest,omitempty"`
}

// Risk tells what an UnrenderedSource may hide.
type Risk string

const (
	// RiskBroken is for a source that may deploy a workload and fails to render. It is also a finding.
	RiskBroken Risk = "broken"
	// RiskExternal is for a source that may deploy a workload and needs another repository or tool.
	RiskExternal Risk = "external"
	// RiskNone is for a source that deploys no workload.
	RiskNone Risk = "none"
	// RiskUndeployed is for a source that fails to render and that nothing deploys. It is also a warning.
	RiskUndeployed Risk = "undeployed"
)

// Finding returns the error that the source causes when it fails a check.
func (s UnrenderedSource) Finding() Finding {
	text := joinNonEmpty(": ", s.Cause, s.Detail)
	return Finding{
		Rule: RuleIDUnchecked, TriggerEvent: UncheckedEvent, Severity: SeverityError, CauseKey: s.Cause, Source: &s,
		Summary: joinNonEmpty(": ", s.Name, text), Manifest: s.Location, FixLocation: s.Location,
		Violations: []Violation{{BadOutcome: text}},
	}
}

// Total sums the counts of all kinds.
func (c Coverage) Total() (sum KindCoverage) {
	for _, k := range c.Kinds {
		sum.Total, sum.Checked, sum.Partial = sum.Total+k.Total, sum.Checked+k.Checked, sum.Partial+k.Partial
	}
	return sum
}

// Hiding returns the unrendered sources that may deploy a workload.
func (c Coverage) Hiding() []UnrenderedSource {
	var out []UnrenderedSource
	for _, s := range c.Unrendered {
		if s.Risk != RiskNone {
			out = append(out, s)
		}
	}
	return out
}

// HasRemoteSources reports whether some workloads may be in another repository, or need another tool.
func (c Coverage) HasRemoteSources() bool {
	return slices.ContainsFunc(c.Unrendered, UnrenderedSource.IsRemote)
}

// IsRemote reports whether the source needs another repository or another tool.
func (s UnrenderedSource) IsRemote() bool { return s.Risk == RiskExternal || s.IsAddOn }

func joinNonEmpty(separator string, parts ...string) string {
	var out []string
	for _, p := range parts {
		if p != "" {
			out = append(out, p)
		}
	}
	return strings.Join(out, separator)
}
