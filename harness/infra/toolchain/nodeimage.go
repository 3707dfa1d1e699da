package toolchain

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// nodeRepository is the repository name of Reckon's node images. They exist only locally.
const nodeRepository = "localhost/reckon/kind-node"

// nodeFormat must be incremented when the assembly of node images changes.
const nodeFormat = 4

// nodeSource assembles a kind node image from components. It replaces kind's base image
// (images/base/Dockerfile) and "kind build node-image", and needs no container engine or prebuilt
// image.
type nodeSource struct {
	compilation
	parts map[string]Artifact // set by Make
}

// nodeParts returns the components of a node image. The Kubernetes components use the node's
// version and come first, so that an unknown version fails early. Debian's containerd, runc and CNI
// plugins work up to Kubernetes 1.35. Later kubelets need containerd 2, which must be compiled.
func (s *nodeSource) nodeParts() []string {
	parts := []string{"kubernetes", "kubernetes-node", "node-root", "kind", "etcd", "coredns", "pause"}
	if s.debianRuntime() {
		return parts
	}
	return append(parts, "containerd", "runc", "crictl", "cni-plugins")
}

func (s *nodeSource) debianRuntime() bool { return semver.Compare(s.version, "v1.36.0-0") < 0 }

// Identify returns the cache identity of the node image. It is derived from the cache keys of the
// components in the image, regardless of whether they are downloaded or compiled.
func (s *nodeSource) Identify() (sourceIdentity, error) {
	inputs := []string{fmt.Sprint(nodeFormat)}
	for _, name := range s.nodeParts() {
		c, err := find(s.session.components, name)
		if err != nil {
			return sourceIdentity{}, err
		}
		sources, err := s.session.sources(c, s.part(c), newProgressReporter(nil, name, ""))
		if err != nil {
			return sourceIdentity{}, err
		}
		offers, err := s.session.candidates(c, sources[len(sources)-1:]) // the last source is the one that compiles it
		if err != nil {
			return sourceIdentity{}, err
		}
		inputs = append(inputs, name+" "+offers[0].artifact.CacheKey)
	}
	return sourceIdentity{Version: s.version, Kind: FromReckon, Inputs: inputs}, nil
}

func (s *nodeSource) part(c Component) Request {
	if strings.HasPrefix(c.Name, "kubernetes") {
		return Request{Component: c.Name, Version: s.version}
	}
	return Request{Component: c.Name, Version: c.Default}
}

