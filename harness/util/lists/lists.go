// Package lists has generic slice functions that the standard slices package does not provide.
// None of them modifies its input, and an empty result is nil.
package lists

import "slices"

// Map returns the result of convert for each element of s.
func Map[T, U any](s []T, convert func(T) U) []U {
	var out []U
	for _, v := range s {
		out = append(out, convert(v))
	}
	return out
}

// Filter returns the elements of s for which keep returns true.
func Filter[T any](s []T, keep func(T) bool) []T {
	var out []T
	for _, v := range s {
		if keep(v) {
			out = append(out, v)
		}
	}
	return out
}

// Find returns the first element of s for which match returns true, and whether there is one.
func Find[T any](s []T, match func(T) bool) (found T, ok bool) {
	if i := slices.IndexFunc(s, match); i >= 0 {
		return s[i], true
	}
	return found, false
}

// Count returns the number of elements of s for which match returns true.
func Count[T any](s []T, match func(T) bool) int { return len(Filter(s, match)) }

// Unique returns the first occurrence of each element of s, in the original order.
func Unique[T comparable](s []T) []T {
	seen := map[T]bool{}
	return Filter(s, func(v T) bool {
		first := !seen[v]
		seen[v] = true
		return first
	})
}

// CommonPrefixLength returns how many leading elements two slices share.
func CommonPrefixLength[T comparable](a, b []T) int {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return n
}

// GroupBy returns the elements with equal keys together, in the order in which they first occur.
func GroupBy[T any, K comparable](s []T, key func(T) K) [][]T {
	index := map[K]int{}
	var out [][]T
	for _, e := range s {
		k := key(e)
		i, seen := index[k]
		if !seen {
			i, index[k], out = len(out), len(out), append(out, nil)
		}
		out[i] = append(out[i], e)
	}
	return out
}

// IndexBy returns the elements of s by their key, in the original order.
func IndexBy[T any, K comparable](s []T, key func(T) K) map[K][]T {
	out := map[K][]T{}
	for _, e := range s {
		k := key(e)
		out[k] = append(out[k], e)
	}
	return out
}

// Strings converts values of a string type, such as IDs, to plain strings.
func Strings[T ~string](s []T) []string { return Map(s, func(v T) string { return string(v) }) }
