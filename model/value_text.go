package model

import (
	"encoding/base64"
	"strconv"
	"strings"
)

// String formats the value for display: like JSON, but without quotes around text.
func (v Value) String() string {
	switch v.kind {
	case TypeNone:
		return "-"
	case TypeInt64:
		return strconv.FormatInt(int64(v.bits), 10)
	case TypeString, TypeRef:
		return v.text
	case TypeBytes:
		return base64.StdEncoding.EncodeToString([]byte(v.text))
	case TypeTime:
		return v.Time().String()
	case TypeDuration:
		return v.Duration().String()
	case TypeFloat64:
		return strings.Trim(string(v.JSON()), `"`) // NaN and the infinities
	}
	return string(v.JSON())
}

// ParseText reads a value as a user types it for a setting of type t: 2s, true, 12, some text. A
// table is typed as CSV or as JSON.
func ParseText(t Type, text string) (Value, error) {
	switch t {
	case TypeString, TypeBytes, TypeTime, TypeDuration, TypeRef, TypeInt64:
		return decodeString(t, text)
	case TypeBool:
		if value, ok := ParseBool(text); ok {
			return Bool(value), nil
		}
	case TypeTable:
		if !strings.HasPrefix(strings.TrimSpace(text), "{") {
			return parseTable(text)
		}
	case TypeFloat64:
		if text == "NaN" || text == "Infinity" || text == "-Infinity" {
			text = `"` + text + `"`
		}
	}

	v, err := DecodeJSON(t, []byte(text))
	switch {
	case err != nil && t == TypeBool:
		err = invalidf("%s is not true or false", quoted(text))
	case err != nil && t == TypeFloat64:
		err = invalidf("%s is not a number like 21.5", quoted(text))
	}
	return v, err
}
