// Package job runs a campaign as an Indexed Job on the user's cluster, or a large one as several in
// turn. It creates no other objects: pods receive their work as arguments and return recordings
// through their logs.
package job

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

// WorkOrder lists the runs that a Job's pods execute.
type WorkOrder struct {
	// ReckonVersion is the version of the client. The workers must have the same version.
	ReckonVersion string `json:"reckon"`
	// Parallel is the number of concurrent runs in each pod.
	Parallel int `json:"parallel"`
	// RunsByShard holds the runs for each completion index.
	RunsByShard [][]campaign.PendingRun `json:"shards"`
}

// maxCellsPerJob bounds the work order, which every pod stores and decodes in full.
const maxCellsPerJob = 2000

// Fill returns the order with the first of the runs, as many as one Job can carry, divided among at most the
// given number of pods. rest holds the other runs.
func (o WorkOrder) Fill(left []campaign.PendingRun, shards int) (filled WorkOrder, rest []campaign.PendingRun, err error) {
	byCell := lists.GroupBy(left, func(r campaign.PendingRun) string { return r.Cell.Name })
	for n := min(len(byCell), max(maxCellsPerJob, shards)); ; n /= 2 {
		if o.RunsByShard, err = SplitIntoShards(slices.Concat(byCell[:n]...), shards); err != nil {
			return o, nil, err
		}
		if _, err := o.EncodeAsArgs(); err == nil || n == 1 {
			return o, slices.Concat(byCell[n:]...), err
		}
	}
}

// SplitIntoShards divides runs among at most the given number of pods; see plan.SplitIntoShards.
func SplitIntoShards(left []campaign.PendingRun, shards int) ([][]campaign.PendingRun, error) {
	cells, runs := campaign.GroupRunsByCell(left)
	dealt, err := plan.SplitIntoShards(cells, min(shards, len(cells)))
	out := make([][]campaign.PendingRun, len(dealt))
	for i, cells := range dealt {
		for _, c := range cells {
			out[i] = append(out[i], runs[c.Name]...)
		}
	}
	return out, err
}

// ImageCommand returns the command that builds the image for a drill or for a test.
func ImageCommand(isTest bool) string {
	if isTest {
		return "reckon test ARGS --print-drill | reckon build --for - --image FILE"
	}
	return "reckon build --for DRILL --image FILE"
}

// CheckRunnableInPod returns an error if a cell needs something that a worker pod does not have: a
// container engine or local files.
func CheckRunnableInPod(c plan.Cell) error {
	const instead = "use --shard instead, on machines that have"
	if cluster.CapabilitiesOf(c.Provider).Has(cluster.CapabilityKubelet) {
		return fmt.Errorf("%s needs provider %s, but the Job's pods have no container engine; %s one", c.Name, c.Provider, instead)
	}
	if len(c.PluginPaths) > 0 {
		return fmt.Errorf("%s needs a plugin, which the Job's pods cannot access; %s it", c.Name, instead)
	}
	var params struct {
		Fleet     string
		Inventory struct{ Stored json.RawMessage }
	}
	if json.Unmarshal(c.Params, &params) == nil && params.Fleet != "" && params.Inventory.Stored == nil {
		return fmt.Errorf("%s reads manifests from %s, which the Job's pods cannot access; %s them", c.Name, params.Fleet, instead)
	}
	for component, first := range c.Versions {
		for _, version := range append([]string{first}, c.UpgradeVersions[component]...) {
			if dir, _ := scenario.SplitVersion(version); dir != "" {
				return fmt.Errorf("%s is built from %s, which the Job's pods cannot access; %s it", c.Name, dir, instead)
			}
		}
	}
	return nil
}

// These constants limit the size of an encoded WorkOrder, in bytes.
const (
	// maxArgumentSize limits one command-line argument. It is below Linux's MAX_ARG_STRLEN of 128 KiB.
	maxArgumentSize = 100_000
	// maxOrderSize limits all arguments together, so that the Job stays well below etcd's object limit
	// of 1.5 MiB.
	maxOrderSize = 700_000
	// maxUnpackedSize limits the decompressed JSON. It is far larger than any real plan.
	maxUnpackedSize = 256 << 20
)

// EncodeAsArgs compresses and encodes the work order as command-line arguments.
func (o WorkOrder) EncodeAsArgs() ([]string, error) {
	raw, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	packer, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		return nil, err
	}
	defer packer.Close()
	text := base64.StdEncoding.AppendEncode(nil, packer.EncodeAll(raw, nil))
	if len(text) > maxOrderSize || len(raw) > maxUnpackedSize {
		return nil, fmt.Errorf("%s is too large for a Job, which can carry %d kB after compression; use --shard instead",
			o.RunsByShard[0][0].Cell.Name, maxOrderSize/1000)
	}
	var out []string
	for part := range slices.Chunk(text, maxArgumentSize) {
		out = append(out, string(part))
	}
	return out, nil
}

// ParseWorkOrder decodes the command-line arguments that WorkOrder.EncodeAsArgs produced.
func ParseWorkOrder(args []string) (WorkOrder, error) {
	var o WorkOrder
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxUnpackedSize))
	if err != nil {
		return o, err
	}
	defer unpacker.Close()
	raw, err := base64.StdEncoding.DecodeString(strings.Join(args, ""))
	if err == nil {
		raw, err = unpacker.DecodeAll(raw, nil)
	}
	if err == nil {
		err = json.Unmarshal(raw, &o)
	}
	if err != nil {
		return o, fmt.Errorf("the arguments were not generated by `reckon run --on`: %w", err)
	}
	return o, nil
}
