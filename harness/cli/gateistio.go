package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/upgradegate"
)

const istioGateHelp = `For istio, the gate loads --manifests into both versions of istiod, and
compares the configuration that they send to each proxy. No Envoy runs. A
change is breaking, a behavior change, or cosmetic. The first two fail the gate
until you accept them, and a resource that was not loaded leaves it undecided.
With --against, one istiod compares a Git revision with the working tree, and
only breaking changes fail. With --drill, istio is gated like other components.`

func (f *gateFlags) addIstioPlanFlags(cmd *cobra.Command) {
	flags, o := cmd.Flags(), &f.Istio
	flags.StringVar(&o.Against, "against", "", "istio: compare --manifests with this Git revision or directory, instead of comparing two versions")
	flags.StringArrayVar(&o.ValuesFiles, "values", nil, "istio: Helm values file for the charts in --manifests, as in reckon check (repeatable)")
	flags.StringVar(&o.SettingsPath, "mesh-config", "",
		"istio: file with istiod's Helm values, an IstioOperator, the istio ConfigMap or a mesh config (default: those in --manifests)")
	flags.StringArrayVar(&o.Settings, "setting", nil,
		"istio: environment variable or Helm value of istiod, such as PILOT_ENABLE_X=false or compatibilityVersion=1.30 (repeatable)")
	flags.StringArrayVar(&o.OldSettings, "old-setting", nil, "istio: like --setting, for the old side only")
	flags.StringArrayVar(&o.NewSettings, "new-setting", nil, "istio: like --setting, for the new side only")
	addPreRunCheck(cmd, func(*cobra.Command) error {
		for _, setting := range slices.Concat(o.Settings, o.OldSettings, o.NewSettings) {
			if name, _, ok := strings.Cut(setting, "="); !ok || name == "" {
				return fmt.Errorf("invalid setting %q, expected NAME=VALUE", setting)
			}
		}
		return nil
	})
}

func (f *gateFlags) addIstioDecisionFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Istio.FailOn, "fail-on", "",
		"istio: mildest class of change that fails the gate: breaking or behavior (default: behavior, or breaking with --against)")
	restrictFlag(cmd, "fail-on", "--fail-on value", []string{string(xdsgate.Breaking), string(xdsgate.Behavior)})
}

func (f *gateFlags) addAcceptFlags(cmd *cobra.Command) {
	flags, o := cmd.Flags(), &f.Istio
	flags.StringArrayVar(&o.Accept, "accept", nil, "accept a change, as 'ID: REASON' (repeatable)")
	flags.StringVar(&o.AcceptPath, "accept-file", "", "file with one 'ID: REASON' per line")
	addPreRunCheck(cmd, func(*cobra.Command) error {
		for _, value := range o.Accept {
			if id, reason, _ := strings.Cut(value, ":"); strings.TrimSpace(id) == "" || strings.TrimSpace(reason) == "" {
				return fmt.Errorf("--accept %q: expected 'ID: REASON'", value)
			}
		}
		if flags.Changed("accept-file") && o.AcceptPath == "" { // probably an unset shell variable
			return errors.New("--accept-file: the value is missing")
		}
		return nil
	})
}

// gateArgs requires a component and two versions, or with --against at most one version.
func gateArgs(cmd *cobra.Command, args []string) error {
	isIstio := len(args) > 0 && upgradegate.ComponentName(args[0]) == scenario.Istiod
	switch against := cmd.Flags().Changed("against"); {
	case against && !isIstio:
		return errors.New("--against works only with `reckon gate istio`; for workloads, use `reckon check --against`")
	case against && len(args) > 2:
		return errors.New("--against compares two revisions with one istiod; give one version, or none for the default")
	case against:
		return nil
	case isIstio && len(args) < 3:
		return errors.New("expected two Istio versions, as in `reckon gate istio 1.29.5 1.30.2`, or --against REF")
	}
	return baselinesArgs(3)(cmd, args)
}

// setTarget takes the component and the versions from args, rejects flags that do not apply to them, and
// reads the settings file.
func (f *gateFlags) setTarget(cmd *cobra.Command, args []string) error {
	f.SetTarget(args[0], args[1:]...)
	f.ManifestsFlag = flagAsTyped(cmd, "manifests")
	const only = "works only with `reckon gate istio`, without --drill"
	for _, name := range slices.Concat(f.istioPlanFlags, f.istioDecisionFlags) {
		switch flag := cmd.Flag(name); {
		case !flag.Changed:
		case !f.ComparesProxyConfig():
			return fmt.Errorf("--%s %s", name, only)
		case flag.Value.String() == "": // probably an unset shell variable
			return fmt.Errorf("--%s: the value is missing", name)
		}
	}
	if f.ComparesProxyConfig() && f.ManifestsFlag != "" && f.ManifestsPath == "" {
		return errors.New(f.ManifestsFlag + ": the path is missing")
	}
	if f.output == "sarif" && !f.ComparesProxyConfig() {
		return errors.New("-o sarif " + only)
	}
	if err := f.selectCases(cmd); err != nil {
		return err
	}
	return f.ApplySettings(cmd.Context(), f.settingsFile)
}
