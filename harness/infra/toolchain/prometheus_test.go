package toolchain

import "testing"

func TestPrometheusReleasesMapToModuleVersions(t *testing.T) {
	t.Parallel()
	for release, module := range map[string]string{
		"v2.35.0": "v0.35.0", "v2.53.1": "v0.53.1", "v3.0.1": "v0.300.1", "v3.13.7": "v0.313.7", "v3.12.0-rc.0": "v0.312.0-rc.0",
	} {
		if got := prometheus().ModuleVersion(release); got != module {
			t.Errorf("module version of %s: got %s, want %s", release, got, module)
		}
		if got := prometheusRelease(module); got != release {
			t.Errorf("release of %s: got %s, want %s", module, got, release)
		}
	}
	if got := prometheusRelease("v2.5.0+incompatible"); got != "" {
		t.Errorf("a tag from before Go modules maps to %q", got)
	}
}

// Caches and bundles hold builds under these keys, from when v2.34.0 was the default.
func TestEarlierBuildsOfPrometheusKeepTheirKeys(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{"v2.34.0": "1e8d77465b37", "v3.5.0": "41848d127d5c"} {
		p, err := (&Builder{CacheDir: t.TempDir(), Env: []string{"RECKON_SOURCE=module"}}).plan(Request{Component: "prometheus", Version: version})
		if err != nil {
			t.Fatal(err)
		}
		a := p.candidates[0].artifact
		a.Platform = "linux/amd64"
		id, _ := p.candidates[0].source.Identify() // plan has called it
		if got := p.key(p.component, a, id)[:12]; got != want {
			t.Errorf("%s: got the key %s, want %s", version, got, want)
		}
	}
}
