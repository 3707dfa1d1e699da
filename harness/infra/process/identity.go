package process

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Identity identifies a process uniquely, even after its PID is reused. StartTicks counts clock ticks
// since boot (proc_pid_stat(5), field 22), so the boot ID is included.
type Identity struct {
	PID        int    `json:"pid"`
	StartTicks uint64 `json:"start"`
	BootID     string `json:"boot"`
}

// IsZero reports whether i identifies no process.
func (i Identity) IsZero() bool { return i.PID == 0 }

// String formats the identity as "pid:start:boot".
func (i Identity) String() string {
	return fmt.Sprintf("%d:%d:%s", i.PID, i.StartTicks, i.BootID)
}

// ParseIdentity parses the format that String returns.
func ParseIdentity(s string) (Identity, error) {
	parts := strings.SplitN(s, ":", 3)
	if len(parts) != 3 {
		return Identity{}, fmt.Errorf("invalid process identity %q, expected pid:start:boot", s)
	}
	pid, err := strconv.Atoi(parts[0])
	start, startErr := strconv.ParseUint(parts[1], 10, 64)
	if err := cmp.Or(err, startErr); err != nil {
		return Identity{}, fmt.Errorf("process identity %q: %w", s, err)
	}
	return Identity{PID: pid, StartTicks: start, BootID: parts[2]}, nil
}
