package render

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"reckon.dev/reckon/harness/manifest/repofs"
)

// RepoMap maps the URLs of Git repositories, Helm repositories and charts to local directories. It
// implements pflag.Value.
type RepoMap []RepoMapping

// A RepoMapping states that Dir holds the content of URL.
type RepoMapping struct{ URL, Dir string }

// repoMapRemedy is the remedy for a source that a RepoMap can make available.
const repoMapRemedy = "Check out the repository or unpack the chart, and pass --repo URL=DIR."

// Set adds a mapping of the form URL=DIR.
func (m *RepoMap) Set(text string) error {
	at := strings.LastIndex(text, "=") // the URL may end in ?ref=v1
	if at <= 0 || at == len(text)-1 {
		return errors.New("expected URL=DIR, such as https://github.com/acme/charts=../charts")
	}
	address, dir := text[:at], text[at+1:]
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return fmt.Errorf("%s is not a directory", dir)
	}
	*m = append(*m, RepoMapping{withoutCredentials(address), dir})
	return nil
}

// Type names the flag's argument in help.
func (*RepoMap) Type() string { return "URL=DIR" }

func (m RepoMapping) String() string { return m.URL + "=" + m.Dir }

func (m *RepoMap) String() string {
	var out []string
	for _, one := range *m {
		out = append(out, one.String())
	}
	return strings.Join(out, ",")
}

// open makes the directories readable, and returns the map with directories relative to the base of
// repo. A directory below the working directory is taken from the base if it exists there, so that
// each of two compared revisions uses its own copy.
func (m RepoMap) open(repo *repofs.FS) RepoMap {
	var out RepoMap
	for _, one := range m {
		dir := one.Dir
		if _, err := repo.Stat(dir); err != nil || !filepath.IsLocal(dir) {
			dir, _ = filepath.Abs(dir) // without a working directory, reading reports the error
			repo.AllowPath(dir)
		}
		out = append(out, RepoMapping{one.URL, repo.Rel(dir)})
	}
	return out
}

// mappedDir returns the local directory that Options.RepoMap gives for a remote source, relative to
// Options.BaseDir. The address is a Git URL, which may continue with a path and a query as in
// Kustomize, a Helm repository URL or an OCI reference. The chart name is empty unless the address
// is a Helm repository. The caller reports a directory that does not exist.
func (c *chartCache) mappedDir(address, chart string) (dir string, ok bool) {
	wanted, longest := canonicalURL(address), 0
	if chart != "" {
		wanted += "/" + chart
	}
	for _, one := range c.repoMap {
		prefix := canonicalURL(one.URL)
		if len(prefix) <= longest || len(prefix) > len(wanted) || !strings.EqualFold(wanted[:len(prefix)], prefix) {
			continue
		}
		rest := wanted[len(prefix):]
		if rest != "" && (rest[0] != '/' || !filepath.IsLocal(rest[1:])) {
			continue
		}
		dir, longest = path.Join(one.Dir, rest), len(prefix)
		if chart == "" || c.isChart(dir) {
			continue
		}
		// A Helm repository may be mapped to the Git repository that it is built from, or to one chart.
		if inCharts := path.Join(one.Dir, "charts", rest); c.isChart(inCharts) {
			dir = inCharts
		} else if c.isChart(one.Dir) && path.Base(c.repo.AbsPath(one.Dir)) == chart {
			dir = one.Dir
		}
	}
	return dir, longest > 0
}
