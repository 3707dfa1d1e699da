package settingsfile

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"
)

var testRules = []string{"rollback", "drain", "unchecked"}

const everything = `exclude: [legacy, "**/examples"]
values: [values.yaml]
versions: {argo-rollouts: v1.8.3, prometheus: 2.55.1}
limits: {overload: 2, to-nobody: 0.5}
rules: {drain: off, rollback: warning}
assume:
  - {nodes: 3, proxyDelay: 2s}
  - workloads: ["shop/*", pay]
    shutdown: exit
    shutdownDelay: 10s
    request: {path: "/api/ping?a=%20", port: 8080, method: HEAD, headers: {Host: shop.example.com}}
  - {paths: [overlays/prod], nodes: 9, startupTime: 1m}
accept:
  - rule: rollback
    reason: we roll forward
    expires: 2030-01-31
`

// mistakes maps a file to the start of its error. The schema also rejects those for which inSchema is set.
var mistakes = []struct {
	text, want string
	inSchema   bool
}{
	{"\nexcludes: [a]", `:2: excludes: unknown field, did you mean "exclude"?`, true},
	{"allowDirs: [/]", ":1: allowDirs: unknown field", true},
	{"exclude: legacy", ":1: exclude: expected a list", true},
	{"rules:\n", ":1: rules: the value is missing", true},
	{"rules:\n  rolback: warning", `:2: rules.rolback: unknown rule "rolback", did you mean "rollback"?`, true},
	{"rules: {drain: warn}", `:1: rules.drain: unknown level "warn", did you mean "warning"?`, true},
	{"rules: {drain: false}", `:1: rules.drain: unknown level "false"; expected one of error, warning, info, off`, true},
	{"rules: {unchecked: info}", ":1: rules.unchecked: the level of this rule is fixed", true},
	{"limits: {overlaod: 2}", `:1: limits.overlaod: unknown limit "overlaod", did you mean "overload"?`, true},
	{"limits: {overload: 0.5}", ":1: limits.overload: expected a multiple of a pod's normal load from 1", true},
	{"versions: {argo-rollouts: ./fork@v1.9.2}", ":1: versions.argo-rollouts: expected a release", true},
	{"versions: {argo: v1.9.2}", `:1: versions.argo: unknown component "argo", did you mean "argo-rollouts"?`, true},
	{"assume: [{proxyDelay: 5}]", ":1: assume[0].proxyDelay: expected a duration", true},
	{"assume:\n  - request:\n      path: ping", ":3: assume[0].request.path: expected a URL-encoded path", true},
	{"assume: [{request: {path: 'http://a/'}}]", ":1: assume[0].request.path: expected a URL-encoded path", true},
	{"assume: [{request: {path: /a b}}]", ":1: assume[0].request.path: expected a URL-encoded path", true},
	{"assume: [{request: {port: 0}}]", ":1: assume[0].request.port: expected a port from 1 to 65535", true},
	{"assume: [{request: {method: get}}]", `:1: assume[0].request.method: unknown method "get"`, true},
	{"assume: [{request: {headers: {a b: c}}}]", `:1: assume[0].request.headers`, false},
	{"assume: [{request: {host: a}}]", ":1: assume[0].request.host: unknown field", true},
	{"realImages: true", ":1: realImages: unknown field", true},
	{"assume: [{nodes: 0}]", ":1: assume[0].nodes: expected at least 1", true},
	{"assume:\n  - nodes: 10001", ":2: assume[0].nodes: expected at least 1 and at most 10000, got 10001", true},
	{"assume: [{shutdown: graceful}]", ":1: assume[0].shutdown: unknown value", true},
	{"accept: [{rule: drain}]", ":1: accept[0].reason: the reason is missing", true},
	{"accept: [{reason: x}]", ":1: accept[0].rule: the rule is missing", true},
	{"accept: [{rule: drain, reason: x, expires: 01/02/2030}]", ":1: accept[0].expires: expected a date as YYYY-MM-DD", true},
	{"accept: [{rule: drain, reason: x, workloads: []}]", ":1: accept[0]: an empty list matches no workload", false},
	{"accept: [{rule: drain, reason: x, workloads: ['a,b']}]", ":1: accept[0].workloads[0]: invalid pattern", false},
	{"values: [../outside.yaml]", ":1: values[0]: expected a path inside the repository", false},
	{"values: [/etc/hostname]", ":1: values[0]: expected a path inside the repository", false},
	{"values: ['https://example.com/values.yaml']", ":1: values[0]: expected a path inside the repository", false},
	{"values: [.git/config]", ":1: values[0]: .git/config: leads into .git", false},
	{"values: [link/outside.yaml]", ":1: values[0]: link/outside.yaml: leads out of the repository", false},
	{"values: ['link/*.yaml']", ":1: values[0]: link/*.yaml: leads out of the repository", false},
	{"values: [absent.yaml]", ":1: values[0]: absent.yaml: no such file", false},
	{`exclude: ['apps\old']`, `:1: exclude[0]: "apps\\old" is not supported`, false},
}

