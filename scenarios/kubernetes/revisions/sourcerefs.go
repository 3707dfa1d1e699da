package revisions

import (
	_ "embed"
	"slices"

	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/sourceref"
)

// source identifies a location in the Kubernetes source that the Deployment model does not cover.
type source string

// Source locations, each with the behaviour that it implements.
const (
	release      source = "release"      // an owned pod that does not match is released
	ignore       source = "ignore"       // an orphan that does not match is ignored
	adoption     source = "adoption"     // an orphan that matches is adopted
	manage       source = "manage"       // owned pods are compared with spec.replicas
	victims      source = "victims"      // surplus pods are chosen for deletion
	counted      source = "counted"      // the status counts pods as of the start of the reconcile
	unmanaged    source = "unmanaged"    // a terminating ReplicaSet creates no pods
	statusOnly   source = "statusOnly"   // a terminating Deployment only updates its status
	finalizers   source = "finalizers"   // the propagation policy adds a finalizer
	unfinished   source = "unfinished"   // removing the last finalizer deletes the object
	dependents   source = "dependents"   // the dependents of a deleted owner are queued
	collected    source = "default"      // an object without owners is deleted in the background
	waiting      source = "waiting"      // foreground deletion propagates to dependents
	blocking     source = "blocking"     // the finalizer is removed once no dependent blocks
	orphaning    source = "orphaning"    // orphaning first removes the owner references
	orphaned     source = "orphaned"     // after orphaning, the owner's finalizer is removed
	oldOnly      source = "oldOnly"      // only old ReplicaSets are cleaned up
	afterRollout source = "afterRollout" // cleanup runs when the rollout is complete
	byRevision   source = "byRevision"   // sorted by revision, creation time and name
	past         source = "past"         // the old revision is saved in an annotation
)

// tags lists the Kubernetes releases that the four line numbers of each source location refer to,
// in the order of deployment.Groups.
var tags = [4]string{"v1.33.4", "v1.34.2", "v1.36.3", "v1.37.2"}

//go:embed sources.tsv
var sourcesTSV string

var sourceLocations = sourceref.MustParse[source](sourcesTSV)

// sources formats Kubernetes source locations as "file:line (tag)", for the given range of
// releases.
func sources(group deployment.ReleaseGroup, of ...source) []string {
	i := slices.Index(deployment.Groups(), group)
	if i < 0 {
		i = len(tags) - 1
	}
	var out []string
	for _, s := range of {
		out = append(out, sourceLocations[s][tags[i]].String())
	}
	return out
}

// Source locations in kubectl. They do not depend on the cluster's version.
const (
	refRollback       = "k8s.io/kubectl/pkg/polymorphichelpers/rollback.go:99 (v0.37.2)"
	refSelectRevision = "k8s.io/kubectl/pkg/polymorphichelpers/rollback.go:212 (v0.37.2)"
	refSkipRollback   = "k8s.io/kubectl/pkg/polymorphichelpers/rollback.go:131 (v0.37.2)"
	rolledBackMessage = "rolled back" // rollback.go:43
)
