package moves

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/infra/apiproxy"
	"reckon.dev/reckon/harness/infra/cluster"
)

// Names of the moves that inject faults between the controller and the API server.
const (
	Latency        = "latency"
	Throttling     = "throttling"
	Errors         = "errors"
	Conflicts      = "conflicts"
	LaggingWatchOn = "lagging watch on"
	ExpireWatchOn  = "expire watch on"
	LoseLease      = "lose lease"
	CrashAfter     = "crash after"
	ConflictAt     = "conflict at"
	ErrorAt        = "error at"
	LostResponseAt = "lost response at"
	HoldAfter      = "hold after"
	ClearFaults    = "clear faults"
)

const (
	durationPattern = ` [0-9][0-9a-zµ.]*`
	kindPattern     = ` [A-Za-z]+`
	onKindPattern   = ` on` + kindPattern
	writePattern    = ` [A-Za-z]+ [A-Za-z]+(/[a-z]+)? [0-9]+`
	writeExample    = " update replicasets 2"
	apiFaultRefusal = "Reckon cannot put a proxy in front of an existing cluster's controller; omit --context"
	// maxFaultDelay is the API server's default request timeout.
	maxFaultDelay = time.Minute
)

var apiFaultMoves = []*Definition{
	apiFaultMove(apiproxy.Latency, Latency, " 200ms", durationPattern+"("+onKindPattern+")?",
		"delays the controller's requests; also `latency 200ms on replicasets`"),
	apiFaultMove(apiproxy.Throttling, Throttling, "", onKindPattern,
		"answers a share of the controller's requests with 429; also `throttling on replicasets`"),
	apiFaultMove(apiproxy.ServerError, Errors, "", onKindPattern,
		"answers a share of the controller's requests with 500; also `errors on replicasets`"),
	apiFaultMove(apiproxy.Conflict, Conflicts, "", onKindPattern,
		"makes a share of the controller's updates fail with 409; also `conflicts on replicasets`"),
	apiFaultMove(apiproxy.LaggingWatch, LaggingWatchOn, " replicasets", kindPattern+"( after"+writePattern+")?( for"+durationPattern+")?",
		"delays the controller's watch events; add `after"+writeExample+"` to delay them once, and `for 2s` to replace the 5 s"),
	apiFaultMove(apiproxy.ExpiredWatch, ExpireWatchOn, " replicasets", kindPattern, "ends the controller's watch with 410, so that it lists again"),
	apiFaultMove(apiproxy.LeaseLoss, LoseLease, "", "", "makes the controller lose its leader lease, exit and restart"),
	apiFaultMove(apiproxy.Crash, CrashAfter, writeExample, writePattern,
		"kills and restarts the controller after that write, counted from this move"),
	apiFaultMove(apiproxy.Conflict, ConflictAt, writeExample, writePattern, "makes that write fail with 409"),
	apiFaultMove(apiproxy.ServerError, ErrorAt, writeExample, writePattern, "makes that write fail with 500"),
	apiFaultMove(apiproxy.LostResponse, LostResponseAt, writeExample, writePattern, "applies that write, but drops its response"),
	apiFaultMove(apiproxy.Hold, HoldAfter, writeExample, writePattern,
		"holds the controller after that write, until the move after the next has been made"),
	{
		Syntax: Syntax[Move]{Name: ClearFaults, Group: GroupAPI, Help: "ends all API faults"},
		Needs:  cluster.CapabilityAPIProxy, Refusal: apiFaultRefusal,
		Perform: func(t *Target, _ context.Context, _ Move) error {
			t.Driver.APIFaults.Clear()
			return nil
		},
	},
}

