package plan

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Shard is one of several parts of a plan, each for a machine of its own.
type Shard struct {
	// Number is from 1 to Of.
	Number, Of int
}

// ParseShard reads a shard as the command line has it, such as 2/8.
func ParseShard(text string) (Shard, error) {
	number, of, _ := strings.Cut(text, "/")
	s := Shard{}
	var err, errOf error
	s.Number, err = strconv.Atoi(number)
	s.Of, errOf = strconv.Atoi(of)
	if err != nil || errOf != nil || s.Number < 1 || s.Number > s.Of {
		return Shard{}, fmt.Errorf("%q is no shard, expected NUMBER/ALL from 1 on, such as 1/8 to 8/8", text)
	}
	return s, nil
}

func (s Shard) String() string { return fmt.Sprintf("%d/%d", s.Number, s.Of) }

// MarshalText writes 2/8.
func (s Shard) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText reads what MarshalText writes.
func (s *Shard) UnmarshalText(text []byte) (err error) {
	*s, err = ParseShard(string(text))
	return err
}

// Deal divides cells among so many machines, which each bring up the clusters that they
// need: cells that share one stay together, and what takes longest takes as short as that
// allows. It depends on the cells alone, so it is the same everywhere. There can be no
// more shards than cells.
func Deal(cells []Cell, shards int) ([][]Cell, error) {
	if shards < 1 || shards > len(cells) {
		return nil, fmt.Errorf("%d cells cannot be dealt to %d shards, expected 1 to %d", len(cells), shards, len(cells))
	}
	cells = ByCluster(cells)
	low, high := time.Duration(0), Lasts(cells)
	for low < high { // the least time in which all shards can be done
		middle := low + (high-low)/2
		if cut(cells, shards, middle) == nil {
			low = middle + time.Millisecond
		} else {
			high = middle
		}
	}
	return cut(cells, shards, high), nil
}

// cut gives each shard as much as is done within a time, and leaves a cell for each that
// follows; nil if that is not enough time.
func cut(cells []Cell, shards int, within time.Duration) [][]Cell {
	var out [][]Cell
	for begin := 0; begin < len(cells); {
		left := shards - len(out)
		if left == 0 {
			return nil
		}
		end := begin + 1
		for end < len(cells) && len(cells)-end >= left && Lasts(cells[begin:end+1]) <= within {
			end++
		}
		if Lasts(cells[begin:end]) > within {
			return nil
		}
		out = append(out, cells[begin:end])
		begin = end
	}
	return out
}

// Lasts is how long all runs of cells take, one after the other on one machine, with the
// clusters that they share.
func Lasts(cells []Cell) time.Duration {
	var total time.Duration
	var clusters []Cell
	for _, c := range cells {
		total += c.Expected() * time.Duration(c.Repeat)
		if c.SharesCluster && !slices.ContainsFunc(clusters, func(up Cell) bool { return up.Serves(c) }) {
			clusters = append(clusters, c)
			total += clusterOverhead(c.Provider)
		}
	}
	return total
}
