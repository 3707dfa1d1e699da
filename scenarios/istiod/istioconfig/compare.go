package istioconfig

import (
	"errors"
	"slices"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// MeshRun implements compare.MeshRecorder.
func (p *Params) MeshRun(h recording.Header, set *series.Set) (*compare.MeshRun, error) {
	if set == nil {
		return &compare.MeshRun{}, nil
	}
	side, err := ReadSide(h, set)
	if errors.Is(err, ErrIncomplete) {
		return &compare.MeshRun{}, nil
	} else if err != nil {
		return nil, err
	}
	run := &compare.MeshRun{Side: side, ManifestsDigest: p.Inventory.Digest, Assumptions: slices.Concat(p.Inventory.Notes, set.XDS.Substitutions)}
	if len(p.ProxyVersions) > 0 {
		run.OldProxyVersion = p.ProxyVersions[0]
	}
	return run, nil
}
