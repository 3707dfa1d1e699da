package statescript

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// checkContained returns an error if an object could make the controller contact anything but the
// scripted endpoint.
func checkContained(m Manifest) error {
	for value := range tree.All(map[string]any(m)) {
		members, _ := value.(map[string]any)
		for _, metric := range tree.MapsAt(members, "metrics") {
			if err := checkProvider(tree.MapAt(metric, "provider")); err != nil {
				return fmt.Errorf("metric %s: %w", tree.StringAt(metric, "name"), err)
			}
		}
	}
	return nil
}

// addressFields maps the providers that a run can serve to the field with their address.
var addressFields = map[string]string{"web": "url", "prometheus": "address", "job": ""}

func checkProvider(provider map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(provider)) {
		field, known := addressFields[name]
		switch {
		case !known:
			return fmt.Errorf("provider %s would contact another system; use web, prometheus or job", name)
		case tree.Get(provider, name, "authentication") != nil:
			return fmt.Errorf("%s.authentication would contact another system; remove it", name)
		case field != "" && !strings.HasPrefix(tree.StringAt(provider, name, field), EndpointURL):
			return fmt.Errorf("%s.%s must start with %s, which stands for the run's own endpoint", name, field,
				EndpointURL)
		}
	}
	return nil
}
