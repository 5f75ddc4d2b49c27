package api

import (
	"encoding/json"
	"math"

	"banyan/internal/text/validtext"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// toReading converts a reading for the API, with the fields and words of its JSON form.
func toReading(r model.Reading) *apiv1.Reading {
	out := &apiv1.Reading{
		Path: r.Path.String(), Name: r.Name, Type: r.Sample.Value.Type().String(), Value: toValue(r.Sample.Value), Unit: r.Unit,
		Quality: r.Sample.Quality.Level.String(), Reason: r.Sample.Quality.Reason.String(), Since: r.Since.String(),
		Time: r.Sample.Source.String(), Published: r.Sample.Owner.String(), Received: r.Received.String(), Via: r.Via,
	}
	if r.Setting {
		out.Revision = r.Revision.String()
	}
	return out
}

// toValue converts a value to its JSON form, as a protobuf Value.
func toValue(v model.Value) *structpb.Value {
	switch v.Type() {
	case model.TypeNone:
		return structpb.NewNullValue()
	case model.TypeBool:
		return structpb.NewBoolValue(v.Bool())
	case model.TypeFloat64:
		if f := v.Float64(); !math.IsNaN(f) && !math.IsInf(f, 0) {
			return structpb.NewNumberValue(f)
		}
	case model.TypeString:
		return structpb.NewStringValue(v.Text())
	}
	return jsonValue(v.JSON())
}

func jsonValue(raw []byte) *structpb.Value {
	var decoded any
	if json.Unmarshal(raw, &decoded) != nil {
		return structpb.NewNullValue() // cannot happen: the model writes valid JSON
	}
	value, err := structpb.NewValue(decoded)
	if err != nil {
		return structpb.NewNullValue()
	}
	return value
}

// fromValue parses a value of a given type from JSON, or from text as on the command line. Neither,
// or null, is no value.
func fromValue(t model.Type, value *structpb.Value, typed string, isTyped bool) (model.Value, error) {
	switch {
	case isTyped && value != nil:
		return model.Value{}, model.Errorf(model.KindInvalid, "a value is given as a value or as text, not as both")
	case isTyped:
		return validtext.Parse(t, typed)
	case value == nil:
		return model.Value{}, nil
	}
	if _, null := value.GetKind().(*structpb.Value_NullValue); null || value.GetKind() == nil {
		return model.Value{}, nil
	}
	if n, number := value.GetKind().(*structpb.Value_NumberValue); number && t == model.TypeInt64 && math.Abs(n.NumberValue) >= 1<<53 {
		return model.Value{}, &model.Error{
			Kind: model.KindInvalid, Detail: "a JSON number of this size may have lost digits on its way", Remedy: "write the int64 as a string",
		}
	}
	raw, err := json.Marshal(value.AsInterface())
	if err != nil {
		return model.Value{}, model.Errorf(model.KindInvalid, "the value is not JSON: %w", err)
	}
	return model.DecodeJSON(t, raw)
}
