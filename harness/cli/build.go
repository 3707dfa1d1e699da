package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// buildFlags are the flags of `reckon build`: the drills whose components to get, and the
// destinations to copy the components to in addition to the cache.
type buildFlags struct {
	drills              []string
	into, export, image string
}

func newBuild(a *app) *cobra.Command {
	var list bool
	var f buildFlags
	var bundle, output string
	cmd := &cobra.Command{
		Use:   "build [COMPONENT[@VERSION|=DIRECTORY]...]",
		Short: "Download or compile the components that drills need",
		Long: `Store components such as Kubernetes and Argo Rollouts in the cache. Without
arguments, get those of the default drill. Reckon tries official releases,
conda-forge, and compiling the Go module, in that order.

--source or RECKON_SOURCE chooses the sources and their order. RECKON_MIRRORS
redirects hosts, as a comma-separated list such as
dl.k8s.io=https://mirror.example/k8s,quay.io=registry.example/quay.
Use --export and --import to move components to an offline machine.

` + exitCodes{}.help(exit.CodePass, exit.CodeUsage, exit.CodeAborted),
		Example: `  reckon build argo-rollouts@v1.9.2 --source module
  reckon build --for nightly --image reckon.tar
  reckon build --export reckon-components.tar.zst
  reckon build --import reckon-components.tar.zst`,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case list:
				return a.buildList(cmd.Context(), output)
			case bundle != "":
				if len(args) > 0 {
					return exit.UsageError(fmt.Errorf("--import always imports the whole bundle: remove %s", strings.Join(args, " ")))
				}
				return a.importBundle(cmd.Context(), bundle)
			}
			return a.build(cmd.Context(), args, f)
		},
	}
	cmd.Flags().BoolVar(&list, "list", false, "list the cached and available versions")
	cmd.Flags().StringVar(&f.into, "into", "", "also symlink the binaries into this directory")
	cmd.Flags().StringVar(&f.export, "export", "", "also write the components to this bundle file")
	cmd.Flags().StringVar(&f.image, "image", "", "also write a container image for run --on to this file")
	cmd.Flags().StringArrayVar(&f.drills, "for", nil, "get every component that this drill needs")
	completeBy(cmd, "for", completeDrills)
	cmd.Flags().StringVar(&bundle, "import", "", "import a bundle file that --export wrote")
	addOutputFlag(cmd, &output, "text", "json")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if cmd.Flags().Changed("output") && !list {
			return errors.New("--output requires --list")
		}
		return nil
	})
	a.addSourceFlag(cmd)
	for _, flag := range []string{"export", "into", "image", "for"} {
		cmd.MarkFlagsMutuallyExclusive("list", "import", flag)
	}
	return cmd
}

// defaultComponents are the components that the default drill needs.
var defaultComponents = []string{"etcd", "kwok", "kubernetes", "argo-rollouts"}

// buildRequests returns a request for each component that args name or that the drills need.
func buildRequests(ctx context.Context, args, drills []string, resolver plan.Resolver) ([]toolchain.Request, error) {
	if len(args)+len(drills) == 0 {
		args = defaultComponents
	}
	var out []toolchain.Request
	for _, arg := range args {
		req, err := toolchain.ParseRequest(arg)
		if err == nil {
			err = resolver.Replace(req.Component, &req.Version)
		}
		if err != nil {
			return nil, exit.UsageError(err)
		}
		out = append(out, req)
	}
	for _, drill := range drills {
		p, err := resolve.PlanDrill(ctx, drill, plan.Overrides{Resolver: resolver})
		if err != nil {
			return nil, err
		}
		for _, c := range p.Cells {
			out = append(out, lists.Filter(engine.BuildRequests(c), func(r toolchain.Request) bool { return !slices.Contains(out, r) })...)
		}
	}
	return out, nil
}

func (a *app) build(ctx context.Context, args []string, f buildFlags) error {
	if err := cmp.Or(checkWritable(f.export), checkWritable(f.image)); err != nil {
		return exit.UsageError(err)
	}
	requests, err := buildRequests(ctx, args, f.drills, a.newResolver(ctx, false))
	if err != nil {
		return err
	}
	b, err := a.builder(a.newStatus())
	if err != nil {
		return exit.UsageError(err)
	}
	build, portable := b.Build, f.export != "" || f.image != ""
	if portable {
		build = b.BuildPortable
	}
	var built []toolchain.Artifact
	for _, req := range requests {
		artifact, err := build(ctx, req)
		if err != nil {
			return exit.WrapBuildError(ctx, err)
		}
		if slices.ContainsFunc(built, func(other toolchain.Artifact) bool { return other.Dir == artifact.Dir }) {
			continue
		}
		built = append(built, artifact)
		if portable && artifact.NeedsIPv6() {
			progress.PrintError(a.Err, fmt.Sprintf("warning: %s %s was downloaded, so it only runs where the address ::1 exists; "+
				"compile it with --source module to make it run anywhere", artifact.Component, artifact.Version))
		}
		if len(artifact.Images)+len(artifact.Binaries) == 0 {
			fmt.Fprintf(a.Out, "%s %s  %s\n", artifact.Component, artifact.Version, artifact.AssetsDir)
		}
		for _, img := range artifact.Images {
			fmt.Fprintf(a.Out, "%s %s  %s  %s@%s\n", artifact.Component, artifact.Version, img.Path, img.Ref, img.Digest)
		}
		for _, bin := range artifact.Binaries {
			fmt.Fprintf(a.Out, "%s %s  %s  sha256:%s\n", artifact.Component, artifact.Version, bin.Path, bin.SHA256)
			if err := ensureSymlink(bin.Path, f.into); err != nil {
				return exit.UsageError(err)
			}
		}
	}
	return a.exportArtifacts(built, f)
}

