package xdsdiff

import (
	"encoding/base64"
	"encoding/json"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"

	"reckon.dev/reckon/harness/util/protofield"
)

// A decodedValue is nil, a bool, a string, a json.Number, a []any, an object or a *message. It has
// the shape of protobuf's JSON mapping with the original field names.
type decodedValue = any

// An expandedValue is a decodedValue without a *message at any depth: a scalar, or a result of expand.
// Only such a value can be printed. Both names are aliases, because encoding/json and structpb
// produce []any and map[string]any, so the compiler does not tell them apart.
type expandedValue = any

// object is a protobuf map, a Struct, or the fields of a message.
type object = map[string]any

// typeKey is the field that holds the type of an unpacked Any.
const typeKey = "@type"

// unknownPrefix starts the name of a field that is known only by its number, as in "#7".
const unknownPrefix = "#"

// message is a protobuf message that is decoded on demand, one level at a time. Most messages are
// equal on both sides, and comparing their bytes is much faster than decoding them.
type message struct {
	desc    protoreflect.MessageDescriptor // nil for an unknown type
	typeURL string                         // set if the message was packed in an Any
	raw     []byte
	decoded object
}

// fields returns the fields that are set. Bytes that are not a valid message become one field.
func (m *message) fields() object {
	if m.decoded != nil {
		return m.decoded
	}
	wire, err := protofield.Split(m.raw)
	m.decoded = make(object, len(wire)+1)
	if err != nil {
		m.decoded[unknownPrefix+"invalid"] = base64.StdEncoding.EncodeToString(m.raw)
	}
	if m.typeURL != "" {
		m.decoded[typeKey] = m.typeURL
	}
	for _, w := range wire {
		var field protoreflect.FieldDescriptor
		if m.desc != nil {
			field = m.desc.Fields().ByNumber(w.Number)
		}
		if field == nil || !m.set(field, w) {
			m.setUnknown(w)
		}
	}
	return m.decoded
}

// set stores one wire field. It returns false if the encoding does not fit the field's type.
func (m *message) set(field protoreflect.FieldDescriptor, w protofield.Field) bool {
	name, expected := string(field.Name()), wireTypeOf(field.Kind())
	switch {
	case field.IsList():
		items := []protofield.Field{w}
		if w.Type == protowire.BytesType && expected != protowire.BytesType {
			items = protofield.SplitPacked(w.Bytes, expected)
		}
		if len(items) == 0 || items[0].Type != expected {
			return false
		}
		list, _ := m.decoded[name].([]any)
		for _, item := range items {
			list = append(list, decodeValue(field, item))
		}
		m.decoded[name] = list
	case w.Type != expected:
		return false
	case field.IsMap():
		entry := (&message{desc: field.Message(), raw: w.Bytes}).fields()
		if m.decoded[name] == nil {
			m.decoded[name] = object{}
		}
		if entry["value"] == nil {
			entry["value"] = decodeValue(field.MapValue(), protofield.Field{})
		}
		m.decoded[name].(object)[text(entry["key"])] = entry["value"]
	case name == "retry_on":
		// The conditions are a set.
		conditions := strings.Split(strings.ReplaceAll(string(w.Bytes), " ", ""), ",")
		slices.Sort(conditions)
		m.decoded[name] = strings.Join(conditions, ",")
	default:
		m.decoded[name] = decodeValue(field, w)
	}
	return true
}

// setUnknown stores a wire field under its number. A field that occurs again becomes a list.
func (m *message) setUnknown(w protofield.Field) {
	name, value := unknownPrefix+strconv.Itoa(int(w.Number)), guessValue(w)
	switch previous := m.decoded[name].(type) {
	case nil:
		m.decoded[name] = value
	case []any:
		m.decoded[name] = append(previous, value)
	default:
		m.decoded[name] = []any{previous, value}
	}
}

// guessValue decodes a field without its definition, for which the wire format does not distinguish
// strings, messages and bytes.
func guessValue(w protofield.Field) decodedValue {
	if w.Type != protowire.BytesType {
		return json.Number(strconv.FormatUint(w.Integer, 10))
	}
	s := string(w.Bytes)
	printable := utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
	if _, err := protofield.Split(w.Bytes); err == nil && !printable {
		return &message{raw: w.Bytes}
	}
	if utf8.ValidString(s) {
		return s
	}
	return base64.StdEncoding.EncodeToString(w.Bytes)
}

