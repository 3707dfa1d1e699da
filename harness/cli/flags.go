package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/scenarios"
)

// normalizeFlagName makes --format an alias of --output in every command.
func normalizeFlagName(_ *pflag.FlagSet, name string) pflag.NormalizedName {
	if name == "format" {
		name = "output"
	}
	return pflag.NormalizedName(name)
}

// formerFlagNames maps a flag to its former name, which remains an alias.
var formerFlagNames = map[string]string{"manifests": "fleet", "known-findings": "baseline"}

// addRenamedFlag registers a string flag, and its former name as a hidden alias.
func addRenamedFlag(cmd *cobra.Command, value *string, name, usage string) {
	former := formerFlagNames[name]
	cmd.Flags().StringVar(value, name, "", usage+" (alias: --"+former+")")
	addFlagAlias(cmd, value, name, former)
}

// addFlagAlias registers a hidden second name for the string flag name.
func addFlagAlias(cmd *cobra.Command, value *string, name, alias string) {
	cmd.Flags().StringVar(value, alias, "", "alias of --"+name)
	cmd.Flag(alias).Hidden = true
	cmd.MarkFlagsMutuallyExclusive(name, alias)
}

// declareFlags calls add, and returns the names of the flags that it registered on cmd, in that order.
func declareFlags(cmd *cobra.Command, add func(*cobra.Command)) (names []string) {
	flags, earlier := cmd.Flags(), 0
	flags.VisitAll(func(*pflag.Flag) { earlier++ })
	add(cmd)
	flags.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, f.Name) })
	flags.SortFlags = true
	return names[earlier:]
}

// flagValues returns the value of a flag, or each value of a repeatable one.
func flagValues(f *pflag.Flag) []string {
	switch list := f.Value.(type) {
	case pflag.SliceValue:
		return list.GetSlice()
	case *render.RepoMap:
		return lists.Map(*list, render.RepoMapping.String)
	}
	return []string{f.Value.String()}
}

// flagAsTyped returns the name, with dashes, under which the user set a renamed flag, or "" if it is
// unset. Error messages repeat that name.
func flagAsTyped(cmd *cobra.Command, name string) string {
	for _, spelling := range []string{name, formerFlagNames[name]} {
		if cmd.Flags().Changed(spelling) {
			return "--" + spelling
		}
	}
	return ""
}

// addOutputFlag registers --output with the known formats. The first one is the default.
func addOutputFlag(cmd *cobra.Command, output *string, known ...string) {
	last := len(known) - 1
	cmd.Flags().StringVarP(output, "output", "o", known[0], "output format: "+strings.Join(known[:last], ", ")+" or "+known[last])
	restrictFlag(cmd, "output", "output", known)
}

// restrictFlag offers the known values of a flag as completions, and rejects any other. noun names the
// value in the error.
func restrictFlag(cmd *cobra.Command, name, noun string, known []string) {
	complete(cmd, name, known)
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if !cmd.Flags().Changed(name) {
			return nil
		}
		return checkOneOf(noun, cmd.Flag(name).Value.String(), known)
	})
}

func checkOneOf(what, got string, known []string) error {
	if slices.Contains(known, got) {
		return nil
	}
	return fmt.Errorf("unknown %s %q%s, expected one of %s", what, got, suggest.DidYouMean(got, known), strings.Join(known, ", "))
}

// explainUnknownFlag adds a suggestion to the error for an unknown flag: --set if the name is a
// scenario parameter, otherwise the most similar name.
func explainUnknownFlag(cmd *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return err
	}
	name := unknown.GetSpecifiedName()
	var known []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			known = append(known, f.Name)
		}
	})
	if slices.Contains(known, "set") && suggest.Distance(name, "set") > 1 {
		for _, s := range scenarios.All() {
			known = append(known, scenario.ParamNames(s.Defaults())...)
		}
	}
	if slices.Contains(known, name) {
		return fmt.Errorf("%w; to set a scenario parameter, use --set %s=VALUE", err, name)
	}
	return fmt.Errorf("%w%s", err, suggest.DidYouMean(name, known))
}

// targetFlags lists the flags that select what a command examines, with a description of the value
// for error messages. An empty value is an error: with an unset shell variable, the command would
// examine something else and might pass.
var targetFlags = map[string]string{
	"fleet": "the path", "rollout": "the manifest", "deployment": "the manifest", "statefulset": "the manifest",
	"drill": "the drill", "kubernetes": "the version", "context": "the context", "on": "the context", "plan": "the hash",
	"summary": "the path", "manifests": "the path",
}

// mayBeEmpty lists the commands and flags for which an empty value only causes a warning and counts
// as unset. Existing scripts may rely on that.
var mayBeEmpty = []string{"gate --drill", "gate --fleet", "run --plan", "cluster up --kubernetes"}

func (a *app) checkTargetFlags(cmd *cobra.Command, _ []string) (err error) {
	cmd.Flags().Visit(func(f *pflag.Flag) {
		what, ok := targetFlags[f.Name]
		switch {
		case !ok || f.Value.String() != "":
		case slices.ContainsFunc(mayBeEmpty, func(use string) bool { return strings.HasSuffix(cmd.CommandPath()+" --"+f.Name, use) }):
			progress.PrintError(a.Err, fmt.Sprintf("--%s is empty and is ignored", f.Name))
		default:
			err = fmt.Errorf("--%s: %s is missing", f.Name, what)
		}
	})
	return exit.UsageError(err)
}

// requireDrillArg requires exactly one argument, the drill or scenario.
func requireDrillArg(cmd *cobra.Command, args []string) error {
	switch len(args) {
	case 0:
		for _, kind := range []string{"rollout", "deployment", "statefulset"} { // each is both a flag and a scenario
			if cmd.Flags().Changed(kind) {
				return fmt.Errorf("missing scenario: %s runs any script on this workload, and `reckon scenarios` lists the others",
					kind)
			}
		}
		return errors.New("expected a drill or a scenario; see `reckon drills` and `reckon scenarios`")
	case 1:
		return nil
	}
	return fmt.Errorf("unexpected argument %q: expected one drill or scenario; use a separate --set NAME=VALUE for each parameter",
		args[1])
}

// addPreRunCheck adds a flag validation to cmd. Its error becomes a usage error.
func addPreRunCheck(cmd *cobra.Command, check func(*cobra.Command) error) {
	earlier := cmd.PreRunE
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if earlier != nil {
			if err := earlier(cmd, args); err != nil {
				return err
			}
		}
		return exit.UsageError(check(cmd))
	}
}

// examples formats command lines for the help text.
func examples(commands ...string) string { return "  " + strings.Join(commands, "\n  ") }

func addParallelFlag(cmd *cobra.Command, parallel *int) {
	cmd.Flags().IntVar(parallel, "parallel", 0, "number of parallel runs (default: the drill's value, or as many as fit on this machine)")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error { return checkParallel(cmd, *parallel) })
}

func addRealTimeFlag(cmd *cobra.Command, realTime *bool) {
	cmd.Flags().BoolVar(realTime, "real-time", false, "keep pauses, delays, deadlines and pod start intervals instead of shortening them")
}

func addResultsFlag(cmd *cobra.Command, dir *string) {
	cmd.Flags().StringVar(dir, "results", resolve.DefaultResultsDir, "directory for results")
}
