package cli

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
)

// output is an output format and its destination file. An empty file means standard output.
type output struct{ format, file string }

// addOutputsFlag registers an --output flag that can be repeated and can name files.
func addOutputsFlag(cmd *cobra.Command, given *[]string, formats []string) {
	cmd.Flags().StringArrayVarP(given, "output", "o", nil, strings.Join(formats, ", ")+"; or FORMAT=FILE (repeatable; default: text)")
	complete(cmd, "output", formats)
}

// parseOutputs parses -o values of the form FORMAT or FORMAT=FILE. Text goes to standard
// output unless another format does. taken lists the input files, which must not be overwritten.
func parseOutputs(given, formats, taken []string) ([]output, error) {
	var out []output
	printed := ""
	for _, one := range given {
		format, file, _ := strings.Cut(one, "=")
		if err := checkOneOf("output", format, formats); err != nil {
			return nil, err
		}
		if file == "" && printed != "" {
			return nil, fmt.Errorf("--output %s: %s already goes to standard output, expected %s=FILE", one, printed, format)
		}
		if file == "" {
			printed = format
		} else if err := checkWritable(file); err != nil {
			return nil, fmt.Errorf("--output %s: %w", one, err)
		} else if slices.ContainsFunc(taken, func(other string) bool { return isSameFile(other, file) }) {
			return nil, fmt.Errorf("--output %s: %s is already used as an input or output, expected another file", one, file)
		} else if holdsManifests(file) {
			return nil, fmt.Errorf("--output %s: %s holds manifests or settings, which the report would overwrite; name another file", one, file)
		}
		taken = append(taken, file)
		out = append(out, output{format, file})
	}
	if printed == "" {
		out = append(out, output{"text", ""})
	}
	return out, nil
}

// yamlStart matches the start of a YAML mapping or of a template. No report starts in that way.
var yamlStart = regexp.MustCompile(`\A\x{feff}?(\s|#.*\n|---)*([\w."/-]+:\s|\{\{)`)

// holdsManifests reports whether a file has Kubernetes objects, or YAML such as a kustomization or values.
func holdsManifests(file string) bool {
	if info, err := os.Stat(file); err != nil || !info.Mode().IsRegular() {
		return false
	}
	text, _ := os.ReadFile(file) // a check cannot read it either
	isYAML := slices.Contains([]string{".yaml", ".yml", ".tpl"}, filepath.Ext(file))
	return isYAML && yamlStart.Match(text) || len(manifest.Parse(file, text).Objects) > 0
}

// isSameFile reports whether two paths name one file, which may not exist yet.
func isSameFile(a, b string) bool {
	same := func(a, b string) bool {
		infoA, errA := os.Stat(a)
		infoB, errB := os.Stat(b)
		return errA == nil && errB == nil && os.SameFile(infoA, infoB) && (infoA.Mode().IsRegular() || infoA.IsDir())
	}
	return same(a, b) || filepath.Base(a) == filepath.Base(b) && same(filepath.Dir(a), filepath.Dir(b))
}

// writeOutputs calls render for each output, and stops at the first error.
func (a *app) writeOutputs(outputs []output, render func(w io.Writer, format string, o report.TextOptions) error) error {
	for _, o := range outputs {
		var text bytes.Buffer
		var err error
		if o.file == "" {
			err = render(a.Out, o.format, a.textOptions())
		} else if err = render(&text, o.format, report.TextOptions{Verbose: a.verbose}); err == nil {
			err = atomicfile.WriteFile(o.file, text.Bytes())
		}
		if err != nil {
			return err
		}
	}
	return nil
}
