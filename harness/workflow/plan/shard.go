package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Shard identifies the part of a plan that one machine runs.
type Shard struct {
	// Number ranges from 1 to Total.
	Number, Total int
}

// ParseShard parses a shard in the form NUMBER/TOTAL, such as 2/8.
func ParseShard(text string) (Shard, error) {
	numberText, totalText, _ := strings.Cut(text, "/")
	number, numberErr := strconv.Atoi(numberText)
	total, totalErr := strconv.Atoi(totalText)
	if numberErr != nil || totalErr != nil || number < 1 || number > total {
		return Shard{}, fmt.Errorf("invalid shard %q, expected NUMBER/TOTAL, such as 1/8 to 8/8", text)
	}
	return Shard{number, total}, nil
}

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Number, s.Total) }

// MarshalText encodes the shard as NUMBER/TOTAL.
func (s Shard) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText decodes NUMBER/TOTAL.
func (s *Shard) UnmarshalText(text []byte) (err error) {
	*s, err = ParseShard(string(text))
	return err
}

// SplitIntoShards divides cells among shards. It keeps cells that share a cluster adjacent and
// minimizes the duration of the longest shard. The result depends only on the cells, so every
// machine computes the same split. There cannot be more shards than cells.
func SplitIntoShards(cells []Cell, shards int) ([][]Cell, error) {
	if shards < 1 || shards > len(cells) {
		return nil, fmt.Errorf("cannot split %d cells into %d shards, expected 1 to %d", len(cells), shards, len(cells))
	}
	cells = GroupByCluster(cells)
	low, high := time.Duration(0), TotalDuration(cells)
	for low < high { // binary search for the shortest feasible duration
		middle := low + (high-low)/2
		if splitWithin(cells, shards, middle) == nil {
			low = middle + time.Millisecond
		} else {
			high = middle
		}
	}
	return splitWithin(cells, shards, high), nil
}

// splitWithin fills each shard up to the time limit, leaving at least one cell for every later
// shard. It returns nil if the cells do not fit.
func splitWithin(cells []Cell, shards int, within time.Duration) [][]Cell {
	var out [][]Cell
	for begin := 0; begin < len(cells); {
		left := shards - len(out)
		if left == 0 {
			return nil
		}
		var shard sequence
		end := begin
		for ; len(cells)-end >= left; end++ {
			shard.add(cells[end])
			if shard.duration > within {
				break
			}
		}
		if end == begin {
			return nil
		}
		out = append(out, cells[begin:end])
		begin = end
	}
	return out
}

// TotalDuration estimates how long one machine needs to run all cells sequentially, including
// starting and stopping shared clusters.
func TotalDuration(cells []Cell) time.Duration {
	var all sequence
	for _, c := range cells {
		all.add(c)
	}
	return all.duration
}

// A sequence is cells that run one after another. clusters holds the first cell of each shared cluster.
type sequence struct {
	duration time.Duration
	clusters []Cell
}

func (s *sequence) add(c Cell) {
	s.duration += c.ExpectedDuration() * time.Duration(c.Repetitions)
	if c.SharesCluster && !slices.ContainsFunc(s.clusters, func(up Cell) bool { return up.CanShareClusterWith(c) }) {
		s.clusters = append(s.clusters, c)
		s.duration += clusterOverhead(c.Provider)
	}
}
