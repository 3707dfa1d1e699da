package cli

import (
	"regexp"
	"runtime"
	"runtime/debug"
	"strconv"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"
	"golang.org/x/mod/semver"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/report"
)

func newVersion(a *app) *cobra.Command {
	var output string
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the versions of Reckon, Go and the default components",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			v := currentVersions()
			return a.printJSONOrText(output, v, v.print)
		},
	}
	addOutputFlag(cmd, &output, "text", "json")
	return cmd
}

// versionInfo lists the versions of Reckon and of Go, and the default version of each component.
type versionInfo struct {
	Reckon     string            `json:"reckon"`
	Commit     string            `json:"commit,omitempty"`
	Go         string            `json:"go"`
	Components map[string]string `json:"components"`
}

func currentVersions() versionInfo {
	out := versionInfo{Reckon: ownVersion(), Commit: ownCommit(), Go: runtime.Version(), Components: map[string]string{}}
	for _, c := range toolchain.Catalogue() {
		out.Components[c.Name] = c.Default
	}
	return out
}

func (v versionInfo) print(page *report.Printer) {
	rows := [][]string{{"reckon", v.Reckon}, {"go", v.Go}}
	for _, c := range toolchain.Catalogue() {
		rows = append(rows, []string{c.Name, v.Components[c.Name]})
	}
	if v.Commit != "" {
		rows = append(rows, []string{"commit", v.Commit})
	}
	page.PrintColumns(rows...)
}

// The linker sets these (see the Makefile), because Go does not embed VCS information in a git
// worktree or with -buildvcs=false.
var (
	revision     string // git describe --long
	revisionTime string // commit time in Unix seconds
)

// unversioned is the version of a build without VCS information. In semantic version order it comes
// before all others.
const unversioned = "v0.0.0-0+unknown"

// ownVersion returns Reckon's version: a tag or a pseudo-version
// (https://go.dev/ref/mod#pseudo-versions). Later commits have higher versions.
func ownVersion() string {
	if v := describedVersion(revision, revisionTime); v != "" {
		return v
	}
	if info, ok := debug.ReadBuildInfo(); ok && semver.IsValid(info.Main.Version) {
		return info.Main.Version
	}
	return unversioned
}

// describedRevision matches the output of git describe --long --always --dirty.
var describedRevision = regexp.MustCompile(`^(?:(v.+)-(\d+)-g)?([0-9a-f]{7,})(-dirty)?$`)

// describedVersion returns the version that Go would embed for revision, or "" if there is none.
func describedVersion(revision, revisionTime string) string {
	parts := describedRevision.FindStringSubmatch(revision)
	seconds, err := strconv.ParseInt(revisionTime, 10, 64)
	if parts == nil || err != nil {
		return ""
	}
	tag, since, commit, dirty := parts[1], parts[2], parts[3], parts[4]
	version := tag
	if since != "0" || !semver.IsValid(tag) {
		version = module.PseudoVersion(semver.Major(tag), semver.Canonical(tag), time.Unix(seconds, 0), commit)
	}
	if dirty != "" {
		version += "+dirty"
	}
	return version
}

// ownCommit returns the commit from which Reckon was built, or "" if it is unknown.
func ownCommit() string {
	if parts := describedRevision.FindStringSubmatch(revision); parts != nil {
		return parts[3] + parts[4]
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return s.Value[:min(12, len(s.Value))]
		}
	}
	return ""
}
