package engine

import (
	"testing"

	"reckon.dev/reckon/harness/workflow/plan"
)

func TestOnlyTheLastUsersRetireACluster(t *testing.T) {
	cell := plan.Cell{Name: "a", SharesCluster: true, Repetitions: 2}
	var pool clusterPool
	shared := pool.acquire(cell)
	if pool.retireIfLastUsers(shared) {
		t.Error("retired although the further runs are unknown")
	}
	pool.expect([]plan.Cell{cell})
	if pool.retireIfLastUsers(shared) || pool.acquire(cell) != shared {
		t.Error("retired although a run has yet to start")
	}
	if !pool.retireIfLastUsers(shared) || pool.acquire(cell) == shared {
		t.Error("an unexpected run can get the cluster, which is no longer cleaned")
	}
}
