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

// Shipped lists the names of the drills that ship with Reckon.
func Shipped() []string {
	files, err := fs.Glob(shipped, "*.yaml")
	if err != nil {
		panic(err) // the pattern is a constant
	}
	for i, f := range files {
		files[i] = strings.TrimSuffix(f, ".yaml")
	}
	return files
}

// LoadShipped loads a shipped drill by name.
func LoadShipped(name string) (*Drill, error) {
	text, err := shipped.ReadFile(name + ".yaml")
	if err != nil {
		return nil, fmt.Errorf("no shipped drill %q%s", name, suggest.Hint(name, Shipped()))
	}
	return Load("drills/"+name+".yaml", text)
}

// ScenarioPrefix before a name says that a scenario is meant, and no drill.
const ScenarioPrefix = "scenario:"

// Stdin as the name of a drill is the file that comes by standard input.
const Stdin = "-"

// Find resolves what a user names: a shipped drill, a scenario with its defaults, a file,
// or Stdin. A drill goes before the scenario that it has its name from, unless
// ScenarioPrefix is there; a path (anything with a slash, or with the ending of YAML or
// JSON) goes before both.
func Find(arg string) (*Drill, error) {
	name, scenario := strings.CutPrefix(arg, ScenarioPrefix)
	switch {
	case scenario && !slices.Contains(scenarios.Names(), name):
		_, err := scenarios.Get(name)
		return nil, fmt.Errorf("%w; there are %s", err, strings.Join(scenarios.Names(), ", "))
	case scenario:
		return ForScenario(name), nil
	case arg == Stdin:
		return read("standard input", os.Stdin)
	case IsFile(arg):
		return open(arg)
	case slices.Contains(Shipped(), arg):
		return LoadShipped(arg)
	case slices.Contains(scenarios.Names(), arg):
		return ForScenario(arg), nil
	}
	all := append(Shipped(), scenarios.Names()...)
	return nil, fmt.Errorf("no drill file, shipped drill or scenario %q%s; `reckon drills` and `reckon scenarios` list what there is", arg, suggest.Hint(arg, all))
}

// IsFile says whether Find takes the name for that of a file.
func IsFile(arg string) bool {
	if strings.ContainsRune(arg, os.PathSeparator) || slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(arg)) {
		return true
	}
	info, err := os.Stat(arg)
	return err == nil && info.Mode().IsRegular() && !slices.Contains(Shipped(), arg) && !slices.Contains(scenarios.Names(), arg)
}

func open(path string) (*Drill, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && !info.Mode().IsRegular() && !passedOn(path) { // a pipe would keep us for ever
		return nil, fmt.Errorf("reading the drill: %s is no regular file", path)
	}
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("reading the drill: %w", err)
	}
	defer f.Close()
	return read(path, f)
}

// passedOn says whether a path is that of a stream which the shell opened for us:
// standard input, or <(a command).
func passedOn(path string) bool {
	path = filepath.Clean(path)
	return path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") || strings.HasPrefix(path, "/proc/self/fd/")
}

// read reads no more than a drill may have: a stream can be endless.
func read(source string, from io.Reader) (*Drill, error) {
	text, err := io.ReadAll(io.LimitReader(from, strictyaml.MaxSize+1))
	if err != nil {
		return nil, fmt.Errorf("reading the drill: %w", err)
	}
	return Load(source, text)
}
