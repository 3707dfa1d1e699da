package process

import (
	"testing"

	"golang.org/x/sys/unix"
)

func TestHighPriorityChildHasOwnSession(t *testing.T) {
	for _, urgent := range []bool{false, true} {
		spec := roleSpec(t, "sleep")
		spec.HighPriority = urgent
		pid := mustStart(t, newTestSupervisor(t, Options{}), spec).identity.PID
		session, err := unix.Getsid(pid)
		if err != nil {
			t.Fatal(err)
		}
		// In both cases the child leads its process group, which is used to kill it.
		if group, err := unix.Getpgid(pid); err != nil || group != pid || (session == pid) != urgent {
			t.Errorf("urgent %t: process %d is in group %d of session %d, %v", urgent, pid, group, session, err)
		}
	}
}
