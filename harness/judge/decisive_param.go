package judge

import "fmt"

// DecisiveParam is a parameter for which another value flips a guard's predicted result.
type DecisiveParam struct {
	Guard string
	// Changing Param from Current to Alternative flips the result.
	Param, Current, Alternative string
	// Worst is the guard's predicted worst value if the parameter is set to Alternative.
	// SafeWithAlternative reports whether that value is within the guard's limit.
	Worst               float64
	SafeWithAlternative bool
}

// maxCurrentLen is the maximum length of a current value that Describe repeats. Reports list longer
// ones with the parameters.
const maxCurrentLen = 14

// Describe returns the predicted effect of the change as a sentence. unit is the guard's unit.
func (t DecisiveParam) Describe(unit string) string {
	change := t.Param + "=" + t.Alternative
	if len(t.Current) <= maxCurrentLen {
		change += " instead of " + t.Current
	}
	result := "exceeds the limit"
	if t.SafeWithAlternative {
		result = "is within the limit"
	}
	if unit == UnitYesNo || unit == "x" && t.Worst == 0 { // "0x" would read as a mistake
		return fmt.Sprintf("With %s, the model predicts a result that %s.", change, result)
	}
	return fmt.Sprintf("With %s, the model predicts %s, which %s.", change, FormatValue(t.Worst, unit), result)
}
