package usermesh

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
)

// An addressRange assigns IP addresses by a hash of a name, so that an object keeps its address when
// others are added or removed. Only a collision moves one; see [reservations].
type addressRange struct {
	// prefix starts the names in the range.
	prefix string
	first  [4]byte
	size   uint32
}

var (
	podRange = addressRange{"pod:", [4]byte{10, 128, 0, 1}, 1<<23 - 2}
	// serviceRange is the test cluster's range without its first addresses, which Kubernetes uses.
	serviceRange = addressRange{"service:", [4]byte{10, 96, 1, 0}, 1<<16 - 257}
)

// assign gives addresses to names, and to the names in reserved that belong to the range.
func (r addressRange) assign(names, reserved []string, into map[string]string) {
	names = slices.Concat(names, lists.Filter(reserved, func(name string) bool { return strings.HasPrefix(name, r.prefix) }))
	slices.Sort(names)
	taken := map[uint32]bool{}
	for _, name := range slices.Compact(names) {
		sum := sha256.Sum256([]byte(name))
		offset := binary.BigEndian.Uint32(sum[:]) % r.size
		for taken[offset] {
			offset = (offset + 1) % r.size
		}
		var address [4]byte
		binary.BigEndian.PutUint32(address[:], binary.BigEndian.Uint32(r.first[:])+offset)
		taken[offset], into[name] = true, netip.AddrFrom4(address).String()
	}
}

// reservations returns the names that only one side has, if they moved the address of a name on both.
func reservations(before, after map[string]string) []string {
	var out []string
	hasMoved := false
	for _, sides := range [][2]map[string]string{{before, after}, {after, before}} {
		for name, address := range sides[0] {
			if other, ok := sides[1][name]; !ok {
				out = append(out, name)
			} else if other != address {
				hasMoved = true
			}
		}
	}
	if !hasMoved {
		return nil
	}
	slices.Sort(out)
	return out
}

func (l *loader) assignPodIPs() {
	namesOf := func(w *workload) (names []string) {
		for i := range w.variants {
			names = append(names, fmt.Sprintf("%s%s/%d", podRange.prefix, w.key(), i))
		}
		return append(names, podRange.prefix+w.key()+"/unready")
	}
	podRange.assign(slices.Concat(lists.Map(l.workloads, namesOf)...), l.options.FullProxies, l.addresses)
	for _, w := range l.workloads {
		w.ips = lists.Map(namesOf(w), func(name string) string { return l.addresses[name] })
	}
}
