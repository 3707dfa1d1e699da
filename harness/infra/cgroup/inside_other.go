//go:build !linux

package cgroup

import (
	"os"
	"syscall"
)

// makeInside does nothing: only Linux has cgroups.
func makeInside(*syscall.SysProcAttr, *os.File) {}
