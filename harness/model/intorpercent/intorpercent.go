// Package intorpercent implements the Kubernetes values that are either a count (2) or a percentage
// ("25%").
package intorpercent

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// IntOrPercent is an absolute number or a percentage of a total.
type IntOrPercent struct {
	Value   int
	Percent bool
}

// Resolve returns the absolute value for the given total, rounding a percentage up or down. See
// GetScaledValueFromIntOrPercent in k8s.io/apimachinery/pkg/util/intstr/intstr.go (v0.37.2).
func (s IntOrPercent) Resolve(total int, roundUp bool) int {
	if !s.Percent {
		return s.Value
	}
	if roundUp {
		return (s.Value*total + 99) / 100
	}
	return s.Value * total / 100
}

// ResolveRollingUpdate converts maxSurge and maxUnavailable to pod counts, as the controllers of Deployments
// and Rollouts do. It rounds the first up and the second down. If both are 0, one pod may be unavailable.
func ResolveRollingUpdate(maxSurge, maxUnavailable IntOrPercent, replicas int) (surge, unavailable int) {
	surge, unavailable = maxSurge.Resolve(replicas, true), maxUnavailable.Resolve(replicas, false)
	if surge == 0 && unavailable == 0 {
		unavailable = 1
	}
	return surge, unavailable
}

// String formats the value as in a manifest.
func (s IntOrPercent) String() string {
	if s.Percent {
		return strconv.Itoa(s.Value) + "%"
	}
	return strconv.Itoa(s.Value)
}

// Parse parses "2" or "25%". Like the API server, it rejects negative values and percentages above
// 100.
func Parse(text string) (IntOrPercent, error) {
	digits, percent := strings.CutSuffix(text, "%")
	n, err := strconv.Atoi(digits)
	if err != nil || n < 0 || percent && n > 100 {
		return IntOrPercent{}, fmt.Errorf("%q is neither a number nor a percentage from 0%% to 100%%", text)
	}
	return IntOrPercent{Value: n, Percent: percent}, nil
}

// MarshalJSON writes 2 or "25%".
func (s IntOrPercent) MarshalJSON() ([]byte, error) {
	if s.Percent {
		return json.Marshal(s.String())
	}
	return json.Marshal(s.Value)
}

// UnmarshalJSON reads 2, "2" or "25%".
func (s *IntOrPercent) UnmarshalJSON(data []byte) error {
	text := string(data)
	if unquoted, err := strconv.Unquote(text); err == nil {
		text = unquoted
	}
	parsed, err := Parse(text)
	if err != nil {
		return err
	}
	*s = parsed
	return nil
}

// ParamType returns the type name shown in parameter lists.
func (IntOrPercent) ParamType() string { return "number or %" }
