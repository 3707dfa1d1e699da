package settingsfile

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/wildcard"
)

// Settings is the content of a settings file. Paths start at the root of the repository.
type Settings struct {
	Exclude  []string           `json:"exclude,omitempty" jsonschema:"files and directories that are not checked; * matches a name, and ** any path"`
	Values   []string           `json:"values,omitempty" jsonschema:"Helm values files, as in --values"`
	Versions map[string]string  `json:"versions,omitempty" jsonschema:"the releases that you run, as in --version"`
	Limits   map[string]float64 `json:"limits,omitempty" jsonschema:"safety limits by guard, as in --guard"`
	Rules    map[string]Level   `json:"rules,omitempty" jsonschema:"the level of each rule's findings"`
	Assume   []Assumption       `json:"assume,omitempty" jsonschema:"what the manifests do not show; later entries override earlier ones"`
	Accept   []Acceptance       `json:"accept,omitempty" jsonschema:"findings that do not fail a check or a test"`
}

// A Level is the severity of a rule's findings, or LevelOff.
type Level string

// UnmarshalJSON takes any value as text, so that validation can list the levels for one such as false.
func (l *Level) UnmarshalJSON(text []byte) error {
	*l = Level(strings.Trim(string(text), `"`))
	return nil
}

// LevelOff removes a rule's findings.
const LevelOff Level = "off"

// A Selector restricts an entry to some workloads. An empty field matches all.
type Selector struct {
	Workloads []string `json:"workloads,omitempty" jsonschema:"patterns for NAME or NAMESPACE/NAME"`
	Paths     []string `json:"paths,omitempty" jsonschema:"patterns for the file, overlay or directory that holds the workload"`

	matchesName, matchesPath func(string) bool
}

// An Assumption is one entry of the list "assume". Assumptions documents the fields.
type Assumption struct {
	Selector
	Shutdown      string   `json:"shutdown,omitempty" jsonschema:"whether the application finishes its requests in flight when it stops (drain), or drops them (exit)"`
	ShutdownDelay duration `json:"shutdownDelay,omitempty" jsonschema:"for how long the application still accepts requests after SIGTERM"`
	StartupTime   duration `json:"startupTime,omitempty" jsonschema:"time from a container's start until it answers requests"`
	ProxyDelay    duration `json:"proxyDelay,omitempty" jsonschema:"time that the proxy or load balancer needs to see a change"`
	Nodes         *int     `json:"nodes,omitempty" jsonschema:"number of nodes on which the pods can run"`
	Request       *Request `json:"request,omitempty" jsonschema:"the request that --real-images sends, in place of that of the readiness probe"`

	parsed Assumptions
}

// An Acceptance is one entry of the list "accept".
type Acceptance struct {
	Rule string `json:"rule" jsonschema:"the rule whose findings are accepted"`
	Selector
	Reason  string `json:"reason" jsonschema:"why the findings are acceptable"`
	Expires string `json:"expires,omitempty" jsonschema:"the last day, in UTC, on which the entry applies"`
}

// HasExpired reports whether the day of Expires is over.
func (a Acceptance) HasExpired(now time.Time) bool {
	return a.Expires != "" && a.Expires < now.UTC().Format(time.DateOnly)
}

// File holds the settings of a repository. The zero value stands for a repository without any.
type File struct {
	Settings
	// Name is the file's path from the base directory, or "" if there is no file.
	Name string
	// base and root are the absolute paths of the base directory and of the repository.
	base, root string
	node       strictyaml.Node
}

// Line returns the line of a field such as "accept[2]".
func (f *File) Line(field string) int { return max(1, f.node.FieldAt(field).Line()) }

// IsAt reports whether a path from the base directory is that of the file.
func (f *File) IsAt(name string) bool {
	return f.Name != "" && manifest.ResolveRelativePath(f.base, name) == manifest.ResolveRelativePath(f.base, f.Name)
}

// Root returns the path of the repository from the base directory.
func (f *File) Root() string { return relativePath(f.base, f.root) }

// Exclusions returns Exclude as patterns that start at the base directory.
func (f *File) Exclusions() []string {
	return lists.Map(f.Exclude, func(pattern string) string { return path.Join(manifest.QuotePattern(f.Root()), pattern) })
}

// ValuesFiles returns Values as paths from the base directory.
func (f *File) ValuesFiles() []string {
	return lists.Map(f.Values, func(name string) string { return relativePath(f.base, filepath.Join(f.root, name)) })
}

func relativePath(from, to string) string {
	rel, _ := filepath.Rel(from, to) // both are absolute
	return filepath.ToSlash(rel)
}

// Selects reports whether s matches the workload "namespace/name". sources are the files that it is rendered from,
// as paths from the base directory.
func (f *File) Selects(s Selector, qualifiedName string, sources ...string) bool {
	if s.matchesName != nil && !s.matchesName(qualifiedName) {
		return false
	}
	return s.matchesPath == nil || slices.ContainsFunc(sources, func(source string) bool {
		return s.matchesPath(relativePath(f.root, manifest.ResolveRelativePath(f.base, source)))
	})
}

// PatternFor returns the item of Selector.Paths that matches a path from the base directory.
func (f *File) PatternFor(source string) string {
	return manifest.QuotePattern(relativePath(f.root, manifest.ResolveRelativePath(f.base, source)))
}

// compile prepares a selector whose patterns are valid.
func (s *Selector) compile() {
	if len(s.Workloads) > 0 {
		names := lists.Map(s.Workloads, func(pattern string) string {
			if strings.Contains(pattern, "/") {
				return pattern
			}
			return "**/" + pattern
		})
		s.matchesName = wildcard.Compile("{"+strings.Join(names, ",")+"}", wildcard.Braces)
	}
	if len(s.Paths) > 0 {
		s.matchesPath = manifest.CompilePaths(s.Paths)
	}
}

// AssumptionsFor returns what the file states about a workload. The arguments are those of Selects.
func (f *File) AssumptionsFor(qualifiedName string, sources ...string) (out Assumptions) {
	for _, a := range f.Assume {
		if f.Selects(a.Selector, qualifiedName, sources...) {
			out = a.parsed.over(out)
		}
	}
	return out
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
