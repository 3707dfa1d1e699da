package redact

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

// In these documents, exactly the lines with "leak" hold a value.
var documents = map[string]string{
	"containers": `kind: CronJob
metadata:
  labels: {env: prod}
  annotations:
    kubectl.kubernetes.io/last-applied-configuration: |
      {"a": "leak"}
    env: prod
spec:
  containers:
  - command: [run, leak]
    image: app
    args:
    - leak
    # - leak
    - |
      name: leak
      leak:
    env:
      - name: A
        value: >-
          name: leak
      - name: B # leak
        valueFrom:
          secretKeyRef: {name: b, key: b}
      - {name: C, value: leak}
    readinessProbe:
      httpGet:
        httpHeaders:
        - value: leak
          name: X
        port: 80
    lifecycle:
      preStop:
        exec:
          command: [sh, -c, sleep 5]
      postStart: {exec: {command: [leak]}}
  - name: b
    args: [leak,
  leak, "leak ]",
  leak]
    image: b
  affinity:
    - key: zone
      values:
      - a
`,
	"anchor": "x-password: &p leak\nx-image: &i app\nimage: *i\nenv:\n- name: A\n  value: *p\nreplicas: 1\n",
	"JSON": `{
  "env": [
    {
      "name": "A",
      "value": "leak"
    }
  ],
  "args":["leak"],
  "replicas": 1
}
`,
	"template": `env:
{{- if .Values.a }}
- name: A
  value: {{ .Values.a | quote }}
- name: B
  value: {{ .Values.b | default "leak" }}
{{- end }}
{{- include "env" . | nindent 2 }}
image: {{ .Values.image | default "app" }}
`,
	"ConfigMap": "kind: ConfigMap\ndata:\n  a: leak\n  leak: |\n    name: leak\nmetadata:\n  name: a\n",
	"Secret":    "kind: Secret\nstringData:\n  name: leak\ntype: Opaque\n---\nkind: Secret\ndata: {a: leak}\n",
	"kustomization": `secretGenerator:
- name: leak
  literals: # leak
  - A=leak
replicas:
- {name: a, count: 1}
helmCharts:
- valuesInline:
    leak:
      a: leak
  name: a
patches:
- patch: |-
    - op: add
      path: /spec/template/spec/containers/0/env/0/value
      value: leak
- patch: |-
    containers:
    - args: [leak]
      image: a
`,
	"Application": `spec:
  source:
    helm:
      values: |
        a: leak
      parameters:
      - name: leak
        value: leak
      releaseName: a
  sources:
  - helm: {valuesObject: {a: leak}}
  - helm: {values: "a: leak"}
  project: default
`,
	"HelmRelease": "spec:\n  values:\n    a: leak\n  interval: 1m\n  postBuild:\n    substitute:\n      a: leak\n",
	"analysis": `args:
- name: token
  value: leak
- name: limit
  value: "0.95"
provider:
  web:
    url: https://a/?key=leak
    headers:
    - key: Authorization
      value: leak
    jsonPath: a
`,
	"route": "http:\n- headers:\n    request:\n      set:\n        key: leak\n  route: []\n",
}

func TestExactlyTheLinesWithValuesAreHidden(t *testing.T) {
	t.Parallel()
	for name, text := range documents {
		for _, lineEnd := range []string{"\n", "\r\n"} {
			f := newFile([]byte(strings.ReplaceAll(text, "\n", lineEnd)), false)
			for i, line := range f.lines {
				if (f.line(i).class != publicLine) != strings.Contains(line, "leak") {
					t.Errorf("%s: line %d has the class %d: %s", name, i+1, f.line(i).class, line)
				}
			}
		}
	}
}

// gitApply returns the text after the diff, or false if Git refuses it.
func gitApply(t *testing.T, text, diff string, flags ...string) (string, bool) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "f")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	git := exec.CommandContext(t.Context(), "git", append([]string{"apply"}, flags...)...)
	git.Dir, git.Stdin = filepath.Dir(file), strings.NewReader(diff)
	err := git.Run()
	got, _ := os.ReadFile(file)
	return string(got), err == nil
}

