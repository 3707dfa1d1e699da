package kind

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ErrUnsuitableHost means that the container engine's host cannot run kind nodes.
var ErrUnsuitableHost = errors.New("this machine cannot run kind nodes")

// host describes the engine's machine, which may be remote, as seen from a privileged container.
type host struct {
	cgroup       int    // cgroup version, 1 or 2
	capabilities uint64 // bounding set of a privileged container
	instances    int    // fs.inotify.max_user_instances
	watches      int    // fs.inotify.max_user_watches
	files        int    // open file limit; 0 means unlimited
	memory       int64  // available memory in bytes
	disk         int64  // free disk space for containers in bytes
}

// capSysResource is CAP_SYS_RESOURCE, which is required to raise a limit or lower an OOM score.
const capSysResource = 24

func (h host) missingSysResource() bool { return h.capabilities>>capSysResource&1 == 0 }

// probeScript prints the host's limits. It must work in any node image.
const probeScript = `sed -n 's/^CapBnd:[[:space:]]*/caps /p' /proc/self/status
echo instances $(cat /proc/sys/fs/inotify/max_user_instances)
echo watches $(cat /proc/sys/fs/inotify/max_user_watches)
echo files $(ulimit -Hn)
echo memory $(sed -n 's/^MemAvailable:[[:space:]]*\([0-9]*\).*/\1/p' /proc/meminfo)
echo disk $(df -Pk / | tail -1 | tr -s ' ' | cut -d' ' -f4)
`

// probeLabel is the label of the short-lived containers that check the host's limits.
const probeLabel = "dev.reckon.probe"

// probe reads the host's limits (inotify, open files, memory, disk) by running a shell script in a
// privileged container.
func (e engine) probe(ctx context.Context, root, image string) (host, error) {
	out, err := e.run(ctx, "run", "--rm", "--privileged", "--network", "none", "--label", probeLabel+"="+root,
		"--entrypoint", "/bin/sh", image, "-c", probeScript)
	if err != nil {
		if ctx.Err() != nil {
			return host{}, err
		}
		return host{}, fmt.Errorf("%w: %w%s", ErrUnsuitableHost, explainDiskError(err), privilegedHint(err))
	}
	h := parseProbe(out)
	h.cgroup, err = e.cgroupVersion(ctx)
	return h, err
}

// privilegedHint returns a remedy for an engine's refusal to run a privileged container.
func privilegedHint(err error) string {
	switch text := err.Error(); {
	case strings.Contains(text, "unable to apply caps"):
		return "; the host is missing a Linux capability, so privileged containers need a runtime that does not request it (see .ci/engine)"
	case strings.Contains(text, "rivileged"):
		return "; kind nodes are privileged containers, so configure the container engine to allow those"
	}
	return ""
}

func parseProbe(out string) host {
	var h host
	for line := range strings.Lines(out) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, _ := strconv.ParseInt(value, 10, 64) // "unlimited" does not parse and becomes 0
		switch key {
		case "caps":
			h.capabilities, _ = strconv.ParseUint(value, 16, 64)
		case "instances":
			h.instances = int(n)
		case "watches":
			h.watches = int(n)
		case "files":
			h.files = int(n)
		case "memory":
			h.memory = n << 10
		case "disk":
			h.disk = n << 10
		}
	}
	return h
}

// HostCheck is the result of one preflight check. Message states the observed value and any remedy
// in one line.
type HostCheck struct {
	OK bool
	// Fatal is true if no cluster can start.
	Fatal   bool
	Message string
}

// These are the host resources that kind nodes need. kubelet, containerd and systemd use inotify;
// kind's known issues ("too many open files") recommend 512 instances and 524288 watches for
// several nodes. A control plane node uses 1 GB of memory.
const (
	instancesPerNode = 60
	watchesPerNode   = 20_000
	wantFiles        = 4096
	memoryFirstNode  = 1 << 30
	memoryPerNode    = 300 << 20
	wantDisk         = 3 << 30
)

// checks compares the host's resources with what the given number of nodes needs.
func (h host) checks(nodes int) []HostCheck {
	need := int64(memoryFirstNode + (nodes-1)*memoryPerNode)
	out := []HostCheck{
		atLeast("inotify instances", h.instances, instancesPerNode*nodes, "sysctl -w fs.inotify.max_user_instances=512"),
		atLeast("inotify watches", h.watches, watchesPerNode*nodes, "sysctl -w fs.inotify.max_user_watches=524288"),
		{OK: h.files == 0 || h.files >= wantFiles,
			Message: fmt.Sprintf("open file limit in containers: %s, recommended: %d (set default-ulimits in the container engine)",
				orUnlimited(h.files), wantFiles)},
		{OK: h.memory >= need, Fatal: h.memory < need/2,
			Message: fmt.Sprintf("available memory: %d MB, recommended: %d MB for %d node(s)", h.memory>>20, need>>20, nodes)},
		{OK: h.disk >= wantDisk, Fatal: h.disk < wantDisk/3,
			Message: fmt.Sprintf("free space on the container engine's disk: %d GB, recommended: %d GB",
				h.disk>>30, int64(wantDisk)>>30)},
		{OK: true, Message: describeCgroup(h.cgroup)},
	}
	if h.missingSysResource() {
		out = append(out, HostCheck{OK: true,
			Message: "privileged containers do not get CAP_SYS_RESOURCE, so pods inherit their node's OOM score"})
	}
	return out
}

func orUnlimited(n int) string {
	if n == 0 {
		return "unlimited"
	}
	return strconv.Itoa(n)
}

func describeCgroup(version int) string {
	if version == 1 {
		return "cgroup v1: kubelets will run with failCgroupV1: false and the cgroupfs driver"
	}
	return "cgroup v2"
}

func atLeast(what string, got, want int, remedy string) HostCheck {
	f := HostCheck{OK: got >= want, Message: fmt.Sprintf("%d %s, recommended: %d", got, what, want)}
	if !f.OK {
		f.Message += ": " + remedy
	}
	return f
}

// CheckHost checks the container engine and its host for `reckon doctor`. It checks host limits
// only if a node image is already present, and never pulls one.
func CheckHost(ctx context.Context, root string, nodes int) []HostCheck {
	e, err := findEngine(ctx)
	if err != nil {
		return []HostCheck{{Fatal: true, Message: err.Error()}}
	}
	out := []HostCheck{{OK: true, Message: fmt.Sprintf("container engine: %s %s", e.name, e.version(ctx))}}
	image, err := e.anyNodeImage(ctx)
	if err != nil {
		return append(out, HostCheck{Fatal: true, Message: err.Error()})
	}
	if image == "" {
		return append(out, HostCheck{OK: true,
			Message: "privileged containers and limits: not checked until a node image exists (run: reckon cluster up --provider kind)"})
	}
	h, err := e.probe(ctx, root, image)
	if err != nil {
		return append(out, HostCheck{Fatal: true, Message: err.Error()})
	}
	return append(append(out, HostCheck{OK: true, Message: "privileged containers are allowed"}), h.checks(nodes)...)
}

// anyNodeImage returns any local node image from Reckon or kind, or "" if there is none.
func (e engine) anyNodeImage(ctx context.Context) (string, error) {
	for _, filter := range []string{"label=" + NodeImageLabel, "reference=" + e.reference(repository)} {
		out, err := e.run(ctx, "images", "--quiet", "--filter", filter)
		if first, _, _ := strings.Cut(out, "\n"); err != nil || first != "" {
			return first, err
		}
	}
	return "", nil
}
