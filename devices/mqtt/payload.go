package mqtt

import (
	"bytes"
	"compress/flate"
	"compress/gzip"
	"compress/zlib"
	"errors"
	"io"
	"math"

	"banyan/model"

	"google.golang.org/protobuf/encoding/protowire"
)

// This file reads and writes the Sparkplug B payload (specification 3.0.0, chapter 6.4). It does so by
// hand, because generated code takes two to four times the CPU time, and allocates all of a message
// before any limit can be checked.

// payload is a message of an edge node.
type payload struct {
	timestamp uint64 // milliseconds since 1970-01-01 UTC; 0 if absent
	seq       uint64
	hasSeq    bool
	metrics   []metric
	uuid      string
	body      []byte
}

// metric is one value in a payload.
type metric struct {
	name       string
	alias      uint64
	hasAlias   bool
	timestamp  uint64
	datatype   uint32
	historical bool
	null       bool
	kind       valueKind
	bits       uint64 // int, long, float, double, bool
	text       string // string, bytes; an encoded data set or template

	hasProperties, hasQuality bool
	quality                   model.Quality
	unit                      string
	limits                    limits
}

type valueKind uint8

const (
	kindNone valueKind = iota
	kindInt
	kindLong
	kindFloat
	kindDouble
	kindBool
	kindString
	kindBytes
	kindDataSet
	kindTemplate
	kindOther // extension values
)

// Protobuf field numbers.
const (
	payloadTimestamp = 1
	payloadMetrics   = 2
	payloadSeq       = 3
	payloadUUID      = 4
	payloadBody      = 5

	metricName       = 1
	metricAlias      = 2
	metricTimestamp  = 3
	metricDatatype   = 4
	metricHistorical = 5
	metricNull       = 7
	metricProperties = 9
	metricFirstValue = 10 // int, long, float, double, bool, string, bytes, data set, template, extension
	metricLastValue  = 19
)

// maxMetrics bounds the metrics of one payload or template.
const maxMetrics = 200_000

var errPayload = errors.New("this is not a Sparkplug B payload")

// field is one field of a message: a number or bytes.
type field struct {
	number protowire.Number
	typ    protowire.Type
	value  uint64
	bytes  []byte
}

// fields calls each for every field of a protobuf message. It rejects truncated or malformed input.
func fields(raw []byte, each func(f field) error) error {
	for len(raw) > 0 {
		number, typ, n := protowire.ConsumeTag(raw)
		if n < 0 {
			return errPayload
		}
		raw = raw[n:]
		f := field{number: number, typ: typ}
		switch typ {
		case protowire.VarintType:
			f.value, n = protowire.ConsumeVarint(raw)
		case protowire.Fixed32Type:
			var v uint32
			v, n = protowire.ConsumeFixed32(raw)
			f.value = uint64(v)
		case protowire.Fixed64Type:
			f.value, n = protowire.ConsumeFixed64(raw)
		case protowire.BytesType:
			f.bytes, n = protowire.ConsumeBytes(raw)
		default:
			n = protowire.ConsumeFieldValue(number, typ, raw)
		}
		if n < 0 {
			return errPayload
		}
		raw = raw[n:]
		if err := each(f); err != nil {
			return err
		}
	}
	return nil
}

// decodePayload reads a payload. It unwraps one that is compressed in the way of Eclipse Tahu.
func decodePayload(raw []byte) (payload, error) {
	p, err := decodePlain(raw)
	if err != nil || p.uuid != "SPBV1.0_COMPRESSED" {
		return p, err
	}
	var from io.Reader
	if from, err = gzip.NewReader(bytes.NewReader(p.body)); err != nil {
		if from, err = zlib.NewReader(bytes.NewReader(p.body)); err != nil {
			from = flate.NewReader(bytes.NewReader(p.body))
		}
	}
	if raw, err = io.ReadAll(io.LimitReader(from, maxSparkplugPayload+1)); err != nil || len(raw) > maxSparkplugPayload {
		return payload{}, errPayload
	}
	return decodePlain(raw)
}

// bdSeq is the number that pairs a birth with its death; nil where there is none.
func (p *payload) bdSeq() *uint64 {
	for _, m := range p.metrics {
		if m.name == metricBirth {
			return &m.bits
		}
	}
	return nil
}

func appendMetric(to []metric, raw []byte) ([]metric, error) {
	m, err := decodeMetric(raw)
	if err != nil || len(to) >= maxMetrics {
		return nil, errPayload
	}
	return append(to, m), nil
}

