package campaign

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sync/atomic"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Limits on the JSON of a sharedPart.
const maxPlainSize, maxUnpackedSize = 4 * bounded.MiB, bounded.GiB

// A sharedPart holds the fields of a Manifest that grow with the plan. They are equal in all shards.
type sharedPart struct {
	Plan         *plan.Plan `json:"plan"`
	Test         *TestSpec  `json:"test,omitempty"`
	AllCellNames []string   `json:"cells,omitempty"`

	packed []byte
}

// storedManifest is the content of campaign.json.
type storedManifest struct {
	Manifest
	// Packed replaces the fields of a large sharedPart. It is their JSON, compressed with zstd.
	Packed []byte `json:"packed,omitempty"`
}

// write stores the manifest in file. The plan of a chaos sweep is never packed, because it changes.
func (m *Manifest) write(file string) error {
	out, part := storedManifest{Manifest: *m}, sharedPart{Plan: m.Plan, Test: m.Test}
	if m.ShardInfo != nil {
		out.ShardInfo, part.AllCellNames = &ShardInfo{Shard: m.ShardInfo.Shard}, m.ShardInfo.AllCellNames
	}
	raw, err := json.Marshal(part)
	switch size := bounded.Size(len(raw)); {
	case err != nil:
		return err
	case size <= maxPlainSize || m.Chaos != nil:
		return atomicfile.WriteJSON(file, m)
	case size > maxUnpackedSize:
		return fmt.Errorf("the plan is larger than %s; split the drill, or a test with --workload", maxUnpackedSize)
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	out.Plan, out.Test, out.Packed = nil, nil, packer.EncodeAll(raw, nil)
	return atomicfile.WriteJSON(file, out)
}

// lastUnpacked lets the manifests of hundreds of shards share one plan, which is never modified.
var lastUnpacked atomic.Pointer[sharedPart]

// unpack restores the fields that Packed replaces, if it is set.
func (s *storedManifest) unpack() error {
	if s.Packed == nil {
		return nil
	}
	part := lastUnpacked.Load()
	if part == nil || !bytes.Equal(part.packed, s.Packed) {
		unpacker, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(uint64(maxUnpackedSize)))
		if err != nil {
			return err
		}
		defer unpacker.Close()
		part = &sharedPart{packed: s.Packed}
		raw, err := unpacker.DecodeAll(s.Packed, nil)
		if err == nil {
			err = json.Unmarshal(raw, part)
		}
		if err != nil {
			return fmt.Errorf("packed: %w", err)
		}
		lastUnpacked.Store(part)
	}
	s.Plan, s.Test, s.Packed = part.Plan, part.Test, nil
	if s.ShardInfo != nil {
		s.ShardInfo.AllCellNames = part.AllCellNames
	}
	return nil
}
