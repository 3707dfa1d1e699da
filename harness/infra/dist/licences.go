package main

import (
	"bytes"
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

// licenceFile is what modules call a text that has to go with their programs.
var licenceFile = regexp.MustCompile(`(?i)^(licen[cs]e|copying|notice|patents|unlicense)([-._].*)?$`)

// readme is where some modules have it instead.
var readme = regexp.MustCompile(`(?i)^readme([.].*)?$`)

// licences prints the texts of all modules that the programs are linked from, and of Go,
// each text once with those that have it.
func licences(w io.Writer, programs []string) error {
	versions := map[string]bool{}
	for _, p := range programs {
		modules, err := modulesOf(p)
		if err != nil {
			return err
		}
		for _, m := range modules {
			versions[m] = true
		}
	}
	dirs, err := sources(slices.Sorted(maps.Keys(versions)))
	if err != nil {
		return err
	}
	having := map[string][]string{} // by text
	for name, dir := range dirs {
		texts, err := licencesIn(dir)
		if err != nil {
			return err
		}
		if len(texts) == 0 {
			return fmt.Errorf("%s has no licence", name)
		}
		for _, text := range texts {
			having[text] = append(having[text], name)
		}
	}
	return printTexts(w, having)
}

// modulesOf are the modules that a program is linked from. What makers compile in their
// repository names the modules of it without a version: the cache knows the component's.
func modulesOf(program string) ([]string, error) {
	info, err := infoOf(program)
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
	if errors.Is(err, fs.ErrNotExist) { // no component
		return out, nil
	}
	var a toolchain.Artifact
	if err == nil {
		err = json.Unmarshal(raw, &a)
	}
	if c := toolchain.ByName(a.Component); c.Recipe == "" && c.Module != "" {
		out = append(out, c.Module+"@"+a.Version)
	}
	return out, err
}

// moduleOf is where a dependency's sources came from. Those in a directory were edited
// there, and have the licence of what they replace.
func moduleOf(m *debug.Module) string {
	if r := m.Replace; r != nil && r.Version != "" {
		m = r
	}
	return m.Path + "@" + m.Version
}

// sources are the directories of modules in the module cache, and that of Go.
func sources(modules []string) (map[string]string, error) {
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

// elsewhere are directories with the licences of what is not in a program.
var elsewhere = []string{"vendor", "testdata", "node_modules", "LICENSES", "test"}

// licencesIn are the licences of a module.
func licencesIn(dir string) ([]string, error) {
	texts, err := textsIn(dir, licenceFile)
	if err != nil || len(texts) > 0 {
		return texts, err
	}
	texts, err = textsIn(dir, readme)
	return slices.DeleteFunc(texts, func(text string) bool { return !strings.Contains(strings.ToLower(text), "licen") }), err
}

// textsIn are the files of such names in a directory and those below it: copied sources
// keep their licences.
func textsIn(dir string, named *regexp.Regexp) ([]string, error) {
	var out []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains(elsewhere, d.Name()) {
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

// printTexts prints the texts that most have first.
func printTexts(w io.Writer, having map[string][]string) error {
	texts := slices.SortedFunc(maps.Keys(having), func(a, b string) int {
		if n := len(having[b]) - len(having[a]); n != 0 {
			return n
		}
		return strings.Compare(a, b)
	})
	var b bytes.Buffer
	for _, text := range texts {
		names := having[text]
		slices.Sort(names)
		fmt.Fprintf(&b, "%s\n%s\n\n%s\n\n", strings.Repeat("=", 80), strings.Join(names, "\n"), text)
	}
	_, err := b.WriteTo(w)
	return err
}
