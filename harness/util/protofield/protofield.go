// Package protofield reads the fields of a serialized protobuf message without its definition and
// without copying. It rejects groups, which proto3 does not have.
package protofield

import (
	"fmt"

	"google.golang.org/protobuf/encoding/protowire"
)

// Field numbers of google.protobuf.Any.
const AnyTypeURL, AnyValue protowire.Number = 1, 2

// Field is one encoded field. Its slices point into the message.
type Field struct {
	Number protowire.Number
	Type   protowire.Type
	// Raw is the whole field, including its tag.
	Raw []byte
	// Bytes is the value of a length-delimited field, and Integer is that of any other.
	Bytes   []byte
	Integer uint64
}

// Each calls do for each field of a message, and stops at the first error.
func Each(message []byte, do func(Field) error) error {
	for len(message) > 0 {
		number, typ, tagSize := protowire.ConsumeTag(message)
		if tagSize < 0 {
			return protowire.ParseError(tagSize)
		}
		f, size := consumeValue(message[tagSize:], typ)
		if size < 0 {
			return fmt.Errorf("field %d: %w", number, protowire.ParseError(size))
		}
		f.Number, f.Raw, message = number, message[:tagSize+size], message[tagSize+size:]
		if err := do(f); err != nil {
			return err
		}
	}
	return nil
}

// Split returns the fields of a message, or nil and an error.
func Split(message []byte) (fields []Field, err error) {
	if err := Each(message, func(f Field) error { fields = append(fields, f); return nil }); err != nil {
		return nil, err
	}
	return fields, nil
}

// BytesAt returns the length-delimited field at a path of field numbers, or nil if it is not set. Of a
// field that occurs several times, it uses the last.
func BytesAt(message []byte, path ...protowire.Number) ([]byte, error) {
	for _, number := range path {
		var found []byte
		err := Each(message, func(f Field) error {
			if f.Number == number && f.Type == protowire.BytesType {
				found = f.Bytes
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		message = found
	}
	return message, nil
}

// SplitPacked returns the items of a packed list, or nil if it is not valid. They have no Number or Raw.
func SplitPacked(list []byte, typ protowire.Type) []Field {
	var items []Field
	for len(list) > 0 {
		item, size := consumeValue(list, typ)
		if size < 0 {
			return nil
		}
		items, list = append(items, item), list[size:]
	}
	return items
}

// consumeValue returns the value at the start of raw and its size, which is negative on error.
func consumeValue(raw []byte, typ protowire.Type) (f Field, size int) {
	f.Type, size = typ, -1
	switch typ {
	case protowire.VarintType:
		f.Integer, size = protowire.ConsumeVarint(raw)
	case protowire.Fixed64Type:
		f.Integer, size = protowire.ConsumeFixed64(raw)
	case protowire.Fixed32Type:
		var v uint32
		v, size = protowire.ConsumeFixed32(raw)
		f.Integer = uint64(v)
	case protowire.BytesType:
		f.Bytes, size = protowire.ConsumeBytes(raw)
	}
	return f, size
}
