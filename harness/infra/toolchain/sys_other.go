//go:build !linux

package toolchain

import "syscall"

// childAttributes puts a child into its own process group. Its callers build node images, which
// only works on Linux.
func childAttributes(bool) *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
