package proto

import (
	"crypto/sha256"

	"banyan/model"
	"banyan/proto/modelv1"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

// NewSchema encodes a schema that this program declares, and returns it with its bytes and their
// hash.
func NewSchema(s model.Schema) (*model.Schema, error) {
	if err := s.Validate(); err != nil {
		return nil, err
	}
	if later := entryWithUnknownType(&s); later != "" {
		return nil, model.Errorf(model.KindInvalid, "schema %s, %s: a value cannot have a type that this version does not know", s.Kind, later)
	}
	wire := fromSchema(&s)
	raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(wire)
	if err != nil {
		return nil, model.Errorf(model.KindInternal, "encoding schema %s: %w", s.Kind, err)
	}

	encoded, err := ToSchema(raw)
	if err != nil {
		return nil, err
	}
	encoded.Annotate(&s)
	return encoded, nil
}

// entryWithUnknownType returns the name of an entry whose type this version does not know, or "".
func entryWithUnknownType(s *model.Schema) string {
	for i := range s.Settings {
		if s.Settings[i].Type.IsLater() {
			return s.Settings[i].Name
		}
	}
	for i := range s.Variables {
		if s.Variables[i].Type.IsLater() {
			return s.Variables[i].Name
		}
	}
	return ""
}

// ToSchema decodes a schema from its bytes, whose hash identifies it. Fields unknown to this version
// stay in the bytes. Descriptions are returned in this version's wording.
func ToSchema(raw []byte) (*model.Schema, error) {
	if len(raw) > model.MaxSchemaBytes {
		return nil, model.Errorf(model.KindExhausted, "received a schema of %d bytes, at most %d are allowed", len(raw), model.MaxSchemaBytes)
	}
	var wire modelv1.Schema
	if err := proto.Unmarshal(raw, &wire); err != nil {
		return nil, damaged("a schema")
	}
	s := &model.Schema{Hash: sha256.Sum256(raw), Raw: string(raw), Kind: wire.GetKind(), Description: wire.GetDescription(), Layout: wire.GetLayout()}
	for _, e := range wire.GetSettings() {
		value, err := ToValue(e.GetDefault())
		if err != nil {
			return nil, err
		}
		s.Settings = append(s.Settings, model.Setting{
			Name: e.GetName(), Type: toType(e.GetType()), Unit: e.GetUnit(), Description: e.GetDescription(),
			Default: value, Right: toRight(e.GetRight()), Secret: e.GetSecret(), Local: e.GetLocal(),
		})
	}
	for _, e := range wire.GetVariables() {
		s.Variables = append(s.Variables, model.Variable{
			Name: e.GetName(), Type: toType(e.GetType()), Unit: e.GetUnit(), Description: e.GetDescription(),
			Writable: e.GetWritable(), Right: toRight(e.GetRight()),
		})
	}
	for _, e := range wire.GetFunctions() {
		s.Functions = append(s.Functions, model.Function{
			Name: e.GetName(), Description: e.GetDescription(), Parameters: toFields(e.GetParameters()), Results: toFields(e.GetResults()),
			Right: toRight(e.GetRight()), Idempotent: e.GetIdempotent(), Local: e.GetLocal(),
		})
	}
	for _, e := range wire.GetEvents() {
		s.Events = append(s.Events, model.EventType{Name: e.GetName(), Description: e.GetDescription(), Fields: toFields(e.GetFields())})
	}
	if err := s.Validate(); err != nil {
		return nil, err
	}
	return s, nil
}

// toRight converts a right. An unknown or missing one becomes administer, the highest.
func toRight(r modelv1.Right) model.Right {
	if r <= 0 || r > modelv1.Right(model.RightAdminister) {
		return model.RightAdminister
	}
	return model.Right(r)
}

func toFields(wire []*modelv1.Field) []model.Field {
	var fields []model.Field
	for _, f := range wire {
		fields = append(fields, model.Field{
			Name: f.GetName(), Type: toType(f.GetType()), Unit: f.GetUnit(), Description: f.GetDescription(), Optional: f.GetOptional(), Secret: f.GetSecret(),
		})
	}
	return fields
}

func fromSchema(s *model.Schema) *modelv1.Schema {
	wire := &modelv1.Schema{Kind: s.Kind, Description: s.Description, Layout: s.Layout}
	for _, e := range s.Settings {
		setting := &modelv1.Setting{
			Name: e.Name, Type: modelv1.Type(e.Type), Unit: e.Unit, Description: e.Description,
			Right: modelv1.Right(e.Right), Secret: e.Secret, Local: e.Local,
		}
		if !e.Default.IsNone() {
			setting.Default = FromValue(e.Default)
		}
		wire.Settings = append(wire.Settings, setting)
	}
	for _, e := range s.Variables {
		wire.Variables = append(wire.Variables, &modelv1.Variable{
			Name: e.Name, Type: modelv1.Type(e.Type), Unit: e.Unit, Description: e.Description, Writable: e.Writable, Right: modelv1.Right(e.Right),
		})
	}
	for _, e := range s.Functions {
		wire.Functions = append(wire.Functions, &modelv1.Function{
			Name: e.Name, Description: e.Description, Parameters: fromFields(e.Parameters), Results: fromFields(e.Results),
			Right: modelv1.Right(e.Right), Idempotent: e.Idempotent, Local: e.Local,
		})
	}
	for _, e := range s.Events {
		wire.Events = append(wire.Events, &modelv1.EventType{Name: e.Name, Description: e.Description, Fields: fromFields(e.Fields)})
	}
	return wire
}

func fromFields(fields []model.Field) []*modelv1.Field {
	var wire []*modelv1.Field
	for _, f := range fields {
		wire = append(wire, &modelv1.Field{
			Name: f.Name, Type: modelv1.Type(f.Type), Unit: f.Unit, Description: f.Description, Optional: f.Optional, Secret: f.Secret,
		})
	}
	return wire
}

// DeriveSchema returns a schema with only the entries that keep allows, or s itself if that is all
// of them. It copies their raw bytes, so that fields unknown to this version survive. Unknown
// fields of the schema itself are passed to keep as entries of unknown sort, with their name if
// they have one, so that a newer type of entry cannot expose something hidden. The layout names
// variables, so it stays only if all of them do.
func DeriveSchema(s *model.Schema, keep func(sort model.EntrySort, entry string) bool) (*model.Schema, error) {
	var derived, layout []byte
	dropped, variableDropped := false, false
	for rest := []byte(s.Raw); len(rest) > 0; {
		number, kind, n := protowire.ConsumeTag(rest)
		if n < 0 {
			return nil, damaged("a schema")
		}
		length := protowire.ConsumeFieldValue(number, kind, rest[n:])
		if length < 0 {
			return nil, damaged("a schema")
		}
		field := rest[:n+length]
		rest = rest[n+length:]
		if number == layoutField && kind == protowire.BytesType {
			layout = field
			continue
		}
		if sort, entry := entrySort(number, kind); entry {
			if name, ok := entryName(field[n:], kind); !ok && sort != model.EntryUnknown || !keep(sort, name) {
				dropped = true
				variableDropped = variableDropped || sort == model.EntryVariable
				continue
			}
		}
		derived = append(derived, field...)
	}
	if !dropped {
		return s, nil
	}
	if !variableDropped {
		derived = append(derived, layout...)
	}
	return ToSchema(derived)
}

const layoutField = 7 // of modelv1.Schema

// entrySort returns the sort of a schema field, and whether it is, or might be, an entry.
func entrySort(number protowire.Number, kind protowire.Type) (sort model.EntrySort, entry bool) {
	switch {
	case number < 3:
		return model.EntryUnknown, false // the kind and its description
	case number <= 6 && kind == protowire.BytesType:
		return model.EntrySort(number - 2), true
	default:
		return model.EntryUnknown, true
	}
}

// entryName returns the name, field 1, of a length-delimited entry. If there are several, the last
// wins, as in every protobuf parser. Otherwise a hidden entry could pass under another name.
func entryName(field []byte, kind protowire.Type) (name string, ok bool) {
	if kind != protowire.BytesType {
		return "", false
	}
	entry, n := protowire.ConsumeBytes(field)
	for n > 0 && len(entry) > 0 {
		number, kind, m := protowire.ConsumeTag(entry)
		if m < 0 {
			return "", false
		}
		k := protowire.ConsumeFieldValue(number, kind, entry[m:])
		if k < 0 {
			return "", false
		}
		if number == 1 && kind == protowire.BytesType {
			name, _ = protowire.ConsumeString(entry[m:])
			ok = true
		}
		entry = entry[m+k:]
	}
	return name, ok
}
