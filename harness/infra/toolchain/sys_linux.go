package toolchain

import "syscall"

// childAttributes puts a child into its own process group and kills it when this process dies.
// With privateMounts, the child also gets its own mount namespace.
func childAttributes(privateMounts bool) *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	if privateMounts {
		attr.Unshareflags = syscall.CLONE_NEWNS
	}
	return attr
}
