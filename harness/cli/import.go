package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/importer"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/imported"
)

type importFlags struct {
	importer.Options
	manifest, results, output string
	versions                  []string
}

// flagsByKind lists the flags of `reckon import` that apply to each kind of input file.
var flagsByKind = map[importer.InputKind][]string{
	importer.KindControllerLog: {"name", "version", "revision", "rollout"},
	importer.KindKubectlWatch:  {"name", "version"},
	importer.KindIstiodGauges:  {"connection-age", "request-limit"},
}

func newImport(a *app) *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use:   "import FILE...|-",
		Short: "Analyze a past incident from controller logs, watch output or metrics",
		Long: `Convert data from an incident into a run, and judge it. Supported inputs:

  - the Argo Rollouts controller log, as text, JSON or CSV
  - kubectl get -w --output-watch-events -o json, for Rollouts, ReplicaSets,
    Pods and routes
  - sum by (pod) (pilot_xds), as a Prometheus range query or Grafana CSV

Claims that the data cannot verify are listed first and never count as passed.

` + exitCodes{
			exit.CodePass:         "the controller behaved as predicted",
			exit.CodeFail:         "the controller did not behave as predicted",
			exit.CodeUsage:        "invalid arguments or input",
			exit.CodeInconclusive: "the input has too little data to decide",
			exit.CodeInvalid:      "the run could not be stored or judged",
		}.help(),
		Example: examples("reckon import controller.log --rollout checkout.yaml --version argo-rollouts=v1.8.2",
			"reckon import rollouts.json replicasets.json --version argo-rollouts=v1.9.2",
			"reckon import connections.csv --connection-age 30m"),
		Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			files, err := readEvidence(args)
			if err == nil {
				err = f.check(files, cmd.Flags().Changed)
			}
			if err != nil {
				return exit.UsageError(err)
			}
			return a.importEvidence(cmd.Context(), files, f)
		},
	}
	cmd.Flags().StringVar(&f.RolloutName, "name", "", "Rollout to analyze if the input has several: NAME or NAMESPACE/NAME")
	cmd.Flags().IntVar(&f.Revision, "revision", 0, "for a log: the revision to analyze (default: the last)")
	cmd.Flags().StringVar(&f.manifest, "rollout", "", "for a log: the Rollout's manifest at that time, FILE or FILE#NAMESPACE/NAME")
	cmd.Flags().StringArrayVar(&f.versions, "version", nil, "controller version, argo-rollouts=VERSION (default: read from the log)")
	cmd.Flags().DurationVar(&f.ConnectionAge, "connection-age", 0,
		"for metrics: istiod's keepaliveMaxServerConnectionAge (30m in the Helm chart)")
	cmd.Flags().Float64Var(&f.IstiodStreamsPerSecond, "request-limit", 0,
		"for metrics: PILOT_MAX_REQUESTS_PER_SECOND (default 20, as on one core)")
	addResultsFlag(cmd, &f.results)
	addOutputFlag(cmd, &f.output, "text", "json", "markdown", "junit")
	return cmd
}

func (f *importFlags) check(files []importer.File, given func(flag string) bool) error {
	kind, err := importer.DetectInputKind(files)
	if err != nil {
		return err
	}
	for _, flag := range slices.Concat(flagsByKind[importer.KindControllerLog], flagsByKind[importer.KindIstiodGauges]) {
		if given(flag) && !slices.Contains(flagsByKind[kind], flag) {
			return fmt.Errorf("--%s does not apply to %s; supported flags: --%s", flag, kind, strings.Join(flagsByKind[kind], ", --"))
		}
	}
	switch {
	case given("connection-age") && (f.ConnectionAge < 10*time.Second || f.ConnectionAge > 24*time.Hour):
		return fmt.Errorf("--connection-age: expected 10s to 24h, not %s", f.ConnectionAge)
	case given("request-limit") && !(f.IstiodStreamsPerSecond > 0 && f.IstiodStreamsPerSecond <= 10000):
		return fmt.Errorf("--request-limit: expected above 0 and up to 10000 streams per second, not %g", f.IstiodStreamsPerSecond)
	case f.results == "":
		return errors.New("--results: the directory is missing")
	}
	f.ArgoRolloutsVersion, err = parseRolloutsVersion(f.versions)
	return err
}

