package application

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// A restart builds the recording of an update in which the pod "new" starts at 10 s and replaces "old". Times are
// in seconds. The requests last from 5 s to 60 s.
type restart struct {
	records     []recording.Record
	annotations map[string]string
	failures    map[int][]recording.Failure // by tenth of a second
	lateAt      int
}

func nanoseconds(sec float64) int64 { return int64(sec*1000+0.5) * int64(time.Millisecond) }

func (r *restart) add(at float64, record recording.Record) {
	record.ReceivedNS = nanoseconds(at)
	r.records = append(r.records, record)
}

func (r *restart) object(at float64, resource, name, body string) {
	text, err := yaml.YAMLToJSON([]byte(body))
	if err != nil {
		panic(err)
	}
	r.add(at, recording.Record{Object: &recording.Object{Change: recording.Modified, Resource: resource, Name: name, Body: text}})
}

const (
	running    = "{name: app, state: {running: {}}}"
	terminates = "deletionTimestamp: '2030-01-01T00:00:00Z', deletionGracePeriodSeconds: 30"
)

func exited(container string, code int, reason string) string {
	return fmt.Sprintf("{name: %s, state: {terminated: {exitCode: %d, reason: %s}}}", container, code, reason)
}

// pod records a state of a pod, whose name is also its address.
func (r *restart) pod(at float64, name, ready, containers, metadata string) {
	annotations, _ := json.Marshal(r.annotations)
	r.object(at, recording.ResourcePods, name, fmt.Sprintf("{metadata: {uid: %s, labels: {%s: v1}, annotations: %s, %s}, "+
		"status: {podIP: %[1]s, conditions: [{type: Ready, status: '%[5]s'}], containerStatuses: [%[6]s]}}",
		name, recording.VersionLabel, annotations, metadata, ready, containers))
}

func (r *restart) event(at float64, reason, container string) {
	r.object(at, recording.ResourceEvents, reason, fmt.Sprintf("{reason: %s, involvedObject: {uid: old, fieldPath: 'spec.containers{%s}'}}", reason, container))
}

func (r *restart) observe(at float64, e recording.ApplicationEvent) {
	e.AtNS = nanoseconds(at)
	r.add(at, recording.Record{Application: &e})
}

func (r *restart) respond(at float64, pod string, failure recording.Cause) {
	e := &recording.PodResponse{IP: pod, Failure: failure}
	if failure == recording.CauseStatus {
		e.Status = 503
	}
	r.observe(at, recording.ApplicationEvent{Pod: e})
}

// start starts the new pod, which fails with a cause until it answers.
func (r *restart) start(ready, answers float64, cause recording.Cause) {
	r.pod(10, "new", "False", running, "")
	r.respond(10, "new", cause)
	r.pod(ready, "new", "True", running, "")
	r.respond(answers, "new", "")
}

// stop deletes the old pod at 12 s.
func (r *restart) stop(refuses, exits float64, containers string) {
	r.pod(12, "old", "True", running, terminates)
	r.event(12.1, reasonKilling, "app")
	r.respond(refuses, "old", recording.CauseRefused)
	r.pod(exits, "old", "False", containers, terminates)
}

// update replaces the pod with one that starts well. The old one exits with code 0.
func (r *restart) update(refuses float64) {
	r.start(12, 10.2, recording.CauseRefused)
	r.stop(refuses, refuses+0.8, exited("app", 0, "Completed"))
}

// fail fails one request in each tenth of a second of a period.
func (r *restart) fail(from, to float64, cause recording.Cause, target string) {
	for i := int(from*10 + 0.5); i < int(to*10+0.5); i++ {
		r.failures[i] = append(r.failures[i], recording.Failure{Cause: cause, Target: target, Count: 1})
	}
}

// answer makes one request in each tenth of a second of a period get an error status.
func (r *restart) answer(from, to float64, status int, target string) {
	r.fail(from, to, recording.CauseStatus, target)
	for i := int(from*10 + 0.5); i < int(to*10+0.5); i++ {
		r.failures[i][len(r.failures[i])-1].Status = status
	}
}

func (r *restart) sendProbe() {
	r.observe(0, recording.ApplicationEvent{Probe: &recording.ProbeRequest{Path: "/ready"}})
}

