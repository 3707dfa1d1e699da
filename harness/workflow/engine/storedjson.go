package engine

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/bounded"
)

// ReadStoredJSON decodes a JSON file that Reckon wrote. An error about its content is a clause without the
// path, such as "it is empty".
func ReadStoredJSON(path string, into any) error {
	raw, err := bounded.ReadFile(path, MaxJSONSize)
	if err != nil {
		return err
	}
	err = json.Unmarshal(raw, into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
		return fmt.Errorf("%s has the wrong type (%s)", cmp.Or(wrong.Field, "its content"), wrong.Value)
	}
	syntax, ok := errors.AsType[*json.SyntaxError](err)
	if !ok {
		return err
	}
	switch err := json.NewDecoder(bytes.NewReader(raw)).Decode(new(json.RawMessage)); { // Unmarshal has one error for all
	case errors.Is(err, io.EOF):
		return errors.New("it is empty")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("it is truncated")
	}
	return fmt.Errorf("it is not valid JSON at byte %d", syntax.Offset)
}

// damagedFileError adds a file of the run, and the remedy, to the reason why it cannot be read.
func (d RunDir) damagedFileError(file string, reason error) error {
	return fmt.Errorf("cannot read %s of run %s: %w; restore the file, or delete %s and repeat the run with --resume",
		file, filepath.Base(string(d)), reason, d)
}

// ReadPlan reads plan.json.
func (d RunDir) ReadPlan() (RunPlan, error) {
	var p RunPlan
	err := ReadStoredJSON(d.FilePath(PlanFile), &p)
	if err == nil && p.Name == "" {
		err = errors.New("the name of the run is missing")
	}
	if err != nil {
		return p, d.damagedFileError(PlanFile, err)
	}
	return p, nil
}

// ReadVerdict reads verdict.json.
func (d RunDir) ReadVerdict() (judge.Verdict, error) {
	var v judge.Verdict
	err := ReadStoredJSON(d.FilePath(VerdictFile), &v)
	outcomes := []judge.Outcome{judge.Pass, judge.Fail, judge.OutcomeInconclusive, judge.Invalid}
	if err == nil && !slices.Contains(outcomes, v.Outcome) {
		err = fmt.Errorf("its outcome is %q, expected pass, fail, inconclusive or invalid", v.Outcome)
	}
	if err != nil {
		return v, d.damagedFileError(VerdictFile, err)
	}
	return v, nil
}