// newRepository returns a repository with one settings file, and with a link to the directory above it.
func newRepository(t *testing.T, name, text string) string {
	t.Helper()
	top := t.TempDir()
	dir := filepath.Join(top, "repo")
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	if err := errors.Join(os.MkdirAll(filepath.Join(dir, ".git"), 0o700), os.Mkdir(filepath.Join(dir, "apps"), 0o700), write(name, text),
		write("values.yaml", ""), write(".git/config", ""), write("../outside.yaml", everything), os.Symlink(top, filepath.Join(dir, "link"))); err != nil {
		t.Fatal(err)
	}
	return dir
}

func load(dir string) (*File, error) { return Load(Source{BaseDir: dir, Path: ".", Rules: testRules}) }

func TestEachMistakeGetsAnErrorWithItsLine(t *testing.T) {
	t.Parallel()
	for _, c := range mistakes {
		if _, err := load(newRepository(t, ".reckon.yaml", c.text)); err == nil || !strings.HasPrefix(err.Error(), ".reckon.yaml"+c.want) {
			t.Errorf("%q: got %v, want %s", c.text, err, c.want)
		}
	}
}

func TestSchemaAgreesWithLoad(t *testing.T) {
	t.Parallel()
	schema, err := Schema(testRules)
	if err != nil {
		t.Fatal(err)
	}
	resolved, err := schema.Resolve(nil)
	if err != nil {
		t.Fatal(err)
	}
	validate := func(text string) error {
		var value any
		asJSON, err := yaml.YAMLToJSON([]byte(strings.ReplaceAll(text, ": off", `: "off"`))) // this library reads YAML 1.1
		if err := errors.Join(err, json.Unmarshal(asJSON, &value)); err != nil {
			t.Fatal(err)
		}
		return resolved.Validate(value)
	}
	if err := validate(everything); err != nil {
		t.Error(err)
	}
	for _, c := range mistakes {
		if c.inSchema && validate(c.text) == nil {
			t.Errorf("the schema accepts %q", c.text)
		}
	}
}

func TestFilesAsPeopleSaveThem(t *testing.T) {
	t.Parallel()
	plain, err := load(newRepository(t, ".reckon.yaml", everything))
	if err != nil {
		t.Fatal(err)
	}
	utf16 := "\xff\xfe" + strings.Join(strings.Split(everything, ""), "\x00") + "\x00"
	for text, want := range map[string]Settings{
		"": {}, "# nothing yet\r\n\r\n": {}, "\ufeff---\n# nothing": {}, "{}": {}, utf16: plain.Settings,
		"\ufeff" + strings.ReplaceAll(everything, "\n", "\r\n"): plain.Settings, "---\n" + everything + "---\n": plain.Settings,
	} {
		if f, err := load(newRepository(t, ".reckon.yaml", text)); err != nil || f.Name != ".reckon.yaml" || len(f.changesSince(want)) > 0 {
			t.Errorf("%.30q: got %+v, %v", text, f, err)
		}
	}
	if _, err := load(newRepository(t, ".reckon.yml", everything)); err == nil || !strings.Contains(err.Error(), "only from .reckon.yaml") {
		t.Errorf(".reckon.yml: got %v", err)
	}
}

