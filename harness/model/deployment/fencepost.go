package deployment

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/model/intorpercent"
)

// IntOrPercent is a number of pods or a percentage of spec.replicas. The zero value is 0 pods. Unlike
// intorpercent.IntOrPercent, it parses percentages above 100, which maxSurge allows.
type IntOrPercent struct{ amount intorpercent.IntOrPercent }

// Int returns an absolute number of pods.
func Int(n int) IntOrPercent { return newIntOrPercent(n, false) }

// Percent returns a percentage of spec.replicas.
func Percent(n int) IntOrPercent { return newIntOrPercent(n, true) }

func newIntOrPercent(n int, percent bool) IntOrPercent {
	return IntOrPercent{intorpercent.IntOrPercent{Value: max(0, min(n, math.MaxInt32)), Percent: percent}}
}

// ParseIntOrPercent parses "3" or "25%". Like the API server, it accepts only digits and one
// percent sign. pkg/apis/apps/validation/validation.go:542 (v1.37.2)
func ParseIntOrPercent(s string) (IntOrPercent, error) {
	digits, percent := strings.CutSuffix(s, "%")
	n, err := strconv.ParseUint(digits, 10, 31) // accepts no sign, and fits an int32
	if err != nil {
		return IntOrPercent{}, fmt.Errorf("%q is not a number of pods or a percentage; expected a value such as 3 or 25%%", s)
	}
	return newIntOrPercent(int(n), percent), nil
}

// ParamType returns the type name shown in parameter lists.
func (IntOrPercent) ParamType() string { return "number or %" }

// IsPercent reports whether v is a percentage.
func (v IntOrPercent) IsPercent() bool { return v.amount.Percent }

// Value is the number before the percent sign, or the number of pods.
func (v IntOrPercent) Value() int { return v.amount.Value }

// String formats the value as in a manifest, such as "3" or "25%".
func (v IntOrPercent) String() string { return v.amount.String() }

// MarshalJSON writes 3 or "25%".
func (v IntOrPercent) MarshalJSON() ([]byte, error) { return v.amount.MarshalJSON() }

// UnmarshalJSON parses 3, "3" or "25%". The Kubernetes API rejects a quoted "3", but drill files
// may contain it because YAML authors often quote numbers.
func (v *IntOrPercent) UnmarshalJSON(text []byte) error {
	s := string(text)
	if strings.HasPrefix(s, `"`) {
		if err := json.Unmarshal(text, &s); err != nil {
			return err
		}
	}
	parsed, err := ParseIntOrPercent(s)
	if err != nil {
		return err
	}
	*v = parsed
	return nil
}

// ResolveSurgeAndUnavailable converts maxSurge and maxUnavailable to pod counts. It rounds maxSurge up and
// maxUnavailable down. If both results are 0, maxUnavailable becomes 1 for any replica count.
// util/deployment_util.go:883 (v1.37.2), :887 (v1.34.2)
func ResolveSurgeAndUnavailable(replicas int, surge, unavailable IntOrPercent) (s, u int) {
	return intorpercent.ResolveRollingUpdate(surge.amount, unavailable.amount, replicas)
}

// ValidateSurgeAndUnavailable rejects the same values as the API server: both set to 0, or maxUnavailable above 100 %.
// maxSurge may exceed 100 %, and absolute values may exceed replicas.
// pkg/apis/apps/validation/validation.go:589 (v1.37.2)
func ValidateSurgeAndUnavailable(surge, unavailable IntOrPercent) error {
	if surge.Value() == 0 && unavailable.Value() == 0 {
		return fmt.Errorf("maxUnavailable may not be 0 when maxSurge is 0")
	}
	if unavailable.IsPercent() && unavailable.Value() > 100 {
		return fmt.Errorf("maxUnavailable %s must not be greater than 100%%", unavailable)
	}
	return nil
}