// build downloads or compiles every component of the node image and returns a digest of their
// contents.
func (s *nodeSource) build(ctx context.Context) (string, error) {
	s.parts = map[string]Artifact{}
	h := sha256.New()
	fmt.Fprintln(h, nodeFormat) // the tag must change with the format
	for _, name := range s.nodeParts() {
		part, err := s.session.builder.Build(ctx, s.part(Component{Name: name}))
		if err != nil {
			return "", err
		}
		s.parts[name] = part
		content, err := part.content()
		if err != nil {
			return "", err
		}
		fmt.Fprintln(h, name, content)
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// content returns a digest of the artifact's recorded binary digests and current asset files.
func (a Artifact) content() (string, error) {
	h := sha256.New()
	for _, b := range a.Binaries {
		fmt.Fprintln(h, b.Name, b.SHA256)
	}
	if a.AssetsDir != "" {
		if err := hashTree(h, a.AssetsDir); err != nil {
			return "", err
		}
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// Make obtains the components of a kind node and assembles them into the node image.
func (s *nodeSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	content, err := s.build(ctx)
	if err != nil {
		return Origin{}, err
	}
	origin := Origin{Kind: FromReckon, Module: s.component.Module, DirContentHash: content}
	return origin, s.assemble(ctx, dir, work, s.version+"-"+content[:12])
}

// assemble writes the node image with the given tag.
func (s *nodeSource) assemble(ctx context.Context, dir, work, tag string) error {
	s.meter.phase(PhaseAssemble)
	tree := image.NewFileTree()
	for _, step := range []func(context.Context, *image.FileTree, string) error{s.addFiles, s.addPrograms, s.addSpec, s.addImages} {
		if err := step(ctx, tree, work); err != nil {
			return err
		}
	}
	base, err := s.layer("node-root", rootLayer)
	if err != nil {
		return err
	}
	top, err := tree.WriteLayer(filepath.Join(work, "node.tar"))
	if err != nil {
		return err
	}
	img, err := image.New(v1.Config{
		// systemd needs this variable to detect a container, and shuts down only on this signal.
		Env: []string{"container=docker", image.PathEnv}, StopSignal: "SIGRTMIN+3",
		Entrypoint: []string{"/usr/local/bin/entrypoint", "/sbin/init"},
		Labels:     map[string]string{"dev.reckon": "kind-node", "dev.reckon.kubernetes": s.version},
	}, base, top)
	if err != nil {
		return err
	}
	return storeImage(dir, nodeRepository+":"+tag, img)
}

// layer opens an image layer that is stored in the cache entry of the component named part.
func (s *nodeSource) layer(part, file string) (v1.Layer, error) {
	return image.OpenLayer(filepath.Join(s.parts[part].AssetsDir, file))
}

// kindFiles is where kind's module keeps the files of its base image.
const kindFiles = "images/base/files"

// addFiles adds the scripts and configuration files of kind's base image to the node image. File
// modes and enabled systemd services match kind's Dockerfile.
func (s *nodeSource) addFiles(_ context.Context, tree *image.FileTree, _ string) error {
	root := filepath.Join(s.parts["kind"].AssetsDir, filepath.FromSlash(kindFiles))
	err := walkFiles(root, func(name, file string, _ fs.FileInfo) error {
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(name, "usr/local/bin/") || strings.HasPrefix(name, "kind/bin/") {
			mode = 0o755
		}
		return tree.AddFile(name, mode, file)
	})
	if err != nil {
		return err
	}
	for _, unit := range []string{"kubelet", "containerd", "undo-mount-hacks"} {
		tree.AddSymlink("etc/systemd/system/multi-user.target.wants/"+unit+".service", "/etc/systemd/system/"+unit+".service")
	}
	// Mask this service, which would register interpreters with the host's kernel.
	tree.AddSymlink("etc/systemd/system/systemd-binfmt.service", "/dev/null")
	// Do not read the kernel log, which is the host's.
	tree.AddData("etc/systemd/journald.conf.d/kind.conf", 0o644, []byte("[Journal]\nReadKMsg=no\n"))
	tree.AddDir("etc/kubernetes/manifests", 0o755)
	tree.AddData("kind/version", 0o644, []byte(s.version))
	tree.AddData("kind/manifests/default-storage.yaml", 0o644, []byte(nodeStorage))
	return nil
}

// nodeStorage is the StorageClass that kind installs. It has no provisioner, because kind's needs
// another image and drills use no volumes.
const nodeStorage = `apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: standard
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
`

// nodePrograms lists, for each component, the directory of the node image that its binaries go in.
var nodePrograms = []struct{ part, dir string }{
	{"containerd", "usr/local/bin"}, {"crictl", "usr/local/bin"}, {"runc", "usr/local/sbin"},
	{"kubernetes-node", "usr/bin"}, {"cni-plugins", "opt/cni/bin"},
}

func (s *nodeSource) addPrograms(_ context.Context, tree *image.FileTree, _ string) error {
	if s.debianRuntime() {
		linkRuntime(tree)
	}
	for _, p := range nodePrograms {
		for _, b := range s.parts[p.part].Binaries {
			if b.Name == "kube-proxy" {
				continue // runs as a pod
			}
			if err := tree.AddFile(p.dir+"/"+b.Name, 0o755, b.Path); err != nil {
				return err
			}
		}
	}
	return nil
}

// linkRuntime links Debian's container runtime to the paths that kind expects.
func linkRuntime(tree *image.FileTree) {
	for _, program := range []string{"containerd", "containerd-shim-runc-v2", "ctr"} {
		tree.AddSymlink("usr/local/bin/"+program, "/usr/bin/"+program)
	}
	for _, plugin := range []string{"host-local", "loopback", "ptp", "portmap"} {
		tree.AddSymlink("opt/cni/bin/"+plugin, "/usr/lib/cni/"+plugin)
	}
}

// runtimePart returns the artifact that provides containerd and ctr.
func (s *nodeSource) runtimePart() Artifact {
	if s.debianRuntime() {
		return s.parts["node-root"]
	}
	return s.parts["containerd"]
}

// addSpec adds the base OCI runtime spec: containerd's default without rlimits, plus kind's hook
// that hides the host's identity (images/base/Dockerfile).
func (s *nodeSource) addSpec(ctx context.Context, tree *image.FileTree, _ string) error {
	ctr, err := s.runtimePart().BinaryPath("ctr")
	if err != nil {
		return err
	}
	out, err := exec.CommandContext(ctx, ctr, "oci", "spec").Output()
	if err != nil {
		return fmt.Errorf("ctr oci spec: %w", err)
	}
	var spec map[string]any
	if err := json.Unmarshal(out, &spec); err != nil {
		return fmt.Errorf("ctr oci spec: %w", err)
	}
	if process, ok := spec["process"].(map[string]any); ok {
		delete(process, "rlimits")
	}
	spec["hooks"] = map[string]any{"createContainer": []any{map[string]any{"path": "/kind/bin/mount-product-files.sh"}}}
	raw, err := json.MarshalIndent(spec, "", "  ")
	tree.AddData("etc/containerd/cri-base.json", 0o644, raw)
	return err
}

// addImages adds the images of the control plane to the node's containerd.
func (s *nodeSource) addImages(ctx context.Context, tree *image.FileTree, work string) error {
	refs, err := s.imageNames(ctx)
	if err != nil {
		return err
	}
	var archives []string
	for _, ref := range refs {
		file := filepath.Join(work, strings.NewReplacer("/", "_", ":", "_").Replace(ref)+".oci")
		if err := s.writeImage(ref, file); err != nil {
			return err
		}
		archives = append(archives, file)
	}
	return s.importImages(ctx, tree, work, archives)
}

var sandboxImage = regexp.MustCompile(`(?m)^\s*sandbox_image\s*=\s*"([^"]+)"`)

// imageNames returns the images that kubeadm needs, with the pause image from containerd's
// configuration.
func (s *nodeSource) imageNames(ctx context.Context) ([]string, error) {
	kubeadm, err := s.parts["kubernetes-node"].BinaryPath("kubeadm")
	if err != nil {
		return nil, err
	}
	out, err := exec.CommandContext(ctx, kubeadm, "config", "images", "list", "--kubernetes-version", s.version).Output()
	if err != nil {
		return nil, fmt.Errorf("kubeadm config images list: %w", err)
	}
	refs := slices.DeleteFunc(strings.Fields(string(out)), func(ref string) bool { return repository(ref) == "pause" })
	config, err := os.ReadFile(filepath.Join(s.parts["kind"].AssetsDir, filepath.FromSlash(kindFiles), "etc/containerd/config.toml"))
	if err != nil {
		return nil, err
	}
	pause := sandboxImage.FindSubmatch(config)
	if pause == nil {
		return nil, fmt.Errorf("kind's containerd configuration does not specify a sandbox image")
	}
	return append(refs, string(pause[1])), nil
}

// repository returns the last path element of an image name, without the tag.
func repository(ref string) string {
	last := ref[strings.LastIndex(ref, "/")+1:]
	name, _, _ := strings.Cut(last, ":")
	return name
}

// nodeImages maps each image that kubeadm needs to the component that provides its binary, and to
// the binary's path in the image.
var nodeImages = map[string]struct{ part, path string }{
	"kube-apiserver":          {"kubernetes", "usr/local/bin/kube-apiserver"},
	"kube-controller-manager": {"kubernetes", "usr/local/bin/kube-controller-manager"},
	"kube-scheduler":          {"kubernetes", "usr/local/bin/kube-scheduler"},
	"kube-proxy":              {"kubernetes-node", "usr/local/bin/kube-proxy"},
	"etcd":                    {"etcd", "usr/local/bin/etcd"},
	"coredns":                 {"coredns", "coredns"},
	"pause":                   {"pause", "pause"},
}

// writeImage writes an OCI archive of an image that contains one binary. Kubernetes images also get
// a base layer with kube-proxy's iptables tools and the dynamic loader that conda-forge's binaries
// need.
func (s *nodeSource) writeImage(ref, file string) error {
	of, ok := nodeImages[repository(ref)]
	if !ok {
		return fmt.Errorf("kubeadm %s requires the image %s, which Reckon cannot build", s.version, ref)
	}
	var base []v1.Layer
	if strings.HasPrefix(repository(ref), "kube-") {
		firewall, err := s.layer("node-root", firewallLayer)
		if err != nil {
			return err
		}
		base = []v1.Layer{firewall}
	}
	spec := ImageSpec{Programs: map[string]string{of.path: filepath.Base(of.path)}, Entrypoint: []string{"/" + of.path}}
	img, err := programImage(s.parts[of.part], spec, file+".layer", base...)
	if err != nil {
		return err
	}
	return image.WriteOCIArchive(file, ref, img)
}

// storeImage writes an image into the cache entry at dir, as an archive for `docker load`.
func storeImage(dir, ref string, img v1.Image) error {
	if err := os.MkdirAll(filepath.Join(dir, "images"), 0o755); err != nil {
		return err
	}
	rel := filepath.Join("images", repository(ref)+".tar")
	if err := image.WriteDockerArchive(filepath.Join(dir, rel), ref, img); err != nil {
		return err
	}
	about, err := describeImage(ref, rel, dir, img)
	if err != nil {
		return err
	}
	return writeJSON(filepath.Join(dir, imageList), []Image{about})
}
