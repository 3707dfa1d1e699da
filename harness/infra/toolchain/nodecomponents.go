package toolchain

// nodeComponents returns the components of a kind node other than the control plane.
func nodeComponents() []Component {
	return []Component{kubernetesNode(), containerd(), runc(), criTools(), cniPlugins(), coreDNS(), kind(), pause(), nodeRoot(), kindNode()}
}

// kubernetesNode describes the kubelet, kubeadm, kubectl and kube-proxy. They are a separate
// component from the control plane, because clusters with simulated nodes do not need them.
func kubernetesNode() Component {
	c := kubernetes()
	c.Name, c.Pin = "kubernetes-node", "kubernetes-node"
	c.Programs = []Program{
		{Name: "kubelet", Package: "cmd/kubelet"},
		{Name: "kubeadm", Package: "cmd/kubeadm"},
		{Name: "kubectl", Package: "cmd/kubectl"},
		{Name: "kube-proxy", Package: "cmd/kube-proxy"},
	}
	c.CondaPackages = map[string][]string{"kubernetes-node": {"kubelet", "kubeadm", "kube-proxy"}, "kubernetes-client": {"kubectl"}}
	return c
}

func containerd() Component {
	return Component{
		Name: "containerd", Module: "github.com/containerd/containerd/v2", Default: "v2.4.2", Pin: "containerd",
		Programs: []Program{
			{Name: "containerd", Package: "cmd/containerd"},
			{Name: "containerd-shim-runc-v2", Package: "cmd/containerd-shim-runc-v2"},
			{Name: "ctr", Package: "cmd/ctr"},
		},
		LDFlags: []string{"github.com/containerd/containerd/v2/version.Version={version}"},
		// Snapshotters that a node does not use, and whose packages are large.
		Tags:   []string{"no_aufs", "no_btrfs", "no_devmapper", "no_zfs"},
		Oldest: "v2.0.0",
		Known:  []string{"v2.4.2"},
	}
}

// runc needs cgo to enter namespaces. Without the seccomp tag it rejects pods that use the
// RuntimeDefault profile, as the Argo Rollouts manifests do.
func runc() Component {
	return Component{
		Name: "runc", Module: "github.com/opencontainers/runc", Default: "v1.5.3", Pin: "runc",
		Programs: []Program{{Name: "runc", Package: "."}},
		Tags:     []string{"seccomp", "netgo", "osusergo"},
		CGO:      true,
		Oldest:   "v1.2.0",
		Known:    []string{"v1.5.3"},
	}
}

func criTools() Component {
	return Component{
		Name: "crictl", Module: "sigs.k8s.io/cri-tools", Default: "v1.37.0", Pin: "crictl",
		Programs: []Program{{Name: "crictl", Package: "cmd/crictl"}},
		LDFlags:  []string{"sigs.k8s.io/cri-tools/pkg/version.Version={version}"},
		Oldest:   "v1.30.0",
		Known:    []string{"v1.37.0"},
	}
}

func cniPlugins() Component {
	return Component{
		Name: "cni-plugins", Module: "github.com/containernetworking/plugins", Default: "v1.9.1", Pin: "cni-plugins",
		Programs: []Program{
			{Name: "host-local", Package: "plugins/ipam/host-local"},
			{Name: "loopback", Package: "plugins/main/loopback"},
			{Name: "ptp", Package: "plugins/main/ptp"},
			{Name: "portmap", Package: "plugins/meta/portmap"},
		},
		LDFlags: []string{"github.com/containernetworking/plugins/pkg/utils/buildversion.BuildVersion={version}"},
		Oldest:  "v1.5.0",
		Known:   []string{"v1.9.1"},
	}
}

func coreDNS() Component {
	return Component{
		Name: "coredns", Module: "github.com/coredns/coredns", Default: "v1.14.3", Pin: "coredns", Recipe: recipeEmbedded,
		Programs: []Program{{Name: "coredns", Package: "."}},
		Known:    []string{"v1.14.3"},
	}
}

// kind provides the node image files, from the same kind version that creates the clusters
// (go.mod). Its binary is only for manual debugging.
func kind() Component {
	var assets []string
	for _, dir := range []string{
		"etc", "etc/containerd", "etc/default", "etc/sysctl.d", "etc/systemd/system", "etc/systemd/system/kubelet.service.d",
		"kind", "kind/bin", "usr/local/bin",
	} {
		assets = append(assets, kindFiles+"/"+dir+"/*")
	}
	return Component{
		Name: "kind", Module: "sigs.k8s.io/kind", Default: "v0.33.0", Pin: "kind",
		Programs: []Program{{Name: "kind", Package: "."}},
		Assets:   assets,
		Oldest:   "v0.30.0",
		Known:    []string{"v0.33.0"},
	}
}

func pause() Component {
	return Component{
		Name: "pause", Module: "reckon.build/pause", Default: "v1.0.0", Recipe: recipeEmbedded,
		Programs: []Program{{Name: "pause", Package: "."}},
		Known:    []string{"v1.0.0"},
	}
}

// nodeRoot describes the Debian root file system of a kind node. It has the packages of kind's base
// image (images/base/Dockerfile, v0.33.0) except those for storage, plus ebtables, and socat for
// port forwarding.
func nodeRoot() Component {
	return Component{
		Name: "node-root", Module: "debian", Default: "v12.0.0", Recipe: recipeDebian,
		// These programs preload the node's image store at build time. The paths are Debian's.
		Programs: []Program{{Name: "containerd", Package: "usr/bin/containerd"}, {Name: "ctr", Package: "usr/bin/ctr"}},
		Packages: []string{
			"systemd", "dbus", "conntrack", "iptables", "nftables", "iproute2", "ethtool", "util-linux", "mount", "kmod", "libseccomp2",
			"containerd", "runc", "containernetworking-plugins", "pigz", "e2fsprogs", "bash", "ca-certificates",
			"curl", "jq", "procps", "ebtables", "socat", "hostname",
		},
		Known: []string{"v12.0.0"},
	}
}

// kindNode describes the kind node image. Its version is the Kubernetes version.
func kindNode() Component {
	k := kubernetes()
	return Component{
		Name: "kind-node", Module: k.Module, Default: k.Default, Recipe: recipeNode, Oldest: k.Oldest, Known: k.Known,
	}
}
