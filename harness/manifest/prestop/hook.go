package prestop

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// sleepCommand matches a sleep in a shell command.
var sleepCommand = regexp.MustCompile(`\bsleep +([\d.]+)([smh]?)\b`)

func preStopOf(c corev1.Container) corev1.LifecycleHandler {
	return ptr.Deref(ptr.Deref(c.Lifecycle, corev1.Lifecycle{}).PreStop, corev1.LifecycleHandler{})
}

// Sleep returns for how long a container's preStop hook sleeps.
func Sleep(c corev1.Container) (total time.Duration) {
	hook := preStopOf(c)
	if hook.Sleep != nil {
		return time.Duration(hook.Sleep.Seconds) * time.Second
	}
	for _, m := range sleepCommand.FindAllStringSubmatch(strings.Join(ptr.Deref(hook.Exec, corev1.ExecAction{}).Command, " "), -1) {
		d, _ := time.ParseDuration(m[1] + cmp.Or(m[2], "s"))
		total += d
	}
	return total
}

// OnlySleeps reports whether a container has no preStop hook, or one that does nothing but sleep and print.
func OnlySleeps(c corev1.Container) bool {
	hook := preStopOf(c)
	if hook.Exec == nil {
		return hook.HTTPGet == nil
	}
	command := hook.Exec.Command
	if len(command) > 2 && strings.HasSuffix(command[0], "sh") && strings.HasPrefix(command[1], "-") {
		command = command[2:]
	}
	script := strings.ReplaceAll(strings.Join(command, " "), ">&", ">")
	for statement := range strings.FieldsFuncSeq(script, func(r rune) bool { return strings.ContainsRune(";&|\n", r) }) {
		if words := strings.Fields(statement); len(words) > 0 &&
			!slices.Contains([]string{"sleep", "echo", "true", "exit", "set"}, path.Base(words[0])) {
			return false
		}
	}
	return true
}
