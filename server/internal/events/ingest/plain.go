package ingest

import (
	"encoding/base64"
	"errors"
	"strconv"
	"strings"

	"banyan/internal/text/charset"
	"banyan/internal/text/dialect"
	"banyan/internal/text/severity"
	"banyan/model"
)

// plainLogs decodes events in Banyan's JSON: an object, an array of objects, or a sequence of
// objects.
type plainLogs struct {
	scanner
	cfg        *Config
	bytesLeft  int // remaining memory for events, in bytes
	size       int // total Size of the events
	events     []model.Event
	scratch    fields
	top        []model.Argument // the fields in scratch that were top-level keys
	fieldArena fieldArena
	stream     bool // see Decoder
}

// recordError is the error of one record in a request.
type recordError struct {
	record int // from 1
	err    error
}

func (e *recordError) Error() string {
	return "record " + strconv.Itoa(e.record) + ": " + e.err.Error()
}
func (e *recordError) Unwrap() error { return e.err }

// errTooMany means that a request is valid but too large.
var errTooMany = errors.New("the request has too many events")

func decodePlain(text string, cfg *Config) ([]model.Event, error) {
	d := plainLogs{cfg: cfg}
	return d.decode(text)
}

// decode returns the events of a text. The next call overwrites the slice.
func (d *plainLogs) decode(text string) ([]model.Event, error) {
	d.scanner = scanner{in: charset.WithoutMark(text)}
	d.bytesLeft = d.cfg.memoryLimit()
	d.size = 0
	d.events = d.events[:0]

	var err error
	if d.peek() == '[' {
		for d.enter('['); err == nil && d.more(']'); {
			err = d.next()
		}
	} else {
		for err == nil && d.peek() != 0 {
			err = d.next()
		}
	}
	if err == nil {
		d.end()
		if d.err != nil {
			err = &recordError{len(d.events) + 1, d.err}
		}
	}
	return d.events, err
}

// next reads the next event.
func (d *plainLogs) next() error {
	if len(d.events) >= d.cfg.MaxEvents || d.bytesLeft <= 0 || d.size >= plainBytes {
		return errTooMany
	}
	if err := d.add(); err != nil {
		return &recordError{len(d.events) + 1, err}
	}
	return nil
}

// add reads a record, and adds its event if that is valid.
func (d *plainLogs) add() error {
	e, err := d.event()
	if err != nil {
		return err
	}
	if err := e.Validate(); err != nil {
		return err
	}

	d.bytesLeft -= estimatedSize(&e)
	d.size += e.Size()
	e.Fields = d.fieldArena.clone(e.Fields)
	d.events = append(d.events, e)
	return nil
}

// field adds a value to the event's fields. An object is flattened with dotted names, and an array
// is stored as JSON.
func (d *plainLogs) field(name string) {
	if d.peek() != '{' {
		d.scratch.add(name, d.value())
		return
	}
	for d.enter('{'); d.more('}'); {
		if below := d.scratch.nestedName(name, d.key()); d.scratch.err == nil {
			d.field(below)
		} else {
			d.skip()
		}
	}
}

func (d *plainLogs) value() model.Value {
	switch d.peek() {
	case '"':
		return model.String(d.text())
	case 't', 'f':
		return model.Bool(d.bool())
	case 'n':
		d.null()
		return model.Value{}
	case '[':
		return model.String(d.skip())
	}
	raw, whole := d.number()
	if v, err := strconv.ParseInt(raw, 10, 64); whole && err == nil {
		return model.Int64(v)
	}
	if v, err := strconv.ParseFloat(raw, 64); !whole && err == nil {
		return model.Float64(v)
	}
	return model.String(raw) // as text, a number that is too large keeps all its digits
}

func (d *plainLogs) severity() model.Severity {
	text := d.text()
	level := severity.OfLevel(text)
	if level != 0 && !severity.IsSynonym(text) {
		d.scratch.add("severity_text", model.String(text))
	}
	return level
}

func (d *plainLogs) bytes() ([]byte, bool) {
	raw, err := base64.StdEncoding.DecodeString(d.text())
	return raw, err == nil
}

// time reads a formatted time (see parseTimeText) or a Unix time. A Unix time is in seconds,
// milliseconds, microseconds or nanoseconds, whichever gives a year between 1973 and 5138.
func (d *plainLogs) time() (model.Time, bool) {
	if d.peek() != '"' {
		return dialect.UnixTime(d.skip())
	}

	switch text := d.text(); {
	case text == "":
		return 0, true
	case strings.Trim(text, "0123456789.") != "":
		return dialect.ParseTime(text, nil)
	default:
		return dialect.UnixTime(text)
	}
}