// exportArtifacts writes the bundle for --export and the image for --image.
func (a *app) exportArtifacts(built []toolchain.Artifact, f buildFlags) error {
	if f.export != "" {
		if err := writeAtomically(f.export, func(w io.Writer) error { return toolchain.ExportBundle(w, built) }); err != nil {
			return err
		}
	}
	if f.image == "" {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return exit.UsageError(err)
	}
	ref := toolchain.RunnerImageRef(ownVersion())
	if err := writeAtomically(f.image, func(w io.Writer) error { return toolchain.WriteRunnerImage(w, ref, self, built) }); err != nil {
		return err
	}
	fmt.Fprintf(a.Out, "image  %s  %s\n", f.image, ref)
	return nil
}

// checkWritable returns an error if file is a directory or its parent directory does not exist.
// Commands call it before they start any slow work.
func checkWritable(file string) error {
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return fmt.Errorf("%s is a directory, expected a file name", file)
	}
	if info, err := os.Stat(filepath.Dir(file)); err != nil || !info.IsDir() {
		return fmt.Errorf("%s: the directory %s does not exist", file, filepath.Dir(file))
	}
	return nil
}

// writeAtomically writes file completely or not at all.
func writeAtomically(file string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(file), "."+filepath.Base(file)+".*")
	if err != nil {
		return exit.UsageError(err)
	}
	err = errors.Join(write(f), f.Chmod(0o644), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), file)
	}
	if err != nil {
		return exit.UsageError(errors.Join(err, os.Remove(f.Name())))
	}
	return nil
}

func (a *app) importBundle(ctx context.Context, file string) error {
	f, err := os.Open(file)
	if err != nil {
		return exit.UsageError(err)
	}
	defer f.Close()
	b, err := a.builder(a.newStatus())
	if err != nil {
		return exit.UsageError(err)
	}
	got, err := b.ImportBundle(ctx, f)
	if err != nil {
		return exit.WrapBuildError(ctx, fmt.Errorf("%s: %w", file, err))
	}
	for _, c := range got {
		fmt.Fprintf(a.Out, "%s %s  from %s\n", c.Component, c.Version, report.Sanitize(c.Origin.Kind))
		if here := runtime.GOOS + "/" + runtime.GOARCH; c.Platform != here {
			progress.PrintError(a.Err,
				fmt.Sprintf("warning: %s %s is for %s and will not be used on %s", c.Component, c.Version, c.Platform, here))
		}
	}
	return nil
}

// ensureSymlink creates a symbolic link to path in dir, replacing an outdated one. It keeps a
// correct link, because go test reruns cached tests that depend on a file with a newer timestamp.
func ensureSymlink(path, dir string) error {
	if dir == "" {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	to := filepath.Join(dir, filepath.Base(path))
	if old, err := os.Readlink(to); err == nil && old == path {
		return nil
	}
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.Symlink(path, to)
}

// componentEntry is one component in the JSON output of `reckon build --list`.
type componentEntry struct {
	Component string               `json:"component"`
	Default   string               `json:"default"`
	Cached    []toolchain.Artifact `json:"cached"`
	Available []string             `json:"available"`
	// Offline is the reason why the registry could not be queried. If it is set, Available lists
	// only the versions that are known to build.
	Offline string `json:"offline,omitempty"`
}

func encodeEntries(w io.Writer, entries []toolchain.ComponentVersions) error {
	out := make([]componentEntry, len(entries))
	for i, e := range entries {
		out[i] = componentEntry{Component: e.Component, Default: e.DefaultVersion, Cached: append([]toolchain.Artifact{}, e.Cached...),
			Available: append([]string{}, e.Available...)}
		if e.RegistryErr != nil {
			out[i].Offline = e.RegistryErr.Error()
		}
	}
	return report.EncodeJSON(w, out)
}

func (a *app) buildList(ctx context.Context, output string) error {
	b, err := a.builder(a.newStatus())
	if err != nil {
		return exit.UsageError(err)
	}
	entries, err := b.ListComponents(ctx)
	if err != nil {
		return exit.UsageError(err)
	}
	if output == "json" {
		return encodeEntries(a.Out, entries)
	}
	var rows [][]string
	for _, e := range entries {
		cached := cmp.Or(strings.Join(cachedVersions(e.Cached), ", "), "-")
		available := strings.Join(e.Available, " ")
		if e.RegistryErr != nil {
			available += " (versions known to build: " + registryProblem(e.RegistryErr) + ")"
		}
		rows = append(rows, []string{e.Component, e.DefaultVersion, cached, available})
	}
	page := a.newPrinter()
	page.PrintTable([]string{"COMPONENT", "DEFAULT", "CACHED", "AVAILABLE"}, rows...)
	return page.Err()
}

// cachedVersions lists each version once, with the total size of its cache entries.
func cachedVersions(artifacts []toolchain.Artifact) []string {
	sizes := map[string]int64{}
	for _, a := range artifacts {
		sizes[a.Version] += a.SizeBytes
	}
	versions := lists.Unique(lists.Map(artifacts, func(a toolchain.Artifact) string { return a.Version }))
	return lists.Map(versions, func(v string) string { return fmt.Sprintf("%s (%d MB)", v, sizes[v]>>20) })
}
