//go:build !unix

package xdsfleet

// checkFileLimit always succeeds on platforms without RLIMIT_NOFILE.
func enoughFiles(int) error { return nil }
