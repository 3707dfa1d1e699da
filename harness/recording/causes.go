package recording

// Causes returns all request failure causes in declaration order.
func Causes() []Cause {
	return []Cause{CauseOverloaded, CauseInjected, NoEndpoint, CauseRefused, CauseReset, TimedOut, NoRoute,
		CauseClientRace, CauseClientLimit, OtherCause}
}
