package cli

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestEveryCommandHasAGroupAndExitCodes(t *testing.T) {
	t.Parallel()
	top := offlineRoot()
	for _, c := range publicCommands(top) {
		if n := strings.Count(c.Long, exitCodesHeading); n != 1 {
			t.Errorf("the help of %s has %d lists of exit codes, want 1", c.CommandPath(), n)
		}
		if c.Parent() == top && c.GroupID == "" && c.Name() != "version" {
			t.Errorf("%s is in no group", c.CommandPath())
		}
	}
}

func TestFromIsAHiddenAliasOfSource(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"build", "run", "gate", "bisect", "cluster up"} {
		c, _, err := offlineRoot().Find(strings.Fields(command))
		if err != nil {
			t.Fatal(err)
		}
		if err := c.ParseFlags([]string{"--from", "module"}); err != nil {
			t.Fatalf("%s: %v", command, err)
		}
		if got := c.Flag("source").Value.String(); got != "module" || !c.Flag("from").Hidden {
			t.Errorf("%s: --source is %q, and --from is hidden: %t", command, got, c.Flag("from").Hidden)
		}
	}
}

func TestShortHelpFitsInSixtyLinesAndPointsToTheFullHelp(t *testing.T) {
	t.Parallel()
	paths := map[string]bool{"reckon": true, "reckon cluster": true, "reckon completion": true, istioGatePath: true}
	for _, c := range publicCommands(offlineRoot()) {
		paths[c.CommandPath()] = true
	}
	for path := range commonFlags {
		if !paths[path] {
			t.Errorf("commonFlags has the unknown command %q", path)
		}
	}
	for path := range paths {
		help := mustExecute(t, false, strings.Fields(path + " --help")[1:]...)
		rows := 0
		for line := range strings.SplitSeq(strings.TrimSuffix(help, "\n"), "\n") {
			rows += max(1, (len(line)+helpWidth-1)/helpWidth) // a terminal wraps longer lines
		}
		if rows > 60 || !strings.Contains(help, `--help -v" for all`) {
			t.Errorf("the help of %s has %d lines, want at most 60 and a pointer to -v:\n%s", path, rows, help)
		}
	}
}

func TestFullHelpAndCompletionHaveEveryCommandAndFlag(t *testing.T) {
	t.Parallel()
	top := offlineRoot()
	commands := mustExecute(t, false, "help", "-v")
	for _, c := range publicCommands(top) {
		name := commandName(c)
		if c.Parent() == top && !strings.Contains(commands, c.Short) {
			t.Errorf("the full help does not list %s", name)
		}
		full := mustExecute(t, false, strings.Fields(name+" --help -v")...)
		if other := mustExecute(t, false, strings.Fields("help "+name+" -v")...); other != full {
			t.Errorf("help %s -v differs from --help -v:\n%s", name, other)
		}
		full = strings.Join(strings.Fields(full), " ")
		offered := mustExecute(t, false, strings.Fields("__complete "+name+" --")...)
		flags := visibleFlags(c)
		for _, f := range flags {
			if _, usage := pflag.UnquoteUsage(f); !strings.Contains(full, usage) {
				t.Errorf("the full help of %s does not describe --%s", name, f.Name)
			}
			if !strings.Contains(offered, "--"+f.Name+"\t") {
				t.Errorf("the completion of %s does not offer --%s", name, f.Name)
			}
			if len(flags) >= minGroupedFlags && flagGroupOf(f) == otherFlags {
				t.Errorf("%s --%s is in no group; add it to flagGroups", name, f.Name)
			}
		}
	}
}

func TestShortHelpOfGateHasTheIstioFlagsOnlyForIstio(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]bool{"gate --help": false, "gate istio --help": true} {
		if got := strings.Contains(mustExecute(t, false, strings.Fields(args)...), "--mesh-config"); got != want {
			t.Errorf("%s has --mesh-config: %t, want %t", args, got, want)
		}
	}
}

func TestShortHelpOfCheckAndTestNeedsNoTermsOfDrills(t *testing.T) {
	t.Parallel()
	terms := regexp.MustCompile(`(?i)\b(script|scenario|cell|guard|claim|campaign|caution)s?\b`)
	for _, name := range []string{"check", "test"} {
		if found := terms.FindAllString(mustExecute(t, false, name, "--help"), -1); found != nil {
			t.Errorf("the help of %s has the words %q", name, found)
		}
	}
}
