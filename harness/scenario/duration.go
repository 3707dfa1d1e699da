package scenario

import (
	"encoding/json"
	"fmt"
	"time"
)

// Duration is a time.Duration that is encoded as a string with a unit, such as "1s".
type Duration time.Duration

// AsTimeDuration converts d to a time.Duration.
func (d Duration) AsTimeDuration() time.Duration { return time.Duration(d) }

// String formats d as time.Duration does.
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalJSON encodes d as a string such as "1s".
func (d Duration) MarshalJSON() ([]byte, error) { return json.Marshal(d.String()) }

// UnmarshalJSON parses a string such as "1s" or "500ms". It rejects a number, which has no unit.
func (d *Duration) UnmarshalJSON(text []byte) error {
	var s string
	if err := json.Unmarshal(text, &s); err != nil {
		return fmt.Errorf("a duration must be a string with a unit, such as \"1s\" or \"500ms\", got %s", text)
	}
	return d.parse(s)
}

// UnmarshalText parses a string such as "1s" or "500ms".
func (d *Duration) UnmarshalText(text []byte) error { return d.parse(string(text)) }

func (d *Duration) parse(s string) error {
	got, err := time.ParseDuration(s)
	if err != nil {
		return fmt.Errorf("invalid duration %q, expected a number with a unit, such as \"1s\" or \"500ms\"", s)
	}
	if got < 0 {
		return fmt.Errorf("the duration %q is negative", s)
	}
	*d = Duration(got)
	return nil
}
