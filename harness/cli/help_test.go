package cli

import (
	"strings"
	"testing"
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
