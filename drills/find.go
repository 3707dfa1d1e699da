package drills

import (
	"embed"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios"
)

//go:embed *.yaml
var shipped embed.FS

// BuiltInNames lists the names of the built-in drills.
func BuiltInNames() []string {
	files, _ := fs.Glob(shipped, "*.yaml") // fails only for a malformed pattern
	for i, f := range files {
		files[i] = strings.TrimSuffix(f, ".yaml")
	}
	return files
}

// LoadBuiltIn loads a built-in drill by name.
func LoadBuiltIn(name string) (*Drill, error) {
	text, err := shipped.ReadFile(name + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("unknown built-in drill %q%s", name, suggest.DidYouMean(name, BuiltInNames()))
	}
	return Load("drills/"+name+".yaml", text)
}

// ScenarioPrefix marks a name as that of a scenario rather than a drill.
const ScenarioPrefix = "scenario:"

// StdinName is the drill name that selects standard input.
const StdinName = "-"

// Find resolves a command-line argument to a drill: a file, StdinName, a built-in drill, or a
// scenario with its defaults. A path (it contains a slash or has a YAML or JSON extension) always
// means a file. A drill takes precedence over a scenario of the same name, unless the name starts
// with ScenarioPrefix.
func Find(arg string) (*Drill, error) {
	name, scenario := strings.CutPrefix(arg, ScenarioPrefix)
	switch {
	case scenario && !slices.Contains(scenarios.Names(), name):
		_, err := scenarios.Get(name)
		return nil, fmt.Errorf("%w; available scenarios: %s", err, strings.Join(scenarios.Names(), ", "))
	case scenario:
		return ForScenario(name), nil
	case arg == StdinName:
		return read("standard input", os.Stdin)
	case IsFile(arg):
		return open(arg)
	case slices.Contains(BuiltInNames(), arg):
		return LoadBuiltIn(arg)
	case slices.Contains(scenarios.Names(), arg):
		return ForScenario(arg), nil
	}
	all := append(BuiltInNames(), scenarios.Names()...)
	return nil, fmt.Errorf("no drill file, built-in drill or scenario is named %q%s; see `reckon drills` and `reckon scenarios`",
		arg, suggest.DidYouMean(arg, all))
}

// IsFile reports whether Find treats arg as a file path.
func IsFile(arg string) bool {
	if strings.ContainsRune(arg, os.PathSeparator) || slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(arg)) {
		return true
	}
	info, err := os.Stat(arg)
	return err == nil && info.Mode().IsRegular() && !slices.Contains(BuiltInNames(), arg) && !slices.Contains(scenarios.Names(), arg)
}

func open(path string) (*Drill, error) {
	// opening a named pipe could block forever
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() && !isInheritedStream(path) {
		return nil, fmt.Errorf("reading the drill: %s is not a regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("reading the drill: %w", err)
	}
	defer f.Close()
	return read(path, f)
}

// isInheritedStream reports whether path names a stream that the shell opened, such as standard
// input or <(command).
func isInheritedStream(path string) bool {
	path = filepath.Clean(path)
	return path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/fd/")
}

// read loads a drill from a stream. It stops at the size limit, because a stream can be endless.
func read(source string, from io.Reader) (*Drill, error) {
	text, err := io.ReadAll(io.LimitReader(from, strictyaml.MaxLongListBytes+1))
	if err != nil {
		return nil, fmt.Errorf("reading the drill: %w", err)
	}
	return Load(source, text)
}
