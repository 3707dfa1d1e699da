package kind

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"

	kindcluster "sigs.k8s.io/kind/pkg/cluster"
)

// ErrNoContainerEngine means that no container engine is installed and responding.
var ErrNoContainerEngine = errors.New("no container engine is available")

// engine runs a container engine's CLI. All engines that kind supports share the same syntax.
type engine struct{ name string }

// engines lists the container engines in the order that kind detects them
// (pkg/cluster/provider.go).
var engines = []string{"docker", "nerdctl", "podman"}

// findEngine returns the first engine that responds. If KIND_EXPERIMENTAL_PROVIDER is set, it tries
// only that engine.
func findEngine(ctx context.Context) (engine, error) {
	names := engines
	if name := os.Getenv("KIND_EXPERIMENTAL_PROVIDER"); name != "" {
		names = []string{name}
	}
	var output []string
	for _, name := range names {
		e := engine{name}
		if _, err := exec.LookPath(name); err != nil {
			continue
		}
		err := e.ping(ctx)
		if err == nil {
			return e, nil
		}
		if ctx.Err() != nil {
			break
		}
		output = append(output, err.Error())
	}
	if ctx.Err() != nil {
		return engine{}, fmt.Errorf("looking for a container engine: %w", context.Cause(ctx))
	}
	if len(output) == 0 {
		return engine{}, fmt.Errorf("%w: none of %s is installed", ErrNoContainerEngine, strings.Join(names, ", "))
	}
	return engine{}, fmt.Errorf("%w: %s", ErrNoContainerEngine, strings.Join(output, "; "))
}

// ping returns an error if the engine does not respond. Without a daemon, `docker info --format`
// still exits with 0, but prints an empty ID and the reason on stderr (docker/cli v23.0 to v28.0.4,
// cli/command/system/info.go, addServerInfo).
func (e engine) ping(ctx context.Context) error {
	id, output, err := e.output(ctx, commandTimeout("info"), "info", "--format", "{{.ID}}")
	switch {
	case err != nil && e.name == "podman": // podman info has different fields
		_, err = e.run(ctx, "info")
	case err == nil && id == "" && output != "":
		err = fmt.Errorf("%s info: %s", e.name, lastLines(output))
	}
	return err
}

// provider returns kind's provider for this engine. Engines other than docker and podman, such as
// finch and nerdctl.lima, use nerdctl's syntax (kind's pkg/internal/runtime).
func (e engine) provider(log *logger) *kindcluster.Provider {
	option := kindcluster.ProviderWithNerdctl(e.name)
	switch e.name {
	case "docker":
		option = kindcluster.ProviderWithDocker()
	case "podman":
		option = kindcluster.ProviderWithPodman()
	}
	return kindcluster.NewProvider(kindcluster.ProviderWithLogger(log), option)
}

// errTimeout means that an engine command timed out.
var errTimeout = errors.New("no response")

// commandTimeout returns the timeout for an engine command. The timeouts only catch a hung engine
// and are far longer than a busy machine needs. "wait" has none (0), because it returns only when a
// node exits.
func commandTimeout(command string) time.Duration {
	switch command {
	case "wait":
		return 0
	case "pull": // about 500 MB, possibly over a slow link
		return 30 * time.Minute
	case "load":
		return 10 * time.Minute
	case "run": // unpacks the image the first time
		return 3 * time.Minute
	case "rm", "rmi":
		return time.Minute
	}
	return 30 * time.Second // read-only queries
}

// run runs an engine command and returns its stdout. An error includes the end of its stderr.
func (e engine) run(ctx context.Context, args ...string) (string, error) {
	out, _, err := e.output(ctx, commandTimeout(args[0]), args...)
	return out, err
}

// output runs an engine command and returns its stdout and stderr.
func (e engine) output(ctx context.Context, limit time.Duration, args ...string) (out, output string, err error) {
	if limit > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, limit,
			fmt.Errorf("%s %s: %w within %s; check that the container engine responds", e.name, args[0], errTimeout, limit))
		defer cancel()
	}
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, e.name, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	// Use a separate process group, so that Ctrl-C does not kill clean-up commands. A child can
	// still receive the signal between fork and setpgid; see retryOnce.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.WaitDelay = 2 * time.Second
	err = cmd.Run()
	if err == nil {
		return strings.TrimSpace(stdout.String()), strings.TrimSpace(stderr.String()), nil
	}
	if ctx.Err() != nil {
		return "", "", context.Cause(ctx)
	}
	return "", "", fmt.Errorf("%s %s: %w: %s", e.name, args[0], err, lastLines(stderr.String()))
}

// lastLines joins the last three lines of a command's output, omitting usage hints.
func lastLines(s string) string {
	var kept []string
	for line := range strings.Lines(s) {
		line = strings.TrimSpace(line)
		if line != "" && !strings.HasPrefix(line, "Run '") && !strings.HasPrefix(line, "See '") && !strings.HasPrefix(line, "exit status") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept[max(0, len(kept)-3):], "; ")
}

