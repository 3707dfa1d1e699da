package findings

import (
	"fmt"

	"reckon.dev/reckon/harness/judge"
)

// A Reproduction describes the run that shows a finding on the real controllers.
type Reproduction struct {
	// Prefix precedes Scenario on a command line, to tell it from a drill of the same name.
	Prefix, Scenario string
	// Versions holds the version of each component that the run selects.
	Versions []Setting
	// WorkloadParam is the parameter that takes Reference, which selects the workload. It may be empty.
	WorkloadParam, Reference string
	// Params holds the other parameters.
	Params []Setting
	Limits []Limit
}

// A Setting is a name with its value. The value of a parameter is YAML, as in --set.
type Setting struct{ Name, Value string }

func (s Setting) String() string { return s.Name + "=" + s.Value }

// A Limit is the limit of a guard.
type Limit struct {
	Guard string
	Value float64
}

// Args returns the reckon arguments that make the run, with further flags. The command exits with 1 if
// the run is unsafe. The result is nil if r is.
func (r *Reproduction) Args(flags ...string) []string {
	if r == nil {
		return nil
	}
	out := []string{"run", r.Prefix + r.Scenario}
	for _, version := range r.Versions {
		out = append(out, "--version", version.String())
	}
	if r.WorkloadParam != "" {
		out = append(out, "--"+r.WorkloadParam, r.Reference)
	}
	for _, param := range r.Params {
		out = append(out, "--set", param.String())
	}
	for _, limit := range r.Limits {
		out = append(out, "--guard", fmt.Sprintf("%s=%g", limit.Guard, limit.Value))
	}
	return append(append(out, flags...), "--fail-on", string(judge.FailOnUnsafe))
}