func decodePlain(raw []byte) (payload, error) {
	var p payload
	err := fields(raw, func(f field) (err error) {
		switch {
		case f.number == payloadTimestamp && f.typ == protowire.VarintType:
			p.timestamp = f.value
		case f.number == payloadSeq && f.typ == protowire.VarintType:
			p.seq, p.hasSeq = f.value, true
		case f.number == payloadMetrics && f.typ == protowire.BytesType:
			p.metrics, err = appendMetric(p.metrics, f.bytes)
		case f.number == payloadUUID:
			p.uuid = string(f.bytes)
		case f.number == payloadBody:
			p.body = f.bytes
		}
		return err
	})
	return p, err
}

func decodeMetric(raw []byte) (metric, error) {
	var m metric
	err := fields(raw, func(f field) error {
		if f.number >= metricFirstValue && f.number <= metricLastValue {
			return m.readValue(f)
		}
		if f.number == metricName && f.typ == protowire.BytesType {
			m.name = string(f.bytes)
		}
		if f.number == metricProperties {
			return m.readProperties(f.bytes)
		}
		if f.typ != protowire.VarintType {
			return nil
		}
		switch f.number {
		case metricAlias:
			m.alias, m.hasAlias = f.value, true
		case metricTimestamp:
			m.timestamp = f.value
		case metricDatatype:
			m.datatype = uint32(f.value)
		case metricHistorical:
			m.historical = f.value != 0
		case metricNull:
			m.null = f.value != 0
		}
		return nil
	})
	return m, err
}

// readValue reads the value, which is in one of several fields.
func (m *metric) readValue(f field) error {
	forms := [...]struct {
		kind valueKind
		typ  protowire.Type
	}{
		{kindInt, protowire.VarintType}, {kindLong, protowire.VarintType}, {kindFloat, protowire.Fixed32Type}, {kindDouble, protowire.Fixed64Type},
		{kindBool, protowire.VarintType}, {kindString, protowire.BytesType}, {kindBytes, protowire.BytesType},
		{kindDataSet, protowire.BytesType}, {kindTemplate, protowire.BytesType},
	}
	at := int(f.number) - metricFirstValue
	if at >= len(forms) {
		m.kind = kindOther
		return nil
	}
	if forms[at].typ != f.typ {
		return errPayload
	}
	m.kind = forms[at].kind
	m.bits = f.value
	m.text = string(f.bytes)
	return nil
}

// encode writes a payload; for commands, announcements and tests.
func (p *payload) encode() []byte {
	var to []byte
	to = protowire.AppendVarint(protowire.AppendTag(to, payloadTimestamp, protowire.VarintType), p.timestamp)
	for i := range p.metrics {
		to = protowire.AppendBytes(protowire.AppendTag(to, payloadMetrics, protowire.BytesType), p.metrics[i].encode())
	}
	if p.hasSeq {
		to = protowire.AppendVarint(protowire.AppendTag(to, payloadSeq, protowire.VarintType), p.seq)
	}
	return to
}

func (m *metric) encode() []byte {
	var to []byte
	number := func(n protowire.Number, v uint64) {
		to = protowire.AppendVarint(protowire.AppendTag(to, n, protowire.VarintType), v)
	}
	if m.name != "" {
		to = protowire.AppendString(protowire.AppendTag(to, metricName, protowire.BytesType), m.name)
	}
	if m.hasAlias {
		number(metricAlias, m.alias)
	}
	if m.timestamp != 0 {
		number(metricTimestamp, m.timestamp)
	}
	number(metricDatatype, uint64(m.datatype))
	if m.null {
		number(metricNull, 1)
	}
	switch m.kind {
	case kindInt, kindLong, kindBool:
		at := map[valueKind]protowire.Number{kindInt: 10, kindLong: 11, kindBool: 14}[m.kind]
		number(at, m.bits)
	case kindFloat:
		to = protowire.AppendFixed32(protowire.AppendTag(to, 12, protowire.Fixed32Type), uint32(m.bits))
	case kindDouble:
		to = protowire.AppendFixed64(protowire.AppendTag(to, 13, protowire.Fixed64Type), m.bits)
	case kindString, kindBytes, kindDataSet, kindTemplate:
		at := metricFirstValue + protowire.Number(m.kind-kindInt)
		to = protowire.AppendString(protowire.AppendTag(to, at, protowire.BytesType), m.text)
	}
	return to
}

// number is a metric's value as a float64, where it is a number.
func (m *metric) number() float64 {
	switch m.kind {
	case kindFloat:
		return float64(math.Float32frombits(uint32(m.bits)))
	case kindDouble:
		return math.Float64frombits(m.bits)
	case kindInt:
		return float64(int32(m.bits))
	}
	return float64(int64(m.bits))
}
