package runner

import (
	"fmt"

	"reckon.dev/reckon/harness/scenario"
)

// DescribeControllerChange names the replacement of the controller as a noun phrase, such as "a
// controller upgrade from v1.8.3 to v1.9.2".
func DescribeControllerChange(from, to string) string {
	kind := "change" // for example, to a fork of the same release
	switch {
	case from == to:
		return "a controller restart"
	case scenario.IsNewerRelease(to, from):
		kind = "upgrade"
	case scenario.IsNewerRelease(from, to):
		kind = "downgrade"
	}
	return fmt.Sprintf("a controller %s from %s to %s", kind, from, to)
}
