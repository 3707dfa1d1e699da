package cli

import (
	"io"
	"path/filepath"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/report"
)

var checkFormats = []string{"text", "json", "markdown", "junit", "sarif", "github"}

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

func renderCheck(w io.Writer, format string, r *findings.Report, code int, options report.TextOptions) error {
	switch format {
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
