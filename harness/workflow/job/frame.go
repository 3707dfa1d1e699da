package job

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
)

// A Frame is one line of a pod's log: a run begins, or it has a result.
type Frame struct {
	// Number counts a pod's frames from 1, so that a missing one shows.
	Number     int    `json:"number"`
	Cell       string `json:"cell,omitempty"`
	Repetition int    `json:"repetition,omitempty"`
	// Recording is the run's file, and Error why there is none.
	Recording []byte `json:"recording,omitempty"`
	Error     string `json:"error,omitempty"`
	// Last: the pod has no more to tell.
	Last bool `json:"last,omitempty"`
}

// Begins says that the frame has no result yet.
func (f Frame) Begins() bool { return f.Recording == nil && f.Error == "" }

// mark begins the line of a frame. The SHA-256 of its JSON follows, and then that.
const mark = "reckon/frame/v1 "

// A Writer writes frames to a log, from any goroutine.
type Writer struct {
	Log io.Writer

	mu      sync.Mutex
	written int
}

// Write numbers a frame and writes it.
func (w *Writer) Write(f Frame) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written++
	f.Number = w.written
	raw, err := json.Marshal(f)
	if err == nil {
		_, err = fmt.Fprintf(w.Log, "%s%x %s\n", mark, sha256.Sum256(raw), raw)
	}
	return err
}

// A reader finds the frames in one pod's log, of which it may see parts more than once.
type reader struct {
	seen    map[int]bool
	highest int
	whole   bool
	// said is the last line that is no frame: why a pod gave up.
	said string
}

// read returns the frame of a line, if it is an intact and new one about a run.
func (r *reader) read(line string) (f Frame, ok bool) {
	rest, marked := strings.CutPrefix(line, mark)
	if !marked {
		if why, ours := strings.CutPrefix(line, "reckon: "); ours {
			r.said = why
		}
		return f, false
	}
	sum, raw, _ := strings.Cut(rest, " ")
	if sum != fmt.Sprintf("%x", sha256.Sum256([]byte(raw))) || json.Unmarshal([]byte(raw), &f) != nil || r.seen[f.Number] {
		return f, false
	}
	if r.seen == nil {
		r.seen = map[int]bool{}
	}
	r.seen[f.Number], r.highest, r.whole = true, max(r.highest, f.Number), r.whole || f.Last
	return f, !f.Last
}

// damage says what is wrong with the log of a pod that came to its end; "" if nothing is.
func (r *reader) damage() string {
	switch lost := r.highest - len(r.seen); {
	case r.highest == 0:
		return "is gone"
	case !r.seen[1]:
		return "has lost its beginning, as logs do that are rotated"
	case lost > 0:
		return fmt.Sprintf("has lost or damaged %d of its %d lines", lost, r.highest)
	case !r.whole:
		return fmt.Sprintf("is cut after line %d", r.highest)
	}
	return ""
}