func decodeValue(field protoreflect.FieldDescriptor, w protofield.Field) decodedValue {
	switch field.Kind() {
	case protoreflect.MessageKind:
		return decodeMessage(field.Message(), w.Bytes)
	case protoreflect.StringKind:
		return string(w.Bytes)
	case protoreflect.BytesKind:
		return base64.StdEncoding.EncodeToString(w.Bytes)
	case protoreflect.BoolKind:
		return w.Integer != 0
	case protoreflect.EnumKind:
		if value := field.Enum().Values().ByNumber(protoreflect.EnumNumber(w.Integer)); value != nil {
			return string(value.Name())
		}
	case protoreflect.DoubleKind:
		return floatValue(math.Float64frombits(w.Integer), 64)
	case protoreflect.FloatKind:
		return floatValue(float64(math.Float32frombits(uint32(w.Integer))), 32)
	case protoreflect.Uint32Kind, protoreflect.Uint64Kind, protoreflect.Fixed32Kind, protoreflect.Fixed64Kind:
		return json.Number(strconv.FormatUint(w.Integer, 10))
	case protoreflect.Sint32Kind, protoreflect.Sint64Kind:
		return json.Number(strconv.FormatInt(protowire.DecodeZigZag(w.Integer), 10))
	}
	return json.Number(strconv.FormatInt(int64(w.Integer), 10))
}

func floatValue(f float64, bits int) decodedValue {
	s := strconv.FormatFloat(f, 'f', -1, bits)
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return s
	}
	return json.Number(s)
}

// decodeMessage converts protobuf's well-known types to plain values, and defers all others.
func decodeMessage(desc protoreflect.MessageDescriptor, raw []byte) decodedValue {
	m := &message{desc: desc, raw: raw}
	switch desc.ParentFile().Path() {
	case "google/protobuf/wrappers.proto":
		if wire, err := protofield.Split(raw); err == nil && len(wire) <= 1 {
			return decodeValue(desc.Fields().Get(0), append(wire, protofield.Field{})[0])
		}
	case "google/protobuf/duration.proto":
		if d := new(durationpb.Duration); proto.Unmarshal(raw, d) == nil {
			return strconv.FormatFloat(float64(d.Seconds)+float64(d.Nanos)/1e9, 'f', -1, 64) + "s"
		}
	case "google/protobuf/struct.proto":
		if s := new(structpb.Struct); desc.Name() == "Struct" && proto.Unmarshal(raw, s) == nil {
			return structValue(s.AsMap())
		}
		if v := new(structpb.Value); desc.Name() == "Value" && proto.Unmarshal(raw, v) == nil {
			return structValue(v.AsInterface())
		}
	case "google/protobuf/any.proto":
		if a := new(anypb.Any); proto.Unmarshal(raw, a) == nil {
			return unpack(a.TypeUrl, a.Value)
		}
	}
	return m
}

// structValue converts the numbers and nulls in a JSON value, in place.
func structValue(v any) any {
	switch v := v.(type) {
	case nil:
		return "null" // nil means unset
	case float64:
		return floatValue(v, 64)
	case []any:
		for i := range v {
			v[i] = structValue(v[i])
		}
	case object:
		for key := range v {
			v[key] = structValue(v[key])
		}
	}
	return v
}

// unpack returns the content of an Any.
func unpack(typeURL string, raw []byte) decodedValue {
	if name := typeName(typeURL); name == "udpa.type.v1.TypedStruct" || name == "xds.type.v3.TypedStruct" {
		if v, ok := unpackTypedStruct(raw); ok {
			return v
		}
	}
	m := &message{typeURL: typeURL, raw: raw}
	if t, err := protoregistry.GlobalTypes.FindMessageByURL(typeURL); err == nil {
		m.desc = t.Descriptor()
	}
	return m
}

// unpackTypedStruct converts a TypedStruct to its real type, as Envoy does. If that is not possible,
// it returns the struct, which has its own field names.
func unpackTypedStruct(raw []byte) (decodedValue, bool) {
	// A TypedStruct has the same wire format as an Any whose value is a Struct.
	outer, content := new(anypb.Any), new(structpb.Struct)
	if proto.Unmarshal(raw, outer) != nil || proto.Unmarshal(outer.Value, content) != nil {
		return nil, false
	}
	if t, err := protoregistry.GlobalTypes.FindMessageByURL(outer.TypeUrl); err == nil {
		typed := t.New().Interface()
		if data, err := protojson.Marshal(content); err == nil && protojson.Unmarshal(data, typed) == nil {
			if data, err = proto.Marshal(typed); err == nil {
				return &message{desc: t.Descriptor(), typeURL: outer.TypeUrl, raw: data}, true
			}
		}
	}
	fields := structValue(content.AsMap()).(object)
	fields[typeKey] = outer.TypeUrl
	return fields, true
}

func typeName(typeURL string) string { return typeURL[strings.LastIndexByte(typeURL, '/')+1:] }

func wireTypeOf(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.MessageKind, protoreflect.StringKind, protoreflect.BytesKind:
		return protowire.BytesType
	case protoreflect.DoubleKind, protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind:
		return protowire.Fixed64Type
	case protoreflect.FloatKind, protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind:
		return protowire.Fixed32Type
	}
	return protowire.VarintType
}
