package userobjects

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/redact"
)

func TestBodiesLoseValuesAndKeepTheirStructure(t *testing.T) {
	t.Parallel()
	r := NewRedactor([]*Set{markedSet(t, "checkout-1", "hunter2")}, "run")
	const pod = `{"containers":[{"name":"app","args":["leak"],"env":[{"name":"A","value":"leak"}],` +
		`"readinessProbe":{"httpGet":{"httpHeaders":[{"name":"X","value":"leak"}]}},"lifecycle":{"preStop":{"exec":{"command":["leak"]}}}}]}`
	for name, tt := range map[string]struct{ resource, body, kept string }{
		"workload": {"replicasets.apps", `{"spec":{"template":{"spec":` + pod + `}}}`,
			`{"name":"A","value":"` + redact.Placeholder("leak")},
		"revision":    {"controllerrevisions.apps", `{"data":{"spec":{"template":{"spec":` + pod + `}}},"revision":9007199254740993}`, "9007199254740993"},
		"experiment":  {"experiments.argoproj.io", `{"spec":{"templates":[{"template":{"spec":` + pod + `}}]}}`, `"name":"app"`},
		"analysis":    {"analysisruns.argoproj.io", `{"spec":{"args":[{"name":"a","value":"leak"}]},"status":{"message":"hunter2-env"}}`, `"name":"a"`},
		"merge patch": {"deployments.apps", `{"spec":{"template":{"spec":{"containers":[{"args":null,"command":["leak"]}]}}}}`, `"args":null`},
		"JSON patch": {"deployments.apps", `[{"op":"add","path":"/spec/template/spec","value":` + pod + `},{"op":"add","path":"/spec/replicas","value":3},` +
			`{"op":"replace","path":"/spec/template/spec/containers/0/env/0/value","value":"leak"}]`, `"value":3`},
		"copy":         {"services", `{"metadata":{"annotations":{"kapp.k14s.io/original":"leak","a":"b"}}}`, `{"a":"b"}`},
		"ConfigMap":    {"configmaps", `{"data":{"a":"leak"},"binaryData":{"b":"leak"}}`, `"a":`},
		"Secret":       {"secrets", `{"stringData":{"a":"leak"},"type":"Opaque"}`, "Opaque"},
		"Secret patch": {"secrets", `[{"op":"add","path":"/data/a","value":"leak"}]`, "/data/a"},
		"terminated":   {"pods", `{"lastState":{"terminated":{"exitCode":3,"message":"leak","reason":"Error"}}}`, `"exitCode":3`},
		"not started":  {"pods", `{"terminated":{"message":"exec: \"/bin/server\": is a directory","reason":"StartError"}}`, `/bin/server\": is a directory`},
		"labels":       {"pods", `{"labels":{"a":"true","b":"swordfish"},"name":"checkout-1"}`, `{"labels":{"a":"true","b":"swordfish"},"name":"checkout-1"}`},
		"large body":   {"secrets", `"70000 bytes"`, "70000 bytes"},
	} {
		got := string(r.Body(tt.resource, []byte(tt.body)))
		if strings.Contains(got, "leak") || strings.Contains(got, "hunter2") || !strings.Contains(got, tt.kept) || !json.Valid([]byte(got)) {
			t.Errorf("%s: want %s and no value in %s", name, tt.kept, got)
		}
	}
}

func TestMessagesKeepTheCauseOfAFailure(t *testing.T) {
	t.Parallel()
	r := NewRedactor([]*Set{markedSet(t, "checkout-1", "hunter2")}, "run")
	const noShell = `exec: "/bin/sh": stat /bin/sh: no such file or directory`
	for _, tt := range []struct{ message, want string }{ // an empty want means no change
		{"Readiness probe failed: HTTP probe failed with statuscode: 503", ""},
		{"Liveness probe failed: dial tcp 10.244.0.5:80: connect: connection refused", ""},
		{`configmap "x" not found`, ""},
		{`Stopping container app of pod "checkout-1" on port 8080: true`, ""},
		{`Error: unable to start container process: exec: "/bin/server": executable file not found in $PATH: unknown`, ""},
		{`Readiness probe failed: Get "http://10.244.0.5:80/login?token=leak": dial tcp 10.244.0.5:80: connect: connection refused`,
			`Readiness probe failed: dial tcp 10.244.0.5:80: connect: connection refused`},
		{"Startup probe failed: user leak\nis unknown", "Startup probe failed"},
		{`Readiness probe failed: command timed out: "check leak" timed out after 1s`, "Readiness probe failed: command timed out"},
		{"Readiness probe warning: Probe terminated redirects, Response body: leak", "Readiness probe warning"},
		{"Readiness probe errored and resulted in unknown state: OCI runtime exec failed: " + noShell + ": unknown",
			"Readiness probe errored and resulted in unknown state: " + noShell},
		{`Readiness probe errored: strconv.Atoi: parsing "http": invalid syntax`, `Readiness probe errored: strconv.Atoi: parsing "http"`},
		{`Exec lifecycle hook ([sh -c leak]) for Container "app" failed - error: command 'sh -c leak' exited with 7: , message: "leak"`,
			"Exec lifecycle hook: exited with 7"},
		{`spec.template: Invalid value: core.PodSpec{Command:[]string{"leak"}, Env:[]core.EnvVar{{Value:"leak"}}}: field is immutable`,
			"spec.template: Invalid value: core.PodSpec{Command: redacted: field is immutable"},
		{`Invalid value: "swordfish": too short`, `Invalid value: "redacted": too short`},
		{"hunter2-file, hunter2-secret, --token=hunter2-arg, " + toBase64("hunter2-header"), "redacted, redacted, redacted, redacted"},
	} {
		if tt.want == "" {
			tt.want = tt.message
		}
		if got := string(r.Body("events", []byte(encode(fields{"message": tt.message})))); got != encode(fields{"message": tt.want}) {
			t.Errorf("got %s\nwant %s", got, tt.want)
		}
	}
}

func TestNoValueSurvivesInText(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	const separators = "\n \"\\<&=:/é"
	for range 50 {
		marker := fmt.Sprintf("k%x", random.Uint64()|1<<63)
		separator := func() string { return string([]rune(separators)[random.IntN(len([]rune(separators)))]) }
		value := "a" + separator() + marker + separator() + "b"
		s := collectFirst(t, deployment("web", "", "", []string{"args: [" + encode(value) + "]", usesConfig}[random.IntN(2)])+
			coreObject("Secret", "c", "data: {a: "+toBase64(value)+"}"))
		s.Application = &Application{}
		r, objects := NewRedactor([]*Set{s}, "run"), encode(resolved(t, s))
		for _, text := range []string{value, fmt.Sprintf("%q", value), toBase64(value), "Patched: " + objects, fmt.Sprint(resolved(t, s).Workload())} {
			line := r.Text(encode(fields{"level": "info", "msg": text, "rollout": "web"}))
			if got := r.Text(text) + line; strings.Contains(got, marker) || strings.Contains(got, toBase64(value)) {
				t.Errorf("%q is in %s", value, got)
			}
			if !json.Valid([]byte(line)) || !strings.HasSuffix(line, `"rollout":"web"}`) {
				t.Errorf("the log line is damaged: %s", line)
			}
		}
	}
}
