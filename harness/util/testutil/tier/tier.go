// Package tier tells tests how much this run wants of them, and where the programs are that
// they start. The Makefile sets all of it; plain `go test` runs what needs no cluster.
package tier

import (
	"os"
	"slices"
	"testing"
)

// Tier is a set of tests. Each has those before it.
type Tier int

// The tiers.
const (
	Quick Tier = iota // all that needs no cluster, and one real run of each kind
	Long              // each fault of a real run once, istiod, a cluster of somebody's: before a change lands
	Wide              // all their variations, every recording, and what compiles other controllers
)

var names = []string{Quick: "quick", Long: "long", Wide: "wide"}

// Wanted is whether this run has the tier's tests.
func (r Tier) Wanted() bool {
	return r == Quick || int(r) <= slices.Index(names, os.Getenv("RECKON_TEST_TIER"))
}

// Need skips a test where its tier is not wanted.
func (r Tier) Need(t testing.TB) {
	t.Helper()
	if !r.Wanted() {
		t.Skipf("`make test TIER=%s` runs it", names[r])
	}
}

// Binaries is the directory of etcd, Kubernetes and kwok. Without one the test is skipped.
func Binaries(t testing.TB) string {
	t.Helper()
	return given(t, "RECKON_TEST_BINARIES", "test")
}

// Reckon is the built program. Without one the test is skipped.
func Reckon(t testing.TB) string {
	t.Helper()
	return given(t, "RECKON", "test")
}

// Kind is the built program where real nodes are wanted. Elsewhere the test is skipped.
func Kind(t testing.TB) string {
	t.Helper()
	return given(t, "RECKON_TEST_KIND", "test-kind")
}

func given(t testing.TB, variable, target string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("brings clusters up; not with -short")
	}
	value := os.Getenv(variable)
	if value == "" {
		t.Skipf("%s is not set: `make %s` sets it", variable, target)
	}
	return value
}
