package kind

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
)

func TestRemoveCrashedCallsTheEngineOnlyForACrashedCluster(t *testing.T) {
	f := newFakeEngine(t)
	root := t.TempDir()
	addOwnCluster(t, f, root, "running", 0)
	if removed, err := providerAt(root).RemoveCrashed(t.Context()); err != nil || len(removed) > 0 || f.calls() != "" {
		t.Errorf("removed %q, %v, with the calls %q", removed, err, f.calls())
	}
	addOwnCluster(t, f, root, "killed", 1)
	removed, err := providerAt(root).RemoveCrashed(t.Context())
	if err != nil || !slices.Equal(removed, []string{"killed"}) || !slices.Equal(f.left(), []string{"running-control-plane"}) {
		t.Errorf("removed %q, %v; left %q", removed, err, f.left())
	}
}

// addOwnCluster adds a cluster with one node. Its owner started the given number of clock ticks
// before this process, so any number but 0 makes it a dead one.
func addOwnCluster(t *testing.T, f *fakeEngine, root, name string, ticks uint64) {
	t.Helper()
	base, err := cluster.NewState(cluster.Options{Name: name, Nodes: 1}, "")
	if err != nil {
		t.Fatal(err)
	}
	base.Owner.StartTicks -= ticks
	if err := (&state{State: base}).createDir(root); err != nil {
		t.Fatal(err)
	}
	f.node(name+"-control-plane", name, layoutOf(root, name).mark())
}
