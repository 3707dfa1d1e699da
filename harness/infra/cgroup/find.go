package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
	mounts := parseMounts(mountinfo)
	out := hierarchies{version: 1}
	for _, controller := range []string{"cpu", "cpuacct"} {
		own, ok := ownGroupDir(mounts, groups, controller)
		if ok && !slices.Contains(out.own, own) {
			out.own, out.parents = append(out.own, own), append(out.parents, []string{own})
		}
		if !ok && len(out.own) > 0 {
			return out, errors.New("no cgroup has the cpuacct controller, which measures CPU time")
		}
	}
	if len(out.own) > 0 {
		return out, nil
	}
	own, ok := ownGroupDir(mounts, groups, "")
	if !ok {
		return out, errors.New("no cgroups are mounted for this process")
	}
	parents := []string{}
	for dir := own; ; dir = filepath.Dir(dir) {
		if hasCPU(dir) {
			parents = append(parents, dir)
		}
		if dir == v2MountPoint(mounts) || dir == filepath.Dir(dir) {
			break
		}
	}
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

// mount is a mounted cgroup file system.
type mount struct {
	root, mountPoint string
	version          int
	controllers      []string
}

// parseMounts parses /proc/PID/mountinfo (proc_pid_mountinfo(5)). Fields 4 and 5 are the root and
// the mount point. The file system type, source and options follow a hyphen.
func parseMounts(mountinfo string) []mount {
	var out []mount
	for line := range strings.Lines(mountinfo) {
		before, after, ok := strings.Cut(strings.TrimSpace(line), " - ")
		fields, kind := strings.Fields(before), strings.Fields(after)
		if !ok || len(fields) < 5 || len(kind) < 3 {
			continue
		}
		m := mount{root: fields[3], mountPoint: fields[4]}
		switch kind[0] {
		case "cgroup":
			m.version, m.controllers = 1, strings.Split(kind[2], ",")
		case "cgroup2":
			m.version = 2
		default:
			continue
		}
		out = append(out, m)
	}
	return out
}

// v2MountPoint returns where cgroup v2 is mounted, or "".
func v2MountPoint(mounts []mount) string {
	for _, m := range mounts {
		if m.version == 2 {
			return m.mountPoint
		}
	}
	return ""
}

// ownGroupDir returns the directory of the process's cgroup in a controller's hierarchy. An empty
// controller selects cgroup v2. Lines of /proc/PID/cgroup have the form number:controllers:path
// (cgroups(7)).
func ownGroupDir(mounts []mount, groups, controller string) (string, bool) {
	for line := range strings.Lines(groups) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 || !slices.Contains(strings.Split(parts[1], ","), controller) {
			continue
		}
		for _, m := range mounts {
			if controller == "" && m.version != 2 || controller != "" && !slices.Contains(m.controllers, controller) {
				continue
			}
			if below, ok := strings.CutPrefix(parts[2], strings.TrimSuffix(m.root, "/")); ok {
				return filepath.Join(m.mountPoint, below), true
			}
		}
	}
	return "", false
}
