package judge

// UnitYesNo is the unit of a series that is 1 while a condition holds, and otherwise 0.
const UnitYesNo = "yes/no"

// An Impact says what exceeding a safety limit does to a workload. It is the predicate of a result's
// first sentence: "shop/checkout: a rollback [sent] [100 % of traffic to 1 of 20 pods] for 12 s".
type Impact struct {
	Verb   Verb
	Object string
}

// A Verb has a past tense for observed results, and a base form for predictions ("would send").
type Verb struct{ Past, Base string }

// The verbs of impacts.
var (
	VerbCause   = Verb{"caused", "cause"}
	VerbFail    = Verb{"failed", "fail"}
	VerbLeave   = Verb{"left", "leave"}
	VerbRaise   = Verb{"raised", "raise"}
	VerbRestart = Verb{"restarted", "restart"}
	VerbSend    = Verb{"sent", "send"}
)

// A Peak is the moment at which a guard has its worst value.
type Peak struct {
	Value float64
	// State holds the values of other series at that moment, by name. Any of them may be missing.
	State map[string]float64
}
