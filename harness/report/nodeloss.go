package report

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// nodeLossCaveat states the defaults of --node-monitor-grace-period and of the toleration that the API
// server gives every pod.
const nodeLossCaveat = "Requests to lost pods fail until Kubernetes notices. Its default is up to 50 s (40 s before v1.32), and it " +
	"replaces the pods 5 min later; runs shorten both unless you pass --real-time. The guards on pods and routes start counting only " +
	"then. Retries on another pod, or health checks in the proxy, save those requests, and a lower tolerationSeconds for " +
	"node.kubernetes.io/unreachable speeds up the replacement."

// nodeLossNotes returns what each lost node or zone did, and what would help.
func nodeLossNotes(v judge.Verdict) (out []string) {
	if len(v.NodeLosses) == 0 || isUnusable(v) {
		return nil
	}
	for _, l := range v.NodeLosses {
		versions := lists.Map(l.Versions, func(p judge.LostPods) string { return fmt.Sprintf("%s: %d of %d", p.Version, p.Lost, p.Ready) })
		dead := "for the rest of the run"
		if l.NoticedSec != nil {
			dead = "for " + FormatDuration(*l.NoticedSec)
		}
		out = append(out, fmt.Sprintf("%q took %s (%s). They still got %s of the traffic %s. The workload %s.",
			l.Fault, lostPods(l), strings.Join(versions, ", "), FormatValue(l.DeadTrafficPercent, "%"), dead, recovery(l)))
		out = append(out, l.Advice...)
	}
	return append(lists.Unique(out), nodeLossCaveat)
}

// nodeLossClause continues the headline of a safe run with its largest loss of pods. It returns "" if
// there was none.
func nodeLossClause(v judge.Verdict) (clause string) {
	most := 0
	for _, l := range v.NodeLosses {
		if lost := l.Total().Lost; lost > most {
			most, clause = lost, fmt.Sprintf("; it lost %s and %s", lostPods(l), recovery(l))
		}
	}
	return clause
}

func lostPods(l judge.NodeLoss) string {
	return fmt.Sprintf("%d of %s", l.Total().Lost, count(l.Total().Ready, "ready pod"))
}

func recovery(l judge.NodeLoss) string {
	switch {
	case l.RecoveredSec == nil:
		return "did not recover"
	case l.NeededNodes:
		return "recovered only with its nodes, after " + FormatDuration(*l.RecoveredSec)
	}
	return "recovered after " + FormatDuration(*l.RecoveredSec)
}
