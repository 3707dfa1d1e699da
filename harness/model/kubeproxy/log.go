package kubeproxy

import (
	"strings"
	"time"
)

// Verbosity is the kube-proxy log level that Parse needs.
const Verbosity = 4

// LogEntry is a parsed line of kube-proxy's log.
type Saying struct {
	At   time.Duration
	What Word
	// Took is the duration of the sync. Only SyncDone entries set it.
	Took time.Duration
}

// LogKind is the type of a LogEntry.
type Word string

const (
	// SliceChanged means that an EndpointSlice of any Service changed.
	Told Word = "told"
	// WriteStarted means that kube-proxy is passing the rules to the kernel.
	Writes Word = "writes"
	// SyncFailed means that the write failed and will be retried.
	Fails Word = "fails"
	// SyncDone means that the sync ended, successfully or not.
	Done Word = "done"
)

// logMessages maps log messages to their kinds. The comments give each message's verbosity
// (pkg/proxy/config/config.go:125, 142 and 161, and pkg/proxy/iptables/proxier.go:1373, 660 and
// 649, v1.37.2).
var words = map[string]Word{
	"Calling handler.OnEndpointSliceAdd":    Told,   // 4
	"Calling handler.OnEndpointSliceUpdate": Told,   // 4
	"Calling handler.OnEndpointsDelete":     Told,   // 4
	"Reloading service iptables data":       Writes, // 2
	"Sync failed":                           Fails,  // 0
	"SyncProxyRules complete":               Done,   // 2
}

// Parse parses a kube-proxy log line from a node whose clock is UTC. The entry's time is relative
// to base, which must be within half a year because klog omits the year. ok is false for lines
// unrelated to IPv4 rules.
func Parse(line string, base time.Time) (said Saying, ok bool) {
	head, text, found := strings.Cut(line, `] "`)
	if !found || strings.Contains(text, `ipFamily="IPv6"`) {
		return Saying{}, false
	}
	message, rest, _ := strings.Cut(text, `"`)
	if said.What, ok = words[message]; !ok {
		return Saying{}, false
	}
	const layout = "0102 15:04:05.000000" // klog's header, after the letter of the severity
	if len(head) < 1+len(layout) {
		return Saying{}, false
	}
	at, err := time.Parse(layout, head[1:1+len(layout)])
	if err != nil {
		return Saying{}, false
	}
	at = at.AddDate(base.UTC().Year(), 0, 0)
	switch half := 183 * 24 * time.Hour; {
	case at.Sub(base) > half:
		at = at.AddDate(-1, 0, 0)
	case base.Sub(at) > half:
		at = at.AddDate(1, 0, 0)
	}
	said.At = at.Sub(base)
	if said.What == Done {
		_, took, _ := strings.Cut(rest, `elapsed="`)
		took, _, _ = strings.Cut(took, `"`)
		said.Took, err = time.ParseDuration(took)
	}
	return said, err == nil
}
