package cli

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/settingsfile"
	"reckon.dev/reckon/harness/util/wildcard"
)

func addSettingsFileFlag(cmd *cobra.Command, file *string) {
	cmd.Flags().StringVar(file, "settings-file", "",
		"file with Reckon's settings, or "+settingsfile.None+" (default: "+manifest.SettingsFileName+" at the root of the repository)")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		if cmd.Flags().Changed("settings-file") && *file == "" { // probably an unset shell variable
			return errors.New("--settings-file: the file is missing; to read no settings, pass " + settingsfile.None)
		}
		return nil
	})
}

// parseSettingsFlags validates --exclude, and sets f.Limits from --guard.
func (f *inputFlags) parseSettingsFlags() error {
	for _, pattern := range f.Render.Exclude {
		if pattern == "" || !wildcard.IsValid(pattern, wildcard.Braces) {
			return fmt.Errorf("--exclude: invalid pattern %q, expected a path such as apps/legacy or '**/examples'", pattern)
		}
	}
	f.Limits = map[string]float64{}
	for _, value := range f.guardValues {
		guard, number, _ := strings.Cut(value, "=")
		limit, err := strconv.ParseFloat(number, 64)
		if err != nil {
			return fmt.Errorf("--guard %s: expected GUARD=LIMIT, such as overload=2", value)
		}
		if err := settingsfile.CheckLimit(guard, limit); err != nil {
			return fmt.Errorf("--guard %s: %w", value, err)
		}
		f.Limits[guard] = limit
	}
	return nil
}
