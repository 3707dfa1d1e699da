package manifest

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path"
	"slices"
	"strings"
)

// An UnrenderedSource is a file, chart, overlay or Application whose objects could not be determined.
type UnrenderedSource struct {
	// Location is the file, and the line if it is known: "apps/web.yaml:12".
	Location string
	// Name identifies the source for people, such as "Application argocd/web". It is empty for a file.
	Name string
	// Cause is a short phrase that all sources with the same problem share, so that a report can count
	// them in one line: "the chart is in another repository". Detail is specific to this source.
	Cause, Detail string
	// Remedy tells the user how to get the source checked. Sources with the same Cause share it.
	Remedy string
	Risk   Risk
	// Chart is the name of the chart, if the source is one from another repository.
	Chart string
	// ChartDir is the directory of the chart, if an Application deploys one from this repository.
	ChartDir string
	// Namespace is where the source is deployed, or "" if that is unknown.
	Namespace string
	// FailedBuildDir is the directory of a kustomization that may deploy a workload and cannot be built.
	// It is empty for other sources, and if an Application or a Flux object declares the build.
	FailedBuildDir string
	// MayHideOtherKinds is set for a chart or kustomization that deploys no workload and fails to
	// render. It has RiskNone, but its objects may configure a mesh.
	MayHideOtherKinds bool
	// IsAddOn is set for the chart of a cluster add-on in another repository. It has RiskNone.
	IsAddOn bool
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
	// another tool. A check counts it in its last line, and warns if a change under review edits it.
	RiskExternal
	// RiskNone is for a source that deploys no workload, such as a Rollout that is switched off. It
	// gets a note.
	RiskNone
	// RiskUndeployed replaces RiskBroken for a source that nothing deploys. It gets a warning.
	RiskUndeployed
)

// File returns the source's location without the line.
func (u UnrenderedSource) File() string { return lineSuffix.ReplaceAllString(u.Location, "") }

// UsesChartFile reports whether a file is a template, a subchart or the default values of the source's chart.
func (u UnrenderedSource) UsesChartFile(file string) bool {
	isIn := func(name string) bool { return strings.HasPrefix(file+"/", path.Join(u.ChartDir, name)+"/") }
	return u.ChartDir != "" && slices.ContainsFunc([]string{"templates", "charts", "values.yaml"}, isIn)
}

// String returns the location, the name and the most specific description of the problem.
func (u UnrenderedSource) String() string {
	parts := []string{u.Location, u.Name, cmp.Or(u.Detail, u.Cause)}
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), ": ")
}

// DigestOf returns a value for UnrenderedSource.Digest. The parts must be serializable as JSON.
func DigestOf(parts ...any) string {
	sum := sha256.New()
	_ = json.NewEncoder(sum).Encode(parts) // anything read from YAML can be marshalled
	return hex.EncodeToString(sum.Sum(nil))
}

// unrenderedSources returns the problems that may hide a workload.
func unrenderedSources(problems []Problem) []UnrenderedSource {
	var out []UnrenderedSource
	for _, p := range problems {
		u := UnrenderedSource{Location: p.Location, Detail: p.Text, Digest: cmp.Or(p.digest, DigestOf(p.Text))}
		switch p.Kind {
		case ProblemInvalid:
			u.Cause, u.Remedy = "the manifest is not valid", "Fix or remove the document."
		case ProblemJoined:
			u.Cause, u.Remedy = "objects are not separated", `Add a line with "---".`
			if p.File() == StdinName { // cat joins files that are applied one by one
				u.Risk = RiskNone
			}
		case ProblemUnreadable:
			u.Cause, u.Remedy = "the file cannot be read", "Make the file readable, or check only the directories that you deploy."
			u.Detail = p.readError
		case ProblemTemplate:
			u.Cause, u.Remedy = "the file is a template outside a Helm chart", "Render it and pipe the output to: reckon check -"
			u.Risk = RiskExternal
		case ProblemKustomization:
			u.Cause, u.Remedy = "the kustomization was not built", "Check its directory, or run: kustomize build DIR | reckon check -"
		case ProblemChart:
			u.Cause, u.Remedy = "the chart was not rendered", "Check its directory, or run: helm template DIR | reckon check -"
		default:
			continue
		}
		out = append(out, u)
	}
	return out
}
