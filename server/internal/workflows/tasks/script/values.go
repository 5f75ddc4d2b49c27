package script

import (
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"banyan/internal/text/validtext"
	"banyan/model"

	"go.starlark.net/lib/json"
	startime "go.starlark.net/lib/time"
	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// maxNesting bounds the depth of a value that is converted to JSON, which also stops a cyclic list.
const maxNesting = 100

// fromModel converts a value for a script. A table becomes a list of dicts.
func fromModel(v model.Value) starlark.Value {
	switch v.Type() {
	case model.TypeNone:
		return starlark.None
	case model.TypeBool:
		return starlark.Bool(v.Bool())
	case model.TypeInt64:
		return starlark.MakeInt64(v.Int64())
	case model.TypeFloat64:
		return starlark.Float(v.Float64())
	case model.TypeString:
		return starlark.String(v.Text())
	case model.TypeBytes:
		return starlark.Bytes(v.Bytes())
	case model.TypeTime:
		if v.Time() == 0 {
			return starlark.None
		}
		return startime.Time(time.Unix(0, int64(v.Time())).UTC())
	case model.TypeDuration:
		return startime.Duration(v.Duration())
	case model.TypeTable:
		return listOf(v.Table().Rows, func(row []model.Value) starlark.Value {
			cells := starlark.StringDict{}
			for i, column := range v.Table().Columns {
				cells[column.Name] = fromModel(row[i])
			}
			return dictOf(cells)
		})
	}
	return starlark.String(v.String())
}

func fieldsOf(r Record) starlark.StringDict {
	fields := make(starlark.StringDict, len(r))
	for name, v := range r {
		fields[name] = fromModel(v.Value)
	}
	return fields
}

func structOf(r Record) starlark.Value {
	return starlarkstruct.FromStringDict(starlarkstruct.Default, fieldsOf(r))
}

func dictOf(fields starlark.StringDict) starlark.Value {
	d := starlark.NewDict(len(fields))
	for _, name := range fields.Keys() {
		_ = d.SetKey(starlark.String(name), fields[name]) // strings are hashable
	}
	return d
}

func listOf[T any](items []T, convert func(T) starlark.Value) starlark.Value {
	list := make([]starlark.Value, len(items))
	for i, item := range items {
		list[i] = convert(item)
	}
	return starlark.NewList(list)
}

// fromText decodes JSON. Any other text stays a string, and no text is None.
func fromText(thread *starlark.Thread, text string) starlark.Value {
	if text == "" {
		return starlark.None
	}
	v, err := starlark.Call(thread, json.Module.Members["decode"], starlark.Tuple{starlark.String(withoutBOM(text))}, nil)
	if err != nil {
		return starlark.String(text)
	}
	return v
}

// toModel converts a script's value to the nearest type. Lists, dicts and structs become JSON text.
func toModel(thread *starlark.Thread, v starlark.Value) (model.Typed, error) {
	var out model.Value
	switch v := v.(type) {
	case starlark.NoneType:
	case starlark.Bool:
		out = model.Bool(bool(v))
	case starlark.Int:
		n, fits := v.Int64()
		if !fits {
			return model.Typed{}, errors.New("the number does not fit in 64 bits")
		}
		out = model.Int64(n)
	case starlark.Float:
		out = model.Float64(float64(v))
	case starlark.String:
		if !utf8.ValidString(string(v)) {
			return model.Typed{}, errors.New("the text is not valid UTF-8")
		}
		out = model.String(string(v))
	case starlark.Bytes:
		out = model.Bytes([]byte(v))
	case startime.Time:
		t, err := model.ParseTime(time.Time(v).UTC().Format(time.RFC3339Nano))
		if err != nil {
			return model.Typed{}, err
		}
		out = model.Instant(t)
	case startime.Duration:
		out = model.Duration(time.Duration(v))
	default:
		text, err := toJSON(thread, v)
		if err != nil {
			return model.Typed{}, err
		}
		out = model.String(text)
	}
	if out.Size() > model.MaxValueBytes {
		return model.Typed{}, fmt.Errorf("the value has %d bytes; the limit is %d", out.Size(), model.MaxValueBytes)
	}
	return model.Typed{Value: out}, nil
}

func toJSON(thread *starlark.Thread, v starlark.Value) (string, error) {
	v, err := withTextTimes(v, 0)
	if err == nil {
		v, err = starlark.Call(thread, json.Module.Members["encode"], starlark.Tuple{v}, nil)
	}
	if err != nil {
		return "", err
	}
	text, _ := starlark.AsString(v)
	return text, nil
}

// withTextTimes copies a value with its times and durations as text, as the API writes them.
// json.encode would make objects of their attributes, and alter text that is not UTF-8.
func withTextTimes(v starlark.Value, depth int) (starlark.Value, error) {
	if depth > maxNesting {
		return nil, fmt.Errorf("the value is nested more than %d levels deep", maxNesting)
	}
	switch v := v.(type) {
	case starlark.String:
		return v, validtext.Plain(string(v))
	case startime.Time:
		return starlark.String(time.Time(v).Format(time.RFC3339Nano)), nil
	case startime.Duration:
		return starlark.String(v.String()), nil
	case *starlarkstruct.Struct:
		fields := starlark.StringDict{}
		v.ToStringDict(fields)
		return withTextTimes(dictOf(fields), depth)
	case *starlark.Dict:
		copied := starlark.NewDict(v.Len())
		for _, item := range v.Items() {
			if _, err := withTextTimes(item[0], depth); err != nil {
				return nil, err
			}
			element, err := withTextTimes(item[1], depth+1)
			if err != nil {
				return nil, err
			}
			_ = copied.SetKey(item[0], element) // it was a key before
		}
		return copied, nil
	case *starlark.List, starlark.Tuple:
		var copied starlark.Tuple
		for element := range starlark.Elements(v.(starlark.Iterable)) {
			element, err := withTextTimes(element, depth+1)
			if err != nil {
				return nil, err
			}
			copied = append(copied, element)
		}
		return copied, nil
	}
	return v, nil
}
