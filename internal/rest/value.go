package rest

import (
	"encoding/json"

	"banyan/internal/text/validtext"
	"banyan/model"

	"github.com/danielgtaylor/huma/v2"
	"google.golang.org/protobuf/types/known/structpb"
)

// Value is a value in the JSON encoding of its type.
type Value struct{ raw *structpb.Value }

// MarshalJSON implements json.Marshaler.
func (v Value) MarshalJSON() ([]byte, error) {
	if v.raw == nil {
		return []byte("null"), nil
	}
	return json.Marshal(v.raw.AsInterface())
}

// UnmarshalJSON accepts any JSON. It is checked against the type later, once that is known.
func (v *Value) UnmarshalJSON(raw []byte) error {
	if err := validtext.JSON(string(raw)); err != nil {
		return err
	}

	var decoded any
	if err := json.Unmarshal(raw, &decoded); err != nil {
		return err
	}
	value, err := structpb.NewValue(decoded)
	v.raw = value
	return err
}

const valueDescription = `A value in the JSON form of its type, which is given next to it as "type" or in the description of the context:

| type | JSON | example |
| --- | --- | --- |
| bool | true or false | true |
| int64 | a string, since a JSON number loses digits above 2^53; a number below that is read, too | "9007199254740993" |
| float64 | a number, or "NaN", "Infinity", "-Infinity" | 12.5 |
| string | a string | "text" |
| bytes | base64 with padding, in a string | "aGVsbG8=" |
| time | RFC 3339 in UTC, in a string; "" is no time | "2026-01-02T03:04:05.678Z" |
| duration | as Go writes it, in a string | "1m30s" |
| ref | PATH or PATH:NAME in a string, or "outside" for what may not be seen from here | "/sites/berlin:state" |
| table | columns and rows; a cell has the form of its column's type, or is null | {"columns":[{"name":"n","type":"int64"}],"rows":[["1"],[null]]} |
| none | null: there is no value | null |`

// Schema registers the Value schema once, and returns a reference to it.
func (v Value) Schema(r huma.Registry) *huma.Schema {
	const name = "Value"
	ref := &huma.Schema{Ref: "#/components/schemas/" + name}
	if _, exists := r.Map()[name]; exists {
		return ref
	}
	columns := &huma.Schema{Type: huma.TypeArray, Description: "The columns, in order.", Items: &huma.Schema{
		Type: huma.TypeObject, Required: []string{"name", "type"}, AdditionalProperties: false,
		Properties: map[string]*huma.Schema{
			"name": {Type: huma.TypeString, Description: "The column's name."},
			"type": {Type: huma.TypeString, Description: "The type of the column's cells.", Enum: typeNames(model.TypeBool, model.TypeRef)},
		},
	}}
	rows := &huma.Schema{Type: huma.TypeArray, Description: "Each row has a cell for each column.", Items: &huma.Schema{
		Type: huma.TypeArray, Items: &huma.Schema{Description: "In the form of the column's type, or null."},
	}}
	r.Map()["Table"] = &huma.Schema{
		Type: huma.TypeObject, Description: "A value of the type table: typed columns, and rows of cells.", Required: []string{"columns", "rows"},
		Properties: map[string]*huma.Schema{"columns": columns, "rows": rows}, AdditionalProperties: false,
	}
	r.Map()[name] = &huma.Schema{
		Description: valueDescription,
		AnyOf: []*huma.Schema{
			{Type: huma.TypeBoolean}, {Type: huma.TypeNumber}, {Type: huma.TypeString}, {Ref: "#/components/schemas/Table"}, {Type: "null"},
		},
		Examples: []any{"9007199254740993", 12.5, "1m30s"},
	}
	for _, s := range []string{"Table", name} {
		r.Map()[s].PrecomputeMessages()
	}
	return ref
}

func typeNames(first, last model.Type) []any {
	var names []any
	for t := first; t <= last; t++ {
		names = append(names, t.String())
	}
	return names
}

// protoValues converts a request's values to protobuf.
func protoValues(byName map[string]Value) map[string]*structpb.Value {
	out := make(map[string]*structpb.Value, len(byName))
	for name, v := range byName {
		out[name] = v.toProto()
	}
	return out
}

// toProto converts the value to protobuf, where null is an explicit value.
func (v Value) toProto() *structpb.Value {
	if v.raw == nil {
		return structpb.NewNullValue()
	}
	return v.raw
}
