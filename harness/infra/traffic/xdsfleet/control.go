package xdsfleet

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
)

// controlLine is one JSON command on standard input. It sets the Ready istiod replicas or adds
// proxies.
type controlLine struct {
	// Ready are the replicas that new connections may choose, as NAME=HOST:PORT.
	Ready *[]string `json:"ready"`
	// Grow is the number of proxies to add, evenly over the duration Over.
	Grow int    `json:"grow"`
	Over string `json:"over"`
}

// command is a validated instruction from standard input: set the Ready istiod replicas, or add
// proxies.
type command struct {
	ready    []replica
	setReady bool
	grow     int
	over     time.Duration
}

// replica is a Ready istiod replica.
type replica struct{ name, addr string }

// parseCommand parses and validates one line of standard input.
func parseCommand(raw []byte) (command, error) {
	var o controlLine
	if err := traffic.UnmarshalStrict(raw, &o); err != nil {
		return command{}, err
	}
	if o.Ready != nil {
		if o.Grow != 0 || o.Over != "" {
			return command{}, fmt.Errorf("a command cannot have both ready and grow")
		}
		ready, err := parseReady(*o.Ready)
		return command{ready: ready, setReady: true}, err
	}
	if o.Grow < 1 || o.Grow > maxProxies {
		return command{}, fmt.Errorf("expected ready, or grow with 1 to %d proxies", maxProxies)
	}
	over, err := time.ParseDuration(cmp.Or(o.Over, "0"))
	if over < 0 {
		return command{}, fmt.Errorf("invalid ramp-up time %v for grow", over)
	}
	return command{grow: o.Grow, over: over}, err
}

func parseReady(list []string) ([]replica, error) {
	out := make([]replica, 0, len(list))
	names := map[string]bool{}
	for _, text := range list {
		name, addr, ok := strings.Cut(text, "=")
		if !ok || name == "" || !traffic.IsHostPort(addr) {
			return nil, fmt.Errorf("invalid ready replica %q, expected NAME=HOST:PORT", text)
		}
		if names[name] {
			return nil, fmt.Errorf("ready replica %q is listed twice", name)
		}
		names[name] = true
		out = append(out, replica{name, addr})
	}
	return out, nil
}

// readCommands passes each command to take until the input ends, a line is invalid, or take returns
// false. EOF is not an error.
func readCommands(from io.Reader, take func(command) bool) error {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		if len(bytes.TrimSpace(lines.Bytes())) == 0 {
			continue
		}
		c, err := parseCommand(lines.Bytes())
		if err != nil {
			return fmt.Errorf("invalid command %.120q on standard input: %w", lines.Text(), err)
		}
		if !take(c) {
			return nil
		}
	}
	if err := lines.Err(); err != nil {
		return fmt.Errorf("reading standard input: %w", err)
	}
	return nil
}
