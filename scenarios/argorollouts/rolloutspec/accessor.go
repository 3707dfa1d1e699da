package rolloutspec

import "k8s.io/apimachinery/pkg/util/intstr"

// An accessor reads and writes a Field's value in a spec of type S. Setting nil, or a value of another
// type, unsets the field.
type accessor[S any] struct {
	get func(*S) any
	set func(*S, any)
}

// optional accesses a number that is unset if its pointer is nil.
func optional[S any, N int | int32](at func(*S) **N) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if n := *at(s); n != nil {
				return int(*n)
			}
			return nil
		},
		set: func(s *S, value any) {
			*at(s) = nil
			if n, isSet := value.(int); isSet {
				*at(s) = new(N(n))
			}
		},
	}
}

// nonZero accesses a number that is unset if it is 0.
func nonZero[S any, N int | int32](at func(*S) *N) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if n := *at(s); n != 0 {
				return int(n)
			}
			return nil
		},
		set: func(s *S, value any) {
			n, _ := value.(int)
			*at(s) = N(n)
		},
	}
}

// positive accesses a number that is unset if it is 0 or less.
func positive[S any](at func(*S) *int) accessor[S] {
	out := nonZero(at)
	out.get = func(s *S) any {
		if n := *at(s); n > 0 {
			return n
		}
		return nil
	}
	return out
}

// withDefault accesses a number that always has a value. Unsetting it restores the default.
func withDefault[S any](byDefault int, at func(*S) *int) accessor[S] {
	return accessor[S]{
		get: func(s *S) any { return *at(s) },
		set: func(s *S, value any) {
			*at(s) = byDefault
			if n, isSet := value.(int); isSet {
				*at(s) = n
			}
		},
	}
}

// flag accesses a bool that is unset if it is false.
func flag[S any](at func(*S) *bool) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if *at(s) {
				return true
			}
			return nil
		},
		set: func(s *S, value any) { *at(s) = value == true },
	}
}

// optionalFlag accesses a bool that is unset if its pointer is nil.
func optionalFlag[S any](at func(*S) **bool) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if b := *at(s); b != nil {
				return *b
			}
			return nil
		},
		set: func(s *S, value any) {
			*at(s) = nil
			if b, isSet := value.(bool); isSet {
				*at(s) = &b
			}
		},
	}
}

// podCount accesses a number of pods. A percentage reads as unset.
func podCount[S any](at func(*S) **intstr.IntOrString) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if n := *at(s); n != nil && n.Type == intstr.Int {
				return int(n.IntVal)
			}
			return nil
		},
		set: func(s *S, value any) {
			*at(s) = nil
			if n, isSet := value.(int); isSet {
				*at(s) = new(intstr.FromInt32(int32(n)))
			}
		},
	}
}

// object accesses a pointer to a struct.
func object[S, T any](at func(*S) **T) accessor[S] {
	return accessor[S]{
		get: func(s *S) any {
			if o := *at(s); o != nil {
				return o
			}
			return nil
		},
		set: func(s *S, value any) { *at(s), _ = value.(*T) },
	}
}
