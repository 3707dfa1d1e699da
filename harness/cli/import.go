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
	"reckon.dev/reckon/harness/workflow/lookup"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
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
		Short: "Judge evidence that you have: a controller's log, a watch, istiod's gauges",
		Long: `Make an ordinary run of what was kept of an incident, and judge it:

  the log of Argo Rollouts, as text, JSON or CSV
  kubectl get -w --output-watch-events -o json, of Rollouts, ReplicaSets, Pods and routes
  sum by (pod) (pilot_xds), as a range query of Prometheus or as Grafana's CSV

What the evidence cannot answer is said first, and is never counted as held.

` + exitCodesHelp(exit.CodePass, exit.CodeFail, exit.CodeUsage, exit.CodeInconclusive),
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
	cmd.Flags().StringVar(&f.RolloutName, "name", "", "which of several Rollouts, NAME or NAMESPACE/NAME")
	cmd.Flags().IntVar(&f.Revision, "revision", 0, "of a log: which update (default: the last)")
	cmd.Flags().StringVar(&f.manifest, "rollout", "", "of a log: the Rollout's manifest as it was then, FILE or FILE#NAMESPACE/NAME")
	cmd.Flags().StringArrayVar(&f.versions, "version", nil, "release that ran, argo-rollouts=VERSION (default: as a log's first line says)")
	cmd.Flags().DurationVar(&f.ConnectionAge, "connection-age", 0,
		"of gauges: istiod's keepaliveMaxServerConnectionAge; the chart's is 30m")
	cmd.Flags().Float64Var(&f.IstiodStreamsPerSecond, "request-limit", 0,
		"of gauges: PILOT_MAX_REQUESTS_PER_SECOND (default: istiod's own on one core, 20)")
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
			return fmt.Errorf("--%s says nothing of %s, expected --%s", flag, kind, strings.Join(flagsByKind[kind], ", --"))
		}
	}
	switch {
	case given("connection-age") && (f.ConnectionAge < 10*time.Second || f.ConnectionAge > 24*time.Hour):
		return fmt.Errorf("--connection-age: expected 10s to 24h, not %s", f.ConnectionAge)
	case given("request-limit") && !(f.IstiodStreamsPerSecond > 0 && f.IstiodStreamsPerSecond <= 10000):
		return fmt.Errorf("--request-limit: expected up to 10000 streams a second, not %g", f.IstiodStreamsPerSecond)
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
			return nil, fmt.Errorf("%s is compressed: zcat FILE | reckon import -", name)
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
		p, err := lookup.PlanDrill(ctx, drills.ScenarioPrefix+rollout.Scenario.Name,
			plan.Overrides{RolloutPath: f.manifest, ParamAssignments: []string{"script=[update]"}, Versions: f.versions})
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
