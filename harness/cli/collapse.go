package cli

import (
	"fmt"
	"slices"
)

// maxRepeatedClaims is the longest run of equal claims that is printed in full.
const maxRepeatedClaims = 3

// collapseClaims replaces a long run of claims that differ only in their ID with one line. This
// happens, for example, when an upgrade affects none of many Rollouts.
func collapseClaims(claims []claimPrediction) []claimPrediction {
	var out []claimPrediction
	for len(claims) > 0 {
		first, n := claims[0], 1
		for n < len(claims) && claims[n].Predicted == first.Predicted && claims[n].Sentence == first.Sentence &&
			slices.Equal(claims[n].Basis, first.Basis) {
			n++
		}
		if n > maxRepeatedClaims {
			first.ID = fmt.Sprintf("%s and %d more", first.ID, n-1)
			out = append(out, first)
		} else {
			out = append(out, claims[:n]...)
		}
		claims = claims[n:]
	}
	return out
}
