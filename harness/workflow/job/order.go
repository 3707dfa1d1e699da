// Package job runs a campaign as one Indexed Job on a cluster of somebody's. Nothing else is
// made there: pods get their order as arguments, and hand recordings out through their logs.
package job

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

// An Order is what the pods of a Job are to run.
type Order struct {
	// Reckon is the version that judges, which must be the one that plays.
	Reckon string `json:"reckon"`
	// Parallel is how many runs are under way in a pod at a time.
	Parallel int `json:"parallel"`
	// Shards are the runs of each index.
	Shards [][]campaign.Left `json:"shards"`
}

// Deal divides runs among at most so many pods, as plan.Deal does cells.
func Deal(left []campaign.Left, shards int) ([][]campaign.Left, error) {
	var cells []plan.Cell
	runs := map[string][]campaign.Left{}
	for _, l := range left {
		if runs[l.Cell.Name] == nil {
			cells = append(cells, l.Cell)
		}
		runs[l.Cell.Name] = append(runs[l.Cell.Name], campaign.Left{Cell: l.Cell, Repetition: l.Repetition})
	}
	for i, c := range cells {
		cells[i].Repeat = len(runs[c.Name])
	}
	dealt, err := plan.Deal(cells, min(shards, len(cells)))
	out := make([][]campaign.Left, len(dealt))
	for i, cells := range dealt {
		for _, c := range cells {
			out[i] = append(out[i], runs[c.Name]...)
		}
	}
	return out, err
}

// Fits refuses a cell that wants more than an image and an ordinary pod have.
func Fits(c plan.Cell) error {
	const instead = "`reckon run --shard` runs it on machines that have"
	if cluster.Offered(c.Provider).Has(cluster.Kubelet) {
		return fmt.Errorf("%s wants the provider %s, and pods have no container engine; %s one", c.Name, c.Provider, instead)
	}
	var params struct{ Fleet string }
	if json.Unmarshal(c.Params, &params) == nil && params.Fleet != "" {
		return fmt.Errorf("%s reads the fleet %s, which pods do not have; %s it", c.Name, params.Fleet, instead)
	}
	for component, first := range c.Versions {
		for _, version := range append([]string{first}, c.Later[component]...) {
			if dir, _ := plan.SplitVersion(version); dir != "" {
				return fmt.Errorf("%s is built from %s, which pods do not have; %s it", c.Name, dir, instead)
			}
		}
	}
	return nil
}

// Sizes of an order, in bytes.
const (
	// longestArgument is below Linux's MAX_ARG_STRLEN of 128 KiB.
	longestArgument = 100_000
	// longestOrder leaves room in the 1.5 MiB that etcd takes of an object.
	longestOrder = 700_000
	// longestUnpacked is far more than any plan.
	longestUnpacked = 256 << 20
)

// Args are the order as arguments of a command.
func (o Order) Args() ([]string, error) {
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
	if len(text) > longestOrder {
		return nil, fmt.Errorf("the plan takes %d kB, and a Job has room for %d: --label-filter makes several campaigns of it", len(text)/1000, longestOrder/1000)
	}
	var out []string
	for part := range slices.Chunk(text, longestArgument) {
		out = append(out, string(part))
	}
	return out, nil
}

// ParseOrder reads what Args wrote.
func ParseOrder(args []string) (Order, error) {
	var o Order
	unpacker, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(longestUnpacked))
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
		return o, fmt.Errorf("the arguments are no order of `reckon run --on`: %w", err)
	}
	return o, nil
}
