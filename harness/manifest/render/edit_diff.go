package render

import (
	"path/filepath"

	"reckon.dev/reckon/harness/util/redact"
)

// addDiff adds the edit of one file to a patch.
func (s *Result) addDiff(p *Patch, file string, edited []byte) {
	name, old := s.diffName(file), s.editableText(file)
	reported, canShow := redact.Diff(name, old, edited, s.isValuesFile(file))
	p.Diff += redact.Patch(name, old, edited)
	p.reported += reported
	p.showsValue = p.showsValue || !canShow
}

// isValuesFile reports whether a file holds a chart's default values, or the values of a release.
func (s *Result) isValuesFile(file string) bool {
	_, isOfRelease := s.charts.releaseValues.Load(s.charts.repo.RealPath(file))
	return isOfRelease || filepath.Base(file) == valuesFile && s.charts.isChart(filepath.Dir(file))
}

// ReportedDiff returns the diff without the values that must stay in the repository, or "" if that is impossible.
func (p Patch) ReportedDiff() string {
	if p.showsValue {
		return ""
	}
	return p.reported
}
