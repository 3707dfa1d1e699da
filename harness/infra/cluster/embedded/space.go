package embedded

import "fmt"

// minFree is the free disk space, in bytes, that a cluster needs. etcd allocates two 64 MB WAL
// segments at startup (etcd 3.6, server/storage/wal, SegmentSizeBytes and the file pipeline). The
// remainder is for data and logs.
const minFree = 256 << 20

// checkSpace returns an error if the disk that holds dir has less than minFree available.
func checkSpace(dir string, free func(string) (uint64, error)) error {
	n, err := free(dir)
	if err != nil {
		return fmt.Errorf("checking the free disk space of %s: %w", dir, err)
	}
	if n < minFree {
		return fmt.Errorf("only %d MiB are free on the disk of %s; a cluster needs %d MiB", n>>20, dir, minFree>>20)
	}
	return nil
}
