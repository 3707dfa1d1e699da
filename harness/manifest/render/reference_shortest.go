package render

import (
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// ReferenceTo returns a reference that selects a workload of the result again. It names the workload's own
// file or overlay if that is enough, and otherwise repeats the paths and options that were read.
func (s *Result) ReferenceTo(o manifest.Object) WorkloadReference {
	whole := s.input
	whole.Name = o.GetNamespace() + "/" + o.GetName()
	if o.Application == nil && whole.Options.Namespace == "" {
		if o.RenderingID == "" && s.isCompleteInFile(o) {
			if o.File == manifest.StdinName {
				o.File = manifest.StdinPath
			}
			return WorkloadReference{Paths: []string{o.File}, Name: whole.Name, Options: Options{At: whole.Options.At}}
		}
		if s.isOnlyOneInOverlay(o) {
			return WorkloadReference{Paths: []string{o.DeployedAs}, Name: whole.Name,
				Options: Options{RepoMap: whole.Options.RepoMap, AllowDirs: whole.Options.AllowDirs, At: whole.Options.At}}
		}
	}
	if o.RenderingID == "" || len(s.namesakes()[o.String()]) > 1 {
		whole.Source = SourceOf(o)
	}
	return whole
}

// isCompleteInFile reports whether a plain workload's file has all objects that affect a prediction.
func (s *Result) isCompleteInFile(o manifest.Object) bool {
	canary := tree.MapAt(o.Object, "spec", "strategy", "canary")
	dependsOnEntryPoint := canary["stableService"] != nil && canary["trafficRouting"] == nil
	return o.File == manifest.StdinName || !dependsOnEntryPoint && tree.MapAt(o.Object, "spec", "workloadRef") == nil &&
		!slices.ContainsFunc(s.Objects.AutoscalerAndPDBsOf(o), func(other manifest.Object) bool {
			return other.File != o.File && (o.GetKind() != "Rollout" || other.GetKind() == "PodDisruptionBudget" || hasReplicas(o))
		})
}

func hasReplicas(o manifest.Object) bool { return tree.MapAt(o.Object, "spec")["replicas"] != nil }

// isOnlyOneInOverlay reports whether a workload comes from a Kustomize directory below which no other
// workload has its name.
func (s *Result) isOnlyOneInOverlay(o manifest.Object) bool {
	if _, isRelease := s.units[o.RenderingID].(*rendering); isRelease || o.RenderingID == "" {
		return false
	}
	info, err := s.charts.repo.Stat(o.DeployedAs)
	return err == nil && info.IsDir() && !slices.ContainsFunc(s.namesakes()[o.String()], func(source string) bool {
		return source != o.DeployedAs && (o.DeployedAs == "." || strings.HasPrefix(source, o.DeployedAs+"/"))
	})
}

// sourcesByName maps each workload's kind and name to the sources that deploy a workload of that name.
func (s *Result) sourcesByName() map[string][]string {
	out := map[string][]string{}
	for _, o := range workloadsOf(s.Objects) {
		out[o.String()] = append(out[o.String()], SourceOf(o))
	}
	return out
}
