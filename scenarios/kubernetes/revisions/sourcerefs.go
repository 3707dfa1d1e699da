package revisions

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/deployment"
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

const (
	references = "pkg/controller/controller_ref_manager.go"
	replicaSet = "pkg/controller/replicaset/replica_set.go"
	deployer   = "pkg/controller/deployment/"
	collector  = "pkg/controller/garbagecollector/garbagecollector.go"
	graph      = "pkg/controller/garbagecollector/graph_builder.go"
	store      = "staging/src/k8s.io/apiserver/pkg/registry/generic/registry/store.go"
)

// tags lists the Kubernetes releases that the four line numbers of each source location refer to,
// in the order of deployment.Groups.
var tags = [4]string{"v1.33.4", "v1.34.2", "v1.36.3", "v1.37.2"}

var sourceLocations = map[source]struct {
	file  string
	lines [4]int
}{
	release:      {references, [4]int{88, 88, 88, 88}},
	ignore:       {references, [4]int{102, 102, 102, 102}},
	adoption:     {references, [4]int{117, 117, 117, 117}},
	manage:       {replicaSet, [4]int{572, 597, 650, 650}},
	victims:      {replicaSet, [4]int{632, 657, 710, 710}},
	counted:      {replicaSet, [4]int{732, 758, 824, 824}},
	unmanaged:    {replicaSet, [4]int{728, 752, 818, 818}},
	statusOnly:   {deployer + "deployment_controller.go", [4]int{644, 644, 643, 618}},
	finalizers:   {store, [4]int{973, 976, 984, 1048}},
	unfinished:   {store, [4]int{590, 590, 598, 658}},
	dependents:   {graph, [4]int{843, 843, 867, 867}},
	collected:    {collector, [4]int{625, 625, 635, 635}},
	waiting:      {collector, [4]int{591, 591, 596, 596}},
	blocking:     {collector, [4]int{651, 651, 666, 666}},
	orphaning:    {collector, [4]int{748, 748, 763, 763}},
	orphaned:     {collector, [4]int{754, 754, 769, 769}},
	oldOnly:      {deployer + "sync.go", [4]int{447, 453, 452, 451}},
	afterRollout: {deployer + "rolling.go", [4]int{58, 58, 58, 58}},
	byRevision:   {deployer + "util/deployment_util.go", [4]int{964, 964, 964, 959}},
	past:         {deployer + "util/deployment_util.go", [4]int{271, 271, 271, 271}},
}

// sources formats Kubernetes source locations as "file:line (tag)", for the given range of
// releases.
func sources(group deployment.ReleaseGroup, of ...source) []string {
	i := slices.Index(deployment.Groups(), group)
	if i < 0 {
		i = len(tags) - 1
	}
	var out []string
	for _, s := range of {
		out = append(out, fmt.Sprintf("%s:%d (%s)", sourceLocations[s].file, sourceLocations[s].lines[i], tags[i]))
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
