package toolchain

import "strings"

// BuildPhase is the current step of a build.
type BuildPhase string

// Build phases, in their usual order. A cached component reports only PhaseReady.
const (
	PhaseWait            BuildPhase = "waiting"     // another process is building the same version
	PhaseResolve         BuildPhase = "resolving"   // finding the versions of all modules
	PhaseDownload        BuildPhase = "downloading" // Done counts modules; Total is unknown
	PhaseCompile         BuildPhase = "compiling"   // Done of Total packages
	PhaseLink            BuildPhase = "linking"
	PhaseUnpack          BuildPhase = "unpacking"  // packages of a root file system
	PhaseAssemble        BuildPhase = "assembling" // an image
	PhaseTrustOnFirstUse BuildPhase = "trusted"    // a download had no known digest; Item has its URL and digest
	PhaseRetry           BuildPhase = "retrying"   // a download failed; Item has the error and the wait
	PhaseFallback        BuildPhase = "passed"     // a source failed and the next is tried; Item has the reason
	PhaseReady           BuildPhase = "ready"      // Item names the source, unless it was cached
)

// BuildEvent reports the progress of a build.
type BuildEvent struct {
	Component      string
	Version        string
	Phase          BuildPhase
	CompletedItems int    // items completed in this phase; never above the total, unless the total is unknown
	TotalItems     int    // 0 means unknown
	CurrentItem    string // the package, module or URL just started, if any
}

// ProgressListener receives build events. One Build sends them sequentially, but concurrent builds call
// Update concurrently. Update must return quickly, because it blocks the go command.
type ProgressListener interface{ Update(BuildEvent) }

// progressReporter converts the go command's output into the events of one build.
type progressReporter struct {
	to    ProgressListener
	event BuildEvent // template with Component and Version set

	downloads int
	todo      map[string]bool // true for packages that still need compiling
	total     int
	begun     int
	mains     map[string]bool // main packages not yet started
}

func newProgressReporter(to ProgressListener, component, version string) *progressReporter {
	return &progressReporter{to: to, event: BuildEvent{Component: component, Version: version}}
}

func (m *progressReporter) phase(p BuildPhase) { m.send(p, 0, 0, "") }

func (m *progressReporter) message(p BuildPhase, text string) { m.send(p, 0, 0, text) }

func (m *progressReporter) send(p BuildPhase, done, total int, item string) {
	if m.to == nil {
		return
	}
	e := m.event
	e.Phase, e.CompletedItems, e.TotalItems, e.CurrentItem = p, done, total, item
	m.to.Update(e)
}

// download reports progress and returns true if line is a "go: downloading" message.
func (m *progressReporter) download(line string) bool {
	item, ok := strings.CutPrefix(line, "go: downloading ")
	if ok {
		m.downloads++
		m.send(PhaseDownload, m.downloads, 0, item)
	}
	return ok
}

// expect starts counting compiled packages. packages maps each import path to whether it needs
// compiling, and mains lists the main packages. Up-to-date packages are kept too, because the list
// can be wrong: another build may change the build cache, and a package with a stale import may not
// need recompiling.
func (m *progressReporter) expect(packages map[string]bool, mains []string) {
	m.todo, m.total, m.begun, m.mains = packages, 0, 0, map[string]bool{}
	for _, stale := range packages {
		if stale {
			m.total++
		}
	}
	for _, p := range mains {
		if packages[p] {
			m.mains[p] = true
		}
	}
	if m.total == 0 {
		m.phase(PhaseLink)
		return
	}
	m.send(PhaseCompile, 0, m.total, "")
}

// compile reports progress and returns true if line is an import path printed by go build -v. A
// package counts as done when it starts, so the count is slightly ahead. Linking is reported once
// all packages, or all main packages, have started.
func (m *progressReporter) compile(line string) bool {
	stale, known := m.todo[line]
	if !known || !stale {
		return known
	}
	m.todo[line] = false // count it once
	m.begun++
	m.send(PhaseCompile, m.begun, m.total, line)
	if m.mains[line] {
		delete(m.mains, line)
		if len(m.mains) == 0 {
			m.phase(PhaseLink)
		}
	} else if m.begun == m.total {
		m.phase(PhaseLink)
	}
	return true
}