func TestADiffAppliesUnlessAValueFollowsTheChange(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}
	for name, text := range documents {
		lines := slices.Collect(strings.Lines(text))
		for at := range len(lines) + 1 {
			want := strings.Join(slices.Insert(slices.Clone(lines), at, "added: 1\n"), "")
			diff, ok := Diff("f", []byte(text), []byte(want), false)
			if !ok || strings.Contains(diff, "leak") {
				t.Errorf("%s, line %d: %t\n%s", name, at, ok, diff)
			}
			got, applies := gitApply(t, text, diff)
			if !applies && at < len(lines) && strings.Contains(lines[at], "leak") {
				got, _ = gitApply(t, text, Patch("f", []byte(text), []byte(want)))
			}
			if got != want {
				t.Errorf("%s, line %d: the diff does not apply, or at another place:\n%s", name, at, diff)
			}
		}
	}
}

func TestDiffsOfValuesFiles(t *testing.T) {
	t.Parallel()
	const omitted = ""
	for name, c := range map[string]struct{ before, after, want string }{
		"no context": {"a: leak\nn: 1\nleak:\n", "a: leak\nn: 2\nleak:\n", "@@ -2,1 +2,1 @@\n-n: 1\n+n: 2\n"},
		"empty line": {"a: leak\nn: 1\n\nb: leak\n", "a: leak\nn: 2\n\nb: leak\n", "@@ -2,2 +2,2 @@\n-n: 1\n+n: 2\n \n"},
		"comment":    {"n: 1 # per zone\n", "n: 2 # per zone\n", "@@ -1,1 +1,1 @@\n-n: 1 # per zone\n+n: 2 # per zone\n"},
		"numbers": {"a: {n: 1, m: 5%}\n", "a: {n: 2, m: 5%}\n",
			"@@ -1,1 +1,1 @@\n-a: {n: 1, m: 5%}\n+a: {n: 2, m: 5%}\n"},
		"same line": {"a: {n: 1, b: leaked}\n", "a: {n: 2, b: leaked}\n",
			"@@ -1,1 +1,1 @@\n-a: {n: 1, b: redacted}\n+a: {n: 2, b: redacted}\n"},
		"JSON": {`{"n":1,"passed":"leaked"}` + "\n", `{"n":2,"passed":"leaked"}` + "\n",
			"@@ -1,1 +1,1 @@\n" + `-{"n":1,"passed":"redacted"}` + "\n" + `+{"n":2,"passed":"redacted"}` + "\n"},
		"no line end": {"a: leaked", "a: leaked\nn: 2\n",
			"@@ -1,1 +1,2 @@\n-a: redacted\n\\ No newline at end of file\n+a: redacted\n+n: 2\n"},
		"removed values": {"args: [leaked]\nn: 1\n", "n: 1\n", "@@ -1,1 +0,0 @@\n-args: [redacted]\n"},
		"copied values":  {"n: 1\n", "n: 1\nargs: [leaked]\n", omitted},
	} {
		diff, ok := Diff("f", []byte(c.before), []byte(c.after), true)
		if got := strings.TrimPrefix(diff, "--- a/f\n+++ b/f\n"); got != c.want || ok != (c.want != omitted) {
			t.Errorf("%s: got %t and\n%s\nwant\n%s", name, ok, got, c.want)
		}
	}
}

func TestNoEditOfLinesShowsAVariable(t *testing.T) {
	t.Parallel()
	text := strings.NewReplacer("leak:", "a:", "name: leak", "a: leaked", "leak",
		"leaked").Replace(documents["containers"])
	lines := slices.Collect(strings.Lines(text))
	rapid.Check(t, func(t *rapid.T) {
		edited := slices.Clone(lines)
		for _, at := range rapid.SliceOfN(rapid.IntRange(0, len(lines)-1), 1, 3).Draw(t, "lines") {
			edited[at] = rapid.SampledFrom([]string{"", " " + lines[at], "new: 1\n" + lines[at]}).Draw(t, "text")
		}
		if diff, _ := Diff("f", []byte(text), []byte(strings.Join(edited, "")), false); strings.Contains(diff, "leak") {
			t.Fatal(diff)
		}
	})
}

func TestCommandsKeepTheirProgramAndFlags(t *testing.T) {
	t.Parallel()
	for script, want := range map[string]string{
		"sleep 5; nginx -s quit":      "sleep 5; nginx -s quit",
		"/drain --wait --user=leaked": "/drain --wait redacted",
		"KEY=leaked drain":            "redacted drain",
	} {
		if got := Command(script); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func FuzzDiff(f *testing.F) {
	for _, text := range documents {
		f.Add(text, documents["template"])
	}
	f.Fuzz(func(t *testing.T, before, after string) {
		if diff, ok := Diff("f", []byte(before), []byte(after), false); ok && (diff == "") != (before == after) {
			t.Errorf("the diff is %q", diff)
		}
	})
}