// cgroupVersion returns the cgroup version (1 or 2) of the engine's host, which may be remote.
func (e engine) cgroupVersion(ctx context.Context) (int, error) {
	format := "{{.CgroupVersion}}"
	if e.name == "podman" {
		format = "{{.Host.CgroupsVersion}}"
	}
	out, err := e.run(ctx, "info", "--format", format)
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		return 0, err
	}
	if strings.HasSuffix(out, "1") {
		return 1, nil
	}
	return 2, nil
}

// version returns the engine's server version, or "unknown".
func (e engine) version(ctx context.Context) string {
	out, err := e.run(ctx, "version", "--format", "{{.Server.Version}}")
	if err != nil {
		return "unknown"
	}
	return out
}

// imageID returns the ID of an image, or "" if the engine does not have it.
func (e engine) imageID(ctx context.Context, ref string) (string, error) {
	out, err := e.run(ctx, "image", "inspect", "--format", "{{.Id}}", ref)
	if _, exited := errors.AsType[*exec.ExitError](err); err != nil && !exited {
		return "", err // the engine did not respond
	}
	return out, nil
}

// container is a node container of a kind cluster, which Reckon may or may not have created.
type container struct {
	ID      string
	Name    string
	Cluster string
	Mark    string // host directory mounted at markMount; "" if not Reckon's
	Running bool
}

// clusterLabel is the label that kind sets on nodes
// (pkg/cluster/internal/providers/docker/constants.go). markMount is where a node mounts the
// directory that marks it as Reckon's.
const (
	clusterLabel = "io.x-k8s.kind.cluster"
	markMount    = "/reckon"
)

// nodes lists the nodes of all kind clusters, including those that Reckon did not create.
func (e engine) nodes(ctx context.Context) ([]container, error) {
	ids, err := e.run(ctx, "ps", "--all", "--quiet", "--no-trunc", "--filter", "label="+clusterLabel)
	if err != nil || ids == "" {
		return nil, err
	}
	var out []container
	for id := range strings.FieldsSeq(ids) {
		c, err := e.node(ctx, id)
		if err != nil { // the node may still exist, so do not report it as gone
			return nil, err
		}
		out = append(out, c...)
	}
	return out, nil
}

// node inspects a node container and returns nil if it no longer exists. If the container is listed
// but cannot be inspected yet, node waits, because only inspection shows whether Reckon created it.
// Docker lists a container before it registers it (moby daemon/create.go, setHostConfig and
// Register).
func (e engine) node(ctx context.Context, id string) ([]container, error) {
	deadline := time.After(commandTimeout("run"))
	for {
		raw, err := e.run(ctx, "inspect", "--type", "container", id)
		if err == nil {
			c, err := parseContainer(raw)
			if err != nil {
				return nil, fmt.Errorf("%s inspect: %w", e.name, err)
			}
			return c, nil
		}
		if !isGone(err) {
			return nil, err
		}
		listed, err := e.run(ctx, "ps", "--all", "--quiet", "--no-trunc", "--filter", "label="+clusterLabel)
		if err != nil || !slices.Contains(strings.Fields(listed), id) {
			return nil, err
		}
		select {
		case <-time.After(enginePollInterval):
		case <-deadline:
			return nil, fmt.Errorf("%s is still creating container %s after %s; check that the container engine responds",
				e.name, id, commandTimeout("run"))
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// enginePollInterval is how often to check whether the container engine has finished creating a
// node.
const enginePollInterval = 100 * time.Millisecond

// isGone reports whether err means that the container does not exist.
func isGone(err error) bool {
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "no such object") || strings.Contains(text, "no such container")
}

// mentionsAny reports whether the message of err contains any of the phrases.
func mentionsAny(err error, phrases ...string) bool {
	return slices.ContainsFunc(phrases, func(phrase string) bool { return strings.Contains(err.Error(), phrase) })
}

// parseContainer parses the JSON output of `docker inspect` or its equivalent.
func parseContainer(raw string) ([]container, error) {
	var all []struct {
		ID     string `json:"Id"`
		Name   string
		State  struct{ Running bool }
		Config struct{ Labels map[string]string }
		Mounts []struct{ Source, Destination string }
	}
	if err := json.Unmarshal([]byte(raw), &all); err != nil {
		return nil, err
	}
	var out []container
	for _, c := range all {
		found := container{ID: c.ID, Name: strings.TrimPrefix(c.Name, "/"), Cluster: c.Config.Labels[clusterLabel],
			Running: c.State.Running}
		for _, m := range c.Mounts {
			if m.Destination == markMount {
				found.Mark = m.Source
			}
		}
		out = append(out, found)
	}
	return out, nil
}

// remove removes containers and their volumes. A missing container is not an error.
func (e engine) remove(ctx context.Context, nodes []container) error {
	if len(nodes) == 0 {
		return nil
	}
	args := []string{"rm", "--force", "--volumes"}
	var names []string
	for _, n := range nodes {
		args = append(args, n.ID)
		names = append(names, cmp.Or(n.Name, n.ID))
	}
	if _, err := e.run(ctx, args...); err != nil {
		return fmt.Errorf("cannot remove %s: %w", strings.Join(names, ", "), err)
	}
	return nil
}
