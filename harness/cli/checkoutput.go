package cli

import (
	"bytes"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/atomicfile"
)

// checkOutput is an output format and its destination file. An empty file means standard output.
type checkOutput struct {
	format, file string
	app          *app
}

// checkFormats returns the output formats of `reckon check`.
func checkFormats() []string {
	return []string{"text", "json", "markdown", "junit", "sarif", "github"}
}

// parseCheckOutputs parses -o values of the form FORMAT or FORMAT=FILE. Text goes to standard
// output unless another format does. taken lists the input files, which must not be overwritten.
func (a *app) parseCheckOutputs(given, taken []string) ([]checkOutput, error) {
	var out []checkOutput
	printed := ""
	for _, one := range given {
		format, file, _ := strings.Cut(one, "=")
		if err := checkOneOf("output", format, checkFormats()); err != nil {
			return nil, err
		}
		if file == "" && printed != "" {
			return nil, fmt.Errorf("--output %s: %s already goes to standard output, expected %s=FILE", one, printed, format)
		}
		if file == "" {
			printed = format
		} else if err := checkWritable(file); err != nil {
			return nil, fmt.Errorf("--output %s: %w", one, err)
		} else if slices.ContainsFunc(taken, func(other string) bool { return filepath.Clean(other) == filepath.Clean(file) }) {
			return nil, fmt.Errorf("--output %s: %s is already used as an input or output, expected another file", one, file)
		}
		taken = append(taken, file)
		out = append(out, checkOutput{format, file, a})
	}
	if printed == "" {
		out = append(out, checkOutput{"text", "", a})
	}
	return out, nil
}

// rulesURLEnvVar holds the address of docs/rules.md, for links in SARIF and Markdown.
const rulesURLEnvVar = "RECKON_RULES_URL"

// repositoryPaths returns a function that names files from the top of the Git repository that contains
// path, with symbolic links resolved. It returns nil if there is no such repository.
func repositoryPaths(path string) func(file string) string {
	repo, err := repofs.New("")
	if err != nil {
		return nil
	}
	defer repo.Close() // the methods used below need no open directory
	top, ok := repo.GitRoot(path)
	if !ok {
		return nil
	}
	return func(file string) string {
		if rel, err := filepath.Rel(repo.RealPath(top), repo.RealPath(file)); err == nil && filepath.IsLocal(rel) {
			return rel
		}
		return file
	}
}

func (o checkOutput) write(r *findings.Report, code int) error {
	if o.file == "" {
		return o.render(o.app.Out, r, code, o.app.textOptions())
	}
	var text bytes.Buffer
	if err := o.render(&text, r, code, report.TextOptions{Verbose: o.app.verbose}); err != nil {
		return err
	}
	return atomicfile.WriteFile(o.file, text.Bytes())
}

func (o checkOutput) render(w io.Writer, r *findings.Report, code int, options report.TextOptions) error {
	switch o.format {
	case "json":
		return report.WriteCheckJSON(w, r, code)
	case "markdown":
		return report.WriteCheckMarkdown(w, r)
	case "junit":
		return report.WriteCheckJUnit(w, r)
	case "sarif":
		return report.WriteCheckSARIF(w, r)
	case "github":
		return report.WriteGitHubAnnotations(w, r)
	}
	return report.WriteCheckText(w, r, code, options)
}
