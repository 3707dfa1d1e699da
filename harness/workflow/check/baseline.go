package check

import (
	"encoding/json"
	"errors"
	"fmt"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
)

// maxBaselineSize limits the file of known findings. It leaves room for the findings of 100,000
// workloads.
const maxBaselineSize = 256 * bounded.MiB

// readBaseline reads a JSON report. It returns nil for an empty file name. Errors name flag.
func readBaseline(file, flag string) (*findings.Report, error) {
	if file == "" {
		return nil, nil
	}
	text, err := bounded.ReadFileOrPipe(file, maxBaselineSize)
	if err == nil {
		text, err = strictyaml.ToUTF8(text) // PowerShell's > writes UTF-16
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", flag, err)
	}
	var known struct {
		Format string `json:"format"`
		findings.Report
	}
	if err := json.Unmarshal(text, &known); err != nil || known.Format != report.CheckJSONFormat {
		return nil, errors.Join(fmt.Errorf("%s %s: expected a file written by reckon check -o json=%s", flag, file, file),
			strictyaml.ExplainTypeError(err))
	}
	return &known.Report, nil
}
