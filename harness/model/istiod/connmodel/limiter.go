package connmodel

// DefaultPushThrottle returns the default of PILOT_PUSH_THROTTLE: how many proxies one replica pushes to
// concurrently. GOMAXPROCS below 1 counts as 1.
func DefaultPushThrottle(gomaxprocs int) int { return min(15+5*max(gomaxprocs, 1), 100) }

// DefaultRequestLimit returns the default of PILOT_MAX_REQUESTS_PER_SECOND: how many new streams one
// replica admits per second. istiod's limit can be raised but not disabled.
func DefaultRequestLimit(gomaxprocs int) float64 { return float64(DefaultPushThrottle(gomaxprocs)) }

// AdmissionRate returns how many streams per second the Ready replicas admit in total. A limit of 0
// means unlimited, and limited is then false.
func AdmissionRate(ready int, limit float64) (perSecond float64, limited bool) {
	if limit <= 0 {
		return 0, false
	}
	return float64(max(ready, 0)) * limit, true
}
