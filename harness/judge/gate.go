package judge

// Gate configures whether a wrong prediction (Claims) or an exceeded safety limit (Guards) fails
// the run ("fail") or is only reported ("report").
type Gate struct {
	Claims string `json:"claims,omitempty"`
	Guards string `json:"guards,omitempty"`
	// AbortOnBrokenGuard stops a drill on an existing cluster as soon as a guard is broken.
	AbortOnBrokenGuard bool `json:"abort,omitempty"`
}

// The values of Gate.Claims and Gate.Guards.
const (
	gateFail   = "fail"
	gateReport = "report"
)

// FailOn is the value of the flag --fail-on. The empty value keeps the drill's own Gate.
type FailOn string

// The results that can fail a run.
const (
	FailOnUnsafe       FailOn = "unsafe"       // a guard is broken
	FailOnMispredicted FailOn = "mispredicted" // a claim is broken
	FailOnAny          FailOn = "any"
)

// WithFailOn returns the gate that fails on exactly the given results.
func (g Gate) WithFailOn(on FailOn) Gate {
	switch on {
	case FailOnUnsafe:
		g.Claims, g.Guards = gateReport, gateFail
	case FailOnMispredicted:
		g.Claims, g.Guards = gateFail, gateReport
	case FailOnAny:
		g.Claims, g.Guards = gateFail, gateFail
	}
	return g
}

// FailsOnClaims reports whether a broken claim fails the run.
func (g Gate) FailsOnClaims() bool { return g.Claims != gateReport }

// FailsOnGuards reports whether a broken guard fails the run.
func (g Gate) FailsOnGuards() bool { return g.Guards != gateReport }
