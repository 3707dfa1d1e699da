package toolchain

import (
	"fmt"
	"time"
)

// prometheus describes the Prometheus server. A compiled one has no web UI, which only the tag builtinassets
// adds.
func prometheus() Component {
	const release = "https://github.com/prometheus/prometheus/releases/download/{version}/"
	return Component{
		Name: "prometheus", Module: "github.com/prometheus/prometheus", Default: "v3.14.0", Pin: "prometheus",
		FormerPins:     map[string]string{"v2.34.0": "prometheus-v2.34.0"},
		ModuleVersions: &versionMapping{toModule: prometheusModuleVersion, toRelease: prometheusRelease},
		Programs:       []Program{{Name: "prometheus", Package: "cmd/prometheus"}},
		LDFlags:        []string{"github.com/prometheus/common/version.Version={version}"},
		TrimTags:       []string{"remove_all_sd"}, // keeps the file-based service discovery
		UsesLinknames:  true,                      // golang.org/x/net of 2022
		Release: &ReleaseLocation{
			FileURL:      release + "prometheus-{number}.linux-{arch}.tar.gz",
			ProgramPath:  "prometheus-{number}.linux-{arch}/{program}",
			ChecksumsURL: release + "sha256sums.txt",
		},
		CondaPackages: map[string][]string{"prometheus": {"prometheus"}},
		CondaVersion:  "v2.34.0",
		CompileTime:   5 * time.Minute,
		Oldest:        "v2.34.0",
		Known:         []string{"v2.34.0", "v3.14.0"},
	}
}

// prometheusModuleVersion returns the module version of a release: v0.53.1 for v2.53.1, and v0.305.0 for
// v3.5.0. These tags start with v2.35.0, so v2.34.0 is identified by its commit.
func prometheusModuleVersion(release string) string {
	if release == "v2.34.0" {
		return "v1.8.2-0.20220315145411-881111fec433"
	}
	var major, minor int
	var patch string
	if _, err := fmt.Sscanf(release, "v%d.%d.%s", &major, &minor, &patch); err != nil {
		return release
	}
	if major > 2 {
		minor += 100 * major
	}
	return fmt.Sprintf("v0.%d.%s", minor, patch)
}

// prometheusRelease is the inverse of prometheusModuleVersion for tagged versions.
func prometheusRelease(moduleVersion string) string {
	var minor int
	var patch string
	if _, err := fmt.Sscanf(moduleVersion, "v0.%d.%s", &minor, &patch); err != nil {
		return ""
	}
	return fmt.Sprintf("v%d.%d.%s", max(2, minor/100), minor%100, patch)
}
