package connmodel

import (
	"bufio"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

// Parameters for comparing this simulator with the reference one. Means are compared in combined
// standard errors; 4.5 of them occur by chance once in 150,000 comparisons.
const (
	referenceRuns   = 300
	referenceErrors = 4.5
)

func at(s float64) time.Duration { return duration(s) }

// referencePlans are the cases of testdata/reference.py.
func referencePlans() map[string]SimulationPlan {
	plan := func(n, k int, age, limit float64, events ...[]Event) SimulationPlan {
		return SimulationPlan{Connections: n, Replicas: k, Lifetime: ConnectionLifetime{at(age), GraceUntilServerCloses},
			InitialDistribution: AgesInEquilibrium, RequestLimit: limit, MaxReconnectDelay: EnvoyMaxReconnectDelay,
			Events: slices.Concat(events...)}
	}
	together := plan(300, 3, 60, 0, ReplicaReadyEvents(0, 0, 0))
	together.InitialDistribution = AllConnectedAtStart
	closing := plan(300, 3, 60, 0, ReplicaReadyEvents(0, 0, 0))
	closing.Lifetime.Grace = GraceIfClosingOnGoAway
	ready := func(n int, from, to float64) []Event {
		return ReplicaReadyEvents(EvenlySpacedTimes(n, at(from), at(to))...)
	}
	return map[string]SimulationPlan{
		"steady-8x400":                plan(400, 8, 60, 0),
		"scale-out-3-to-6":            plan(300, 3, 60, 0, ReplicaReadyEvents(0, 0, 0)),
		"scale-out-closing-on-goaway": closing,
		"scale-out-together":          together,
		"mass-loss-limit-20":          plan(400, 8, 60, 20, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(6)...), ready(6, 15, 15)),
		"mass-loss-limit-3":           plan(400, 8, 60, 3, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(6)...), ready(6, 15, 15)),
		"mass-loss-no-limit":          plan(400, 8, 60, 0, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(6)...), ready(6, 17, 17.8)),
		"drained-for-10s": plan(400, 8, 60, 20, ReplicaLeaveEvents(0, GracefulDeparture(at(10)), FirstReplicaNumbers(4)...),
			ready(4, 5, 5)),
		"silent-for-40s": plan(400, 8, 60, 20,
			ReplicaLeaveEvents(0, SilentDeparture(at(30), at(40)), FirstReplicaNumbers(4)...), ready(4, 15, 15)),
		"all-gone": plan(200, 4, 60, 20, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(4)...),
			ready(1, 10, 10), ready(3, 12, 12)),
		"incident-15m": plan(862, 24, 900, 20, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(20)...), ready(20, 20, 20)),
		"incident-60s": plan(862, 24, 60, 20, ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(20)...), ready(20, 26.6, 30.1)),
	}
}

// A referenceRow is a mean and a standard deviation for each metric, over some runs.
type referenceRow struct {
	at   string // seconds, or "refusals"
	runs float64
	mean [4]float64
	sd   [4]float64
}

func readReference(t *testing.T) map[string][]referenceRow {
	t.Helper()
	file, err := os.Open("testdata/reference.tsv")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	rows := map[string][]referenceRow{}
	for lines := bufio.NewScanner(file); lines.Scan(); {
		cells := strings.Split(lines.Text(), "\t")
		if strings.HasPrefix(cells[0], "#") {
			continue
		}
		row := referenceRow{at: cells[2], runs: number(t, cells[1])}
		for i := 3; i < len(cells); i += 2 {
			row.mean[(i-3)/2], row.sd[(i-3)/2] = number(t, cells[i]), number(t, cells[i+1])
		}
		rows[cells[0]] = append(rows[cells[0]], row)
	}
	return rows
}

func number(t *testing.T, text string) float64 {
	t.Helper()
	v, err := strconv.ParseFloat(text, 64)
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func TestSimulatorAgreesWithAnIndependentOne(t *testing.T) {
	rows := readReference(t)
	for name, plan := range referencePlans() {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			if len(rows[name]) < 3 {
				t.Fatalf("%d rows in the reference", len(rows[name]))
			}
			for _, row := range rows[name] {
				if row.at != "refusals" {
					plan.ReadingTimes = append(plan.ReadingTimes, at(number(t, row.at)))
				}
			}
			bands, err := Simulate(t.Context(), plan, referenceRuns, 1)
			if err != nil {
				t.Fatal(err)
			}
			for i, row := range rows[name] {
				if row.at == "refusals" {
					agree(t, "refusals", row.mean[0], row.sd[0], row.runs, bands.RefusedStreams.Mean(), bands.RefusedStreams.StdDev())
					continue
				}
				scale := connectsPerSecond(plan.ReadingTimes, i)
				for j, m := range []Metric{CoV, MaxOverMean, MetricConnectionCount, MetricConnectRate} {
					band := bands.BandsOverTime(m)[i]
					if m == MetricConnectRate {
						band.Mean, band.StdDev = band.Mean*scale, band.StdDev*scale
					}
					agree(t, string(m)+" at "+row.at, row.mean[j], row.sd[j], row.runs, band.Mean, band.StdDev)
				}
			}
		})
	}
}

// connectsPerSecond returns the number of seconds that a reading's connects cover.
func connectsPerSecond(readings []time.Duration, i int) float64 {
	if i == 0 {
		return readings[0].Seconds()
	}
	return (readings[i] - readings[i-1]).Seconds()
}

func agree(t *testing.T, what string, mean, sd, runs, got, gotSD float64) {
	t.Helper()
	// The reference has five digits.
	allowed := referenceErrors*math.Sqrt(sd*sd/runs+gotSD*gotSD/referenceRuns) + 1e-4*(1+math.Abs(mean))
	if math.Abs(got-mean) > allowed {
		t.Errorf("%s is %.5g ± %.3g, the reference has %.5g ± %.3g (allowed difference %.3g)", what, got, gotSD, mean, sd, allowed)
	}
}
