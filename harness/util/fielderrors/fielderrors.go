// Package fielderrors gives the errors of Kubernetes' validation a repeatable order.
package fielderrors

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// mapPath captures the path of the map that a field belongs to. An item of a LimitRange and the resources of a
// container count as one map each, because one loop validates several of their maps.
var mapPath = regexp.MustCompile(`^(spec\.limits\[\d+\]|.*\.selector$|` +
	`.*?\b(?:labels|annotations|matchLabels|nodeSelector|data|binaryData|hard|resources|overhead|options)\b)|` +
	`^(.*?)\[\D`)

// mapOf returns the path of the map that an error is about, or "".
func mapOf(err *field.Error) string {
	if found := mapPath.FindStringSubmatch(err.Field); found != nil {
		return found[1] + found[2]
	}
	return ""
}

// Sort sorts in place the consecutive errors about one map, whose entries Kubernetes visits in random order. The
// other errors keep their order, in which a cause comes before its effects.
func Sort(errs field.ErrorList) {
	for len(errs) > 0 {
		path, n := mapOf(errs[0]), 1
		for path != "" && n < len(errs) && mapOf(errs[n]) == path {
			n++
		}
		slices.SortFunc(errs[:n], func(a, b *field.Error) int {
			return cmp.Or(strings.Compare(a.Field, b.Field), strings.Compare(a.ErrorBody(), b.ErrorBody()))
		})
		errs = errs[n:]
	}
}