func TestLineEndsDoNotChangeAnError(t *testing.T) {
	t.Parallel()
	for _, end := range []string{"\n", "\r\n", "\r"} {
		text := strings.Join([]string{"# a", "# b", "rules:", "  drian: off", ""}, end)
		if _, err := load(newRepository(t, ".reckon.yaml", text)); err == nil ||
			!strings.Contains(err.Error(), ".reckon.yaml:4: ") {
			t.Errorf("%q: got %v, want an error in line 4", end, err)
		}
	}
}

func TestTheFileMayNotLinkOutOfTheRepository(t *testing.T) {
	t.Parallel()
	dir := newRepository(t, "other.yaml", "")
	if err := os.Symlink("../outside.yaml", filepath.Join(dir, ".reckon.yaml")); err != nil {
		t.Fatal(err)
	}
	if _, err := load(dir); err == nil || !strings.Contains(err.Error(), "leads out of the repository") {
		t.Errorf("got %v", err)
	}
}

func TestPathsStartAtTheRootAndLaterAssumptionsWin(t *testing.T) {
	t.Parallel()
	f, err := load(filepath.Join(newRepository(t, ".reckon.yaml", everything), "apps"))
	if err != nil {
		t.Fatal(err)
	}
	if got := slices.Concat([]string{f.Name}, f.Exclusions(), f.ValuesFiles()); !slices.Equal(got,
		[]string{"../.reckon.yaml", "../legacy", "../**/examples", "../values.yaml"}) {
		t.Errorf("got %q", got)
	}
	for _, c := range []struct {
		name, file string
		nodes      int
		shutdown   Shutdown
	}{
		{"blog/web", "web.yaml", 3, ""}, {"shop/web", "overlays/prod/kustomization.yaml", 3, Exit},
		{"bank/pay", "../overlays/prod/kustomization.yaml", 9, Exit}, {"bank/prepay", "../overlays/production/web.yaml", 3, ""},
	} {
		if got := f.AssumptionsFor(c.name, c.file); got.Nodes != c.nodes || got.Shutdown != c.shutdown || *got.ProxyDelay != 2*time.Second {
			t.Errorf("%s in %s: got %+v", c.name, c.file, got)
		}
	}
	lastSecond := time.Date(2030, 1, 31, 23, 59, 59, 0, time.UTC)
	if a := f.Accept[0]; a.HasExpired(lastSecond) || !a.HasExpired(lastSecond.Add(time.Second)) {
		t.Error("an acceptance must last until the end of its day")
	}
}

// Any text gives one line of error, or settings whose paths and versions cannot leave the repository.
func FuzzParse(f *testing.F) {
	f.Add([]byte(everything))
	for _, c := range mistakes {
		f.Add([]byte(c.text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		file := &File{Name: ".reckon.yaml", base: "/repo", root: "/repo"}
		if err := file.parse(text, testRules); err != nil {
			if !strings.HasPrefix(err.Error(), file.Name) || strings.Contains(err.Error(), "\n") {
				t.Errorf("error %q", err)
			}
			return
		}
		for _, name := range slices.Concat(file.ValuesFiles(), file.Exclusions()) {
			if !filepath.IsLocal(name) {
				t.Errorf("path %q", name)
			}
		}
		for _, version := range file.Versions {
			if strings.ContainsAny(version, "/@") {
				t.Errorf("version %q", version)
			}
		}
		if changes := file.changesSince(file.Settings); len(changes) > 0 || file.AssumptionsFor("shop/pay", "pay.yaml").Nodes < 0 {
			t.Errorf("changes %q, settings %+v", changes, file.Settings)
		}
	})
}
