package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/results"
)

// These are the names of the files and subdirectories in a run's directory.
const (
	RecordingFile = "recording.jsonl.zst"
	PlanFile      = "plan.json"
	VerdictFile   = "verdict.json"
	HTMLFile      = "report.html"
	JUnitFile     = "junit.xml"
	LogDir        = "logs"
	latestLink    = "latest"
)

// These size limits protect against damaged or oversized result files.
const (
	// MaxJSONSize is the size limit for reading plan.json, verdict.json and campaign.json.
	MaxJSONSize = 256 * bounded.MiB
	// MaxFileSize is the size limit for a compressed recording and for each log file.
	MaxFileSize = bounded.GiB
)

// DirTimestampFormat is the UTC timestamp prefix of directory names, which makes them sort by time.
const DirTimestampFormat = "20060102T150405Z"

// RunDir is the directory of one run.
type RunDir string

// FilePath returns the path of a file in the directory.
func (d RunDir) FilePath(name string) string { return filepath.Join(string(d), name) }

// openRecording opens the run's recording. If it is missing, it falls back to the baselines that
// are embedded in the binary.
func (d RunDir) openRecording() (fs.File, error) {
	f, err := bounded.Open(d.FilePath(RecordingFile), MaxFileSize)
	if err == nil {
		return f, nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		if embedded, err := results.OpenEmbedded(d.FilePath(RecordingFile)); err == nil {
			return embedded, nil
		}
	}
	return nil, fmt.Errorf("no recording in %s: %w", d, err)
}

// RunsDir is the subdirectory of the results directory that holds run directories.
const RunsDir = "runs"

// RunPlan is the content of plan.json: a run's cell and repetition number.
type RunPlan struct {
	// CampaignID is the ID of the run's campaign, if any.
	CampaignID string `json:"campaign,omitempty"`
	Repetition int    `json:"repetition"`
	plan.Cell
}

// NewRunDir creates results/runs/<utc>-<drill>-<cell>-<n>, with a suffix if that name exists. It
// writes plan.json immediately, so that a crashed run can still be identified.
func NewRunDir(results string, p RunPlan, now time.Time) (RunDir, error) {
	runs, err := MakeResultsSubdir(results, RunsDir)
	if err != nil {
		return "", fmt.Errorf("creating the results directory: %w", err)
	}
	path, err := MkdirUnique(runs, fmt.Sprintf("%s-%s-%d", now.UTC().Format(DirTimestampFormat), slug(p.Cell), p.Repetition))
	if err != nil {
		return "", fmt.Errorf("creating the run directory: %w", err)
	}
	dir := RunDir(path)
	p.Checkpoints = nil
	if err := atomicfile.WriteJSON(dir.FilePath(PlanFile), p); err != nil {
		return dir, fmt.Errorf("writing the run's plan: %w", err)
	}
	return dir, os.MkdirAll(dir.FilePath(LogDir), 0o755)
}

// MakeResultsSubdir creates the directory name in results and returns its path. If it has to create results
// too, it makes Git ignore that directory. An existing one may hold files that the user commits.
func MakeResultsSubdir(results, name string) (string, error) {
	_, missing := os.Lstat(results)
	path := filepath.Join(results, name)
	if err := os.MkdirAll(path, 0o755); err != nil || missing == nil || results == "" {
		return path, err
	}
	return path, os.WriteFile(filepath.Join(results, ".gitignore"), []byte("# Created by reckon.\n*\n"), 0o644)
}

// MkdirUnique creates the directory name in parent and returns its path. If the name is taken, it
// appends .2, .3 and so on.
func MkdirUnique(parent, name string) (string, error) {
	path := filepath.Join(parent, name)
	for n := 2; ; n++ {
		if err := os.Mkdir(path, 0o755); !errors.Is(err, fs.ErrExist) {
			return path, err
		}
		path = filepath.Join(parent, fmt.Sprintf("%s.%d", name, n))
	}
}

