// Package progress prints the progress of builds and campaigns, and error messages, to a terminal
// or a log.
package progress

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/term"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/harness/workflow/engine"
)

// PrintError prints a message with the prefix "reckon: ". It escapes control characters, because
// the text may quote files. It keeps newlines, because the text may quote logs.
func PrintError(w io.Writer, text string) { fmt.Fprintln(w, "reckon: "+escapeLines(text)) }

// escapeLines applies report.Sanitize to each line of text.
func escapeLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = report.Sanitize(lines[i])
	}
	return strings.Join(lines, "\n")
}

// A Printer prints progress as one line for each change, which suits a CI log. On a terminal it
// updates a build's counter in place.
type Printer struct {
	out      io.Writer
	terminal bool
	quiet    bool
	clock    clock.PassiveClock
	start    time.Time

	mu      sync.Mutex
	pending bool // the terminal's last line has no newline yet
	last    map[string]buildMark
	// bottom is a status line that stays below all other output on a terminal. It is empty if there is
	// none.
	bottom string
}

type buildMark struct {
	phase toolchain.BuildPhase
	at    time.Time
}

// buildLogInterval is how often a build's progress is printed to a log.
const buildLogInterval = 10 * time.Second

// NewPrinter returns a Printer that writes to out, or prints nothing if quiet is set.
func NewPrinter(out io.Writer, clock clock.PassiveClock, quiet bool) *Printer {
	f, ok := out.(*os.File)
	terminal := ok && term.IsTerminal(int(f.Fd()))
	return &Printer{out: out, terminal: terminal, quiet: quiet, clock: clock, start: clock.Now(), last: map[string]buildMark{}}
}

// Printf prints one line, prefixed with the elapsed time.
func (s *Printer) Printf(format string, args ...any) {
	if s.quiet {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.print("%s", escapeLines(fmt.Sprintf(format, args...)))
	s.showBottom()
}

func (s *Printer) endPending() {
	if s.pending {
		fmt.Fprint(s.out, "\r\x1b[K")
		s.pending = false
	}
}

// SetStatusLine keeps text as the last line of a terminal. An empty text removes the line. SetStatusLine does
// nothing for a log.
func (s *Printer) SetStatusLine(text string) {
	if s.quiet || !s.terminal {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bottom = text
	s.endPending()
	s.showBottom()
}

func (s *Printer) showBottom() {
	if s.bottom == "" {
		return
	}
	fmt.Fprint(s.out, text.Truncate(s.bottom, s.width())) // only the last row of a wrapped line could be erased
	s.pending = true
}

// width returns the terminal's width, or 80 if it is unknown.
func (s *Printer) width() int {
	if f, ok := s.out.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil && width > 0 {
			return width
		}
	}
	return 80
}

// PrintRunStep prints a step of a run.
func (s *Printer) PrintRunStep(p engine.Progress) { s.Printf("%s: %s", p.Cell, stepText(p.Text)) }

// stepExplanations explains the step names that are not self-explanatory. Recordings store the names,
// so scenarios cannot change them.
var stepExplanations = map[string]string{
	"settle":           "waiting for the last changes",
	"quiet":            "checking that nothing else changes",
	"calm":             "waiting for a steady state",
	"apply again":      "reapplying the unchanged manifests",
	"one replica more": "scaling up",
}

// stepText returns a step's name with its explanation, if it has one.
func stepText(name string) string {
	if explanation, ok := stepExplanations[name]; ok {
		return name + " (" + explanation + ")"
	}
	return name
}

// Update prints the progress of a component's build. It prints nothing for a component that is already
// in the cache.
func (s *Printer) Update(e toolchain.BuildEvent) {
	if s.quiet {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	name := e.Component + " " + e.Version
	switch e.Phase {
	case toolchain.PhaseTrustOnFirstUse:
		s.print("build %s: no checksum is pinned, so the first download is trusted: %s", name, e.CurrentItem)
	case toolchain.PhaseRetry:
		s.print("build %s: %s", name, e.CurrentItem)
	case toolchain.PhaseFallback:
		s.print("build %s: %s; trying the next source", name, e.CurrentItem)
	case toolchain.PhaseReady:
		if _, known := s.last[name]; known {
			s.print("build %s: ready, %s", name, e.CurrentItem)
		}
		delete(s.last, name)
	default:
		s.printBuildPhase(name, e)
	}
}

// printBuildPhase prints the phase of a running build. In a log, it repeats the same phase at most
// once per buildLogInterval.
func (s *Printer) printBuildPhase(name string, e toolchain.BuildEvent) {
	mark, known := s.last[name]
	now := s.clock.Now()
	if !s.terminal && known && mark.phase == e.Phase && now.Sub(mark.at) < buildLogInterval {
		return
	}
	s.last[name] = buildMark{e.Phase, now}
	text := fmt.Sprintf("build %s: %s", name, e.Phase)
	if e.TotalItems > 0 {
		text += fmt.Sprintf(" %d of %d packages", e.CompletedItems, e.TotalItems)
	}
	if s.terminal {
		fmt.Fprintf(s.out, "\r\x1b[K%6.1fs  %s", s.clock.Since(s.start).Seconds(), text)
		s.pending = true
		return
	}
	s.print("%s", text)
}

func (s *Printer) print(format string, args ...any) {
	s.endPending()
	fmt.Fprintf(s.out, "%6.1fs  %s\n", s.clock.Since(s.start).Seconds(), fmt.Sprintf(format, args...))
}
