package ingest

import (
	"encoding/hex"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/dialect"
	"banyan/internal/text/severity"
	"banyan/model"
)

// logRecord is an OTLP LogRecord from either encoding.
type logRecord struct {
	time, observed  uint64 // nanoseconds since 1970
	severity        int
	severityText    string
	name            string
	body            value
	attributes      []member
	traceID, spanID string // hexadecimal digits
}

func (r *logRecord) reset() { *r = logRecord{attributes: r.attributes[:0]} }

// origin holds what all log records of a resource, or of one of its scopes, share.
type origin struct {
	source string
	shared fields
}

// setResource sets the origin from a resource's attributes.
func (o *origin) setResource(attributes []member, err error) {
	o.source = ""
	o.shared.reset()
	for _, name := range []string{"host.name", "service.instance.id", "service.name"} {
		for i := range attributes {
			if a := &attributes[i]; o.source == "" && a.name == name && a.value.kind == model.TypeString {
				o.source = strings.ToValidUTF8(a.value.text, "\uFFFD")
			}
		}
	}
	for i := range attributes {
		if name := o.shared.nestedName("resource", attributes[i].name); o.shared.err == nil {
			attributes[i].value.addTo(&o.shared, name)
		}
	}
	if err != nil {
		o.shared.err = err
	}
}

// withScope returns the origin for one scope of the resource. It is valid until the next call.
func (o *origin) withScope(name string, into *origin) *origin {
	if name == "" {
		return o
	}
	into.source = o.source
	into.shared.all = append(into.shared.all[:0], o.shared.all...)
	into.shared.err = o.shared.err
	into.shared.add("scope.name", model.String(name))
	return into
}

// event converts the record to an event, whose fields are in scratch.
func (r *logRecord) event(from *origin, scratch *fields) (model.Event, error) {
	e := model.Event{Time: model.Time(r.time), Source: from.source, Name: "log"}
	if e.Time <= 0 { // missing, or beyond the range of a Time
		e.Time = max(model.Time(r.observed), 0)
	}
	scratch.reset()
	r.setSeverity(&e, scratch)
	if r.name != "" {
		if model.CheckName(r.name) == nil && !isReserved(r.name) {
			e.Name = r.name
		} else {
			scratch.add("event_name", model.String(r.name))
		}
	}
	if r.traceID != "" {
		scratch.add("trace_id", model.String(r.traceID))
	}
	if r.spanID != "" {
		scratch.add("span_id", model.String(r.spanID))
	}
	for i := range r.attributes {
		r.attributes[i].value.addTo(scratch, r.attributes[i].name)
	}
	scratch.join(from.shared.all)
	switch {
	case from.shared.err != nil:
		return e, model.Errorf(model.KindInvalid, "its resource: %w", from.shared.err)
	case scratch.err != nil:
		return e, scratch.err
	}
	if r.body.inner == nil && (r.body.kind == model.TypeString || r.body.kind == model.TypeBytes) {
		setMessage(&e, r.body.text)
	} else if r.body.inner != nil || r.body.kind != model.TypeNone {
		e.Message = string(r.body.appendJSON(nil))
	}
	e.Fields = scratch.all
	return e, e.Validate()
}

// setSeverity sets the severity, and keeps the level's text as a field if it says more.
func (r *logRecord) setSeverity(e *model.Event, f *fields) {
	level := severity.OfLevel(r.severityText)
	e.Severity = model.SeverityOfTelemetry(r.severity)
	if e.Severity == 0 {
		e.Severity = level
	}
	if e.Severity == 0 {
		e.Severity = model.SeverityInfo
	}
	if r.severityText != "" && (!severity.IsSynonym(r.severityText) || level != e.Severity) {
		f.add("severity_text", model.String(r.severityText))
	}
}

// setMessage sets the message. If it has to repair invalid UTF-8 or remove colours, Raw keeps the
// original bytes.
func setMessage(e *model.Event, text string) {
	e.Message, e.Raw = text, nil
	if !utf8.ValidString(text) {
		e.Message = strings.ToValidUTF8(text, "\uFFFD")
		e.Raw = []byte(text)
	}
	if plain := dialect.Plain(e.Message); len(plain) < len(e.Message) && len(text) < model.MaxEventBytes/4 { // both must fit
		e.Message, e.Raw = plain, []byte(text) // colour codes would break the search for a word
	}
}

// hexID returns a trace or span ID in hexadecimal, or "" for all zeros.
func hexID(id string) string {
	if strings.Trim(id, "\x00") == "" {
		return ""
	}
	var buffer [64]byte
	return string(hex.AppendEncode(buffer[:0], []byte(id)))
}
