package xdsfleet

import (
	"fmt"
	"syscall"
)

// spareFiles reserves file descriptors for other uses, and for connections that are still closing
// when the next one opens.
const spareFiles = 100

// checkFileLimit returns an error if the open file limit is too low for the proxies. Go has already
// raised the soft limit to the hard limit (os/rlimit.go, go1.26).
func checkFileLimit(proxies int) error {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return fmt.Errorf("reading the open file limit: %w", err)
	}
	return checkFilesFit(proxies, uint64(limit.Cur))
}

func checkFilesFit(proxies int, limit uint64) error {
	if need := uint64(proxies + spareFiles); limit < need {
		return fmt.Errorf("%d proxies need %d open files, but the limit is %d; raise it with `ulimit -n %d`",
			proxies, need, limit, need)
	}
	return nil
}
