package recording

// Causes returns all request failure causes in declaration order.
func Causes() []Cause {
	return []Cause{Overloaded, Injected, NoEndpoint, Refused, Reset, TimedOut, NoRoute, ClientRace, ClientLimit, OtherCause}
}
