package toolchain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// ErrNoConda means that no conda client is installed.
var ErrNoConda = errors.New("micromamba, mamba and conda were not found in PATH")

// condaClients lists the supported clients in order of preference.
var condaClients = []string{"micromamba", "mamba", "conda"}

// condaSource takes binaries from conda-forge packages. The user's conda client downloads and
// verifies them, using its own mirror settings.
type condaSource struct{ compilation }

// Identify returns the cache identity of a conda-forge build. It depends only on the version,
// because rebuilds of a package contain the same release.
func (s *condaSource) Identify() (sourceIdentity, error) {
	return sourceIdentity{Version: s.version, Kind: FromConda}, nil
}

// Make installs the packages into a scratch directory without their dependencies. The programs need
// only the C library's loader.
func (s *condaSource) Make(ctx context.Context, dir, work string) (Origin, error) {
	client, err := findConda(s.session.env)
	if err != nil {
		return Origin{}, err
	}
	packages := slices.Sorted(maps.Keys(s.component.CondaPackages))
	prefix := filepath.Join(work, "prefix")
	s.meter.send(PhaseDownload, 0, 0, strings.Join(packages, ", "))
	if err := s.install(ctx, client, prefix, packages); err != nil {
		return Origin{}, err
	}
	origin := Origin{Kind: FromConda}
	for _, name := range packages {
		about, err := condaPackage(prefix, name)
		if err != nil {
			return Origin{}, err
		}
		origin.Downloads = append(origin.Downloads, about)
		for _, program := range s.component.CondaPackages[name] {
			if err := copyFile(os.DirFS(prefix), "bin/"+program, filepath.Join(dir, "bin", program), 0o755); err != nil {
				return Origin{}, err
			}
		}
	}
	return origin, nil
}

// findConda returns the path of the preferred conda client in the PATH of an environment.
func findConda(env []string) (string, error) {
	for _, name := range condaClients {
		for _, dir := range filepath.SplitList(lookup(env, "PATH")) {
			path := filepath.Join(dir, name)
			if info, err := os.Stat(path); err == nil && !info.IsDir() && info.Mode()&0o111 != 0 {
				return filepath.Abs(path)
			}
		}
	}
	return "", ErrNoConda
}

func (s *condaSource) install(ctx context.Context, client, prefix string, packages []string) error {
	args := []string{"create", "--yes", "--no-deps", "--override-channels", "--channel", "conda-forge", "--prefix", prefix}
	for _, name := range packages {
		args = append(args, name+"="+strings.TrimPrefix(s.version, "v"))
	}
	lines := &lineWriter{}
	cmd := exec.CommandContext(ctx, client, args...)
	cmd.Env = s.session.env
	cmd.Stdout, cmd.Stderr = lines, lines
	err := runProcessGroup(cmd)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("%s: %w: %s", filepath.Base(client), err, condaReason(lines.tail()))
	}
	return nil
}

// condaReason extracts the cause of a failure from a conda client's output.
func condaReason(output string) string {
	for line := range strings.Lines(output) {
		if strings.Contains(line, "does not exist") || strings.Contains(line, "PackagesNotFound") {
			return strings.Trim(oneLine(line), "└─├│ ")
		}
	}
	return oneLine(output)
}

// condaPackage returns the file name and digest of an installed package's archive.
func condaPackage(prefix, name string) (string, error) {
	found, err := filepath.Glob(filepath.Join(prefix, "conda-meta", name+"-*.json"))
	if err != nil || len(found) != 1 {
		return "", fmt.Errorf("the conda-forge package %s was not installed", name)
	}
	raw, err := os.ReadFile(found[0])
	if err != nil {
		return "", err
	}
	var about struct{ Fn, Sha256 string }
	if err := json.Unmarshal(raw, &about); err != nil {
		return "", fmt.Errorf("%s: %w", filepath.Base(found[0]), err)
	}
	return about.Fn + "@sha256:" + about.Sha256, nil
}
