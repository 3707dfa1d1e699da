package toolchain

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/toolchain/image"
)

// ErrCannotBuildDebianRoot means that this machine cannot build a Debian root file system.
var ErrCannotBuildDebianRoot = errors.New("cannot create a Debian root file system on this machine")

// debianSuite is the Debian release used for node images.
const debianSuite = "bookworm"

// debianFormat is part of the root file system's cache key. Increment it when the selection of
// files changes.
const debianFormat = 2

// debianSource builds the nodes' root file system from Debian packages, and a smaller one for
// kube-proxy. Package versions are not part of the cache key. They are listed in the entry, whose
// content determines the tag of images built from it.
type debianSource struct{ compilation }

// Identify returns the cache identity of the root file system, which depends on the Debian release
// and the package names.
func (s *debianSource) Identify() (sourceIdentity, error) {
	return sourceIdentity{Version: s.component.Default, Kind: FromDebian, Inputs: s.inputs()}, nil
}

func (s *debianSource) inputs() []string {
	return append([]string{debianSuite, fmt.Sprint(debianFormat)}, s.component.Packages...)
}

// Make installs the packages in a scratch directory and stores the result as image layers.
func (s *debianSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	sum := sha256.Sum256([]byte(strings.Join(s.inputs(), " ")))
	origin := Origin{Kind: FromDebian, Module: debianSuite, DirContentHash: hex.EncodeToString(sum[:])}
	root := filepath.Join(work, "root")
	if err := s.debootstrap(ctx, root); err != nil {
		return Origin{}, err
	}
	for _, p := range s.component.Programs {
		if err := copyFile(os.DirFS(root), p.Package, filepath.Join(dir, "bin", p.Name), 0o755); err != nil {
			return Origin{}, err
		}
	}
	return origin, s.layers(ctx, root, dir)
}

// layers writes the root file system layer and the smaller layer for kube-proxy.
func (s *debianSource) layers(ctx context.Context, root, dir string) error {
	assets := filepath.Join(dir, "assets")
	if err := os.MkdirAll(assets, 0o755); err != nil {
		return err
	}
	tree := image.NewFileTree()
	if err := tree.AddRootFS(root, isExcludedFromNode); err != nil {
		return err
	}
	tree.AddSymlink("usr/sbin/init", "/usr/lib/systemd/systemd")
	if _, err := tree.WriteLayer(filepath.Join(assets, rootLayer)); err != nil {
		return err
	}
	firewall := image.NewFileTree()
	if err := firewall.AddPrograms(root, firewallPrograms, "usr/lib/*/xtables/*.so", "etc/alternatives/*ip*tables*",
		"etc/ethertypes", "etc/protocols", "etc/services"); err != nil {
		return err
	}
	if _, err := firewall.WriteLayer(filepath.Join(assets, firewallLayer)); err != nil {
		return err
	}
	return s.listPackages(ctx, root, filepath.Join(assets, "packages.txt"))
}

// File names of the layers in the cache entry.
const (
	rootLayer     = "root.tar"
	firewallLayer = "firewall.tar"
)

// firewallPrograms are the programs that kube-proxy runs, directly or indirectly.
var firewallPrograms = []string{
	"usr/sbin/iptables", "usr/sbin/iptables-save", "usr/sbin/iptables-restore",
	"usr/sbin/ip6tables", "usr/sbin/ip6tables-save", "usr/sbin/ip6tables-restore",
	"usr/sbin/nft", "usr/sbin/conntrack", "usr/bin/kmod", "usr/sbin/modprobe",
}

// isExcludedFromNode reports whether a file is left out of the node image: package caches,
// documentation, build host details, and the services that kind's base image removes
// (images/base/Dockerfile, v0.33.0) because they are useless in a container or affect the host.
func isExcludedFromNode(name string) bool {
	for _, pattern := range []string{
		"dev/*", "proc/*", "sys/*", "run/*", "tmp/*", "debootstrap", "etc/hostname", "etc/resolv.conf", "etc/machine-id",
		"etc/apt/sources.list", "var/cache/*", "var/lib/apt/lists/*", "var/log/*", "var/lib/dbus/machine-id", "var/lib/dpkg/*-old",
		"usr/share/doc/*", "usr/share/man/*", "usr/share/info/*", "usr/share/locale/*", "usr/share/i18n/*",
		"usr/lib/systemd/system/sysinit.target.wants/systemd-tmpfiles-setup.service", "usr/lib/systemd/system/multi-user.target.wants/*",
		"etc/systemd/system/*.wants/*", "usr/lib/systemd/system/local-fs.target.wants/*", "usr/lib/systemd/system/basic.target.wants/*",
		"usr/lib/systemd/system/sockets.target.wants/*udev*", "usr/lib/systemd/system/sockets.target.wants/*initctl*",
	} {
		if ok, _ := path.Match(pattern, name); ok {
			return true
		}
	}
	return false
}

// debootstrap installs the packages into root. It must run as the root user to set owners and
// create devices.
func (s *debianSource) debootstrap(ctx context.Context, root string) error {
	tool, err := exec.LookPath("debootstrap")
	if err != nil {
		return fmt.Errorf("%w: debootstrap was not found in PATH (run: apt-get install debootstrap)", ErrCannotBuildDebianRoot)
	}
	if os.Geteuid() != 0 {
		return fmt.Errorf("%w: debootstrap must run as root", ErrCannotBuildDebianRoot)
	}
	args := []string{"--variant=minbase", "--include=" + strings.Join(s.component.Packages, ","), debianSuite, root}
	if mirror := debianMirror(ctx); mirror != "" {
		args = append(args, mirror) // otherwise debootstrap uses its default
	}
	s.meter.phase(PhaseDownload)
	lines := &lineWriter{take: func(line string) bool {
		if item, ok := strings.CutPrefix(line, "I: Retrieving "); ok {
			return s.meter.download("go: downloading " + item)
		}
		if item, ok := strings.CutPrefix(line, "I: Unpacking "); ok {
			s.meter.send(PhaseUnpack, 0, 0, item)
			return true
		}
		return false
	}}
	cmd := exec.CommandContext(ctx, tool, args...)
	cmd.Stdout, cmd.Stderr = lines, lines
	// Use a private mount namespace, so that debootstrap's mounts vanish however it exits.
	// Otherwise removing the directory could delete files through a mount.
	cmd.SysProcAttr = childAttributes(true)
	err = runProcessGroup(cmd)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%w: debootstrap: %w: %s", ErrCannotBuildDebianRoot, err, oneLine(lines.tail()))
	}
	return nil
}

// debianMirror returns the mirror that this machine's apt uses for debianSuite, or "".
func debianMirror(ctx context.Context) string {
	out, err := exec.CommandContext(ctx, "apt-get", "indextargets", "--format", "$(REPO_URI)",
		"Created-By: Packages", "Origin: Debian", "Codename: "+debianSuite, "Component: main").Output()
	if err != nil {
		return ""
	}
	first, _, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	return first
}

// listPackages writes the names and versions of the installed packages to file.
func (s *debianSource) listPackages(ctx context.Context, root, file string) error {
	out, err := exec.CommandContext(ctx, "dpkg-query", "--admindir="+filepath.Join(root, "var/lib/dpkg"),
		"--show", "--showformat", "${Package} ${Version}\n").Output()
	if err != nil {
		return fmt.Errorf("listing the packages of the root file system: %w", err)
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	slices.Sort(lines)
	return os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644)
}
