package machine

import (
	"io/fs"
	"path"
	"slices"
	"strings"
)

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

// CgroupDirs returns the directories of a process's cgroup and of its visible ancestors, nearest first,
// given the contents of /proc/PID/mountinfo and /proc/PID/cgroup. An empty controller selects cgroup v2.
// Lines of the latter file have the form number:controllers:path (cgroups(7)).
func CgroupDirs(mountinfo, groups, controller string) []string {
	for line := range strings.Lines(groups) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3)
		if len(parts) != 3 || !slices.Contains(strings.Split(parts[1], ","), controller) {
			continue
		}
		for _, m := range parseMounts(mountinfo) {
			below, isVisible := strings.CutPrefix(parts[2], strings.TrimSuffix(m.root, "/"))
			if !isVisible || controller == "" && m.version != 2 || controller != "" && !slices.Contains(m.controllers, controller) {
				continue
			}
			var dirs []string
			for below = path.Join("/", below); below != "/"; below = path.Dir(below) {
				dirs = append(dirs, path.Join(m.mountPoint, below))
			}
			return append(dirs, m.mountPoint)
		}
	}
	return nil
}

// ownCgroups is CgroupDirs for this process.
func ownCgroups(root fs.FS, controller string) []string {
	mountinfo, _ := fs.ReadFile(root, "proc/self/mountinfo")
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	return CgroupDirs(string(mountinfo), string(groups), controller)
}