// Size limits for the input files of `reckon import`, which are held in memory.
const (
	maxEvidenceFile  = 512 * bounded.MiB
	maxEvidenceTotal = bounded.GiB
	shortenEvidence  = "shorten it to the time of the incident, or to the Rollout's lines"
)

// checkEvidenceSize rejects files that are too large together, before any of them is read.
func checkEvidenceSize(paths []string) error {
	var total bounded.Size
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			total += bounded.Size(info.Size())
		}
	}
	if len(paths) > 1 && total > maxEvidenceTotal {
		return fmt.Errorf("the input is larger than the limit of %s for all files together: %s", maxEvidenceTotal, shortenEvidence)
	}
	return nil
}

func readEvidence(paths []string) ([]importer.File, error) {
	if err := checkEvidenceSize(paths); err != nil {
		return nil, err
	}
	var out []importer.File
	for _, name := range paths {
		var text []byte
		var err error
		if name == "-" {
			name = "standard input"
			text, err = bounded.ReadAll(os.Stdin, name, maxEvidenceFile)
		} else {
			text, err = bounded.ReadFileOrPipe(name, maxEvidenceFile)
		}
		if errors.Is(err, bounded.ErrTooLarge) {
			return nil, fmt.Errorf("%w: %s", err, shortenEvidence)
		}
		if err != nil {
			return nil, err
		}
		if bytes.HasPrefix(text, []byte("\x1f\x8b")) {
			return nil, fmt.Errorf("%s is compressed; use: zcat FILE | reckon import -", name)
		}
		if text, err = strictyaml.ToUTF8(text); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		out = append(out, importer.File{Name: name, Text: text})
	}
	return out, nil
}

func (a *app) importEvidence(ctx context.Context, files []importer.File, f importFlags) error {
	if f.manifest != "" {
		p, err := resolve.PlanDrill(ctx, drills.ScenarioPrefix+rolloutscript.Scenario.Name,
			plan.Overrides{RealTime: true, RolloutPath: f.manifest, ParamAssignments: []string{"script=[update]"}, Versions: f.versions})
		if err != nil {
			return err
		}
		if err := json.Unmarshal(p.Cells[0].Params, &f.Rollout); err != nil {
			return exit.UsageError(err)
		}
		f.RolloutName = cmp.Or(f.RolloutName, f.Rollout.UserRollout.RolloutObject().Name)
	}
	h, recorded, err := importer.Import(files, f.Options, ownVersion())
	if errors.Is(err, infer.ErrNoMoves) {
		return &exit.Error{Code: exit.CodeInconclusive, Err: err}
	}
	if err != nil {
		return exit.UsageError(err)
	}
	cell := plan.Cell{Name: h.Cell, Drill: h.Drill, Scenario: h.Scenario, Params: h.Params, Versions: h.ModelVersions(),
		Provider: h.Cluster.Provider, Repetitions: 1}
	out, err := (&engine.Engine{ResultsDir: f.results, Clock: a.Clock}).ImportRun(cell, 1, recorded)
	if err != nil {
		return &exit.Error{Code: exit.CodeInvalid, Err: err}
	}
	if f.output == "text" {
		out.Run.Verdict.Notes = a.printSkippedNotes(out.Run.Verdict.Notes)
	}
	return a.printObservedRun(out.Run, out.Dir, f.output)
}

// printSkippedNotes prints the notes about claims that could not be evaluated, and returns the
// other notes.
func (a *app) printSkippedNotes(notes []string) (others []string) {
	page := a.newPrinter()
	for _, note := range notes {
		if strings.HasPrefix(note, imported.SkippedClaimNotePrefix) {
			page.PrintParagraph("", note)
		} else {
			others = append(others, note)
		}
	}
	page.PrintParagraph("", "")
	return others
}
