package recording

// FailureCauses returns all request failure causes in declaration order.
func FailureCauses() []Cause {
	return []Cause{CauseOverloaded, CauseInjected, CauseNoEndpoint, CauseRefused, CauseReset, CauseTimedOut, CauseNoRoute,
		CauseClientRace, CauseClientLimit, CauseOther, CauseStatus}
}
