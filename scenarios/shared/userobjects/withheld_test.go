package userobjects

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
)

func toBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

const usesConfig = "envFrom: [{secretRef: {name: c}}, {configMapRef: {name: c}}]"

// markedSet returns a Set that runs real images, with a value that starts with marker in each kind of field.
func markedSet(t *testing.T, name, marker string) *Set {
	t.Helper()
	container := usesConfig + `, command: [/bin/server], args: [--token=MARK-arg], env: [{name: A, value: MARK-env}, {name: B, value: "true"},
  {name: C, value: ` + name + `}, {name: SHELL, value: /bin/server}, {name: D, value: swordfish}, {name: E, value: container}],
  readinessProbe: {httpGet: {port: 80, httpHeaders: [{name: X, value: MARK-header}]}}`
	text := deployment(name, "", "", container) + coreObject("ConfigMap", "c", `data: {file: "port=8080\npassword=MARK-file\n"}`) +
		coreObject("Secret", "c", "stringData: {url: 'postgres://me:MARK-secret@db.shop/x'}")
	s := collectFirst(t, strings.ReplaceAll(text, "MARK", marker))
	s.Application = &Application{Hosts: []string{"db.shop"}}
	return s
}

func decoded(t *testing.T, s *Set) *Set {
	t.Helper()
	out := &Set{}
	if err := json.Unmarshal([]byte(encode(s)), out); err != nil {
		t.Fatal(err)
	}
	return out
}

var testRun = &driver.Driver{Namespace: "run", Images: map[string]string{"app": "loaded:1"}}

func resolved(t *testing.T, s *Set) *Set {
	t.Helper()
	objects, err := s.Resolve(t.Context(), testRun)
	if err != nil {
		t.Fatal(err)
	}
	return &Set{Objects: objects}
}

func TestValuesReachTheClusterButAreNotStored(t *testing.T) {
	t.Parallel()
	planned := markedSet(t, "web", "hunter2").Clone()
	s := decoded(t, planned)
	if _, err := s.Resolve(t.Context(), testRun); !errors.Is(err, errNotRestored) {
		t.Errorf("without Restore: %v", err)
	}
	s.Restore(planned.Withheld())
	got := encode(resolved(t, s))
	for _, want := range []string{"--token=hunter2-arg", "hunter2-env", "hunter2-header", "password=hunter2-file", "/bin/server",
		toBase64("postgres://me:hunter2-secret@db.run/x"), `"image":"loaded:1"`} {
		if !strings.Contains(got, want) || strings.Contains(got, "redacted") {
			t.Errorf("want %s and no placeholder in %s", want, got)
		}
	}
	w := s.Withheld()
	if shown := encode(s) + encode(w) + fmt.Sprintf("%v %+v %#v %+v %#v", w, w, w, s, s); strings.Contains(shown, "hunter2") {
		t.Errorf("a value is in %s", shown)
	}
	s.Application = nil
	if got := encode(resolved(t, s)); strings.Contains(got, "hunter2") {
		t.Errorf("simulated pods get a value: %s", got)
	}
}

func TestDependenciesGetTheirValues(t *testing.T) {
	t.Parallel()
	s := markedSet(t, "web", "first")
	before := s.Clone()
	db, config := markedSet(t, "db", "second").origin.workload.DeepCopy(), New("v1", "ConfigMap", "c", nil)
	config.Object["data"] = fields{"file": "second-file"}
	s.Application.Dependencies = []*unstructured.Unstructured{config, db}
	for _, o := range s.Application.Dependencies {
		s.adapt(o, "shop", nil)
	}
	objects, err := s.ResolveDependencies(t.Context(), testRun)
	if got := encode(objects); err != nil || !strings.Contains(got, "second-env") || !strings.Contains(got, "second-file") {
		t.Errorf("got %s, %v", got, err)
	}
	if _, err := before.ResolveDependencies(t.Context(), testRun); !errors.Is(err, errNotRestored) {
		t.Errorf("a Set without these values: %v", err)
	}
	if !strings.Contains(encode(resolved(t, before)), "first-file") {
		t.Error("the ConfigMap of an earlier clone has changed")
	}
}

