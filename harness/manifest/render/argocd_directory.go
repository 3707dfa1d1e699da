package render

import (
	"bytes"
	"cmp"
	"fmt"
	"path"
	"slices"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/wildcard"
)

// directoryOptions is the directory block of an Application's source
// (https://argo-cd.readthedocs.io/en/stable/user-guide/directory/).
type directoryOptions struct {
	Recurse bool   `json:"recurse"`
	Include string `json:"include"`
	Exclude string `json:"exclude"`
	Jsonnet any    `json:"jsonnet"` // valid, but Reckon has no use for it
}

// directoryDialect is the syntax of include and exclude.
const directoryDialect = wildcard.CrossSlashes | wildcard.Braces

// validate returns an error if include or exclude is malformed.
func (o directoryOptions) validate() error {
	for _, option := range []struct{ name, pattern string }{{"include", o.Include}, {"exclude", o.Exclude}} {
		if !wildcard.IsValid(option.pattern, directoryDialect) {
			return atField(fmt.Errorf("directory.%s %q is not a valid glob; check its brackets and braces", option.name, option.pattern),
				"directory", option.name)
		}
	}
	return nil
}

var causeAppJsonnet = cause{manifest.RiskExternal, "the Application deploys Jsonnet files",
	"Run jsonnet on them and pipe the output to: reckon check -"}

// Limits of the plain manifests that Applications deploy. A file counts once for each Application.
const (
	maxDeployedFileSize = 128 * bounded.MiB
	maxDeployedSize     = bounded.GiB
	maxDeployedEntries  = 1_000_000
)

// skipMarker makes Argo CD ignore a file.
const skipMarker = "+argocd:skip-file-rendering"

// directory is the unit of an Application's plain manifests.
type directory struct {
	id       identity
	repo     *repofs.FS
	files    []string
	replaced replacedFiles
}

// planDirectory queues the plain manifests of a source.
func (p *planner) planDirectory(d *appSource) error {
	names, err := p.listManifests(d.dir, ".", d.Directory.Recurse)
	if err != nil {
		return atField(err, "path")
	}
	included := wildcard.Compile(cmp.Or(d.Directory.Include, "*"), directoryDialect)
	excluded := wildcard.Compile(d.Directory.Exclude, directoryDialect)
	u := &directory{id: d.identity(p), repo: p.charts.repo}
	var jsonnet error
	for _, name := range names {
		file := path.Join(d.dir, name)
		if !included(name) || excluded(name) {
			continue
		} else if path.Ext(name) == ".jsonnet" {
			jsonnet = cmp.Or[error](jsonnet, &sourceError{causeAppJsonnet, file + " is Jsonnet", []string{"path"}})
			continue
		}
		if info, err := p.charts.repo.Stat(file); err == nil {
			p.argo.deployedSize += bounded.Size(info.Size())
		}
		u.files = append(u.files, cmp.Or(p.argo.fileNames[p.charts.repo.AbsPath(file)], file))
	}
	switch {
	case p.argo.deployedSize > maxDeployedSize:
		return fmt.Errorf("the manifests of all Applications are larger than the limit of %s", maxDeployedSize)
	case d.deploysOtherRevision() && path.Clean(d.Path) == ".":
		// A branch of rendered manifests has them at its top, and shares no files with this branch.
		return &sourceError{causeOtherRevision, "it deploys the top directory of revision " + d.TargetRevision, []string{"targetRevision"}}
	case d.deploysOtherRevision() && len(u.files) == 0 && jsonnet == nil:
		return atField(fmt.Errorf("%s has no manifests", d.Path), "path")
	}
	if err := p.checkIgnoredChart(d, u.files); err != nil {
		return err
	}
	for _, file := range u.files {
		p.argo.claimed[p.charts.repo.AbsPath(file)] = true
	}
	p.planned = append(p.planned, u)
	if err := cmp.Or(d.Directory.validate(), p.noteIgnoredKustomization(d, u.files), jsonnet); err != nil {
		p.reportSource(d, err)
	}
	return nil
}

// listManifests returns the manifests in the subdirectory sub of dir, relative to dir. Like Argo CD,
// it does not follow links to directories.
func (p *planner) listManifests(dir, sub string, recurse bool) ([]string, error) {
	entries, err := p.charts.repo.ReadDir(path.Join(dir, sub))
	if err != nil {
		return nil, fileError(path.Join(dir, sub), err)
	}
	p.argo.deployedEntries += len(entries)
	if p.argo.deployedEntries > maxDeployedEntries {
		return nil, fmt.Errorf("the directories of all Applications have more than the limit of %d files", maxDeployedEntries)
	}
	var out []string
	for _, entry := range entries {
		name := path.Join(sub, entry.Name())
		if !entry.IsDir() && slices.Contains([]string{".yaml", ".yml", ".json", ".jsonnet"}, path.Ext(name)) {
			out = append(out, name)
		} else if entry.IsDir() && recurse {
			below, err := p.listManifests(dir, name, true)
			if err != nil {
				return nil, err
			}
			out = append(out, below...)
		}
	}
	return out, nil
}

func (u *directory) identity() identity { return u.id }

func (u *directory) withFiles(files replacedFiles) (unit, error) {
	out := *u
	out.replaced = files
	return &out, nil
}

// objects returns one output, which also has the problems of the files.
func (u *directory) objects() ([]output, error) {
	var out output
	for _, name := range u.files {
		text, err := u.repo.ReadFile(name, maxDeployedFileSize)
		if changed, ok := u.replaced[name]; ok {
			text = changed
		}
		if err != nil {
			out.problems = append(out.problems, manifest.UnreadableFile(name, err))
		} else if !bytes.Contains(text, []byte(skipMarker)) {
			found := manifest.Parse(name, text)
			out.objects, out.problems = append(out.objects, found.Objects...), append(out.problems, found.Problems...)
		}
	}
	return []output{out}, nil
}

// collect returns the directory's objects, and adds the problems that are not known yet.
func (u *directory) collect(made output, found *manifest.ParseResult) []manifest.Object {
	for _, problem := range made.problems {
		if problem.Kind != manifest.ProblemKustomization && problem.MayHideWorkload() && !slices.Contains(found.Problems, problem) {
			found.Problems = append(found.Problems, problem)
		}
	}
	for i := range made.objects {
		u.id.mark(&made.objects[i])
		made.objects[i].IsPlainManifest = true
	}
	return made.objects
}
