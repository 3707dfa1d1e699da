package kind

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/recording"
)

// hookFailed starts the kubelet's log entry on a failed hook. Its Event has no reason
// (pkg/kubelet/kuberuntime/kuberuntime_container.go:749, v1.34.1).
const hookFailed = `] "PreStop hook failed" `

var (
	hookEntry      = regexp.MustCompile(`(?s)^(.*?) pod="([^/"]+)/[^"]*" podUID="([^"]+)" containerName="([^"]+)"`)
	missingProgram = regexp.MustCompile(`process: exec: \\?"([^\s"\\]+)\\?": (stat .*no such file|executable file not found)`)
	hookExitCode   = regexp.MustCompile(`' exited with (\d+): `)
)

// HookFailures implements cluster.ApplicationHost.
func (c *Cluster) HookFailures(ctx context.Context, namespace string) (out []recording.HookFailure, err error) {
	for _, node := range c.members {
		var log strings.Builder
		if err := node.CommandContext(ctx, "journalctl", "--unit=kubelet", "--output=cat").SetStdout(&log).Run(); err != nil {
			return nil, err
		}
		out = append(out, parseHookFailures(log.String(), namespace)...)
	}
	return out, nil
}

// parseHookFailures keeps nothing of a hook's arguments and output, which may hold credentials.
func parseHookFailures(log, namespace string) (out []recording.HookFailure) {
	for _, entry := range strings.Split(log, hookFailed)[1:] {
		fields := hookEntry.FindStringSubmatch(entry)
		if fields == nil || fields[2] != namespace {
			continue
		}
		failure := recording.HookFailure{PodUID: fields[3], Container: fields[4]}
		if m := hookExitCode.FindStringSubmatch(fields[1]); m != nil {
			failure.ExitCode, _ = strconv.Atoi(m[1]) // the runtime reports 0 to 255
		} else if m := missingProgram.FindStringSubmatch(fields[1]); m != nil {
			failure.MissingProgram = m[1]
		}
		out = append(out, failure)
	}
	return out
}
