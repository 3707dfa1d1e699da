package xdsgate

import (
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/anypb"
)

// containsMessage reports whether have has every field that is set in want.
func containsMessage(have, want protoreflect.Message) bool {
	if packed, ok := want.Interface().(*anypb.Any); ok {
		other := have.Interface().(*anypb.Any)
		if packed.MessageName() != other.MessageName() {
			return false
		}
		wanted, err := packed.UnmarshalNew()
		if err != nil {
			return true
		}
		found, err := other.UnmarshalNew()
		return err == nil && containsMessage(found.ProtoReflect(), wanted.ProtoReflect())
	}
	contained := true
	want.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		contained = have.Has(field) && containsField(field, have.Get(field), v)
		return contained
	})
	return contained
}

func containsField(field protoreflect.FieldDescriptor, have, want protoreflect.Value) bool {
	contained := true
	switch {
	case field.IsMap():
		want.Map().Range(func(key protoreflect.MapKey, v protoreflect.Value) bool {
			contained = have.Map().Has(key) && containsValue(have.Map().Get(key), v)
			return contained
		})
	case field.IsList():
		for i := 0; contained && i < want.List().Len(); i++ {
			contained = false
			for j := 0; !contained && j < have.List().Len(); j++ {
				contained = containsValue(have.List().Get(j), want.List().Get(i))
			}
		}
	default:
		contained = containsValue(have, want)
	}
	return contained
}

func containsValue(have, want protoreflect.Value) bool {
	if m, ok := want.Interface().(protoreflect.Message); ok {
		// A duration or a wrapped number is one value, also if it is zero.
		file := m.Descriptor().ParentFile().Path()
		if file != "google/protobuf/duration.proto" && file != "google/protobuf/wrappers.proto" {
			return containsMessage(have.Message(), m)
		}
	}
	return have.Equal(want)
}
