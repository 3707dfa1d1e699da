package compare

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// MeshRun is the proxy configuration that a run recorded. Such runs are compared by that
// configuration, instead of by claims, guards and series.
type MeshRun struct {
	// Side is nil if the run ended before the configuration was complete.
	Side *xdsgate.Side
	// ManifestsDigest identifies the content of the user's manifests.
	ManifestsDigest string
	// OldProxyVersion is the version of the proxies in Side.OldProxyConfig.
	OldProxyVersion string
	// Assumptions state what Reckon assumed or replaced to load the manifests.
	Assumptions []string
}

// A MeshRecorder is the parameter struct of a scenario whose runs are compared by the configuration
// that istiod sent to its proxies.
type MeshRecorder interface {
	// MeshRun returns what a run recorded. set is nil if only the header was read.
	MeshRun(h recording.Header, set *series.Set) (*MeshRun, error)
}

// MeshComparison holds the classified differences between two recorded proxy configurations.
type MeshComparison struct {
	*xdsgate.Result
	// OldProxyVersion is set if side B's istiod also served proxies of an older version.
	OldProxyVersion string   `json:"oldProxyVersion,omitempty"`
	Assumptions     []string `json:"assumptions,omitempty"`
}

// pairMeshes gives the mesh runs of both sides the same key, if each side has one group of them. Their
// parameters may differ, because the manifests and istiod's settings are what is being compared.
func pairMeshes(before, after []cellRuns) {
	isMesh := func(c cellRuns) bool { return c.runs[0].Mesh != nil }
	if lists.Count(before, isMesh) == 1 && lists.Count(after, isMesh) == 1 {
		after[slices.IndexFunc(after, isMesh)].key = before[slices.IndexFunc(before, isMesh)].key
	}
}

// compareMeshes compares the first valid run of each side. The configuration is deterministic, so
// further runs only have to agree with the first.
func (c *pairComparer) compareMeshes(o xdsgate.Options) error {
	a, b := c.a[0].Mesh, c.b[0].Mesh
	o.OldVersion, o.NewVersion = istiodVersion(c.a[0].Header), istiodVersion(c.b[0].Header)
	if a.ManifestsDigest != b.ManifestsDigest && o.OldVersion == o.NewVersion {
		o.SameIstiod = true
	}
	result, err := xdsgate.Decide(a.Side, b.Side, o)
	if err != nil {
		return fmt.Errorf("comparing the proxy configuration: %w", err)
	}
	c.Mesh = &MeshComparison{result, b.OldProxyVersion, lists.Unique(slices.Concat(b.Assumptions, a.Assumptions))}
	for _, f := range result.Findings {
		if f.Class == xdsgate.Breaking || f.Class == xdsgate.Behavior {
			c.add(Difference{Kind: KindConfig, SubjectID: f.ID, Title: f.Summary, Evidence: EvidenceFromConfig})
		}
	}
	for i, runs := range [][]JudgedRun{c.a, c.b} {
		if err := c.checkRepetitions(sideNames[i], runs); err != nil {
			return err
		}
	}
	return nil
}

// checkRepetitions makes a passing comparison inconclusive if repeated runs of one side recorded
// different configurations.
func (c *pairComparer) checkRepetitions(side string, runs []JudgedRun) error {
	withoutOldProxies := func(r JudgedRun) *xdsgate.Side {
		s := *r.Mesh.Side
		s.OldProxyConfig = nil
		return &s
	}
	for _, other := range runs[1:] {
		result, err := xdsgate.Decide(withoutOldProxies(runs[0]), withoutOldProxies(other), xdsgate.Options{})
		if err != nil {
			return fmt.Errorf("comparing repeated runs: %w", err)
		}
		if i := slices.IndexFunc(result.Findings, result.Fails); i >= 0 {
			c.Mesh.Missing = append(c.Mesh.Missing, fmt.Sprintf("repeated runs of side %s disagree: %s", side, result.Findings[i].Summary))
			if c.Mesh.Outcome == judge.Pass {
				c.Mesh.Outcome = judge.OutcomeInconclusive
			}
			break
		}
	}
	return nil
}

func istiodVersion(h recording.Header) string {
	for _, c := range h.Components {
		if c.Name == "istiod" {
			return c.Version
		}
	}
	return ""
}

// isIncomplete reports whether the cell was not compared, or only in part.
func (c CellPair) isIncomplete() bool {
	return c.NotComparedReason != "" || c.Mesh != nil && (len(c.Mesh.Missing) > 0 || c.Mesh.Count(xdsgate.NotLoaded) > 0)
}