// failReadiness makes the old pod answer 503 from SIGTERM until it exits 5 s later.
func (r *restart) failReadiness() {
	r.respond(12.2, "old", recording.CauseStatus)
	r.stop(17.2, 18, exited("app", 0, "Completed"))
	r.answer(12.1, 13, 503, recording.NewConnection)
	r.answer(13, 17.1, 503, recording.KeptAliveConnection)
}

func (r *restart) refuse(from, to float64) {
	r.fail(from, to, recording.CauseRefused, recording.NewConnection)
}

func (r *restart) starve() {
	r.add(6, recording.Record{Sample: &recording.Sample{Series: recording.CPUWaitMetric}})
	r.add(60, recording.Record{Sample: &recording.Sample{Series: recording.CPUWaitMetric, Value: 40}})
}

// judgeRestart judges the recording of a Deployment whose container has the given further fields.
func judgeRestart(t *testing.T, fields string, script func(*restart)) judge.Verdict {
	t.Helper()
	var o unstructured.Unstructured
	if err := yaml.Unmarshal([]byte("{kind: Deployment, spec: {template: {spec: {containers: [{name: app, "+fields+"}]}}}}"), &o); err != nil {
		t.Fatal(err)
	}
	userobjects.RedactLiterals(o.Object)
	objects := &userobjects.Set{Objects: []*unstructured.Unstructured{&o}, Application: &userobjects.Application{}}
	r := &restart{annotations: map[string]string{podstop.PreStopAnnotation: objects.PodAnnotations()[podstop.PreStopAnnotation]},
		failures: map[int][]recording.Failure{}}
	r.object(0, recording.ResourcePods, "database", fmt.Sprintf("{metadata: {uid: database, labels: {%s: x}}, "+
		"status: {conditions: [{type: Ready, status: 'True'}]}}", driver.HelperPodLabel))
	r.pod(1, "old", "True", running, "")
	r.respond(4, "old", "")
	r.add(5, recording.Record{Step: &recording.StepEvent{Name: "requests", Phase: "begin"}})
	r.add(60, recording.Record{Step: &recording.StepEvent{Name: "requests", Phase: "end"}})
	script(r)
	for i := 40; i < 610; i++ {
		bin := &recording.Traffic{Client: driver.HTTPClient, Seq: int64(i), FromNS: nanoseconds(float64(i) / 10), ToNS: nanoseconds(float64(i+1) / 10),
			ScheduledRequests: 5, Failures: r.failures[i], Responses: []recording.PodResponses{{Count: int64(5 - len(r.failures[i]))}}}
		if i == r.lateAt {
			bin.MaxSendDelayNS = int64(time.Second)
		}
		r.add(float64(i+1)/10, recording.Record{Traffic: bin})
	}
	slices.SortStableFunc(r.records, func(a, b recording.Record) int { return cmp.Compare(a.ReceivedNS, b.ReceivedNS) })
	for i, record := range r.records {
		if record.Object != nil {
			record.Object.ResourceVersion = uint64(i + 1)
		}
	}
	window := series.Window{FirstStep: "requests", LastStep: "requests"}
	guard, _ := judge.RequestGuards(driver.HTTPClient, nil, nil, 0, window)
	p := judge.Prediction{Guards: []judge.Guard{guard}, SeriesDefinitions: series.RequestDefinitions(driver.HTTPClient)}
	Explain(&p, objects, window)
	set, err := series.Read(recordingtest.NewReader(t, 61*time.Second, r.records...), p.SeriesDefinitions)
	if err != nil {
		t.Fatal(err)
	}
	v, err := judge.Judge(recording.Header{}, p, set, judge.Gate{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func summarizeMeasurements(a *judge.ApplicationResult) string {
	var out []string
	for i, sec := range []*float64{a.ReadySec, a.AnsweredSec, a.ServedSec, a.ServedAfterSignalSec} {
		if sec != nil {
			out = append(out, fmt.Sprint([]string{"ready=", "answered=", "served=", "afterSignal="}[i], *sec))
		}
	}
	if a.ExitCode != nil {
		out = append(out, fmt.Sprint("exit=", *a.ExitCode))
	}
	return strings.Join(append(out, judge.NonEmpty(string(a.Hook), a.Shutdown)...), " ")
}

func TestExplain(t *testing.T) {
	const (
		probe     = "readinessProbe: {httpGet: {path: /, port: 8080}}, "
		shellHook = "lifecycle: {preStop: {exec: {command: [/bin/sh, -c, sleep 10]}}}"
		sleepHook = "lifecycle: {preStop: {sleep: {seconds: 10}}}"

		held, broken, inconclusive = judge.StatusHeld, judge.StatusBroken, judge.Inconclusive
		timedOut, fresh            = recording.CauseTimedOut, recording.NewConnection
	)
	for _, c := range []struct {
		name, fields string
		script       func(*restart)
		guard        judge.Status
		// causes lists kinds and losses. text is part of a sentence or a caveat.
		causes, text, measured string
	}{
		{"closes", probe, func(r *restart) {
			r.update(12.2)
			r.refuse(12.1, 12.8)
			r.fail(12.8, 13.1, timedOut, fresh)
		}, broken, "stopped-early=10", "stopped accepting requests 0.2 s after", "ready=2 answered=0.2 served=0.2 afterSignal=0.1 exit=0"},
		{"nginx", probe, func(r *restart) {
			r.update(12.2)
			r.fail(12.1, 12.2, recording.CauseReset, fresh)
			r.refuse(12.2, 13)
		}, broken, "stopped-early=9", "", "ready=2 answered=0.2 served=0.2 afterSignal=0.1 exit=0"},
		{"closes-sleep", probe + shellHook, func(r *restart) {
			r.update(22.2)
			r.observe(22.2, recording.ApplicationEvent{Resent: &recording.ResentRequest{}})
		}, held, "", "kept-alive connections", "ready=2 answered=0.2 served=10.2 afterSignal=0.1 exit=0 ran"},
		{"no-handler", probe, func(r *restart) {
			r.start(12, 10.2, recording.CauseRefused)
			r.stop(42.2, 43, exited("app", 137, "Error"))
		}, held, "killed=0", "grace period of 30 s", "ready=2 answered=0.2 served=30.2 afterSignal=30.1 exit=137 exit"},
		{"own-delay", probe, func(r *restart) { r.update(20.2) }, held, "", "", "ready=2 answered=0.2 served=8.2 afterSignal=8.1 exit=0"},
		{"no-shell", probe + shellHook, func(r *restart) {
			r.update(12.4)
			r.event(12.3, reasonHookFailed, "app")
			r.observe(59, recording.ApplicationEvent{Hook: &recording.HookFailure{PodUID: "old", Container: "app", MissingProgram: "/bin/sh"}})
			r.refuse(12.3, 13)
		}, broken, "hook-failed=7", "the image has no /bin/sh", "ready=2 answered=0.2 served=0.4 afterSignal=0.1 exit=0 failed"},
		{"no-probe", sleepHook, func(r *restart) {
			r.start(10, 22, recording.CauseRefused)
			r.stop(22.2, 23, exited("app", 0, "Completed"))
			r.refuse(10.5, 22)
		}, broken, "ready-early=115", "ready 12 s before they answered, because there is no readiness probe",
			"ready=0 answered=12 served=10.2 afterSignal=0.1 exit=0 ran"},
		{"tcp-probe", "readinessProbe: {tcpSocket: {port: 8080}}, " + sleepHook, func(r *restart) {
			r.start(12, 22, recording.CauseStatus)
			r.stop(22.2, 23, exited("app", 0, "Completed"))
			r.fail(12, 22, recording.CauseStatus, fresh)
		}, broken, "ready-early=100", "tests only that a port is open", "ready=2 answered=12 served=10.2 afterSignal=0.1 exit=0 ran"},
		{"fails-readiness", probe, func(r *restart) {
			r.sendProbe()
			r.start(12, 12.2, recording.CauseStatus) // the kubelet saw the first good response before the client
			r.failReadiness()
		}, held, "", "only the readiness probe's path /ready was asked",
			"ready=2 answered=2.2 served=5.2 afterSignal=5.1 exit=0"},

		{"a stopping pod fails a request from the settings", probe, func(r *restart) {
			r.start(12, 10.2, recording.CauseRefused)
			r.failReadiness()
		}, broken, "shutdown-status=50 stopped-early=0", "", "ready=2 answered=0.2 served=0.2 afterSignal=0.1 exit=0"},
		{"a pod that is not ready fails its probe beside a stopping one", probe, func(r *restart) {
			r.sendProbe()
			r.pod(2, "other", "True", running, "")
			r.start(30, 29, recording.CauseStatus)
			r.failReadiness()
		}, held, "", "", ""},
		{"a pod is ready too early beside a stopping one", probe, func(r *restart) {
			r.sendProbe()
			r.start(12, 15, recording.CauseStatus)
			r.failReadiness()
		}, broken, "ready-early=35", "", ""},
		{"a ready pod fails its probe beside a stopping one", probe, func(r *restart) {
			r.sendProbe()
			r.start(12, 10.2, recording.CauseRefused)
			r.respond(16, "new", recording.CauseStatus)
			r.respond(16.2, "new", "")
			r.failReadiness()
		}, broken, "unknown=29", "", ""},
		{"a status that the stopping pod did not return", probe, func(r *restart) {
			r.sendProbe()
			r.start(12, 10.2, recording.CauseRefused)
			r.failReadiness()
			r.answer(13, 13.3, 500, fresh)
		}, broken, "unknown=3", "", ""},
		{"an error status while the stopping pod answers well", probe + sleepHook, func(r *restart) {
			r.sendProbe()
			r.update(22.2)
			r.answer(13, 13.3, 503, recording.KeptAliveConnection)
		}, broken, "unknown=3", "", ""},
		{"a pod fails its probe before its deletion", probe, func(r *restart) {
			r.sendProbe()
			r.respond(10.5, "old", recording.CauseStatus)
			r.update(20)
			r.answer(10.5, 12, 503, fresh)
		}, broken, "shutdown-status=15 stopped-early=0", "", ""},
		{"a pod without a listener fails its probe on open connections", probe + sleepHook, func(r *restart) {
			r.sendProbe()
			r.start(12, 10.2, recording.CauseRefused)
			r.stop(22.2, 30, exited("app", 0, "Completed"))
			r.answer(22.1, 29, 503, recording.KeptAliveConnection)
		}, held, "", "status 503 from a stopping pod", "ready=2 answered=0.2 served=10.2 afterSignal=0.1 exit=0 ran"},
		{"error statuses that a pod without a listener cannot send", probe + sleepHook, func(r *restart) {
			r.sendProbe()
			r.start(12, 10.2, recording.CauseRefused)
			r.stop(22.2, 30, exited("app", 0, "Completed"))
			r.answer(25, 25.2, 503, fresh)
			r.answer(40, 40.1, 503, recording.KeptAliveConnection)
		}, broken, "unknown=3", "", ""},
		{"a pod fails its probe and stops at once", probe, func(r *restart) {
			r.sendProbe()
			r.respond(12.2, "old", recording.CauseStatus)
			r.update(12.4)
			r.answer(12.1, 12.4, 503, fresh)
			r.refuse(12.4, 13)
		}, broken, "stopped-early=6", "", ""},

		{"two causes", probe, func(r *restart) {
			r.start(12, 22, recording.CauseStatus)
			r.stop(12.2, 13, exited("app", 0, "Completed"))
			r.fail(12, 22, recording.CauseStatus, fresh)
			r.refuse(12.2, 13)
		}, broken, "ready-early=100 stopped-early=8", "does not test what the requests need", ""},
		{"a pod that is slow on a starved machine", probe, func(r *restart) {
			r.starve()
			r.respond(10, "old", timedOut)
			r.pod(13, "old", "False", running, "")
			r.respond(16, "old", "")
			r.pod(17, "old", "True", running, "")
			r.fail(10, 13, timedOut, fresh)
			r.refuse(13, 17.5)
		}, inconclusive, "", "", ""},
		{"a race that was won", probe, func(r *restart) { r.update(12.2) }, held, "stopped-early=0", "", ""},
		{"a probe that only just passed", probe, func(r *restart) {
			r.start(12, 12.1, recording.CauseRefused)
			r.stop(12.2, 13, exited("app", 0, "Completed"))
			r.refuse(12.2, 13)
		}, broken, "stopped-early=8", "", ""},
		{"a hook that fails late", probe + shellHook, func(r *restart) {
			r.update(22.4)
			r.event(22.3, reasonHookFailed, "app")
		}, held, "hook-failed=0", "The preStop hook failed.", ""},
		{"an error status at shutdown", probe, func(r *restart) {
			r.update(20)
			r.respond(12.2, "old", recording.CauseStatus)
			r.fail(12.2, 13, recording.CauseStatus, fresh)
		}, broken, "shutdown-status=8 stopped-early=0", "", ""},
		{"requests cut at the exit", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.fail(22, 22.2, recording.CauseReset, recording.KeptAliveConnection)
		}, broken, "cut-at-exit=2", "", "ready=2 answered=0.2 served=10.2 afterSignal=0.1 exit=0 ran exit"},
		{"requests cut at the kill", probe, func(r *restart) {
			r.start(12, 10.2, recording.CauseRefused)
			r.stop(42.2, 43, exited("app", 137, "Error"))
			r.fail(42, 42.1, recording.CauseReset, recording.KeptAliveConnection)
		}, broken, "killed=1", "", ""},
		{"a sidecar that is killed", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.pod(43, "old", "False", exited("app", 0, "Completed")+", "+exited("logs", 137, "Error"), terminates)
		}, held, "killed=0", "Container logs did not exit", ""},
		{"out of memory", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.respond(30, "new", recording.CauseRefused)
			r.pod(31, "new", "False", exited("app", 137, "OOMKilled"), "")
			r.respond(40, "new", "")
			r.refuse(30, 40)
		}, broken, "out-of-memory=100", "", ""},
		{"a restart", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.pod(31, "new", "True", "{name: app, restartCount: 1, state: {running: {}}, lastState: {terminated: {exitCode: 2}}}", "")
			r.refuse(30, 31)
		}, broken, "restarted=10", "exit code 2", ""},
		{"no ready pod", probe + sleepHook, func(r *restart) {
			r.start(30, 29, recording.CauseRefused)
			r.stop(22.2, 23, exited("app", 0, "Completed"))
			r.refuse(22.2, 30.5)
		}, broken, "no-ready-pod=83", "for 18 s", ""},
		{"a loss without a cause", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.fail(50, 50.2, recording.CauseStatus, fresh)
		}, broken, "unknown=2", "", ""},
		{"timeouts while every pod answers", probe + sleepHook, func(r *restart) {
			r.update(22.2)
			r.fail(50, 50.2, timedOut, fresh)
		}, inconclusive, "", "", ""},
		{"timeouts of a late client", probe, func(r *restart) {
			r.update(12.2)
			r.fail(12.5, 13, timedOut, fresh)
			r.lateAt = 120
		}, inconclusive, "stopped-early=0", "", ""},
		{"timeouts at a deleted pod's address on a starved machine", probe, func(r *restart) {
			r.update(12.2)
			r.fail(12.5, 13, timedOut, fresh)
			r.starve()
		}, broken, "stopped-early=5", "", ""},
		{"a starved kube-proxy", probe, func(r *restart) {
			r.update(15)
			r.refuse(15, 15.5)
			r.starve()
		}, inconclusive, "", "", ""},
		{"a pod that outlasts the requests", probe, func(r *restart) {
			r.start(12, 10.2, recording.CauseRefused)
			r.pod(50, "old", "True", running, terminates)
		}, held, "", "before any deleted pod had stopped", "ready=2 answered=0.2 served=10 afterSignal=10"},
		{"a pod that the client finds late", "", func(r *restart) {
			r.pod(10, "new", "True", running, "")
			r.respond(30, "new", "")
		}, held, "", "", "ready=0"},
		{"a steady error status", probe, func(r *restart) {
			r.observe(4, recording.ApplicationEvent{Steady: &recording.SteadyResponse{Statuses: []int{404}}})
		}, held, "", "status 404", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := judgeRestart(t, c.fields, c.script)
			causes, texts := []string{}, v.Application.Caveats
			for _, cause := range v.Application.Causes {
				causes, texts = append(causes, fmt.Sprint(cause.Kind, "=", cause.Failed)), append(texts, cause.Sentence)
			}
			if got := strings.Join(causes, " "); got != c.causes || v.Guards[0].Status != c.guard {
				t.Errorf("got %q and the guard %s (%s), want %q and %s", got, v.Guards[0].Status, v.Guards[0].Why, c.causes, c.guard)
			}
			if !strings.Contains(strings.Join(texts, "\n"), c.text) {
				t.Errorf("want %q in %q", c.text, texts)
			}
			if got := summarizeMeasurements(v.Application); c.measured != "" && got != c.measured {
				t.Errorf("measured %q, want %q", got, c.measured)
			}
		})
	}
}
