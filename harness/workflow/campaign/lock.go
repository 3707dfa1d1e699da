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

// LockedError reports that another process is running the campaign.
type LockedError struct {
	ID string
	// Holder identifies that process. It is zero until the process has written its identity.
	Holder process.Identity

	subcommand string
}

func (e *LockedError) Error() string {
	who := "another process"
	if !e.Holder.IsZero() {
		who = fmt.Sprintf("process %d", e.Holder.PID)
	}
	return fmt.Sprintf("%s %s is being run by %s: wait for it to finish, or interrupt it", nounFor(e.subcommand), e.ID, who)
}

// lockDir locks a campaign's directory until it is released or this process exits.
func (m *Manifest) lockDir(dir string) (*Campaign, error) {
	path := filepath.Join(dir, lockFile)
	lock, err := filelock.TryLock(path)
	if err != nil {
		return nil, err
	}
	if lock == nil {
		return nil, &LockedError{ID: filepath.Base(dir), Holder: holder(path), subcommand: m.Subcommand()}
	}
	self, err := process.CurrentIdentity()
	if errors.Is(err, process.ErrUnsupported) {
		self, err = process.Identity{PID: os.Getpid()}, nil
	}
	if err == nil {
		err = lock.WriteContent(self.String() + "\n")
	}
	if err != nil {
		lock.Release()
		return nil, fmt.Errorf("locking the %s: %w", m.Noun(), err)
	}
	return &Campaign{*m, lock}, nil
}

// Unlock unlocks the campaign, so that another process can resume it.
func (c *Campaign) Unlock() {
	_ = c.lock.WriteContent("") // The lock file must no longer name this process.
	c.lock.Release()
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
func RunningProcess(results, id string) (process.Identity, bool) {
	by := holder(filepath.Join(results, campaignsDir, id, lockFile))
	return by, by.Alive()
}
