package engine

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"sync"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/scenarios"
)

// PredictFunc returns the prediction that a recording is judged against.
type PredictFunc func(h recording.Header) (judge.Prediction, error)

// recordedScenario returns a recording's scenario and parameters. Parameters that were added after
// it was recorded get their defaults.
func recordedScenario(h recording.Header) (scenario.Scenario, any, error) {
	s, err := scenarios.GetIncludingImported(h.Scenario)
	if err != nil {
		return nil, nil, fmt.Errorf("reading the recording's header: %w", err)
	}
	params := s.Defaults()
	decoder := json.NewDecoder(bytes.NewReader(h.Params))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(params); err != nil {
		return nil, nil, fmt.Errorf("parameters in the recording's header: %w", err)
	}
	return s, params, nil
}

// ToComparableRun converts a judged run for package compare, with its parameters in the current
// format. It fails if the parameters cannot be decoded.
func ToComparableRun(r report.RunData) (compare.JudgedRun, error) {
	_, params, err := recordedScenario(r.Header)
	if err != nil {
		return compare.JudgedRun{}, err
	}
	scenario.RestoreRamp(params)
	raw, err := json.Marshal(params)
	run := compare.JudgedRun{Header: r.Header, Verdict: r.Verdict, Prediction: r.Prediction, SeriesSet: r.SeriesSet, Params: raw}
	if recorder, ok := params.(compare.MeshRecorder); ok && err == nil {
		run.Mesh, err = recorder.MeshRun(r.Header, r.SeriesSet)
	}
	return run, err
}

// PredictFromHeader computes the current model's prediction from a recording's header.
func PredictFromHeader(h recording.Header) (judge.Prediction, error) {
	s, params, in, err := modelInput(h)
	if err != nil {
		return judge.Prediction{}, err
	}
	in.ForRun = true
	return scenario.Predict(s, params, in)
}

// modelInput returns a recording's scenario, its parameters and the other input for its model.
func modelInput(h recording.Header) (scenario.Scenario, any, scenario.PredictionInput, error) {
	s, params, err := recordedScenario(h)
	if err != nil {
		return nil, nil, scenario.PredictionInput{}, err
	}
	if err := scenario.CheckRecordedBounds(params); err != nil {
		return nil, nil, scenario.PredictionInput{}, fmt.Errorf("parameters in the recording's header: %w", err)
	}
	on, err := cluster.ParseRecordedCapabilities(h.Cluster.Provider, h.Cluster.Capabilities)
	if err != nil {
		return nil, nil, scenario.PredictionInput{}, fmt.Errorf("the cluster in the recording's header: %w", err)
	}
	return s, params, scenario.PredictionInput{Versions: h.ModelVersions(), Capabilities: on, Guards: h.Guards}, nil
}

// changedParams lists a recording's parameters that differ from the current defaults. It returns
// nil if they cannot be decoded.
func changedParams(h recording.Header) []string {
	s, params, err := recordedScenario(h)
	if err != nil {
		return nil
	}
	scenario.RestoreRamp(params) // the report lists it as a substitution
	return scenario.ChosenParams(s.Defaults(), params)
}

// decisiveParams returns the parameters that can flip a guard's result.
func decisiveParams(h recording.Header, now judge.Prediction) []judge.DecisiveParam {
	s, params, in, err := modelInput(h)
	if err != nil {
		return nil
	}
	return scenario.FindDecisiveParams(s, params, in, now)
}

// Judge evaluates the recording in a run directory. Live runs get their verdict the same way, so
// judging again gives identical output. It fails if the recording is truncated, edited or in the
// wrong format, or if the model fails.
func Judge(dir RunDir, predict PredictFunc) (report.RunData, error) {
	f, err := dir.openRecording()
	if err != nil {
		return report.RunData{}, err
	}
	defer f.Close()
	run, err := judgeStream(f, predict)
	if err != nil {
		return report.RunData{}, fmt.Errorf("%s: %w", dir.FilePath(RecordingFile), err)
	}
	return run, nil
}

func judgeStream(in io.Reader, predict PredictFunc) (report.RunData, error) {
	r, err := recording.NewReader(in)
	if err != nil {
		return report.RunData{}, err
	}
	defer r.Close()
	prediction, err := predict(r.Header)
	if err != nil {
		return report.RunData{}, err
	}
	set, err := series.Read(r, prediction.SeriesDefinitions)
	if err != nil {
		return report.RunData{}, err
	}
	if prediction.ComputeExtraSeries != nil {
		for _, computed := range prediction.ComputeExtraSeries(set) {
			set.Add(computed)
		}
	}
	gate := judge.Gate{Claims: r.Header.GateModes["claims"], Guards: r.Header.GateModes["guards"]}
	verdict, err := judge.Judge(r.Header, prediction, set, gate)
	if err != nil {
		return report.RunData{}, err
	}
	return report.RunData{
		Header: r.Header, Verdict: verdict, ChangedParams: changedParams(r.Header), Prediction: prediction, SeriesSet: set,
		// The result is cached, because both the HTML and the text report need it.
		DecisiveParams: sync.OnceValue(func() []judge.DecisiveParam { return decisiveParams(r.Header, prediction) }),
	}, nil
}

// WriteReports atomically writes verdict.json, junit.xml and report.html. The verdict comes first,
// so that it exists even if the disk fills up. A run with a verdict.json is finished.
func WriteReports(dir RunDir, run report.RunData) error {
	for _, file := range []struct {
		name   string
		render func(io.Writer) error
	}{
		{VerdictFile, func(w io.Writer) error { return report.WriteVerdictJSON(w, run.Verdict) }},
		{JUnitFile, func(w io.Writer) error { return report.WriteRunsJUnit(w, []judge.Verdict{run.Verdict}) }},
		{HTMLFile, func(w io.Writer) error { return report.WriteRunHTML(w, run) }},
	} {
		var text bytes.Buffer
		if err := file.render(&text); err != nil {
			return fmt.Errorf("rendering %s: %w", file.name, err)
		}
		if err := atomicfile.WriteFile(dir.FilePath(file.name), text.Bytes()); err != nil {
			return fmt.Errorf("writing the report: %w", err)
		}
	}
	return nil
}
