package ingest

import (
	"encoding/base64"
	"encoding/hex"
	"math"
	"strconv"
	"strings"

	"banyan/model"
)

// jsonLogs decodes an ExportLogsServiceRequest from OTLP's "JSON Protobuf Encoding": IDs are
// hexadecimal, 64-bit numbers are strings or numbers, and unknown fields are skipped. It also
// accepts the base64 IDs and snake_case names that generic protobuf encoders write.
type jsonLogs struct {
	scanner
	name        string // of the current member, in camel case
	batch       *batch
	valueBudget valueBudget
	record      logRecord
	resource    []member
	origin      origin
	scoped      origin
}

func decodeOTLPJSON(text string, into *batch) error {
	d := jsonLogs{scanner: scanner{in: text}, batch: into}
	for d.enter('{'); d.member(); {
		if d.name != "resourceLogs" {
			d.skip()
			continue
		}
		for d.enter('['); d.more(']'); {
			d.resourceLogs()
		}
	}
	d.end()
	return d.err
}

// member advances to an object's next member that is not null.
func (d *jsonLogs) member() bool {
	for d.more('}') {
		d.name = camelCase(d.key())
		if d.err == nil && !d.null() {
			return d.err == nil
		}
	}
	return false
}

// longestName is the length of the longest known protobuf field name.
const longestName = len("observed_time_unix_nano")

// camelCase converts a protobuf field name to its JSON form. A name that is too long to be known is
// left alone, since converting it would be slow.
func camelCase(name string) string {
	for len(name) <= longestName {
		before, after, found := strings.Cut(name, "_")
		if !found || after == "" {
			return name
		}
		name = before + strings.ToUpper(after[:1]) + after[1:]
	}
	return name
}

// readInOrder reads an object in which the member named first applies to everything in the member
// named then. If they appear in the opposite order, reading the latter is deferred.
func (d *jsonLogs) readInOrder(first string, readFirst func(), then string, readThen func()) {
	known := false
	var waiting []int
	for d.enter('{'); d.member(); {
		switch {
		case d.name == first:
			known = true
			readFirst()
		case d.name == then && known:
			readThen()
		case d.name == then:
			waiting = append(waiting, d.at)
			d.skip()
		default:
			d.skip()
		}
	}
	end := d.at
	for _, at := range waiting {
		if d.err == nil {
			d.at = at
			readThen()
		}
	}
	if d.err == nil {
		d.at = end
	}
}

func (d *jsonLogs) resourceLogs() {
	d.origin.setResource(nil, nil)
	d.readInOrder("resource", func() {
		d.valueBudget.reset()
		d.resource = d.resource[:0]
		for d.enter('{'); d.member(); {
			if d.name == "attributes" {
				d.resource = d.pairs(d.resource, 0)
			} else {
				d.skip()
			}
		}
		d.origin.setResource(d.resource, d.valueBudget.err)
	}, "scopeLogs", func() {
		for d.enter('['); d.more(']'); {
			d.scopeLogs()
		}
	})
}

func (d *jsonLogs) scopeLogs() {
	from := &d.origin
	d.readInOrder("scope", func() {
		for d.enter('{'); d.member(); {
			if d.name == "name" && !d.batch.full() {
				from = d.origin.withScope(d.text(), &d.scoped)
			} else {
				d.skip()
			}
		}
	}, "logRecords", func() {
		for d.enter('['); d.more(']'); {
			d.addRecord(from)
		}
	})
}

// addRecord reads a record into the batch. A record that is valid JSON but not a LogRecord is
// rejected without failing the request.
func (d *jsonLogs) addRecord(from *origin) {
	before := d.scanner
	d.logRecord()
	problem := d.valueBudget.err
	if d.err != nil && d.batch.rejected < maxRecords { // each error takes time and memory
		problem = d.err
		d.scanner = before
		d.skip()
	}
	if d.err == nil {
		d.batch.add(&d.record, from, d.at-before.at, problem)
	}
}

func (d *jsonLogs) logRecord() {
	d.valueBudget.reset()
	r := &d.record
	r.reset()
	for d.enter('{'); d.member(); {
		switch d.name {
		case "timeUnixNano":
			r.time = d.unsigned()
		case "observedTimeUnixNano":
			r.observed = d.unsigned()
		case "severityNumber":
			if d.peek() == '"' { // the enum's name
				r.severityText = strings.TrimPrefix(d.text(), "SEVERITY_NUMBER_")
			} else {
				r.severity = int(int32(d.signed()))
			}
		case "severityText":
			r.severityText = d.text()
		case "body":
			r.body = d.value(0)
		case "attributes":
			r.attributes = d.pairs(r.attributes, 0)
		case "traceId":
			r.traceID = normalizeID(d.text())
		case "spanId":
			r.spanID = normalizeID(d.text())
		case "eventName":
			r.name = d.text()
		default:
			d.skip()
		}
	}
}

