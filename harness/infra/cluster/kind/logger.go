package kind

import (
	"fmt"
	"strings"

	"sigs.k8s.io/kind/pkg/log"
)

// logger implements kind's log.Logger. It reports kind's phases as progress and discards warnings
// and errors, because kind also returns any failure as an error.
type logger struct{ progress func(string) }

func (*logger) Warn(string)           {}
func (*logger) Warnf(string, ...any)  {}
func (*logger) Error(string)          {}
func (*logger) Errorf(string, ...any) {}

func (l *logger) V(level log.Level) log.InfoLogger { return infoLogger{l, level == 0} }

// infoLogger forwards the heading that kind prints at the start of each phase.
type infoLogger struct {
	to      *logger
	enabled bool
}

func (i infoLogger) Enabled() bool { return i.enabled }

func (i infoLogger) Infof(f string, args ...any) { i.Info(fmt.Sprintf(f, args...)) }

func (i infoLogger) Info(message string) {
	if heading, ok := strings.CutPrefix(message, " • "); ok && i.enabled {
		i.to.progress(headingText(heading))
	}
}

// headingText strips the emoji and the trailing ellipsis from one of kind's progress messages.
func headingText(s string) string {
	s = strings.Map(func(r rune) rune {
		if r > 0x7e {
			return -1
		}
		return r
	}, s)
	return strings.Join(strings.Fields(strings.TrimSuffix(strings.TrimSpace(s), "...")), " ")
}