// apiFaultMove defines a move that injects one type of fault. operand is an example, or "" if the
// name alone is a valid move.
func apiFaultMove(kind apiproxy.FaultType, name, operand, pattern, help string) *Definition {
	d := &Definition{
		Syntax: Syntax[Move]{Name: name, Group: GroupAPI, Pattern: pattern, Help: help, Check: func(m Move) error {
			_, err := parseFault(kind, m)
			return err
		}},
		Needs: cluster.CapabilityAPIProxy, Refusal: apiFaultRefusal,
		OnlyArms: kind != apiproxy.ExpiredWatch && kind != apiproxy.LeaseLoss,
		Perform: func(t *Target, _ context.Context, m Move) error {
			fault, err := parseFault(kind, m)
			if err != nil {
				return err
			}
			t.hasInjected = true
			return t.Driver.APIFaults.Inject(strings.TrimSpace(m.Keyword+" "+m.Operand), fault)
		},
	}
	if operand != "" {
		d.Example = name + operand
	}
	if kind == apiproxy.LeaseLoss {
		d.Needs = cluster.CapabilityLeaderElection
	}
	return d
}

// parseFault returns the fault of a move whose operand matches its pattern. Each argument follows
// a fixed word, such as "on".
func parseFault(kind apiproxy.FaultType, m Move) (apiproxy.Fault, error) {
	fault, words := apiproxy.Fault{Type: kind}, strings.Fields(m.Keyword+" "+m.Operand)
	for i := 0; i+1 < len(words); i++ {
		var err error
		switch words[i] {
		case "on":
			fault.Resource, err = apiproxy.ParseResource(words[i+1])
		case "at", "after":
			fault.At, err = apiproxy.ParseWrite(strings.Join(words[i+1:min(i+4, len(words))], " "))
		case Latency, "for":
			fault.Duration, err = time.ParseDuration(words[i+1])
			err = ErrorIf(err != nil || fault.Duration <= 0 || fault.Duration > maxFaultDelay,
				"%q is not a valid delay, expected a duration up to 1m, such as 200ms or 5s", words[i+1])
		}
		if err != nil {
			return fault, fmt.Errorf("%s %s: %w", m.Keyword, m.Operand, err)
		}
	}
	if kind == apiproxy.Conflict && fault.At.Verb == "create" {
		return fault, fmt.Errorf("%s %s: a create has no resourceVersion, so it cannot conflict; choose an update, or use %q",
			m.Keyword, m.Operand, ErrorAt)
	}
	return fault, nil
}

// movesPerHold is the number of moves that a hold spans: one that leads to the write, and one that is
// made while the controller is held.
const movesPerHold = 2

func (m Move) onlyArms() bool { return m.Definition() != nil && m.Definition().OnlyArms }

// checkFaultOrder returns an error if the fault move at index i cannot work at its position.
func (s Script) checkFaultOrder(i int) error {
	has := func(moves Script, keyword string) bool {
		return slices.ContainsFunc(moves, func(m Move) bool { return m.Keyword == keyword })
	}
	switch m, later := s[i], s[i+1:]; {
	case m.Keyword == HoldAfter && len(later) < movesPerHold:
		return scriptError(i, "%s: two moves must follow, one that leads to the write and one to make during the hold, "+
			"as in [%s %s, update, roll back]", m, m.Keyword, m.Operand)
	case m.Keyword == HoldAfter && has(later[:movesPerHold], HoldAfter):
		return scriptError(i, "%s: holds cannot overlap; put two other moves between them", m)
	case m.Keyword == HoldAfter && later[0].onlyArms():
		return scriptError(i, "%s: the next move must lead to the write, but %q only sets up a fault; put it before the hold", m, later[0])
	case m.onlyArms() && len(later) > 0 && later[0].Keyword == ClearFaults:
		return scriptError(i, "%s: %q would end the fault before it acts; put the move that it should disturb between them", m, ClearFaults)
	case m.Keyword == StopSelfHeal && !has(s[:i], SelfHeal):
		return scriptError(i, "%s: self-heal is not on at this point; put %q before this move", m, SelfHeal)
	case m.onlyArms() && len(later) == 0:
		return scriptError(i, "%s: the fault would end with the script before it acts; put it before the move that it should disturb", m)
	}
	return nil
}
