package toolchain

import (
	"debug/buildinfo"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

// oldGo imitates Go 1.22. It compiles nothing, and switches to the real Go if GOTOOLCHAIN=auto.
const oldGo = `#!/bin/sh
case "$*,$GOTOOLCHAIN" in
"env GOVERSION,"*) echo go1.22.0 ;;
"env GOTOOLCHAIN,"*) echo "$GOTOOLCHAIN" ;;
"env GOROOT GOVERSION,auto") GOTOOLCHAIN=local exec "$REAL_GO" "$@" ;;
"env GOROOT GOVERSION,local") printf '/old\ngo1.22.0\n' ;;
"env GOROOT GOVERSION,path") echo 'go: cannot find "go1.26.0" in PATH' >&2; exit 1 ;;
"env GOROOT GOVERSION,go1.27.3") echo 'go: download go1.27.3: 403 Forbidden' >&2; exit 1 ;;
*) echo 'go: go.mod requires go >= 1.24 (running go 1.22.0)' >&2; exit 1 ;;
esac
`

func TestOldGoSwitchesToolchainsIfAllowed(t *testing.T) {
	t.Parallel()
	realGo, err := exec.LookPath("go")
	if err != nil {
		t.Skip(err)
	}
	for setting, want := range map[string]string{
		"auto":     "",
		"go1.27.3": "switching toolchains failed (go env: exit status 1: go: download go1.27.3: 403 Forbidden)",
		"local":    "needs Go 1.24.0 or newer, but go1.22.0 is installed, and GOTOOLCHAIN=local forbids a newer toolchain; install a newer Go, or set GOTOOLCHAIN=auto",
		"path":     `switching toolchains failed (go env: exit status 1: go: cannot find "go1.26.0" in PATH)`,
	} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			b := newFixture(t)
			b.builder.GoCommand = filepath.Join(t.TempDir(), "go")
			if err := os.WriteFile(b.builder.GoCommand, []byte(oldGo), 0o755); err != nil {
				t.Fatal(err)
			}
			b.builder.Env = append(b.builder.Env, "GOTOOLCHAIN="+setting, "GOROOT=", "REAL_GO="+realGo)
			dir := t.TempDir()
			writeFiles(t, dir, widgetFiles("1.24"))
			a, err := b.builder.Build(t.Context(), Request{Component: "widget", SourceDir: dir})
			if want == "" && (err != nil || a.GoVersion == "" || a.GoVersion == "go1.22.0") {
				t.Errorf("compiled by %q, %v", a.GoVersion, err)
			}
			if want != "" && (!errors.Is(err, ErrGoTooOld) || !strings.Contains(err.Error(), want)) {
				t.Errorf("error %v, want %s", err, want)
			}
		})
	}
}

// This test downloads two toolchains through the module proxy, and compiles the runtime with each.
func TestANewerGoIsDownloaded(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	proxy, err := exec.Command("go", "env", "GOPROXY").Output()
	if err != nil {
		t.Fatal(err)
	}
	for setting, want := range map[string]string{"auto": "go1.27.0", "go1.27.3": "go1.27.3"} {
		t.Run(setting, func(t *testing.T) {
			b := newFixture(t)
			b.publish("v1.4.0", widgetFiles("1.27"))
			b.builder.Env = append(b.builder.Env, "GOTOOLCHAIN="+setting, "GOSUMDB=sum.golang.org", "GONOSUMDB="+widgetModule,
				"GOPROXY="+lookup(b.builder.Env, "GOPROXY")+","+strings.TrimSpace(string(proxy)))
			a := b.build(Request{Component: "widget", Version: "v1.4.0"})
			info, err := buildinfo.ReadFile(a.Binaries[0].Path)
			if err != nil {
				t.Fatal(err)
			}
			if a.GoVersion != want || info.GoVersion != want || !strings.HasPrefix(run(t, a.Binaries[0].Path), "v1.4.0") {
				t.Errorf("compiled by %s and recorded as %s, want %s", info.GoVersion, a.GoVersion, want)
			}
			b.noLeftovers()
		})
	}
}

func TestOwnGoMatchesGoMod(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	f, err := modfile.ParseLax("go.mod", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if want := "go" + f.Go.Version; ownGo != want {
		t.Errorf("ownGo is %s, but go.mod requires %s", ownGo, want)
	}
}
