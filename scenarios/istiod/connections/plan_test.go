package connections

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// A replica that admits 20 streams per second delays the second of two by 50 ms, and rejects
// immediately.
func TestRequestLimitDelayIsSeparatedFromMachineDelay(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	// All attempts start at 2 s and are accepted 5 ms later. The other times are relative to that.
	const accepted = 2*s + 5*ms
	ended := func(replica string, after time.Duration, admitted bool) series.ConnectionAttempt {
		return series.ConnectionAttempt{Replica: replica, From: 2 * s, AcceptedAt: accepted, To: accepted + after, Admitted: admitted}
	}
	window := series.Interval{From: s, To: 50 * s}
	seen := func(replica int, held, refusal, admitted, answer time.Duration) connmodel.ConnectionAttempt {
		return connmodel.ConnectionAttempt{Replica: replica, StartedAt: s, AcceptDelay: 5 * ms, LimiterDelay: held, RefusalDelay: refusal,
			AdmittedAt: accepted - window.From + admitted, FirstResponseDelay: answer}
	}
	for name, c := range map[string]struct {
		attempts []series.ConnectionAttempt
		want     []connmodel.ConnectionAttempt
	}{
		"the second of two waits": {
			[]series.ConnectionAttempt{ended("a", 5*ms, true), ended("a", 55*ms, true), ended("b", 75*ms, true), ended("gone before", 5*ms, true)},
			[]connmodel.ConnectionAttempt{seen(0, 0, 0, 0, 5*ms), seen(0, 0, 0, 50*ms, 5*ms), seen(1, 0, 0, 0, 75*ms)},
		},
		"whichever that is": {
			[]series.ConnectionAttempt{ended("a", 55*ms, true), ended("a", 5*ms, true)},
			[]connmodel.ConnectionAttempt{seen(0, 0, 0, 0, 5*ms), seen(0, 0, 0, 50*ms, 5*ms)},
		},
		"the limit is asked as late as a refusal comes": {
			[]series.ConnectionAttempt{ended("a", 400*ms, true), ended("a", 450*ms, true), ended("a", 300*ms, false)},
			[]connmodel.ConnectionAttempt{seen(0, 300*ms, 0, 300*ms, 100*ms), seen(0, 300*ms, 0, 300*ms, 100*ms), seen(0, 300*ms, 0, 350*ms, 100*ms)},
		},
		"but before the answer": {
			[]series.ConnectionAttempt{ended("a", 100*ms, true), ended("a", 300*ms, false)},
			[]connmodel.ConnectionAttempt{seen(0, 100*ms, 200*ms, 100*ms, 0), seen(0, 100*ms, 200*ms, 100*ms, 0)},
		},
	} {
		fleet := &series.ConnectionHistory{Replicas: []series.Replica{replica("a", 0, 50*s), replica("b", 0, 50*s)}, Attempts: c.attempts}
		f := defaultMeshParams(2, 10)
		if diff := cmp.Diff(c.want, f.attempts(fleet, f.readyPeriods(fleet, window), window)); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestReadinessPropagationDelay(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	starved := connmodel.ConnectionAttempt{Replica: 0, StartedAt: s, AcceptDelay: 300 * ms}
	for name, c := range map[string]struct {
		attempts []connmodel.ConnectionAttempt
		want     time.Duration
	}{
		"a starved machine":           {[]connmodel.ConnectionAttempt{starved, {Replica: 1, StartedAt: 2 * s}}, 300 * ms},
		"one of them tries it sooner": {[]connmodel.ConnectionAttempt{starved, {Replica: 1, StartedAt: s + 100*ms}}, 100 * ms},
		"no attempt for a second": {[]connmodel.ConnectionAttempt{{StartedAt: s, AcceptDelay: ms}, {Replica: 1,
			StartedAt: 2 * s}}, ms},
		"no attempt was recorded": {nil, 0},
	} {
		if got := connmodel.SortByStart(c.attempts).DiscoveryDelay(1, s); got != c.want {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}
