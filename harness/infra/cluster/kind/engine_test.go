package kind

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"reckon.dev/reckon/harness/infra/cluster"
)

// withoutPauses removes the delay between pull attempts.
func withoutPauses(t *testing.T) {
	t.Helper()
	pause := pullPause
	pullPause = time.Millisecond
	t.Cleanup(func() { pullPause = pause })
}

// withPrograms replaces the container engines in PATH with shell scripts, and returns a function
// that lists their invocations. Tests that use it cannot run in parallel.
func withPrograms(t *testing.T, scripts map[string]string) (calls func() string) {
	t.Helper()
	bin := t.TempDir()
	log := filepath.Join(bin, "calls")
	for name, script := range scripts {
		text := "#!/bin/sh\necho \"" + name + " $*\" >> " + log + "\ncd " + bin + "\n" + script + "\n"
		if err := os.WriteFile(filepath.Join(bin, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	// Link only the needed tools, because their directory may also contain a real engine.
	for _, tool := range []string{"cat", "sed", "wc"} {
		if err := os.Symlink("/bin/"+tool, filepath.Join(bin, tool)); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", bin)
	t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "")
	withoutPauses(t)
	return func() string {
		text, err := os.ReadFile(log)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			t.Fatal(err)
		}
		return string(text)
	}
}

func TestEngineWithoutDaemonIsSkipped(t *testing.T) {
	const (
		up        = `echo 7XEP:ID`
		cliOf26   = `echo "ERROR: Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?" >&2; echo` // exit code 0
		cliOf28_1 = `echo "Cannot connect to the Docker daemon" >&2; exit 1`
		denied    = `echo "permission denied while trying to connect to the Docker daemon socket" >&2; echo`
		podman    = `case "$*" in *--format*) echo "template: info: can't evaluate field ID" >&2; exit 125 ;; esac; echo host:`
	)
	for name, tt := range map[string]struct {
		programs   map[string]string
		named      string // KIND_EXPERIMENTAL_PROVIDER
		want, says string
	}{
		"docker answers":                          {map[string]string{"docker": up, "podman": podman}, "", "docker", ""},
		"docker 26 is stopped, podman is there":   {map[string]string{"docker": cliOf26, "podman": podman}, "", "podman", ""},
		"docker 28.1 is stopped, podman is there": {map[string]string{"docker": cliOf28_1, "podman": podman}, "", "podman", ""},
		"docker 26 is stopped":                    {map[string]string{"docker": cliOf26}, "", "", "docker info: ERROR: Cannot connect to the Docker daemon"},
		"the user is not in the group docker":     {map[string]string{"docker": denied}, "", "", "permission denied"},
		"finch, by name":                          {map[string]string{"finch": up}, "finch", "finch", ""},
		"none":                                    {nil, "", "", "none of docker, nerdctl, podman is installed"},
	} {
		t.Run(name, func(t *testing.T) {
			withPrograms(t, tt.programs)
			t.Setenv("KIND_EXPERIMENTAL_PROVIDER", tt.named)
			e, err := findEngine(t.Context())
			if e.name != tt.want || tt.says == "" && err != nil {
				t.Errorf("found %q, error %v; want %q", e.name, err, tt.want)
			}
			if tt.says != "" && (!errors.Is(err, ErrNoContainerEngine) || !strings.Contains(err.Error(), tt.says)) {
				t.Errorf("error %v, want %q in it", err, tt.says)
			}
		})
	}
}

// finch uses nerdctl's syntax, but kind must invoke it as finch.
func TestKindUsesSelectedEngine(t *testing.T) {
	for _, name := range []string{"docker", "nerdctl", "podman", "finch"} {
		t.Run(name, func(t *testing.T) {
			calls := withPrograms(t, map[string]string{name: "true"})
			if _, err := (engine{name: name}).provider(&logger{}).ListNodes("c"); err != nil || !strings.HasPrefix(calls(), name+" ps") {
				t.Errorf("error %v, calls %q", err, calls())
			}
		})
	}
}

func TestNetworkUsesDefaultMTU(t *testing.T) {
	for name, tt := range map[string]struct {
		engine, bridge, want string
	}{
		"a cloud's":            {"docker", "echo 1460", " --opt com.docker.network.driver.mtu=1460 "},
		"not set":              {"docker", "echo '<no value>'", ""},
		"no default network":   {"docker", "exit 1", ""},
		"podman finds its own": {"podman", "echo 1460", ""},
	} {
		t.Run(name, func(t *testing.T) {
			calls := withPrograms(t,
				map[string]string{tt.engine: `case "$*" in "network inspect bridge"*) ` + tt.bridge +
					` ;; "network inspect"*) exit 1 ;; esac`})
			if err := (engine{name: tt.engine}).makeNetwork(t.Context(), "/r", "reckon-1"); err != nil {
				t.Fatal(err)
			}
			got := calls()
			if !strings.Contains(got, "network create") || !strings.Contains(got, tt.want) ||
				tt.want == "" && strings.Contains(got, "mtu=") {
				t.Errorf("want %q in\n%s", tt.want, got)
			}
		})
	}
}

func TestNetworkInUseIsKept(t *testing.T) {
	for name, tt := range map[string]struct {
		says string
		fine bool
	}{
		"docker":         {`error while removing network: network reckon-1 has active endpoints (name:"b" id:"1")`, true},
		"nerdctl":        {`network "reckon-1" is in use by container "b"`, true},
		"podman":         {`Error: "reckon-1" has associated containers with it. Use -f to forcibly delete containers and pods: network is being used`, true},
		"another reason": {"permission denied", false},
	} {
		t.Run(name, func(t *testing.T) {
			withPrograms(t, map[string]string{"podman": `case "$2" in ls) echo reckon-1 ;; rm) cat said >&2; exit 1 ;; esac`})
			if err := os.WriteFile(filepath.Join(os.Getenv("PATH"), "said"), []byte(tt.says), 0o644); err != nil {
				t.Fatal(err)
			}
			if dropped, err := (engine{name: "podman"}).dropNetwork(t.Context(), t.TempDir()); dropped || (err == nil) != tt.fine {
				t.Errorf("dropped %t, error %v", dropped, err)
			}
		})
	}
}

func TestImagesAreUnpackedByTheNodesOwnSnapshotter(t *testing.T) {
	const config = "version = 3\n[plugins.'io.containerd.cri.v1.images']\n  snapshotter = 'fuse-overlayfs'\n"
	archive := filepath.Join(t.TempDir(), "image.tar")
	if err := os.WriteFile(archive, []byte("layers"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct{ imports, says string }{
		"it loads":      {"cat > imported", ""},
		"a full disk":   {`echo "write: no space left on device" >&2; exit 1`, "the container engine's disk is full"},
		"another error": {`echo "ctr: unexpected media type" >&2; exit 1`, "unexpected media type"},
	} {
		t.Run(name, func(t *testing.T) {
			calls := withPrograms(t,
				map[string]string{"docker": `case "$*" in ps*) echo node ;; inspect*) echo control-plane ;; *"config dump") cat config ;; *import*) ` +
					tt.imports + ` ;; esac`})
			bin := os.Getenv("PATH")
			if err := os.WriteFile(filepath.Join(bin, "config"), []byte(config), 0o644); err != nil {
				t.Fatal(err)
			}
			c := &Cluster{cfg: Config{Options: cluster.Options{Name: "c"}}, kind: engine{name: "docker"}.provider(&logger{})}
			err := c.LoadImages(t.Context(), archive)
			if !strings.Contains(calls(), "--snapshotter=fuse-overlayfs") {
				t.Errorf("calls:\n%s", calls())
			}
			if tt.says != "" {
				if err == nil || !strings.Contains(err.Error(), tt.says) {
					t.Errorf("error %v, want %q in it", err, tt.says)
				}
				return
			}
			if got, readErr := os.ReadFile(filepath.Join(bin, "imported")); err != nil || readErr != nil || string(got) != "layers" {
				t.Errorf("imported %q, errors %v, %v", got, err, readErr)
			}
		})
	}
}

// setUpFakeNode configures the network of one node of a stand-in for docker, and returns the CNI
// configuration that the node got. onContain is the node's reaction to the containment script.
func setUpFakeNode(t *testing.T, onContain string) (string, error) {
	t.Helper()
	withPrograms(t, map[string]string{"docker": `case "$*" in ps*) echo a ;; *eth0/mtu) echo 1400 ;; *reckon-contain*) ` + onContain +
		` ;; exec*) cat > conf ;; esac`})
	client := fake.NewClientset(&corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: corev1.NodeSpec{PodCIDR: "10.244.0.0/24"},
		Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "172.18.0.2"}}},
	})
	all, err := engine{name: "docker"}.provider(&logger{}).ListNodes("c")
	if err != nil {
		t.Fatal(err)
	}
	err = setUpNetwork(t.Context(), client, all, reachOutside)
	conf, _ := os.ReadFile(filepath.Join(os.Getenv("PATH"), "conf")) // missing if the node got none
	return string(conf), err
}

func TestPodsHaveTheMTUOfTheirNode(t *testing.T) {
	if conf, err := setUpFakeNode(t, "true"); err != nil || !strings.Contains(conf, `"mtu": 1400`) {
		t.Errorf("%s, %v", conf, err)
	}
}

func TestNodeWithoutContainmentGetsNoPodNetwork(t *testing.T) {
	conf, err := setUpFakeNode(t, "echo no mangle table >&2; exit 1")
	if conf != "" || err == nil || !strings.Contains(err.Error(), "no mangle table") {
		t.Errorf("configuration %q, error %v", conf, err)
	}
}
