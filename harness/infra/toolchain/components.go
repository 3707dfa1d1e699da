package toolchain

import (
	"io/fs"
	"time"

	"reckon.dev/reckon/harness"
)

// Component describes how to obtain one program, or several that are built together. All
// component-specific data belongs here.
type Component struct {
	Name    string // name on the command line, such as argo-rollouts
	Module  string // Go module path that holds the main packages
	Default string // version used when none is requested
	Pin     string // directory under pins/ with the go.mod and go.sum for Default

	// FormerPins holds the Pin of earlier defaults by version, so that their cache keys stay valid.
	FormerPins map[string]string `json:"-"`

	// ModuleVersions is nil unless the Go module's versions differ from the release numbers.
	ModuleVersions *versionMapping `json:"-"`

	// Programs are built by one go build, so that shared packages are
	// loaded and compiled once.
	Programs []Program

	// LDFlags are the linker's -X assignments, "symbol=value". Values may
	// hold {version}, {major}, {minor} and {sum} (the module's checksum).
	// They only affect linking: compiled packages stay shared between
	// components and versions.
	LDFlags []string

	// UsesLinknames is true if a dependency refers to unexported symbols of the standard library,
	// which the linker rejects by default.
	UsesLinknames bool `json:"-"`

	// Assets are glob patterns, relative to the module root, for files to store with the binaries,
	// so that later runs need no module cache.
	Assets []string

	// Edits are source patches that are required to run the programs as local processes.
	Edits []SourcePatch

	// Release locates the upstream binaries. It is nil if upstream publishes no suitable ones.
	Release *ReleaseLocation `json:"-"`

	// ReleaseRefusal explains why Reckon does not use the binaries that upstream publishes.
	ReleaseRefusal string `json:"-"`
	// ModuleRefusal explains why the component cannot be compiled from its published Go module.
	ModuleRefusal string `json:"-"`
	// CondaPackages maps conda-forge packages to the programs that they provide.
	CondaPackages map[string][]string `json:"-"`
	// CondaVersion is a release that conda-forge is known to have.
	CondaVersion string `json:"-"`

	// Recipe selects a special build method. Empty means the published release or module.
	Recipe BuildRecipe `json:",omitempty"`

	// Sources holds the embedded Go code of a helper program that shares packages with Reckon. It
	// is compiled under the module path in Module. If nil, the code is in the directory own/<Name>.
	Sources fs.FS `json:"-"`

	// Packages lists the Debian packages of a root file system.
	Packages []string `json:",omitempty"`

	// CompileTime is the approximate CPU time to compile the component when Go's build cache holds
	// only Reckon's own dependencies.
	CompileTime time.Duration `json:"-"`

	// Tags are the Go build tags to compile the programs with.
	Tags []string `json:",omitempty"`
	// TrimTags are build tags that only omit code that Reckon does not use, so the cache key omits them.
	TrimTags []string `json:"-"`

	// CGO is true if the programs need a C compiler. They are linked statically, because they run
	// on another root file system.
	CGO bool `json:",omitempty"`

	Oldest  string            // oldest release that builds with current Go
	Known   []string          // releases that are known to be available
	NeedsGo map[string]string // minimum Go version of releases that need an unusually new one
}

// BuildRecipe is a special method of building a component.
type BuildRecipe string

// Recipes for components that do not come from a published release or module.
const (
	recipeEmbedded BuildRecipe = "own"         // compiled from sources embedded in Reckon
	recipeDebian   BuildRecipe = "debian-root" // a root file system of Debian packages
	recipeAssets   BuildRecipe = "assets"      // only the assets of a Go module
	recipeNode     BuildRecipe = "kind-node"   // a kind node image assembled from other components
)

// Program is one binary of a component.
type Program struct {
	Name    string // file name of the binary
	Package string // main package, relative to the module's root; "." is the root
}

// Catalogue returns a new list of all components that can be built.
func Catalogue() []Component {
	return append([]Component{kubernetes(), kubeControllerManager(), etcd(), kwok(), kwokctl(), argoRollouts(), istiod(), keda(),
		prometheus(), traefik(), gatewayAPI(), traffic()}, nodeComponents()...)
}

// ComponentByName returns the named component from the catalogue, or the zero Component.
func ComponentByName(name string) Component {
	c, _ := find(Catalogue(), name)
	return c
}

