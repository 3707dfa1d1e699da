package providers_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/toolchain"
)

func artifact(component, version string, programs ...string) toolchain.Artifact {
	a := toolchain.Artifact{Component: component, Version: version}
	for _, p := range programs {
		a.Binaries = append(a.Binaries, toolchain.Binary{Name: p, Path: "/" + version + "/" + p, SHA256: component})
	}
	return a
}

func TestSeparateControllerManagerVersion(t *testing.T) {
	t.Parallel()
	const manager = "kube-controller-manager"
	for name, c := range map[string]struct {
		own                  bool
		path, digest         string
		version, ofScheduler string
	}{
		"that of Kubernetes":     {false, "/v1.37.2/" + manager, "sha256:kubernetes", "v1.37.2", "v1.37.2"},
		"one of another version": {true, "/v1.36.3/" + manager, "sha256:" + manager, "v1.36.3", "v1.37.2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			parts := map[string]toolchain.Artifact{
				"etcd": artifact("etcd", "v3.6.16", "etcd"), "kwok": artifact("kwok", "v0.8.0", "kwok"),
				"kubernetes": artifact("kubernetes", "v1.37.2", "kube-apiserver", manager, "kube-scheduler"),
			}
			if c.own {
				parts[manager] = artifact(manager, "v1.36.3", manager)
			}
			p, err := providers.NewEmbedded(providers.Config{ClustersDir: t.TempDir(), Artifacts: parts})
			if err != nil {
				t.Fatal(err)
			}
			cfg := p.Config
			if cfg.Binaries.ControllerManager != c.path || cfg.Digests[manager] != c.digest || cfg.Versions[manager] != c.version {
				t.Errorf("controller manager %s %s %s", cfg.Binaries.ControllerManager, cfg.Digests[manager], cfg.Versions[manager])
			}
			if cfg.Versions["kube-scheduler"] != c.ofScheduler || cfg.Versions["kube-apiserver"] != "v1.37.2" {
				t.Errorf("versions %v", cfg.Versions)
			}
		})
	}
}

// A provider that is missing from a table must not fall back to another provider.
func TestNewReturnsNamedProvider(t *testing.T) {
	t.Parallel()
	parts := map[string]toolchain.Artifact{
		"etcd": artifact("etcd", "v3.6.16", "etcd"), "kwok": artifact("kwok", "v0.8.0", "kwok"),
		"kubernetes": artifact("kubernetes", "v1.37.2", "kube-apiserver", "kube-controller-manager", "kube-scheduler"),
	}
	var listed []string
	for _, p := range providers.All(t.TempDir()) {
		listed = append(listed, p.Name())
	}
	for _, name := range cluster.Providers() {
		p, err := providers.New(name, providers.Config{ClustersDir: t.TempDir(), Artifacts: parts, Builder: &toolchain.Builder{}})
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if p.Name() != name {
			t.Errorf("%s is made as %s", name, p.Name())
		}
	}
	if strings.Join(listed, " ") != strings.Join(cluster.Providers(), " ") {
		t.Errorf("%v can be listed, %v be made", listed, cluster.Providers())
	}
	if _, err := providers.New("embeded", providers.Config{}); err == nil || !strings.Contains(err.Error(), `did you mean "embedded"?`) {
		t.Errorf("an unknown provider: %v", err)
	}
}
