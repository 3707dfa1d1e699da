package traffic

import (
	"errors"
	"fmt"
	"net"
	"strings"
)

// SettingErrors collects the invalid settings of a command, so that all are reported at once.
type SettingErrors []string

// Require records the formatted message unless ok is true.
func (e *SettingErrors) Require(ok bool, format string, args ...any) {
	if !ok {
		*e = append(*e, fmt.Sprintf(format, args...))
	}
}

// Err returns the recorded messages as a one-line error, or nil if there are none.
func (e SettingErrors) Err() error {
	if len(e) == 0 {
		return nil
	}
	return errors.New(strings.Join(e, "; "))
}

// IsHostPort reports whether address has the form HOST:PORT, with neither part empty.
func IsHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	return err == nil && host != "" && port != ""
}