func kubernetes() Component {
	const v = "k8s.io/component-base/version."
	return Component{
		Name: "kubernetes", Module: "k8s.io/kubernetes", Default: "v1.34.3", Pin: "kubernetes",
		Programs: []Program{
			{Name: "kube-apiserver", Package: "cmd/kube-apiserver"},
			{Name: "kube-controller-manager", Package: "cmd/kube-controller-manager"},
			{Name: "kube-scheduler", Package: "cmd/kube-scheduler"},
		},
		LDFlags: []string{v + "gitVersion={version}", v + "gitMajor={major}", v + "gitMinor={minor}"},
		Release: &ReleaseLocation{
			FileURL:      "https://dl.k8s.io/release/{version}/bin/linux/{arch}/{program}",
			ChecksumsURL: "{file}.sha256",
			LatestURL:    "https://dl.k8s.io/release/stable{-line}.txt",
		},
		CondaPackages: map[string][]string{"kubernetes-server": {"kube-apiserver", "kube-controller-manager", "kube-scheduler"}},
		CondaVersion:  "v1.34.3",
		CompileTime:   40 * time.Minute,
		Oldest:        "v1.29.4",
		Known: []string{
			"v1.29.4", "v1.29.6", "v1.30.3", "v1.30.4", "v1.30.14", "v1.31.0", "v1.31.4", "v1.31.14", "v1.32.2", "v1.32.3", "v1.32.13",
			"v1.33.2", "v1.33.4", "v1.33.6", "v1.33.13", "v1.34.0", "v1.34.1", "v1.34.2", "v1.34.3", "v1.34.4",
			"v1.35.4", "v1.36.1", "v1.36.3", "v1.37.2",
		},
	}
}

// kubeControllerManager is a separate component, so that a cluster can run another controller
// manager version without compiling the whole control plane.
func kubeControllerManager() Component {
	c := kubernetes()
	c.Name = "kube-controller-manager"
	c.Programs = []Program{{Name: "kube-controller-manager", Package: "cmd/kube-controller-manager"}}
	c.CondaPackages = map[string][]string{"kubernetes-server": {"kube-controller-manager"}}
	return c
}

func etcd() Component {
	return Component{
		Name: "etcd", Module: "go.etcd.io/etcd/server/v3", Default: "v3.6.16", Pin: "etcd",
		Programs: []Program{{Name: "etcd", Package: "."}},
		Release: &ReleaseLocation{
			FileURL:      "https://github.com/etcd-io/etcd/releases/download/{version}/etcd-{version}-linux-{arch}.tar.gz",
			ProgramPath:  "etcd-{version}-linux-{arch}/{program}",
			ChecksumsURL: "https://github.com/etcd-io/etcd/releases/download/{version}/SHA256SUMS",
		},
		CompileTime: 2 * time.Minute,
		Oldest:      "v3.6.0",
		Known:       []string{"v3.6.16"},
	}
}

func kwok() Component {
	return Component{
		Name: "kwok", Module: "sigs.k8s.io/kwok", Default: "v0.8.0", Pin: "kwok",
		Programs: []Program{{Name: "kwok", Package: "cmd/kwok"}},
		Release: &ReleaseLocation{
			FileURL: "https://github.com/kubernetes-sigs/kwok/releases/download/{version}/{program}-linux-{arch}",
		},
		Assets:      []string{"kustomize/crd/bases/*.yaml", "kustomize/stage/*/*/*.yaml"},
		CompileTime: 5 * time.Minute,
		Oldest:      "v0.6.1",
		Known:       []string{"v0.8.0"},
	}
}

// kwokctl is separate from kwok because only a benchmark needs it.
func kwokctl() Component {
	c := kwok()
	c.Name, c.Programs, c.Assets = "kwokctl", []Program{{Name: "kwokctl", Package: "cmd/kwokctl"}}, nil
	return c
}

func argoRollouts() Component {
	const v = "github.com/argoproj/argo-rollouts/utils/version."
	return Component{
		Name: "argo-rollouts", Module: "github.com/argoproj/argo-rollouts", Default: "v1.8.2", Pin: "argo-rollouts",
		Programs: []Program{{Name: "rollouts-controller", Package: "cmd/rollouts-controller"}},
		// The controller prints its tag only if a commit and a clean tree state are also set. The
		// module checksum replaces the commit, because it also identifies the sources.
		LDFlags: []string{v + "gitTag={version}", v + "gitCommit={sum}", v + "gitTreeState=clean"},
		Assets:  []string{"manifests/crds/*-crd.yaml", "manifests/namespace-install.yaml", "test/e2e/crds/istio.yaml"},
		// The listen address is a constant without a flag: controller/controller.go:101 (v1.8.2).
		Edits: []SourcePatch{{
			File: "controller/controller.go", Old: `"0.0.0.0:%d"`, New: `"127.0.0.1:%d"`,
			Reason: "makes health and metrics listen on loopback only",
		}},
		Release: &ReleaseLocation{
			Image: "quay.io/argoproj/argo-rollouts:{version}", ProgramPath: "bin/{program}",
			// Patch the same constant in the binary, keeping its length.
			Edits: []SourcePatch{{
				File: "rollouts-controller", Old: `0.0.0.0:%d`, New: `[00::1]:%d`,
				Reason: "makes health and metrics listen on loopback only",
			}},
		},
		CompileTime: 10 * time.Minute,
		Oldest:      "v1.7.1",
		Known:       []string{"v1.7.1", "v1.7.2", "v1.8.2", "v1.8.3", "v1.8.5", "v1.9.0", "v1.9.2", "v1.9.3", "v1.10.0", "v1.10.1", "v1.10.2"},
		NeedsGo:     map[string]string{"v1.9.3": "1.26.10", "v1.10.0": "1.26.1", "v1.10.1": "1.26.1", "v1.10.2": "1.26.10"},
	}
}

