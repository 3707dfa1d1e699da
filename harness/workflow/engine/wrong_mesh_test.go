//go:build linux

package engine_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
)

// stickyFleet is the program name under which the test binary simulates proxies that all use one
// replica.
const stickyFleet = "sticky-fleet"

// sticky forwards commands, but reduces each list of Ready replicas to the oldest one.
func sticky(orders io.Reader) io.Reader {
	out, in := io.Pipe()
	go func() {
		lines := bufio.NewScanner(orders)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			line := lines.Bytes()
			var order struct{ Ready []string }
			if json.Unmarshal(line, &order) == nil && len(order.Ready) > 1 {
				line, _ = json.Marshal(map[string]any{"ready": order.Ready[:1]})
			}
			if _, err := fmt.Fprintf(in, "%s\n", line); err != nil {
				return
			}
		}
		_ = in.CloseWithError(lines.Err())
	}()
	return out
}

// replace substitutes the binary at path for one of a component's programs.
func replace(parts engine.Artifacts, component, program, path string) {
	artifact := parts[component]
	artifact.Binaries = slices.Clone(artifact.Binaries)
	for i := range artifact.Binaries {
		if artifact.Binaries[i].Name == program {
			artifact.Binaries[i].Path = path
		}
	}
	parts[component] = artifact
}

// dropConnectionAge wraps istiod in a script that removes its maximum connection age.
func dropConnectionAge(t *testing.T, parts engine.Artifacts) {
	t.Helper()
	program, err := parts.BinaryPath(scenario.Istiod, "pilot-discovery")
	if err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(t.TempDir(), "pilot-discovery")
	text := fmt.Sprintf(`#!/bin/sh
for arg do
  shift
  case $arg in
  --keepaliveMaxServerConnectionAge=*) ;;
  *) set -- "$@" "$arg" ;;
  esac
done
exec %q "$@"
`, program)
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	replace(parts, scenario.Istiod, "pilot-discovery", script)
}

// pinProxies makes all proxies choose the same replica.
func pinProxies(t *testing.T, parts engine.Artifacts) {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	link := filepath.Join(t.TempDir(), stickyFleet)
	if err := os.Symlink(self, link); err != nil {
		t.Fatal(err)
	}
	replace(parts, "traffic", "reckon-traffic", link)
}

// Half of the istiod replicas are evicted from a mesh with one real defect. Only the related claims
// may break. The cases run sequentially, because CPU-starved proxies give no result.
func TestMisconfiguredMeshBreaksRelatedClaims(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	// These claims may go either way. The model does not always rebalance this early, the last
	// outage depends on a single proxy, and outages of a few tenths of a second are sensitive to
	// machine load.
	either := []string{"even-again", "outage", "last-outage"}
	for name, c := range map[string]struct {
		wrong        func(t *testing.T, parts engine.Artifacts)
		watch        string
		broken, held []string
	}{
		// No connection expires, so none moves to a new replica.
		"istiod was not given an age": {dropConnectionAge, "15s", []string{"lives", "spread", "reconnects"},
			[]string{"steady-spread", "steady-rate", "all-back"}},
		// Connections expire normally but all go to one replica. Evicting it disconnects twice as
		// many proxies as the model predicts.
		"proxies stick to one replica": {pinProxies, "12s", []string{"steady-spread", "spread", "reconnects"},
			[]string{"lives", "steady-rate", "all-back"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRigOf(t, "istiod-mass-eviction", "replicas=4", "connections=80", "evict=2", "how=kill", "requestLimit=1000",
				"connectionAge=10s", "closeOnGoAway=true", "steady=5s", "watch="+c.watch)
			c.wrong(t, r.parts)
			out := r.judged()
			status := map[string]judge.Status{}
			for _, claim := range out.Run.Verdict.Claims {
				t.Logf("%-14s %-12s %s %s", claim.ID, claim.Status, claim.Observed, claim.Why)
				status[claim.ID] = claim.Status
			}
			if out.Run.Verdict.Outcome == judge.OutcomeInconclusive ||
				slices.ContainsFunc(out.Run.Verdict.Claims, func(c judge.ClaimResult) bool { return c.Status == judge.Inconclusive }) {
				t.Skipf("this machine was too busy to tell: %s", out.Run.Verdict.Reasons[0])
			}
			for _, id := range c.broken {
				if status[id] != judge.StatusBroken {
					t.Errorf("claim %s is %s", id, status[id])
				}
			}
			for id := range status {
				if !slices.Contains(slices.Concat(c.broken, c.held, either), id) {
					t.Errorf("nothing is expected of claim %s", id)
				}
			}
			for _, id := range c.held {
				if status[id] != judge.StatusHeld {
					t.Errorf("claim %s is %s", id, status[id])
				}
			}
			if out.Run.Verdict.Outcome != judge.Fail {
				t.Errorf("%s: %q", out.Run.Verdict.Outcome, out.Run.Verdict.Reasons)
			}
		})
	}
}
