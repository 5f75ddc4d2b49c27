package ingest

import "banyan/model"

// Tags of the fields that are read, grouped by message. The numbers are from
// opentelemetry/proto/{collector/logs,logs,resource,common}/v1.
const (
	requestResourceLogs = 1<<3 | wireBytes

	resourceLogsResource  = 1<<3 | wireBytes
	resourceLogsScopeLogs = 2<<3 | wireBytes

	resourceAttributes = 1<<3 | wireBytes

	scopeLogsScope   = 1<<3 | wireBytes
	scopeLogsRecords = 2<<3 | wireBytes

	scopeName = 1<<3 | wireBytes

	recordTime           = 1<<3 | wireFixed64
	recordSeverityNumber = 2<<3 | wireVarint
	recordSeverityText   = 3<<3 | wireBytes
	recordBody           = 5<<3 | wireBytes
	recordAttributes     = 6<<3 | wireBytes
	recordTraceID        = 9<<3 | wireBytes
	recordSpanID         = 10<<3 | wireBytes
	recordObservedTime   = 11<<3 | wireFixed64
	recordEventName      = 12<<3 | wireBytes

	anyString = 1<<3 | wireBytes
	anyBool   = 2<<3 | wireVarint
	anyInt    = 3<<3 | wireVarint
	anyDouble = 4<<3 | wireFixed64
	anyArray  = 5<<3 | wireBytes
	anyList   = 6<<3 | wireBytes
	anyBytes  = 7<<3 | wireBytes

	listValues = 1<<3 | wireBytes // of arrays and of lists of keys and values

	pairKey   = 1<<3 | wireBytes
	pairValue = 2<<3 | wireBytes
)

// protobufLogs decodes an ExportLogsServiceRequest from protobuf. Fields may come in any order, so
// the resource and scope are read in a pass before the records.
type protobufLogs struct {
	batch       *batch
	valueBudget valueBudget
	record      logRecord
	resource    []member
	origin      origin
	scoped      origin
	broken      bool
}

var errProtobuf = model.Errorf(model.KindInvalid, "the body is not a protobuf ExportLogsServiceRequest")

func decodeProtobuf(text string, into *batch) error {
	d := protobufLogs{batch: into}
	m := message{rest: text}
	for m.next() {
		if m.tag == requestResourceLogs {
			d.resourceLogs(m.text)
		}
	}
	d.noteMalformed(&m)
	if d.broken {
		return errProtobuf
	}
	return nil
}

// noteMalformed marks the request as broken if m turned out to be malformed.
func (d *protobufLogs) noteMalformed(m *message) { d.broken = d.broken || m.broken }

func (d *protobufLogs) resourceLogs(text string) {
	d.valueBudget.reset()
	d.resource = d.resource[:0]
	m := message{rest: text}
	for m.next() {
		if m.tag == resourceLogsResource {
			resource := message{rest: m.text}
			for resource.next() {
				if resource.tag == resourceAttributes {
					d.resource = d.pair(d.resource, resource.text, 0)
				}
			}
			d.noteMalformed(&resource)
		}
	}
	d.noteMalformed(&m)
	d.origin.setResource(d.resource, d.valueBudget.err)
	m = message{rest: text}
	for m.next() {
		if m.tag == resourceLogsScopeLogs {
			d.scopeLogs(m.text)
		}
	}
}

func (d *protobufLogs) scopeLogs(text string) {
	name, records := "", 0
	m := message{rest: text}
	for m.next() {
		if m.tag == scopeLogsRecords {
			records++
		}
		if m.tag == scopeLogsScope {
			scope := message{rest: m.text}
			for scope.next() {
				if scope.tag == scopeName {
					name = scope.text
				}
			}
			d.noteMalformed(&scope)
		}
	}
	d.noteMalformed(&m)
	d.batch.expect(records)
	var from *origin
	m = message{rest: text}
	for m.next() {
		if m.tag == scopeLogsRecords {
			if from == nil && !d.batch.full() {
				from = d.origin.withScope(name, &d.scoped)
			}
			d.logRecord(m.text)
			d.batch.add(&d.record, from, len(m.text), d.valueBudget.err)
		}
	}
}

func (d *protobufLogs) logRecord(text string) {
	d.valueBudget.reset()
	r := &d.record
	r.reset()
	m := message{rest: text}
	for m.next() {
		switch m.tag {
		case recordTime:
			r.time = m.bits
		case recordObservedTime:
			r.observed = m.bits
		case recordSeverityNumber:
			r.severity = int(int32(m.bits))
		case recordSeverityText:
			r.severityText = m.text
		case recordBody:
			r.body = d.value(m.text, 0)
		case recordAttributes:
			r.attributes = d.pair(r.attributes, m.text, 0)
		case recordTraceID:
			r.traceID = hexID(m.text)
		case recordSpanID:
			r.spanID = hexID(m.text)
		case recordEventName:
			r.name = m.text
		}
	}
	d.noteMalformed(&m)
}

// pair appends a KeyValue.
func (d *protobufLogs) pair(to []member, text string, depth int) []member {
	var read member
	if !d.valueBudget.allows(depth) {
		return to
	}
	m := message{rest: text}
	for m.next() {
		switch m.tag {
		case pairKey:
			read.name = m.text
		case pairValue:
			read.value = d.value(m.text, depth)
		}
	}
	d.noteMalformed(&m)
	return append(to, read)
}

// value reads an AnyValue.
func (d *protobufLogs) value(text string, depth int) (v value) {
	if !d.valueBudget.allows(depth) {
		return v
	}
	m := message{rest: text}
	for m.next() {
		switch m.tag {
		case anyString:
			v = textValue(m.text)
		case anyBool:
			v = value{kind: model.TypeBool, bits: min(m.bits, 1)}
		case anyInt:
			v = value{kind: model.TypeInt64, bits: m.bits}
		case anyDouble:
			v = value{kind: model.TypeFloat64, bits: m.bits}
		case anyBytes:
			v = value{kind: model.TypeBytes, text: m.text}
		case anyArray, anyList:
			v = value{inner: d.inner(m.text, m.tag == anyArray, depth+1)}
		}
	}
	d.noteMalformed(&m)
	return v
}

// inner reads an ArrayValue or a KeyValueList.
func (d *protobufLogs) inner(text string, list bool, depth int) *inner {
	in := &inner{list: list}
	m := message{rest: text}
	for m.next() {
		switch {
		case m.tag != listValues:
		case list:
			if v := d.value(m.text, depth); d.valueBudget.err == nil {
				in.members = append(in.members, member{value: v})
			}
		default:
			in.members = d.pair(in.members, m.text, depth)
		}
	}
	d.noteMalformed(&m)
	return in
}
