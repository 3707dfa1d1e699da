package manifest

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
	"reckon.dev/reckon/harness/util/tree"
)

// AllowEmptyServicesAnnotation on a Rollout states whether its Traefik has the option allowEmptyServices.
const AllowEmptyServicesAnnotation = "reckon.dev/allow-empty-services"

// CheckAllowEmptyServices returns an error if a Rollout that uses Traefik has an invalid value in
// AllowEmptyServicesAnnotation.
func CheckAllowEmptyServices(ro Object) error {
	value, isSet := ro.GetAnnotations()[AllowEmptyServicesAnnotation]
	if _, err := strconv.ParseBool(value); err == nil || !isSet || HasPlaceholder(value) || !slices.Contains(TrafficRouters(ro), "traefik") {
		return nil
	}
	return fmt.Errorf(`the annotation %s is %q, expected "true" or "false"`, AllowEmptyServicesAnnotation, value)
}

// TraefikSetting is what one place in the manifests shows about the option allowEmptyServices of
// Traefik's CRD provider.
type TraefikSetting struct {
	// DropsEmptyServices is true if the option is off.
	DropsEmptyServices bool `json:"dropsEmptyServices,omitempty"`
	// IsAssumed is true if Source shows only that Traefik has major version 2. The option is off by
	// default there, also in the Helm chart.
	IsAssumed bool `json:"assumed,omitempty"`
	// Source is a file and a line.
	Source string `json:"source,omitempty"`
}

// TraefikSettingFor returns the setting of the Traefik that routes a Rollout's traffic. It is zero if
// the manifests do not show it, or if they install Traefik with both values.
func (f *Set) TraefikSettingFor(ro Object) TraefikSetting {
	if allows, err := strconv.ParseBool(ro.GetAnnotations()[AllowEmptyServicesAnnotation]); err == nil {
		return TraefikSetting{DropsEmptyServices: !allows, Source: "the annotation " + AllowEmptyServicesAnnotation}
	}
	all := lists.Filter(f.TraefikSettings, func(s TraefikSetting) bool { return !s.IsAssumed })
	if len(all) == 0 {
		all = f.TraefikSettings
	}
	if len(all) == 0 || slices.ContainsFunc(all, func(s TraefikSetting) bool { return s.DropsEmptyServices != all[0].DropsEmptyServices }) {
		return TraefikSetting{}
	}
	return slices.MinFunc(all, func(a, b TraefikSetting) int { return cmp.Compare(a.Source, b.Source) })
}

// traefikSettingsIn returns what Traefik's own pods and the TraefikServices show.
func traefikSettingsIn(objects []Object) (out []TraefikSetting) {
	for _, o := range objects {
		switch kind := o.GetKind(); {
		case kind == routelayout.KindTraefikService && o.GroupVersionKind().Group == OldTraefikGroup:
			out = append(out, TraefikSetting{DropsEmptyServices: true, IsAssumed: true, Source: o.Location()})
		case kind == "Deployment" || kind == "DaemonSet":
			whole, _ := o.Whole() // an unreadable object shows nothing
			for _, c := range tree.MapsAt(whole.Object, "spec", "template", "spec", "containers") {
				if allows, known := traefikContainerOption(c); known {
					out = append(out, TraefikSetting{DropsEmptyServices: !allows, Source: o.Location()})
				}
			}
		}
	}
	return out
}

// traefikContainerOption reads the option from a container's flags or environment. known is false for
// another program, and for a Traefik that does not enable its CRD provider there.
func traefikContainerOption(container map[string]any) (allows, known bool) {
	if !strings.HasPrefix(path.Base(tree.StringAt(container, "image")), "traefik") {
		return false, false
	}
	settings := slices.Concat(tree.StringsAt(container, "command"), tree.StringsAt(container, "args"))
	for _, env := range tree.MapsAt(container, "env") {
		if name, ok := strings.CutPrefix(tree.StringAt(env, "name"), "TRAEFIK_"); ok {
			settings = append(settings, "--"+strings.ReplaceAll(name, "_", ".")+"="+tree.StringAt(env, "value"))
		}
	}
	allows, known = TraefikFlagValue(settings)
	enablesProvider := func(flag string) bool { return strings.HasPrefix(strings.ToLower(flag), traefikCRDFlag) }
	return allows, known || slices.ContainsFunc(settings, enablesProvider)
}

const traefikCRDFlag = "--providers.kubernetescrd"

// TraefikFlagValue returns the value of allowEmptyServices in Traefik's flags, whose case does not matter.
func TraefikFlagValue(flags []string) (allows, isSet bool) {
	for _, flag := range flags {
		if name, value, _ := strings.Cut(flag, "="); strings.EqualFold(name, traefikCRDFlag+".allowEmptyServices") {
			allows, _ = strconv.ParseBool(cmp.Or(value, "true"))
			isSet = true
		}
	}
	return allows, isSet
}
