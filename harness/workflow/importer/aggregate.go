package importer

import (
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
)

// aggregateName matches the names of columns that spreadsheets and dashboards add, such as Sum,
// "Total connections", sum(pilot_xds) and row numbers. A pod's name has no space or parenthesis.
var aggregateName = regexp.MustCompile(`(?i)^(` +
	`(grand |sub)?(total|sum|all|mean|avg|average|median|min|minimum|max|maximum|count|stddev|row|index|threshold|limit|target)(:?$| ?\(| .)` +
	`|.* (total|sum|mean|average)$|#?$|(unnamed: \d+|id|no\.?)$)`)

// minEvidence is how many distinct values a time series needs before Reckon concludes that it is
// computed from the other series. With fewer, a match may be chance: three idle pods can have 2, 1
// and 1 connections.
const minEvidence = 4

// checkAggregates looks for an imported series that is not a pod but a sum, a mean or a row number.
// It returns an error for a certain sum or row number, which would distort the result, and a note
// for a suspected sum or mean.
func (t table) checkAggregates() (notes []string, err error) {
	times := slices.Sorted(maps.Keys(t))
	if len(times) < 2 {
		return nil, nil
	}
	totals := make([]int, len(times))
	for i, at := range times {
		totals[i] = total(t[at])
	}
	var means []string
	pods := slices.Sorted(maps.Keys(t[times[0]]))
	for _, pod := range pods {
		isSum, isMean, isRowNumber, values := true, true, t[times[0]][pod] <= 2, map[int]bool{}
		for i, at := range times {
			n, ok := t[at][pod]
			values[n] = true
			isSum = isSum && ok && 2*n == totals[i]
			isMean = isMean && ok && math.Abs(float64(n)-float64(totals[i])/float64(len(t[at]))) < 1
			isRowNumber = isRowNumber && ok && n == t[times[0]][pod]+i
		}
		isSum = isSum && len(pods) > 2
		switch certain := len(values) >= minEvidence; {
		case isRowNumber && certain:
			return nil, fmt.Errorf("%q holds row numbers, not the values of a pod: remove that column", pod)
		case isSum && certain:
			return nil, fmt.Errorf("%q is the sum of the other series, so it is not a pod: remove it, or name it Total", pod)
		case isSum:
			notes = append(notes, fmt.Sprintf("%q is counted as a pod, but always equals the sum of the others: remove it if it is a total",
				pod))
		case isMean && certain:
			means = append(means, pod)
		}
	}
	if len(means) == 1 { // in a perfectly even fleet, every pod equals the mean
		notes = append(notes, fmt.Sprintf("%q is counted as a pod, but always equals the mean of the others: remove it if it is an average",
			means[0]))
	}
	return notes, nil
}
