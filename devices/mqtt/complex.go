package mqtt

import (
	"encoding/binary"
	"slices"
	"strings"

	"banyan/model"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file decodes the templates, data sets, arrays and properties of Sparkplug B (specification
// 3.0.0, 6.4.8 to 6.4.17).

// template is a definition or an instance of a user-defined type.
type template struct {
	version, reference string
	definition         bool
	metrics            []metric
}

// Protobuf field numbers.
const (
	templateVersion    = 1
	templateMetrics    = 2
	templateReference  = 4
	templateDefinition = 5

	dataSetColumns = 2
	dataSetTypes   = 3
	dataSetRows    = 4

	propertyKeys       = 1
	propertyValues     = 2
	propertyFirstValue = 3
)

// template decodes a metric's template; it is empty where the metric has none.
func (m *metric) template() (template, error) {
	var t template
	if m.kind != kindTemplate {
		return t, nil
	}
	err := fields([]byte(m.text), func(f field) (err error) {
		switch f.number {
		case templateVersion:
			t.version = string(f.bytes)
		case templateReference:
			t.reference = string(f.bytes)
		case templateDefinition:
			t.definition = f.value != 0
		case templateMetrics:
			t.metrics, err = appendMetric(t.metrics, f.bytes)
		}
		return err
	})
	if err != nil {
		return template{}, err
	}
	return t, nil
}

// encode writes an instance.
func (t *template) encode() []byte {
	var to []byte
	if t.version != "" {
		to = protowire.AppendString(protowire.AppendTag(to, templateVersion, protowire.BytesType), t.version)
	}
	for i := range t.metrics {
		to = protowire.AppendBytes(protowire.AppendTag(to, templateMetrics, protowire.BytesType), t.metrics[i].encode())
	}
	to = protowire.AppendString(protowire.AppendTag(to, templateReference, protowire.BytesType), t.reference)
	return protowire.AppendVarint(protowire.AppendTag(to, templateDefinition, protowire.VarintType), 0)
}

// decodeScalar reads a message that has a metric's six scalar value fields, numbered from first.
func decodeScalar(raw []byte, first protowire.Number) (metric, error) {
	var m metric
	err := fields(raw, func(f field) error {
		if f.number < first || f.number > first+protowire.Number(kindString-kindInt) {
			return nil
		}
		f.number += metricFirstValue - first
		return m.readValue(f)
	})
	return m, err
}

const maxUnitBytes = 32

// maxProperties bounds the properties of one metric. Each takes two bytes on the wire, and 24 when it is read.
const maxProperties = 1000

// readProperties reads a metric's quality, engineering unit and limits from its property set.
func (m *metric) readProperties(raw []byte) error {
	var keys, values [][]byte
	err := fields(raw, func(f field) error {
		switch f.number {
		case propertyKeys:
			keys = append(keys, f.bytes)
		case propertyValues:
			values = append(values, f.bytes)
		}
		if max(len(keys), len(values)) > maxProperties {
			return errPayload
		}
		return nil
	})
	m.hasProperties = true
	for i, key := range keys[:min(len(keys), len(values))] {
		switch value, err := decodeScalar(values[i], propertyFirstValue); {
		case err != nil:
			return err
		case value.kind == kindNone:
		case strings.EqualFold(string(key), "Quality"):
			m.quality, m.hasQuality = qualityOf(&value), true
		case strings.EqualFold(string(key), "engUnit") && len(value.text) <= maxUnitBytes:
			m.unit = strings.ToValidUTF8(value.text, "")
		case strings.EqualFold(string(key), "engLow"):
			m.limits.low = value.asLimit()
		case strings.EqualFold(string(key), "engHigh"):
			m.limits.high = value.asLimit()
		}
	}
	return err
}

// asLimit returns the number in a property, or nil.
func (m *metric) asLimit() *float64 {
	if m.kind > kindDouble {
		return nil
	}
	number := m.number()
	return &number
}

// dataSet converts a data set to a table. A cell that is empty or does not fit its column has no value.
func dataSet(raw []byte) (model.Value, bool) {
	var names []string
	var types []uint32
	var rows [][]byte
	err := fields(raw, func(f field) error {
		switch {
		case len(rows) > model.MaxTableRows || max(len(names), len(types)) > model.MaxTableColumns:
			return errPayload
		case f.number == dataSetColumns:
			names = append(names, string(f.bytes))
		case f.number == dataSetRows:
			rows = append(rows, f.bytes)
		case f.number == dataSetTypes && f.typ == protowire.VarintType:
			types = append(types, uint32(f.value))
		case f.number == dataSetTypes: // packed; every type fits one byte
			for _, datatype := range f.bytes {
				types = append(types, uint32(datatype))
			}
		}
		return nil
	})
	if err != nil || len(names) != len(types) || 8*len(names)*len(rows) > model.MaxValueBytes {
		return model.Value{}, false
	}
	table := &model.Table{}
	for i, name := range names {
		column := model.Column{Name: plainName(name), Type: valueType(types[i])}
		if !legible(name) || slices.ContainsFunc(table.Columns, func(other model.Column) bool { return other.Name == column.Name }) {
			column.Name = hashedName(name, i)
		}
		table.Columns = append(table.Columns, column)
	}
	for _, raw := range rows {
		row, err := dataSetRow(raw, types)
		if err != nil {
			return model.Value{}, false
		}
		table.Rows = append(table.Rows, row)
	}
	return model.TableValue(table), table.Validate() == nil
}

func dataSetRow(raw []byte, types []uint32) (row []model.Value, err error) {
	err = fields(raw, func(f field) error {
		cell, err := decodeScalar(f.bytes, 1)
		if f.number != 1 || err != nil {
			return err
		}
		if len(row) == len(types) {
			return errPayload
		}
		value, ok := valueAs(types[len(row)], &cell)
		if !ok {
			value = model.Value{}
		}
		row = append(row, value)
		return nil
	})
	return row, err
}

// array converts a packed array to a table with the single column "value". element is the data type
// of its elements.
func array(element uint32, packed string) (model.Value, bool) {
	table := &model.Table{Columns: []model.Column{{Name: "value", Type: valueType(element)}}}
	count, at := unpack(element, packed)
	if count < 0 || count > model.MaxTableRows {
		return model.Value{}, false
	}
	for i := range count {
		m := at(i)
		value, ok := valueAs(element, &m)
		if !ok {
			value = model.Value{}
		}
		table.Rows = append(table.Rows, []model.Value{value})
	}
	return model.TableValue(table), table.Validate() == nil
}

// unpack returns the number of elements in a packed array, or -1 if it is malformed, and a function
// that returns an element. Numbers are little-endian and strings end with NUL. Booleans are a count
// followed by bits, highest bit first.
func unpack(element uint32, packed string) (count int, at func(i int) metric) {
	kind, width := kindLong, 8
	switch {
	case packed == "":
		return 0, nil
	case element == typeString:
		texts := strings.SplitN(strings.TrimSuffix(packed, "\x00"), "\x00", model.MaxTableRows+1)
		return len(texts), func(i int) metric { return metric{kind: kindString, text: texts[i]} }
	case element == typeBoolean:
		if len(packed) < 4 {
			return -1, nil
		}
		if count = int(int32(binary.LittleEndian.Uint32([]byte(packed[:4])))); count > 8*(len(packed)-4) {
			return -1, nil
		}
		return count, func(i int) metric { return metric{kind: kindBool, bits: uint64(packed[4+i/8] >> (7 - i%8) & 1)} }
	case element == typeFloat:
		kind, width = kindFloat, 4
	case element == typeDouble:
		kind = kindDouble
	case element <= typeUInt64:
		width = 1 << ((element - typeInt8) % 4)
	}
	if len(packed)%width != 0 {
		return -1, nil
	}
	return len(packed) / width, func(i int) metric {
		var bytes [8]byte
		copy(bytes[:], packed[i*width:(i+1)*width])
		return metric{kind: kind, bits: binary.LittleEndian.Uint64(bytes[:])}
	}
}
