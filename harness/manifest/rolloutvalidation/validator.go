// Package rolloutvalidation finds the Rollouts that Argo Rollouts does not reconcile: invalid specs,
// references to objects that are missing or do not fit, and specs that make the controller panic.
//
// It calls the controller's own validation package, and corrects the result for the releases that
// differ from the linked one (compared from v1.7.1 to v1.10.2). That package has many dependencies,
// so the scenarios and the planner take a rolloutproblem.Validator instead of importing this one.
package rolloutvalidation

import (
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
)

// The results of this package.
type (
	Result  = rolloutproblem.Result
	Problem = rolloutproblem.Problem
	Cause   = rolloutproblem.Cause
	Change  = rolloutproblem.Change
)

// Validator passes this package's checks to the packages that do not import it.
var Validator = rolloutproblem.Validator{Spec: Validate, Analyses: ValidateAnalyses, References: ValidateReferences,
	TrafficObjects: ValidateTrafficObjects, WeightedRoutes: ValidateWeightedRoutes}
