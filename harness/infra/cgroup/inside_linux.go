package cgroup

import (
	"os"
	"syscall"
)

// makeInside makes the child start in the cgroup v2 directory dir (clone3(2), CLONE_INTO_CGROUP).
func makeInside(attributes *syscall.SysProcAttr, dir *os.File) {
	attributes.UseCgroupFD, attributes.CgroupFD = true, int(dir.Fd())
}
