// Package tier selects which tests run and locates the binaries that they start. The Makefile sets
// its environment variables. A plain `go test` runs only tests that need no cluster.
package tier

import (
	"hash/crc32"
	"os"
	"slices"
	"strconv"
	"testing"
)

// Tier is a set of tests. Each tier includes the lower ones.
type Tier int

// Test tiers, from fastest to slowest.
const (
	Quick Tier = iota // tests without a cluster, and one real run of each kind
	Long              // each fault once, istiod and live clusters; run before merging
	Wide              // every test case and recording, and tests that compile patched controllers
)

var names = []string{Quick: "quick", Long: "long", Wide: "wide"}

// Enabled reports whether this test run includes the tier.
func (r Tier) Enabled() bool {
	return r == Quick || int(r) <= slices.Index(names, os.Getenv("RECKON_TEST_TIER"))
}

// SkipUnlessEnabled skips the test unless the tier is enabled.
func (r Tier) SkipUnlessEnabled(t testing.TB) {
	t.Helper()
	if !r.Enabled() {
		t.Skipf("skipped in this tier; run `make test TIER=%s`", names[r])
	}
}

// SkipUnlessSampled lets the quick tier run about a quarter of the cases of a slow table, chosen by
// name. The Makefile sets RECKON_TEST_SAMPLE to the commit count, so four commits cover all cases.
func SkipUnlessSampled(t testing.TB) {
	t.Helper()
	offset, _ := strconv.Atoi(os.Getenv("RECKON_TEST_SAMPLE")) // 0 if unset
	if (crc32.ChecksumIEEE([]byte(t.Name()))+uint32(offset))%4 != 0 {
		Long.SkipUnlessEnabled(t)
	}
}

// BinariesDir returns the directory of the etcd, Kubernetes and kwok binaries. It skips the test if
// that is not configured.
func BinariesDir(t testing.TB) string {
	t.Helper()
	return envOrSkip(t, "RECKON_TEST_BINARIES", "test")
}

// ReckonPath returns the path of the reckon binary. It skips the test if that is not configured.
func ReckonPath(t testing.TB) string {
	t.Helper()
	return envOrSkip(t, "RECKON", "test")
}

// ReckonPathForKind is like ReckonPath, but skips the test unless tests on kind clusters are
// enabled.
func ReckonPathForKind(t testing.TB) string {
	t.Helper()
	return envOrSkip(t, "RECKON_TEST_KIND", "test-kind")
}

func envOrSkip(t testing.TB, variable, target string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("skipped with -short: the test starts clusters")
	}
	value := os.Getenv(variable)
	if value == "" {
		t.Skipf("%s is not set: `make %s` sets it", variable, target)
	}
	return value
}
