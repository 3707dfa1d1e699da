package job

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
)

// Frame is one line of a worker pod's log. It announces the start or the result of a run.
type Frame struct {
	// SequenceNumber counts a pod's frames from 1, so that a missing frame can be detected.
	SequenceNumber int    `json:"number"`
	Cell           string `json:"cell,omitempty"`
	Repetition     int    `json:"repetition,omitempty"`
	// Recording holds the run's recording file. Error explains why there is none.
	Recording []byte `json:"recording,omitempty"`
	Error     string `json:"error,omitempty"`
	// IsLast marks the pod's final frame.
	IsLast bool `json:"last,omitempty"`
}

// IsStart reports whether the frame announces the start of a run rather than a result.
func (f Frame) IsStart() bool { return f.Recording == nil && f.Error == "" }

// framePrefix starts a frame's line. It is followed by the SHA-256 of the JSON, and then the JSON.
const framePrefix = "reckon/frame/v1 "

// FrameWriter writes frames to a log. It is safe for concurrent use.
type FrameWriter struct {
	Log io.Writer

	mu      sync.Mutex
	written int
}

// Write numbers a frame and writes it.
func (w *FrameWriter) Write(f Frame) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written++
	f.SequenceNumber = w.written
	raw, err := json.Marshal(f)
	if err == nil {
		_, err = fmt.Fprintf(w.Log, "%s%x %s\n", framePrefix, sha256.Sum256(raw), raw)
	}
	return err
}

// reader extracts the frames from one pod's log and ignores repeated lines.
type reader struct {
	seen     map[int]bool
	highest  int
	complete bool
	// lastError is the last error message in the log, which explains why the pod failed.
	lastError string
}

// read parses a log line. ok is true for a new, intact frame that describes a run.
func (r *reader) read(line string) (f Frame, ok bool) {
	rest, marked := strings.CutPrefix(line, framePrefix)
	if !marked {
		if why, ours := strings.CutPrefix(line, "reckon: "); ours {
			r.lastError = why
		}
		return f, false
	}
	sum, raw, _ := strings.Cut(rest, " ")
	if sum != fmt.Sprintf("%x", sha256.Sum256([]byte(raw))) || json.Unmarshal([]byte(raw), &f) != nil || r.seen[f.SequenceNumber] {
		return f, false
	}
	if r.seen == nil {
		r.seen = map[int]bool{}
	}
	r.seen[f.SequenceNumber], r.highest, r.complete = true, max(r.highest, f.SequenceNumber), r.complete || f.IsLast
	return f, !f.IsLast
}

// damage describes what is missing from a finished pod's log. It returns "" if the log is complete.
func (r *reader) damage() string {
	switch lost := r.highest - len(r.seen); {
	case r.highest == 0:
		return "is empty or unavailable"
	case !r.seen[1]:
		return "is missing its first lines, probably because of log rotation"
	case lost > 0:
		return fmt.Sprintf("has %d missing or damaged lines out of %d", lost, r.highest)
	case !r.complete:
		return fmt.Sprintf("is truncated after line %d", r.highest)
	}
	return ""
}
