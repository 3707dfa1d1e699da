package predict

import (
	"slices"
	"testing"
)

func TestCollapseClaims(t *testing.T) {
	t.Parallel()
	of := func(predicted string, ids ...string) (out []claimPrediction) {
		for _, id := range ids {
			out = append(out, claimPrediction{ID: id, Predicted: predicted, Sentence: "what becomes of it"})
		}
		return out
	}
	for name, c := range map[string]struct {
		claims []claimPrediction
		want   []string
	}{
		"many": {slices.Concat(of("redeployed", "a"), of("untouched", "b", "c", "d", "e"), of("", "f")),
			[]string{"a", "b and 3 more", "f"}},
		"few":          {of("untouched", "a", "b", "c"), []string{"a", "b", "c"}},
		"not the same": {slices.Concat(of("1", "a", "b"), of("2", "c", "d")), []string{"a", "b", "c", "d"}},
		"none":         {nil, nil},
	} {
		var got []string
		for _, claim := range collapseClaims(c.claims) {
			got = append(got, claim.ID)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
