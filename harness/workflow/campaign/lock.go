package campaign

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/filelock"
)

// campaignLock is a campaign's file lock. The file names the process that holds it.
type hold struct{ lock *filelock.Lock }

// LockedError reports that another process is running the campaign.
type HeldError struct {
	ID string
	// Holder identifies that process. It is zero until the process has written its identity.
	By process.Identity
}

func (e *HeldError) Error() string {
	who := "another process"
	if !e.By.IsZero() {
		who = fmt.Sprintf("process %d", e.By.PID)
	}
	return fmt.Sprintf("the campaign %s is being run by %s: wait for its end, or interrupt it", e.ID, who)
}

// lockDir locks a campaign's directory until it is released or this process exits.
func take(dir string) (*hold, error) {
	path := filepath.Join(dir, lockFile)
	lock, err := filelock.Try(path)
	if err != nil {
		return nil, err
	}
	if lock == nil {
		return nil, &HeldError{ID: filepath.Base(dir), By: holder(path)}
	}
	self, err := process.Self()
	if errors.Is(err, process.ErrUnsupported) {
		self, err = process.Identity{PID: os.Getpid()}, nil
	}
	if err == nil {
		err = lock.Note(self.String() + "\n")
	}
	if err != nil {
		lock.Release()
		return nil, fmt.Errorf("locking the campaign: %w", err)
	}
	return &hold{lock}, nil
}

func (h *hold) release() {
	_ = h.lock.Note("") // clear the holder's identity
	h.lock.Release()
}

// holder returns the process named in a lock file, or zero if there is none.
func holder(path string) process.Identity {
	raw, err := bounded.ReadFile(path, 4*bounded.KiB)
	if err != nil {
		return process.Identity{}
	}
	id, err := process.ParseIdentity(strings.TrimSpace(string(raw)))
	if err != nil {
		return process.Identity{}
	}
	return id
}

// RunningProcess returns the process that is running a campaign, if any. It takes no lock, so the
// result may be stale.
func RunBy(results, id string) (process.Identity, bool) {
	by := holder(filepath.Join(results, campaignsDir, id, lockFile))
	return by, by.Alive()
}
