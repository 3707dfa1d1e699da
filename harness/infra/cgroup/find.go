package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/machine"
)

// hierarchies describes where groups with a CPU limit can be created.
type hierarchies struct {
	version int
	// parents lists candidate parent directories, best first. With cgroup v1 there is a second list
	// if cpuacct is mounted separately.
	parents [][]string
	// own holds the directory of this process's cgroup in each hierarchy, in the same order as
	// parents.
	own []string
}

// findHierarchies reads the cgroup hierarchies from a process's directory in /proc.
func findHierarchies(proc string) (hierarchies, error) {
	mounts, err := os.ReadFile(filepath.Join(proc, "mountinfo"))
	if err != nil {
		return hierarchies{}, err
	}
	groups, err := os.ReadFile(filepath.Join(proc, "cgroup"))
	if err != nil {
		return hierarchies{}, err
	}
	return parseHierarchies(string(mounts), string(groups), hasCPU)
}

// parseHierarchies finds where CPU-limited cgroups can be created, given the contents of
// /proc/PID/mountinfo and /proc/PID/cgroup. It uses cgroup v1 if that has the cpu controller,
// because v2 then cannot have it.
func parseHierarchies(mountinfo, groups string, hasCPU func(dir string) bool) (hierarchies, error) {
	out := hierarchies{version: 1}
	for _, controller := range []string{"cpu", "cpuacct"} {
		dirs := machine.CgroupDirs(mountinfo, groups, controller)
		if len(dirs) > 0 && !slices.Contains(out.own, dirs[0]) {
			out.own, out.parents = append(out.own, dirs[0]), append(out.parents, dirs[:1])
		}
		if len(dirs) == 0 && len(out.own) > 0 {
			return out, errors.New("no cgroup has the cpuacct controller, which measures CPU time")
		}
	}
	if len(out.own) > 0 {
		return out, nil
	}
	dirs := machine.CgroupDirs(mountinfo, groups, "")
	if len(dirs) == 0 {
		return out, errors.New("no cgroups are mounted for this process")
	}
	own, parents := dirs[0], lists.Filter(dirs, hasCPU)
	if len(parents) == 0 {
		return out, fmt.Errorf("neither %s nor a parent cgroup enables the cpu controller in cgroup.subtree_control", own)
	}
	return hierarchies{version: 2, parents: [][]string{parents}, own: []string{own}}, nil
}

// hasCPU reports whether a cgroup v2 directory enables the cpu controller for its children.
func hasCPU(dir string) bool {
	raw, err := os.ReadFile(filepath.Join(dir, "cgroup.subtree_control"))
	return err == nil && slices.Contains(strings.Fields(string(raw)), "cpu")
}