func TestValuesWithTheSameDigestStayApart(t *testing.T) {
	t.Parallel()
	seen, second := map[string]string{}, "v0"
	for i := 1; seen[redact.Placeholder(second)] == ""; i++ {
		seen[redact.Placeholder(second)], second = second, fmt.Sprint("v", i)
	}
	want := "[" + seen[redact.Placeholder(second)] + "," + second + "]"
	s := collectFirst(t, deployment("web", "", "", "args: "+want))
	s.Application = &Application{}
	if got := summarize(Get(resolved(t, s).Workload(), podSpec+".containers[0].args")); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestConfigIsRestoredWhereItCanBeRead(t *testing.T) {
	t.Parallel()
	web := deployment("web", "", "", usesConfig+", env: [{name: A, valueFrom: {secretKeyRef: {name: c, key: a}}}]")
	standIn := "data:{a:" + toBase64(standInValue)
	for name, tt := range map[string]struct {
		kind, written, want string
		isListed            bool
	}{
		"binary":     {"ConfigMap", "data: {a: x}\nbinaryData: {b: /w==}", "binaryData:{b:/w==},data:{a:x}", false},
		"stringData": {"Secret", "data: {a: eA==}\nstringData: {a: z}", "data:{a:eg==}", false},
		"type":       {"Secret", "type: example.com/key\ndata: {a: eA==}", "data:{a:eA==},type:example.com/key", false},
		"token":      {"Secret", "type: kubernetes.io/service-account-token\ndata: {a: eA==}", "data:{a:eA==}", false},
		"encrypted":  {"Secret", "type: example.com/key\nstringData: {a: 'ENC[x]', b: x}", standIn + ",b:eA==}", true},
		"unrendered": {"Secret", "data: {a: '${A}'}", standIn + "}", true},
		"generated":  {"Secret", "", standIn + "}", true},
	} {
		text := web
		if tt.written != "" {
			text += coreObject(tt.kind, "c", tt.written)
		}
		s := collectFirst(t, text)
		s.Application = &Application{}
		s.ListRestoredValues()
		o := resolved(t, s).Find(tt.kind, "c")
		isListed := slices.ContainsFunc(s.Substitutions, func(sub judge.Substitution) bool { return sub.Object == Title(o) })
		for _, field := range []string{"apiVersion", "kind", "metadata"} {
			delete(o.Object, field)
		}
		if got := strings.ReplaceAll(encode(o.Object), `"`, ""); got != "{"+tt.want+"}" || isListed != tt.isListed {
			t.Errorf("%s: got %s, listed %t; want %s, %t", name, got, isListed, tt.want, tt.isListed)
		}
	}
}

func TestRestoredValuesAreNotListedAsReplaced(t *testing.T) {
	t.Parallel()
	s := markedSet(t, "web", "hunter2")
	s.ListRestoredValues()
	if left := lists.Filter(s.Substitutions, func(sub judge.Substitution) bool { return sub.Applied == "placeholder" }); len(left) > 0 {
		t.Errorf("listed: %v", left)
	}
}

func TestOnlyHostsOfTheRunMove(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"db.shop":                            "db.run",
		"db.shop.svc:5432,db.shop.svc:5433":  "db.run.svc:5432,db.run.svc:5433",
		"x://u:p@db.shop.svc.cluster.local.": "x://u:p@db.run.svc.cluster.local.",
		"db-0.db.shop.svc ${H:-db.shop}":     "db-0.db.run.svc ${H:-db.run}",
		"db.shop.example.com my-db.shop":     "db.shop.example.com my-db.shop",
		"cache.shop.svc db.shop-eu db":       "cache.shop.svc db.shop-eu db",
	} {
		if got := (&Set{Application: &Application{Hosts: []string{"db.shop"}}}).moveHosts(text, "run"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRedactedValuesInAPatchAreFound(t *testing.T) {
	t.Parallel()
	for want, env := range map[bool]fields{true: {"name": "A", "value": "x"}, false: {"name": "A", "valueFrom": fields{}}} {
		patch := fields{"spec": fields{"template": fields{"spec": fields{"containers": []any{fields{"env": []any{env}}}}}}}
		RedactLiterals(patch)
		if HasRedactedValues(patch) != want {
			t.Errorf("want %t for %s", want, encode(patch))
		}
	}
}
