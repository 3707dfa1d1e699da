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

// maxCurrentLen is the maximum length of the ", not VALUE," clause in a DecisiveParam's text. A
// longer one is omitted.
const maxCurrentLen = 20

func (t DecisiveParam) String() string {
	word := "an unsafe"
	if t.SafeWithAlternative {
		word = "a safe"
	}
	now := fmt.Sprintf(", not %s,", t.Current)
	if len(now) > maxCurrentLen { // the report lists it with the parameters
		now = ""
	}
	return fmt.Sprintf("with %s=%s%s the model predicts %s %.4g", t.Param, t.Alternative, now, word, t.Worst)
}
