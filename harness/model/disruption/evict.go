package disruption

import (
	"fmt"
	"maps"
	"time"
)

// HTTP status codes of an eviction response.
const (
	StatusCreated             = 201
	StatusForbidden           = 403
	StatusConflict            = 409
	StatusTooManyRequests     = 429
	StatusInternalServerError = 500
)

// maxDisrupted is the maximum length of a PDB's status.disruptedPods (MaxDisruptedPodSize).
// eviction.go:55
const maxDisrupted = 2000

// MatchingPDB is a PDB that selects the pod, with its status.
type MatchingPDB struct {
	Budget Budget
	Status Status
}

// A EvictionRequest is a POST to pods/NAME/eviction.
type EvictionRequest struct {
	Pod    Pod
	PDBs   []MatchingPDB
	Now    time.Duration
	DryRun bool
	// HasMismatchedUID adds a UID precondition that does not match the pod. If no PDB applies to the pod,
	// the response then takes ten seconds, because the API server retries conflicts.
	// eviction.go:60, :167
	HasMismatchedUID bool
}

// EvictionResponse holds the API server's response to an eviction and its side effects.
type EvictionResponse struct {
	// Code is the HTTP status code. For a pod with several PDBs, eviction.go:224 returns a Status
	// instead of an error. The handler would send 201, but FinishRequest converts it to an error.
	// apiserver v0.37.2, pkg/endpoints/handlers/finisher/finisher.go:61
	Code int
	// PodDeleted is true if the pod is now being deleted.
	PodDeleted bool
	// BudgetDecremented is true if the PDB's disruptionsAllowed was decremented.
	BudgetDecremented bool
	// RetryAfterSeconds is the Retry-After header, in seconds. A rejection by an exhausted PDB has none.
	RetryAfterSeconds int
	Message           string
	// Cause is details.causes[0].message, if there is one.
	Cause string
}

// Evict returns the response to an eviction request and the PDB's resulting status. eviction.go:130
func (r ReleaseRules) Evict(q EvictionRequest) (EvictionResponse, Status) {
	var status Status
	if len(q.PDBs) == 1 {
		status = q.PDBs[0].Status
	}
	if !q.Pod.subjectToPDB() {
		return q.remove(EvictionResponse{}, StatusConflict), status
	}
	switch len(q.PDBs) {
	case 0:
		return q.remove(EvictionResponse{}, StatusConflict), status
	case 1:
	default:
		return EvictionResponse{Code: StatusInternalServerError,
			Message: "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support."}, status
	}
	budget := q.PDBs[0].Budget
	if !q.Pod.Ready && budget.allowsUnhealthyEviction(status) {
		// A pod that changed meanwhile could be ready, so the client must retry. A UID mismatch
		// produces the same conflict. eviction.go:304
		return q.remove(stillProcessed(budget), StatusTooManyRequests), status
	}
	if refused, ok := r.refuse(budget, status); ok {
		return refused, status
	}
	response := q.remove(EvictionResponse{BudgetDecremented: !q.DryRun}, StatusConflict)
	if !q.DryRun {
		status.DisruptionsAllowed--
		status.Disrupted = maps.Clone(status.Disrupted)
		if status.Disrupted == nil {
			status.Disrupted = map[string]time.Duration{}
		}
		status.Disrupted[q.Pod.Name] = q.Now
	}
	return response, status
}

// subjectToPDB reports whether PDBs apply. They do not apply to pending, finished or terminating
// pods. eviction.go:392
func (p Pod) subjectToPDB() bool {
	return p.Phase != Pending && p.Phase != Succeeded && p.Phase != Failed && !p.Deleting
}

// allowsUnhealthyEviction reports whether an unready pod may be evicted without using
// disruptionsAllowed. Under IfHealthyBudget it may not if desiredHealthy is 0. eviction.go:241
func (b Budget) allowsUnhealthyEviction(s Status) bool {
	return b.Policy == AlwaysAllow || s.CurrentHealthy >= s.DesiredHealthy && s.DesiredHealthy > 0
}

// remove returns the response of the pod deletion that completes an eviction. Preconditions are
// checked after disruptionsAllowed is decremented, so a failure uses up one disruption until
// DeletionTimeout. eviction.go:302
func (q EvictionRequest) remove(a EvictionResponse, onConflict int) EvictionResponse {
	if q.HasMismatchedUID {
		a.Code = onConflict
		if a.Message == "" {
			a.Message = "the UID in the precondition does not match"
		}
		return a
	}
	return EvictionResponse{Code: StatusCreated, BudgetDecremented: a.BudgetDecremented, PodDeleted: !q.DryRun}
}

const violates = "Cannot evict pod as it would violate the pod's disruption budget."

// stillProcessed returns the 429 response for a PDB that is still being processed
// (createTooManyRequestsError). eviction.go:414
func stillProcessed(b Budget) EvictionResponse {
	return EvictionResponse{
		Code: StatusTooManyRequests, RetryAfterSeconds: 10, Message: violates,
		Cause: fmt.Sprintf("The disruption budget %s is still being processed by the server.", b.Name),
	}
}

// refuse returns the response with which the API server rejects an eviction because of the PDB's
// status, if it does (upstream's checkAndDecrement). eviction.go:425
func (r ReleaseRules) refuse(b Budget, s Status) (EvictionResponse, bool) {
	switch {
	case s.Unobserved:
		return stillProcessed(b), true
	case s.DisruptionsAllowed < 0:
		return r.forbid(b, "pdb disruptions allowed is negative", "pdb disruptions allowed is negative"), true
	case len(s.Disrupted) > maxDisrupted:
		return r.forbid(b, "DisruptedPods map too big - too many evictions not confirmed by PDB controller",
			"too many pending evictions not confirmed by PDB controller"), true
	case s.DisruptionsAllowed == 0:
		return EvictionResponse{Code: StatusTooManyRequests, Message: violates, Cause: r.cause(b, s)}, true
	}
	return EvictionResponse{}, false
}

func (r ReleaseRules) forbid(b Budget, message, cause string) EvictionResponse {
	a := EvictionResponse{Code: StatusForbidden, Message: fmt.Sprintf("poddisruptionbudget.policy %q is forbidden: %s", b.Name, message)}
	if r.AddsCauseToForbidden {
		a.Cause = fmt.Sprintf("The disruption budget %s does not allow evicting pods currently: %s", b.Name, cause)
	}
	return a
}

// cause returns the message that explains why no disruption is allowed. eviction.go:450
func (r ReleaseRules) cause(b Budget, s Status) string {
	switch {
	case r.ExplainsRefusalReason && s.SyncFailed != "":
		return fmt.Sprintf("The disruption budget %s does not allow evicting pods currently because it failed sync: %s",
			b.Name, s.SyncFailed)
	case !r.ExplainsRefusalReason || s.CurrentHealthy <= s.DesiredHealthy:
		return fmt.Sprintf("The disruption budget %s needs %d healthy pods and has %d currently", b.Name,
			s.DesiredHealthy, s.CurrentHealthy)
	}
	return fmt.Sprintf("The disruption budget %s does not allow evicting pods currently", b.Name)
}
