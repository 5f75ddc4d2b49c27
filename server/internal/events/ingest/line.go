package ingest

import (
	"strings"

	"banyan/internal/text/charset"
	"banyan/internal/text/shipper"
	"banyan/model"
)

// line holds the event for a JSON object while the object is being decoded.
type line struct {
	model.Event
	has setParts
	raw []byte
}

// event decodes one object. The event's fields are in scratch. A log shipper cannot correct a
// record, so an invalid value for a standard key such as time or name becomes a field instead.
func (d *plainLogs) event() (model.Event, error) {
	l := line{Event: model.Event{Name: "log", Severity: model.SeverityInfo}}
	d.scratch.reset()
	d.top = d.top[:0]
	start := d.at
	for d.enter('{'); d.more('}'); {
		d.member(&l)
	}
	if d.err != nil {
		return model.Event{}, d.err
	}

	if len(l.raw) > 0 && string(l.raw) != l.Message {
		l.Raw = l.raw
	}
	l.Fields = d.scratch.all
	d.complete(&l, d.in[start:d.at])
	return l.Event, d.scratch.err
}

// member reads a key and its value.
func (d *plainLogs) member(l *line) {
	key := d.key()
	if d.err != nil || d.null() {
		return
	}
	if d.peek() == '{' && strings.EqualFold(key, "fields") {
		for d.enter('{'); d.more('}'); {
			d.field(d.key())
		}
		return
	}

	switch key {
	case "message":
		l.has.message = true
		if d.peek() == '"' {
			setMessage(&l.Event, d.text())
		} else {
			setMessage(&l.Event, d.skip())
		}
		return
	case "time", "severity", "source", "name", "raw", "fields":
		before := d.scanner
		if d.takeStandardKey(l, key) {
			return
		}
		d.scanner = before
	}
	from := len(d.scratch.all)
	d.field(key)
	d.top = append(d.top, d.scratch.all[from:]...)
}

// takeStandardKey reads the value of a standard key, such as time or name, and reports whether the
// value is valid for it.
func (d *plainLogs) takeStandardKey(l *line, key string) bool {
	if key != "time" && d.peek() != '"' {
		return false
	}

	switch key {
	case "time":
		if at, ok := d.time(); ok {
			l.Time, l.has.time = at, true
			return true
		}
	case "severity":
		if level := d.severity(); level != 0 {
			l.Severity, l.has.severity = level, true
			return true
		}
	case "source":
		if source := strings.ToValidUTF8(d.text(), "\uFFFD"); len(source) <= model.MaxEventSource {
			l.Source, l.has.source = source, true
			return true
		}
	case "name":
		if name := d.text(); !isReserved(name) && model.CheckName(name) == nil {
			l.Name, l.has.name = name, true
			return true
		}
	case "raw":
		if raw, ok := d.bytes(); ok {
			l.raw = raw
			return true
		}
	}
	return false
}

// complete fills the parts that the standard keys left unset. text is the record's JSON.
func (d *plainLogs) complete(l *line, text string) {
	if d.cfg.ShipperFormats && !l.has.complete() {
		l.fill(shipper.Definite(d.top, text))
	}
	takeAliases(&l.Event, d.top, &l.has)
	takeShipperKeys(&l.Event, d.top, &l.has, d.stream)
	if d.cfg.ShipperFormats && !l.has.complete() {
		l.fill(shipper.Fallback(d.top))
	}
}

// fill copies from p the parts that are still unset.
func (l *line) fill(p shipper.Parts) {
	if !l.has.time && !p.Time.IsNone() {
		if at, ok := aliasTime(p.Time); ok {
			l.Time, l.has.time = at, true
		}
	}
	if !l.has.severity && p.Severity != 0 {
		l.Severity, l.has.severity = p.Severity, true
	}
	if !l.has.source && p.Source != "" {
		l.Source, l.has.source = p.Source, true
	}
	if !l.has.message && p.Message != "" {
		text, _ := charset.Decode(p.Message, charset.UTF8)
		takeMessage(&l.Event, p.MessageKey, text)
		l.has.message = true
	}
}