// slug returns the drill and cell part of a run directory's name.
func slug(c plan.Cell) string {
	const longest = 120
	s := c.Slug()
	if !strings.HasPrefix(s, c.Drill) {
		s = plan.Cell{Name: c.Drill}.Slug() + "-" + s // Slug removes any path separators from the drill's name.
	}
	return strings.TrimRight(s[:min(len(s), longest)], "-.")
}

// CopyRun makes a run directory with the recording and the logs of a run from another machine. The
// caller writes the reports. After an error, nothing is left of the directory.
func CopyRun(ctx context.Context, from RunDir, results string, p RunPlan, now time.Time) (RunDir, error) {
	dir, err := NewRunDir(results, p, now)
	if err == nil {
		err = copyFile(ctx, from.FilePath(RecordingFile), dir.FilePath(RecordingFile))
	}
	if err == nil {
		err = copyLogs(ctx, from.FilePath(LogDir), dir.FilePath(LogDir))
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("copying the run %s: %w", from, err), os.RemoveAll(string(dir)))
	}
	return dir, nil
}

// copyLogs copies the regular files below from, if it exists. It skips symbolic links, which could
// pull unrelated files into the results, and files above the size limit.
func copyLogs(ctx context.Context, from, to string) error {
	applicationLogs := filepath.Join(filepath.Dir(from), judge.ApplicationLogDir)
	return filepath.WalkDir(from, func(path string, entry fs.DirEntry, err error) error {
		target := filepath.Join(to, strings.TrimPrefix(path, from))
		switch {
		case err != nil:
		case entry.IsDir() && path == applicationLogs: // it may hold credentials
			return filepath.SkipDir
		case entry.IsDir():
			err = os.MkdirAll(target, 0o755)
		case entry.Type().IsRegular() && path != from:
			err = copyFile(ctx, path, target)
		}
		if errors.Is(err, bounded.ErrTooLarge) || path == from && errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		return err
	})
}

// copyFile copies a file in chunks, so that it stops promptly when ctx ends.
func copyFile(ctx context.Context, from, to string) error {
	in, err := bounded.Open(from, MaxFileSize)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.Create(to)
	if err != nil {
		return err
	}
	for err == nil {
		if err = ctx.Err(); err == nil {
			_, err = io.CopyN(out, in, int64(16*bounded.MiB))
		}
	}
	if errors.Is(err, io.EOF) {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}

// UpdateLatestSymlink points the symlink results/runs/latest to the directory. It replaces the link
// atomically, so a concurrent run never finds it missing.
func (d RunDir) UpdateLatestSymlink() error {
	runs := filepath.Dir(string(d))
	temp := filepath.Join(runs, fmt.Sprintf(".latest-%d-%s", os.Getpid(), filepath.Base(string(d))))
	if err := os.Symlink(filepath.Base(string(d)), temp); err != nil {
		return fmt.Errorf("linking the latest run: %w", err)
	}
	if err := os.Rename(temp, filepath.Join(runs, latestLink)); err != nil {
		_ = os.Remove(temp)
		return fmt.Errorf("linking the latest run: %w", err)
	}
	return nil
}

// ReadHeader reads only the header of a run directory's recording.
func ReadHeader(dir RunDir) (recording.Header, error) {
	f, err := dir.openRecording()
	if err != nil {
		return recording.Header{}, err
	}
	defer f.Close()
	h, err := recording.ReadHeader(f)
	if err != nil {
		return h, fmt.Errorf("%s: %w", dir.FilePath(RecordingFile), err)
	}
	return h, nil
}

// ReadCheckpoints returns the state before each step of a repeatable run.
func (d RunDir) ReadCheckpoints() ([]recording.Checkpoint, error) {
	f, err := os.Open(d.FilePath(RecordingFile))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return states.ReadCheckpoints(f)
}
