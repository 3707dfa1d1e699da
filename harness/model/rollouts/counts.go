package rollouts

import "slices"

// PodsByVersion holds a pod count for each ReplicaSet, oldest first. It is a list and not a map,
// because a check of many Rollouts builds and reads millions. Rows share lists, so they are immutable.
type PodsByVersion []VersionPods

// VersionPods is a pod count of one version.
type VersionPods struct {
	Version string
	Pods    int
}

// Of returns the count of a version, or 0 if it has no ReplicaSet.
func (c PodsByVersion) Of(version string) int {
	for i := range c {
		if c[i].Version == version {
			return c[i].Pods
		}
	}
	return 0
}

// With returns a copy in which a version has the given count.
func (c PodsByVersion) With(version string, pods int) PodsByVersion {
	out := slices.Clone(c)
	for i := range out {
		if out[i].Version == version {
			out[i].Pods = pods
			return out
		}
	}
	return append(out, VersionPods{version, pods})
}

// Total returns the sum over all versions.
func (c PodsByVersion) Total() (total int) {
	for _, n := range c {
		total += n.Pods
	}
	return total
}

// byVersion returns a count of each ReplicaSet. It returns last if that has the same counts.
func byVersion(sets []ReplicaSet, of func(*ReplicaSet) int, last PodsByVersion) PodsByVersion {
	same := len(last) == len(sets)
	for i := 0; same && i < len(sets); i++ {
		same = last[i].Pods == of(&sets[i]) && last[i].Version == sets[i].Version
	}
	if same {
		return last
	}
	out := make(PodsByVersion, len(sets))
	for i := range sets {
		out[i] = VersionPods{sets[i].Version, of(&sets[i])}
	}
	return out
}