// istiod describes Istio's control plane. Istio's tags are not valid Go module versions, so a release
// is compiled from the pseudo-version that its tag resolves to. The listed commits precede Istio 1.31.
func istiod() Component {
	const v = "istio.io/istio/pkg/version."
	return Component{
		Name: "istiod", Module: "istio.io/istio", Default: "v0.0.0-20260827124520-eed52ebb66ad", Pin: "istiod",
		Programs: []Program{{Name: "pilot-discovery", Package: "pilot/cmd/pilot-discovery"}},
		// Upstream's build tags: STANDARD_TAGS, Makefile.core.mk:237.
		Tags: []string{"vtprotobuf", "disable_pgv"},
		Release: &ReleaseLocation{
			Image: "istio/pilot:{number}", ProgramPath: "usr/local/bin/{program}", ModuleVersionQuery: "{number}",
			FormerImage: "registry.istio.io/release/pilot:{number}",
		},
		LDFlags: []string{v + "buildVersion={version}", v + "buildTag={version}"},
		Assets: []string{
			charts + "/base/*.yaml", charts + "/base/files/*", charts + "/base/templates/*",
			charts + "/istio-control/istio-discovery/*.yaml", charts + "/istio-control/istio-discovery/files/*",
			charts + "/istio-control/istio-discovery/templates/*",
		},
		CompileTime: 15 * time.Minute,
		Oldest:      "v0.0.0-20260423205519-b01690e6db7d",
		Known:       []string{"v0.0.0-20260423205519-b01690e6db7d", "v0.0.0-20260826214018-9739e10eb9d7", "v0.0.0-20260827124520-eed52ebb66ad"},
	}
}

// gatewayAPI describes the CRDs of the Gateway API. The experimental channel has all fields and the
// older API versions, which older releases of Istio read.
func gatewayAPI() Component {
	return Component{
		Name: "gateway-api", Module: "sigs.k8s.io/gateway-api", Default: "v1.6.0", Recipe: recipeAssets,
		Assets: []string{"config/crd/experimental/gateway.*.yaml"},
		Known:  []string{"v1.6.0"},
	}
}

// keda describes KEDA's operator and metrics adapter. Its admission webhooks are not needed.
func keda() Component {
	return Component{
		Name: "keda", Module: "github.com/kedacore/keda/v2", Default: "v2.21.0", Pin: "keda",
		Programs: []Program{{Name: "operator", Package: "cmd/operator"}, {Name: "adapter", Package: "cmd/adapter"}},
		LDFlags:  []string{"github.com/kedacore/keda/v2/version.Version={version}"},
		Assets:   []string{"config/crd/bases/*.yaml"},
		// No flag sets the host of this listener: cmd/adapter/main.go:179 (v2.21.0).
		Edits: []SourcePatch{{
			File: "cmd/adapter/main.go", Old: `":%v"`, New: `"127.0.0.1:%v"`,
			Reason: "makes the adapter's metrics listen on loopback only",
		}},
		// The address is the three bytes ":%v", which leave no room for a host in a binary patch. The
		// flag --port takes only a number, and the adapter exits if it cannot listen.
		ReleaseRefusal: "the official metrics adapter serves /metrics on all network interfaces, and no flag changes that",
		CompileTime:    25 * time.Minute,
		Oldest:         "v2.21.0",
		Known:          []string{"v2.21.0"},
	}
}

// charts is where Istio's module keeps its Helm charts.
const charts = "manifests/charts"

// traffic describes reckon-traffic, the echo server and load generator for drills that send real
// requests. It is compiled from embedded sources, with Reckon's own dependency versions.
func traffic() Component {
	return Component{
		Name: "traffic", Module: "reckon.dev/reckon/harness", Default: "v1.0.0", Pin: "traffic", Recipe: recipeEmbedded,
		Programs:    []Program{{Name: "reckon-traffic", Package: "infra/traffic/reckon-traffic"}},
		Sources:     harness.Sources(),
		CompileTime: time.Minute,
		Known:       []string{"v1.0.0"},
	}
}
