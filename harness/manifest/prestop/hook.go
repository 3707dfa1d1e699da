package prestop

import (
	"cmp"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/util/redact"
)

// A Hook describes what a container's preStop hook does. The zero value stands for no hook.
type Hook struct {
	// Delay is for how long the hook sleeps before it does anything else, and Sleep for how long in total.
	Delay, Sleep time.Duration
	// Then is what the hook does after Delay.
	Then Action
	// Fault is a clause that explains the actions Fails and StopsServer.
	Fault string
	// Script is the shell script that an exec hook runs or, if it fails, is meant to run.
	Script string
}

// An Action is what a hook does apart from sleeping and printing.
type Action int

const (
	// Ends is for a hook that does nothing else, so that SIGTERM follows.
	Ends Action = iota
	// Fails is for a hook that cannot start. The kubelet then sends SIGTERM at once.
	Fails
	// StopsServer is for a command that makes the server stop listening.
	StopsServer
	// Unknown is for anything else, which may take any time.
	Unknown
)

// OnlySleeps reports whether the hook has no effect other than a delay, which may be 0.
func (h Hook) OnlySleeps() bool { return h.Then == Ends || h.Then == Fails }

var (
	// scriptFlag matches the option after which a shell expects its script.
	scriptFlag = regexp.MustCompile(`^-[a-z]*c[a-z]*$`)
	// statement matches a command of a script, and the operator that follows it.
	statement = regexp.MustCompile(`([^;&|\n]*)(&&|\|\||[;&|\n]|$)`)
	// redirection matches a redirection of output, such as "2>&1".
	redirection = regexp.MustCompile(`(\s[12&])?>>?\s*&?[^\s;&|]+`)
	// stopCommand matches the commands with which NGINX and Apache close their listening sockets.
	stopCommand = regexp.MustCompile(`^((nginx|openresty) .*-s (quit|stop)|(apache2?ctl|httpd) (-k )?(graceful-)?stop)\b`)
)

// HookOf reads a container's preStop hook. The kubelet runs the command without a shell
// (pkg/kubelet/lifecycle/handlers.go:81, v1.37.2).
func HookOf(c corev1.Container) Hook {
	handler := ptr.Deref(ptr.Deref(c.Lifecycle, corev1.Lifecycle{}).PreStop, corev1.LifecycleHandler{})
	switch {
	case handler.Sleep != nil:
		d := time.Duration(handler.Sleep.Seconds) * time.Second
		return Hook{Delay: d, Sleep: d}
	case handler.HTTPGet != nil:
		return Hook{Then: Unknown}
	case handler.Exec == nil || len(handler.Exec.Command) == 0:
		return Hook{}
	}
	command := handler.Exec.Command
	if strings.Contains(strings.TrimSpace(command[0]), " ") {
		fault := fmt.Sprintf("no program is named %q", redact.Command(command[0]))
		return Hook{Then: Fails, Fault: fault, Script: strings.Join(command, " ")}
	}
	flag := slices.IndexFunc(command, scriptFlag.MatchString)
	isShell := func(word string) bool {
		return slices.Contains([]string{"sh", "bash", "ash", "dash", "zsh"}, path.Base(word))
	}
	if flag < 0 || flag == len(command)-1 || !slices.ContainsFunc(command[:flag], isShell) {
		h := Hook{Script: strings.Join(command, " ")}
		h.run(command)
		return h
	}
	script := command[flag+1:] // the words after the first are only the script's parameters
	if path.Base(script[0]) == "sleep" && !strings.Contains(script[0], " ") {
		return Hook{Then: Fails, Fault: `the shell runs "sleep" without an argument`, Script: strings.Join(script, " ")}
	}
	return ReadScript(script[0])
}

// ReadScript returns the hook that runs a shell script.
func ReadScript(script string) Hook {
	h, previous := Hook{Script: script}, ""
	for _, m := range statement.FindAllStringSubmatch(redirection.ReplaceAllString(script, ""), -1) {
		switch words := strings.Fields(m[1]); {
		case len(words) == 0:
			continue
		case previous == "||": // it runs only after a failure
		case m[2] == "&":
			h.Then = cmp.Or(h.Then, Unknown)
		default:
			h.run(words)
		}
		previous = m[2]
	}
	return h
}

// run adds the effect of one command.
func (h *Hook) run(words []string) {
	program := path.Base(words[0])
	d, isDuration := sleepTime(words[1:])
	switch {
	case len(words) > 1 && slices.Contains([]string{"exec", "env", "busybox"}, program):
		h.run(words[1:])
	case program == "sleep" && isDuration:
		h.Sleep += d
		if h.Then == Ends {
			h.Delay += d
		}
	case h.Then != Ends, strings.HasPrefix(words[0], "#"), slices.Contains([]string{"echo", "true", "exit", "set"}, program):
	case stopCommand.MatchString(program + " " + strings.Join(words[1:], " ")):
		h.Then, h.Fault = StopsServer, fmt.Sprintf("%q stops the server", redact.Command(strings.Join(words, " ")))
	default:
		h.Then = Unknown
	}
}

// sleepTime returns the duration in the arguments of sleep, and false if they are not one literal duration.
func sleepTime(args []string) (time.Duration, bool) {
	if len(args) == 0 || len(args) > 1 && !strings.HasPrefix(args[1], "#") {
		return 0, false
	}
	text := strings.Trim(args[0], `"'`)
	if !strings.ContainsAny(text, "smh") {
		text += "s"
	}
	d, err := time.ParseDuration(text)
	return d, err == nil && d >= 0
}
