package check

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
)

// maxBaselineSize limits the file that --baseline names. It leaves room for the findings of 100,000
// workloads.
const maxBaselineSize = 256 * bounded.MiB

// readBaseline reads a JSON report. It returns nil for an empty file name.
func readBaseline(file string) (*findings.Report, error) {
	if file == "" {
		return nil, nil
	}
	text, err := bounded.ReadFileOrPipe(file, maxBaselineSize)
	if err == nil {
		text, err = strictyaml.ToUTF8(text) // PowerShell's > writes UTF-16
	}
	if err != nil {
		return nil, fmt.Errorf("--baseline: %w", err)
	}
	var known struct {
		Format string `json:"format"`
		findings.Report
	}
	if err := json.Unmarshal(text, &known); err != nil || known.Format != report.CheckJSONFormat {
		return nil, errors.Join(fmt.Errorf("--baseline %s: expected a file written by reckon check -o json=%s", file, file), err)
	}
	return &known.Report, nil
}

// setWrittenNames sets WrittenAs in the findings whose workload is a plain manifest that an overlay
// or Application deploys, possibly with another name or namespace.
func setWrittenNames(r *findings.Report, content func(file string) string) {
	parsed := map[string][]manifest.Object{}
	workloadAt := func(at findings.Location, kind string) findings.WorkloadRef {
		objects, ok := parsed[at.File]
		if !ok && !slices.Contains(strings.Split(at.File, "/"), "templates") { // a chart's file is not a plain manifest
			found := manifest.Parse(at.File, []byte(content(at.File)))
			found.InferMissingNamespaces()
			objects, parsed[at.File] = found.Objects, found.Objects
		}
		for _, o := range slices.Backward(objects) {
			if o.Line > at.Line {
				continue
			}
			if o.GetKind() != kind {
				break
			}
			o.SetNamespace(cmp.Or(o.GetNamespace(), "default"))
			return findings.WorkloadRef{Name: nameOf(o), Manifest: findings.Location{File: at.File, Line: o.Line}}
		}
		return findings.WorkloadRef{}
	}
	for _, list := range [][]findings.Finding{r.Findings, r.Advisories} {
		for i := range list {
			if f := &list[i]; f.DeployedAs != "" {
				kind := cmp.Or(f.Kind, "Rollout")
				f.WrittenAs = cmp.Or(workloadAt(f.FixLocation, kind), workloadAt(f.Manifest, kind))
			}
		}
	}
}
