package atomicfile

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"syscall"
)

// A Replacement is a new content for an existing file.
type Replacement struct {
	// Path is absolute and has no symbolic links.
	Path     string
	Old, New []byte
}

// ReplaceAll replaces all files or none, and keeps their modes. It replaces none if ctx has ended, or
// if a file is read-only or no longer has its old content.
func ReplaceAll(ctx context.Context, files []Replacement) error {
	// The old contents are staged too, so that restoring them needs no free space.
	var staged, backups []string
	defer func() {
		for _, temp := range append(staged, backups...) {
			_ = os.Remove(temp) // it is gone if it was renamed
		}
	}()
	for _, f := range files {
		temp, err := stage(f.Path, f.New)
		backup, backupErr := stage(f.Path, f.Old)
		staged, backups = append(staged, temp), append(backups, backup)
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		} else if backupErr != nil {
			return fmt.Errorf("%s: %w", f.Path, backupErr)
		}
	}
	for _, f := range files {
		now, err := os.ReadFile(f.Path)
		if real, _ := filepath.EvalSymlinks(f.Path); err != nil || real != f.Path || !bytes.Equal(now, f.Old) {
			return fmt.Errorf("%s: another program changed the file", f.Path)
		}
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	for i, f := range files {
		if err := os.Rename(staged[i], f.Path); err != nil {
			for done := range i {
				err = errors.Join(err, os.Rename(backups[done], files[done].Path))
			}
			return err
		}
	}
	return nil
}

// stagingMark tells the temporary files of ReplaceAll from those of other programs.
const stagingMark = "reckon-staged-"

var stagedName = regexp.MustCompile(`^\..+\.` + stagingMark + `\d+$`)

// Claim removes the temporary files that a killed ReplaceAll has left below a directory. Until release is
// called, it leaves those of this process to it: a Claim of another process then removes nothing.
func Claim(root string) (release func()) {
	dir, err := os.Open(root)
	if err != nil {
		return func() {}
	}
	// The lock ends with its process. A file system without locks gives another error.
	if err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); !errors.Is(err, syscall.EWOULDBLOCK) {
		_ = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && entry.Name() == ".git" && entry.IsDir() {
				return fs.SkipDir
			} else if err == nil && entry.Type().IsRegular() && stagedName.MatchString(entry.Name()) {
				_ = os.Remove(path) // a file that stays does not keep a fix from being written
			}
			return nil
		})
	}
	_ = syscall.Flock(int(dir.Fd()), syscall.LOCK_SH) // it waits while another process removes files
	return func() { _ = dir.Close() }
}

// stage writes a temporary file that has the mode of the file at path, and if possible its owner.
func stage(path string, text []byte) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	// Renaming would replace a read-only file. The mode is checked too, because root may write any file.
	const writeAccess = 2
	if info.Mode()&0o222 == 0 || syscall.Access(path, writeAccess) != nil {
		return "", errors.New("the file is read-only")
	}
	temp, err := writeBeside(path, stagingMark, text, info.Mode())
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && err == nil {
		_ = os.Chown(temp, int(owner.Uid), int(owner.Gid)) // only root may give a file away
	}
	return temp, err
}
