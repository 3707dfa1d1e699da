package manifest

// An UnrenderedSource is a file, chart, overlay or Application whose objects could not be determined.
type UnrenderedSource struct {
	// Location is the file, and the line if it is known: "apps/web.yaml:12".
	Location string
	// Name identifies the source for people, such as "Application argocd/web".
	Name string
	// Cause is a short phrase that all sources with the same problem share, so that a report can count
	// them in one line: "the chart is in another repository". Detail is specific to this source.
	Cause, Detail string
	// Remedy tells the user how to get the source checked. Sources with the same Cause share it.
	Remedy string
	Risk   Risk
	// Digest changes when the repository's part of the source changes. It does not depend on file names.
	Digest string
}

// Risk tells what an UnrenderedSource may hide.
type Risk int

const (
	// RiskBroken is for a source in the repository that may deploy a workload, and that is unreadable
	// or fails to render. It fails a check.
	RiskBroken Risk = iota
	// RiskExternal is for a source that may deploy a workload, and that needs another repository or
	// another tool. A check counts it in its last line, and fails if a change under review edits it.
	RiskExternal
	// RiskNone is for a source that deploys no workload, such as a Rollout that is switched off. It
	// gets a note.
	RiskNone
)
