package predict

import (
	"cmp"
	"fmt"
	"slices"
)

// maxRepeatedClaims is the maximum number of consecutive identical predictions that are printed one
// by one.
const maxRepeatedClaims = 3

// collapseClaims replaces consecutive predictions that differ only in their name with one line, if
// there are more than maxRepeatedClaims. This happens, for example, when an upgrade affects none of
// many Rollouts.
func collapseClaims(claims []claimPrediction) []claimPrediction {
	var out []claimPrediction
	for len(claims) > 0 {
		first, n := claims[0], 1
		for n < len(claims) && claims[n].Predicted == first.Predicted && claims[n].Sentence == first.Sentence &&
			slices.Equal(claims[n].Basis, first.Basis) {
			n++
		}
		if n > maxRepeatedClaims {
			first.ID, first.Title = fmt.Sprintf("%s and %d more", cmp.Or(first.Title, first.ID), n-1), ""
			out = append(out, first)
		} else {
			out = append(out, claims[:n]...)
		}
		claims = claims[n:]
	}
	return out
}