// normalizeID returns an ID in hexadecimal, given in hexadecimal or base64.
func normalizeID(text string) string {
	if strings.Trim(text, "0") == "" {
		return ""
	}
	if _, err := hex.DecodeString(text); err == nil {
		return strings.ToLower(text)
	}
	if raw, err := decodeBase64(text); err == nil && (len(raw) == 16 || len(raw) == 8) {
		return hexID(string(raw))
	}
	return text
}

// decodeBase64 reads both alphabets, with padding or without.
func decodeBase64(text string) ([]byte, error) {
	text = strings.NewReplacer("-", "+", "_", "/").Replace(strings.TrimRight(text, "="))
	return base64.RawStdEncoding.DecodeString(text)
}

// literal reads a number, quoted or not.
func (d *jsonLogs) literal() string {
	if d.peek() == '"' {
		return d.text()
	}
	raw, _ := d.number()
	return raw
}

func (d *jsonLogs) unsigned() uint64 {
	raw := d.literal()
	if v, err := strconv.ParseUint(raw, 10, 64); err == nil {
		return v
	}
	v, err := strconv.ParseFloat(raw, 64) // such as 1.7e18
	inRange := v >= 0 && v < 1<<64
	if err == nil && inRange && v == math.Trunc(v) {
		return uint64(v)
	}
	d.fail("%.40q is not a whole number of 64 bits without a sign", raw)
	return 0
}

func (d *jsonLogs) signed() int64 {
	raw := d.literal()
	if v, err := strconv.ParseInt(raw, 10, 64); err == nil {
		return v
	}
	v, err := strconv.ParseFloat(raw, 64)
	inRange := v >= -1<<63 && v < 1<<63
	if err == nil && inRange && v == math.Trunc(v) {
		return int64(v)
	}
	d.fail("%.40q is not a whole number of 64 bits", raw)
	return 0
}

// pairs appends a list of KeyValue.
func (d *jsonLogs) pairs(to []member, depth int) []member {
	for d.enter('['); d.more(']'); {
		var read member
		allowed := d.valueBudget.allows(depth)
		for d.enter('{'); d.member(); {
			switch d.name {
			case "key":
				read.name = d.text()
			case "value":
				read.value = d.value(depth)
			default:
				d.skip()
			}
		}
		if allowed {
			to = append(to, read)
		}
	}
	return to
}

// value reads an AnyValue.
func (d *jsonLogs) value(depth int) (v value) {
	if !d.valueBudget.allows(depth) {
		d.skip()
		return v
	}
	for d.enter('{'); d.member(); {
		switch d.name {
		case "stringValue":
			v = textValue(d.text())
		case "boolValue":
			v = value{kind: model.TypeBool}
			if d.bool() {
				v.bits = 1
			}
		case "intValue":
			v = value{kind: model.TypeInt64, bits: uint64(d.signed())}
		case "doubleValue":
			v = value{kind: model.TypeFloat64, bits: math.Float64bits(d.float())}
		case "bytesValue":
			raw, err := decodeBase64(d.text())
			if err != nil {
				d.fail("a bytesValue is not base64")
			}
			v = value{kind: model.TypeBytes, text: string(raw)}
		case "arrayValue":
			v = value{inner: d.inner(true, depth+1)}
		case "kvlistValue":
			v = value{inner: d.inner(false, depth+1)}
		default:
			d.skip()
		}
	}
	return v
}

func (d *jsonLogs) float() float64 {
	raw := d.literal()
	v, err := strconv.ParseFloat(raw, 64)
	if err != nil {
		d.fail("%.40q is not a number", raw)
	}
	return v
}

// inner reads an ArrayValue or a KeyValueList.
func (d *jsonLogs) inner(list bool, depth int) *inner {
	in := &inner{list: list}
	for d.enter('{'); d.member(); {
		switch {
		case d.name != "values":
			d.skip()
		case !list:
			in.members = d.pairs(in.members, depth)
		default:
			for d.enter('['); d.more(']'); {
				if v := d.value(depth); d.valueBudget.err == nil {
					in.members = append(in.members, member{value: v})
				}
			}
		}
	}
	return in
}
