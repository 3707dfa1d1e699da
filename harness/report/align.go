package report

import "slices"

// A prediction lists the values that a metric takes in order, but not when. To draw it on the time
// axis, this file matches each observed value with a predicted one.

// alignment matches the values that a metric was observed to take with the predicted values.
type alignment struct {
	// match holds, for each observed value, the index of its predicted value or -1.
	match []int
	// missing lists predicted values that were not observed, with the number
	// of observed values before them.
	missing []missingValue
}

type missingValue struct{ predicted, after int }

// followed reports whether the observed sequence equals the predicted one.
func (a alignment) followed() bool { return !slices.Contains(a.match, -1) && len(a.missing) == 0 }

// truncated reports whether the observed sequence is a prefix of the predicted one.
func (a alignment) truncated() bool {
	return !slices.Contains(a.match, -1) && !slices.ContainsFunc(a.missing, func(m missingValue) bool { return m.after < len(a.match) })
}

// maxAlign is the maximum number of entries in the table that align uses to find the longest common
// subsequence.
const maxAlign = 1 << 22

// align matches the sequences by their longest common subsequence, so that one extra value does not
// make all later ones look wrong. Very long sequences are matched greedily from the start.
func align(observed, predicted []float64) alignment {
	a := alignment{match: make([]int, len(observed))}
	next := lcsLengths(observed, predicted)
	k := 0
	for i, v := range observed {
		a.match[i] = -1
		for k < len(predicted) && v != predicted[k] && next(i, k+1) >= next(i+1, k) && next(i, k+1) > 0 {
			a.missing = append(a.missing, missingValue{k, i})
			k++
		}
		if k < len(predicted) && v == predicted[k] {
			a.match[i] = k
			k++
		}
	}
	for ; k < len(predicted); k++ {
		a.missing = append(a.missing, missingValue{k, len(observed)})
	}
	return a
}

// lcsLengths returns a function that gives the length of the longest common subsequence of
// observed[i:] and predicted[k:].
func lcsLengths(observed, predicted []float64) func(i, k int) int {
	n, m := len(observed), len(predicted)
	if (n+1)*(m+1) > maxAlign {
		return func(int, int) int { return 0 }
	}
	table := make([]int32, (n+1)*(m+1))
	at := func(i, k int) int { return i*(m+1) + k }
	for i := n - 1; i >= 0; i-- {
		for k := m - 1; k >= 0; k-- {
			if observed[i] == predicted[k] {
				table[at(i, k)] = table[at(i+1, k+1)] + 1
				continue
			}
			table[at(i, k)] = max(table[at(i+1, k)], table[at(i, k+1)])
		}
	}
	return func(i, k int) int { return int(table[at(i, k)]) }
}
