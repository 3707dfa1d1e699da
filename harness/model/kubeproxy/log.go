package kubeproxy

import (
	"strings"
	"time"
)

// RequiredLogVerbosity is the kube-proxy log level that ParseLogLine needs.
const RequiredLogVerbosity = 4

// LogEntry is a parsed line of kube-proxy's log.
type LogEntry struct {
	At   time.Duration
	Kind LogKind
	// SyncDuration is the duration of the sync. Only SyncDone entries set it.
	SyncDuration time.Duration
}

// LogKind is the type of a LogEntry.
type LogKind string

const (
	// SliceChanged means that an EndpointSlice of any Service changed.
	SliceChanged LogKind = "told"
	// WriteStarted means that kube-proxy is passing the rules to the kernel.
	WriteStarted LogKind = "writes"
	// SyncFailed means that the write failed and will be retried.
	SyncFailed LogKind = "fails"
	// SyncDone means that the sync ended, successfully or not.
	SyncDone LogKind = "done"
)

// logMessages maps log messages to their kinds. The comments give each message's verbosity
// (pkg/proxy/config/config.go:125, 142 and 161, and pkg/proxy/iptables/proxier.go:1373, 660 and
// 649, v1.37.2).
var logMessages = map[string]LogKind{
	"Calling handler.OnEndpointSliceAdd":    SliceChanged, // verbosity 4
	"Calling handler.OnEndpointSliceUpdate": SliceChanged, // verbosity 4
	"Calling handler.OnEndpointsDelete":     SliceChanged, // verbosity 4
	"Reloading service iptables data":       WriteStarted, // verbosity 2
	"Sync failed":                           SyncFailed,   // verbosity 0
	"SyncProxyRules complete":               SyncDone,     // verbosity 2
}

// ParseLogLine parses a kube-proxy log line from a node whose clock is UTC. The entry's time is relative
// to base, which must be within half a year because klog omits the year. ok is false for lines
// unrelated to IPv4 rules.
func ParseLogLine(line string, base time.Time) (entry LogEntry, ok bool) {
	head, text, found := strings.Cut(line, `] "`)
	if !found || strings.Contains(text, `ipFamily="IPv6"`) {
		return LogEntry{}, false
	}
	message, rest, _ := strings.Cut(text, `"`)
	if entry.Kind, ok = logMessages[message]; !ok {
		return LogEntry{}, false
	}
	const layout = "0102 15:04:05.000000" // klog's header, after the letter of the severity
	if len(head) < 1+len(layout) {
		return LogEntry{}, false
	}
	at, err := time.Parse(layout, head[1:1+len(layout)])
	if err != nil {
		return LogEntry{}, false
	}
	at = at.AddDate(base.UTC().Year(), 0, 0)
	switch half := 183 * 24 * time.Hour; {
	case at.Sub(base) > half:
		at = at.AddDate(-1, 0, 0)
	case base.Sub(at) > half:
		at = at.AddDate(1, 0, 0)
	}
	entry.At = at.Sub(base)
	if entry.Kind == SyncDone {
		_, took, _ := strings.Cut(rest, `elapsed="`)
		took, _, _ = strings.Cut(took, `"`)
		entry.SyncDuration, err = time.ParseDuration(took)
	}
	return entry, err == nil
}
