package render

import (
	"bytes"
	"path"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
)

// This file finds the values files of a chart that nothing in the repository deploys. It goes by
// common file names, because Helm has no convention of its own.

// wordsPattern matches a name that has one of the words, with or without a number after it.
func wordsPattern(words string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)(^|[-_./])(` + words + `)\d*($|[-_./])`)
}

const productionWords = "prod|production|prd|live"

var (
	productionName  = wordsPattern(productionWords)
	environmentName = wordsPattern(productionWords +
		"|dev|develop|development|stage|staging|stg|qa|uat|preprod|nonprod|integration|sandbox|perf")
	// undeployedName matches files for the chart's own tests and documentation, and encrypted files.
	undeployedName = wordsPattern("ci|lint|linter|unittest|examples?|samples?|template|tpl|schema|local|secrets?|enc|sops")
	// sharedName matches files that every environment builds on.
	sharedName = regexp.MustCompile(`(?i)^(common|base|global|shared|defaults?|all)$`)

	// valuesPrefix and valuesSuffix match "values-prod" and "prod-values", and capture "prod".
	valuesPrefix = regexp.MustCompile(`^values[-_.](.+)$`)
	valuesSuffix = regexp.MustCompile(`^(.+)[-_.]values$`)
)

// environmentDirs are the directories of a chart that hold a file or a directory for each environment.
var environmentDirs = []string{"values", "env", "envs", "environments"}

// environmentFile is a values file, and the part of its path that names the environment.
type environmentFile struct{ file, name string }

// environmentFiles returns the values files in a chart's directory, other than values.yaml.
func (p *planner) environmentFiles(dir string) []environmentFile {
	var out []environmentFile
	add := func(file, name string) {
		if !undeployedName.MatchString(name) {
			out = append(out, environmentFile{file, name})
		}
	}
	for _, file := range p.glob(dir, "*.y*ml") {
		name := baseWithoutExtension(file)
		if m := valuesPrefix.FindStringSubmatch(name); m != nil {
			add(file, m[1])
		} else if m := valuesSuffix.FindStringSubmatch(name); m != nil && environmentName.MatchString(m[1]) {
			add(file, m[1])
		} else if environmentName.FindString(name) == name && !p.hasObjects(file) {
			add(file, name)
		}
	}
	for _, sub := range environmentDirs {
		for _, file := range p.glob(dir, sub+"/*.y*ml") {
			if name := baseWithoutExtension(file); !p.hasObjects(file) {
				add(file, valuesPrefix.ReplaceAllString(name, "$1"))
			}
		}
		for _, file := range p.glob(dir, sub+"/*/values.y*ml") {
			add(file, path.Base(path.Dir(file)))
		}
	}
	return out
}

func baseWithoutExtension(file string) string {
	return strings.TrimSuffix(path.Base(file), path.Ext(file))
}

// hasObjects reports whether a file is a manifest.
func (p *planner) hasObjects(file string) bool {
	return len(manifest.Parse(file, p.textOf(file)).Objects) > 0
}

// planEnvironments queues a release of a chart for each of its environments' values files. The
// defaults alone count as a release unless a file is for production, because values.yaml often
// holds the production settings.
func (p *planner) planEnvironments(l *loadedChart) {
	var shared []*values
	var own []environmentFile
	files := p.environmentFiles(l.dir)
	for _, e := range files {
		switch v, err := p.values(e.file); {
		case p.owner(e.file) != l.dir:
		case err != nil:
			why, text := causeInvalidValues, p.textOf(e.file)
			if !environmentName.MatchString(e.name) || bytes.Contains(text, []byte("{{")) { // a template of another tool
				why = causePartialValues
			}
			p.report(why.at(e.file, "", oneLine(err), text))
		case sharedName.MatchString(e.name) && !p.namesItself(e, v, files) || e.name == "values":
			shared = append(shared, v)
		default:
			own = append(own, e)
		}
	}
	if !slices.ContainsFunc(own, func(e environmentFile) bool { return productionName.MatchString(e.name) }) {
		r := p.newRelease(l, shared)
		r.hasOnlyDefaults = true
		if slices.ContainsFunc(own, func(e environmentFile) bool { return environmentName.MatchString(e.name) }) {
			r.failureCause = &causeIncompleteDefaults
		}
		p.add(r)
	}
	for _, e := range own {
		v, _ := p.values(e.file) // read above
		r := p.newRelease(l, slices.Concat(shared, []*values{v}))
		r.distinguishBy(e.file)
		if !environmentName.MatchString(e.name) || strings.Contains(e.name, "test") {
			r.failureCause = &causePartialValues
		}
		p.add(r)
	}
}

// namesItself reports whether a file is an environment like the others, although it is called "base" or
// similar: it gives its name in a value in which another file gives its own.
func (p *planner) namesItself(e environmentFile, v *values, all []environmentFile) bool {
	for key, value := range v.content {
		if value == e.name && slices.ContainsFunc(all, func(other environmentFile) bool {
			theirs, err := p.values(other.file)
			return err == nil && other.name != e.name && theirs.content[key] == other.name
		}) {
			return true
		}
	}
	return false
}

// reportUnusedValues notes a chart's values files that no release was rendered with, because
// something outside the repository may deploy them.
func (p *planner) reportUnusedValues() {
	for _, dir := range p.found.ChartDirs {
		l := p.charts.load(dir)
		if l.err != nil || !l.rendered.Load() {
			continue
		}
		var left []string
		for _, e := range p.environmentFiles(dir) {
			reported := slices.ContainsFunc(p.found.Unrendered, func(u manifest.UnrenderedSource) bool { return u.Location == e.file })
			if !reported && p.files[p.charts.repo.RealPath(e.file)] == nil {
				left = append(left, strings.TrimPrefix(e.file, dir+"/"))
			}
		}
		if len(left) > 0 {
			p.report(causeUnusedValues.at(path.Join(dir, chartFile), "", "the chart was not rendered with "+strings.Join(left, ", ")))
		}
	}
}

// maxGlobMatches limits the paths that glob follows at each level.
const maxGlobMatches = 10_000

// glob returns the existing paths below dir that match a pattern of path.Match, in order.
func (p *planner) glob(dir, pattern string) []string {
	found := []string{dir}
	for part := range strings.SplitSeq(path.Clean(pattern), "/") {
		var next []string
		for _, above := range found[:min(len(found), maxGlobMatches)] {
			if !strings.ContainsAny(part, "*?[") {
				if _, err := p.charts.repo.Stat(path.Join(above, part)); err == nil {
					next = append(next, path.Join(above, part))
				}
				continue
			}
			entries, _ := p.charts.repo.ReadDir(above) // a file has no entries
			for _, entry := range entries {
				if ok, _ := path.Match(part, entry.Name()); ok && entry.Name()[0] != '.' {
					next = append(next, path.Join(above, entry.Name()))
				}
			}
		}
		found = next
	}
	return found
}
