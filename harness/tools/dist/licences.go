package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/infra/toolchain"
)

// licenceFile matches the names of files that must be distributed with a module's binaries.
var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents|unlicense)([-._].*)?$`)

// readme matches README files, which hold the licence in some modules.
var readme = regexp.MustCompile(`(?i)^readme([.].*)?$`)

// licences prints the licences of Go and of all modules linked into the programs. Each text is
// printed once, with the modules that use it.
func licences(w io.Writer, programs []string) error {
	var versions []string
	for _, p := range programs {
		modules, err := modulesOf(p)
		if err != nil {
			return err
		}
		versions = append(versions, modules...)
	}
	dirs, err := sourceDirs(slices.Compact(slices.Sorted(slices.Values(versions))))
	if err != nil {
		return err
	}
	modulesByText := map[string][]string{}
	for name, dir := range dirs {
		texts, err := licencesIn(dir)
		if err != nil {
			return err
		}
		if len(texts) == 0 {
			return fmt.Errorf("%s has no licence file", name)
		}
		for _, text := range texts {
			modulesByText[text] = append(modulesByText[text], name)
		}
	}
	return printTexts(w, modulesByText)
}

// modulesOf returns the modules linked into a program. Upstream release binaries list their own
// modules without a version, so that version comes from the cache entry's manifest.
func modulesOf(program string) ([]string, error) {
	info, err := readBuildInfo(program)
	if err != nil {
		return nil, err
	}
	var out []string
	for _, d := range info.Deps {
		if d.Version != "(devel)" {
			out = append(out, moduleOf(d))
		}
	}
	raw, err := os.ReadFile(filepath.Join(filepath.Dir(program), "..", "manifest.json"))
	if errors.Is(err, fs.ErrNotExist) { // not a cached component
		return out, nil
	}
	var a toolchain.Artifact
	if err == nil {
		err = json.Unmarshal(raw, &a)
	}
	if c := toolchain.ComponentByName(a.Component); c.Recipe == "" && c.Module != "" {
		out = append(out, c.Module+"@"+c.ModuleVersion(a.Version))
	}
	return out, err
}

// moduleOf returns the path@version that a dependency was built from. A module replaced by a local
// directory is a patched copy and has the original's licence.
func moduleOf(m *debug.Module) string {
	if r := m.Replace; r != nil && r.Version != "" {
		m = r
	}
	return m.Path + "@" + m.Version
}

// sourceDirs returns the source directory of each module and of Go itself.
func sourceDirs(modules []string) (map[string]string, error) {
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	dirs := map[string]string{"Go": strings.TrimSpace(string(root))}
	cmd := exec.Command("go", append([]string{"mod", "download", "-json"}, modules...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var m struct{ Path, Version, Dir, Error string }
		if err := d.Decode(&m); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if m.Error != "" {
			return nil, fmt.Errorf("%s@%s: %s", m.Path, m.Version, m.Error)
		}
		dirs[m.Path+"@"+m.Version] = m.Dir
	}
	return dirs, err
}

// skippedDirs lists directories whose licences cover code that is not linked.
var skippedDirs = []string{"vendor", "testdata", "node_modules", "LICENSES", "test"}

// licencesIn returns the licence texts of the module in dir.
func licencesIn(dir string) ([]string, error) {
	texts, err := textsIn(dir, licenceFile)
	if err != nil || len(texts) > 0 {
		return texts, err
	}
	texts, err = textsIn(dir, readme)
	return slices.DeleteFunc(texts, func(text string) bool { return !strings.Contains(strings.ToLower(text), "licen") }), err
}

// textsIn returns the contents of matching files under dir. It searches subdirectories because
// copied code keeps its own licence.
func textsIn(dir string, named *regexp.Regexp) ([]string, error) {
	var out []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(skippedDirs, d.Name()) {
			return filepath.SkipDir
		}
		if !d.Type().IsRegular() || !named.MatchString(d.Name()) || filepath.Ext(path) == ".go" {
			return nil
		}
		text, err := os.ReadFile(path)
		if t := strings.TrimSpace(string(text)); t != "" && !slices.Contains(out, t) {
			out = append(out, t)
		}
		return err
	})
	return out, err
}

// printTexts prints each licence text with its modules, most common first.
func printTexts(w io.Writer, modulesByText map[string][]string) error {
	texts := slices.SortedFunc(maps.Keys(modulesByText), func(a, b string) int {
		return cmp.Or(len(modulesByText[b])-len(modulesByText[a]), strings.Compare(a, b))
	})
	var b bytes.Buffer
	for _, text := range texts {
		names := modulesByText[text]
		slices.Sort(names)
		fmt.Fprintf(&b, "%s\n%s\n\n%s\n\n", strings.Repeat("=", 80), strings.Join(names, "\n"), text)
	}
	_, err := b.WriteTo(w)
	return err
}
