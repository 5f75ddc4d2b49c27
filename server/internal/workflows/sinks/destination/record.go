package destination

import (
	"strconv"

	"banyan/model"
)

// Type is the type of a column.
type Type uint8

// The types of columns, with the type of their values.
const (
	Text    Type = iota // string
	JSON                // string that holds a JSON text
	Time                // time
	Integer             // int64
	Float               // float64
	Bytes               // bytes
)

// Column is a member of a JSON object, or a column of a table or a file.
type Column struct {
	Name string
	Type Type
}

// Layout lists the columns of one type of record. The first is the record's ID, as text.
type Layout []Column

// Record is one event, alert transition or sample.
type Record struct {
	// Key groups the records whose order must hold where a destination is partitioned.
	Key string
	// Values has one for each column. The zero value is null.
	Values []model.Value

	encoded []byte // see Resent
}

// Resent rebuilds a refused record from its JSON. Parquet files refuse none, and cannot take one.
func Resent(id, key string, encoded []byte) Record {
	return Record{Key: key, Values: []model.Value{model.String(id)}, encoded: encoded}
}

// ID is the same whenever the record is sent.
func (r *Record) ID() string { return r.Values[0].Text() }

// AppendJSON appends a record as an object, without the members that are null.
func (l Layout) AppendJSON(to []byte, r *Record) []byte {
	if r.encoded != nil {
		return append(to, r.encoded...)
	}

	separator := byte('{')
	for i, v := range r.Values {
		if v.IsNone() {
			continue
		}
		to = append(append(append(to, separator, '"'), l[i].Name...), '"', ':')
		switch separator = ','; l[i].Type {
		case JSON:
			to = append(to, v.Text()...)
		case Integer:
			to = strconv.AppendInt(to, v.Int64(), 10)
		default:
			to = v.AppendJSON(to)
		}
	}
	return append(to, '}')
}
