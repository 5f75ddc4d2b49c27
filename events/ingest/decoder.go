package ingest

import (
	"strings"

	"banyan/internal/severity"
	"banyan/model"
)

// Decoder reads the format of the JSON handler from a stream, whose producers cannot be told of a
// mistake. So where the handler refuses the value of a key such as time or name, Decoder stores it
// as a field. It is for one goroutine at a time.
type Decoder struct{ logs plainLogs }

// NewDecoder returns a decoder with the limits of one request.
func NewDecoder() *Decoder {
	return &Decoder{plainLogs{cfg: new(Config{}.validate()), lenient: true}}
}

// Decode returns valid events, whose strings point into text. The next call overwrites the slice,
// but not what the events refer to.
func (d *Decoder) Decode(text string) ([]model.Event, error) { return d.logs.decode(text) }

// meaning returns the key, or "" if the value that follows is to be an ordinary field.
func (d *plainLogs) meaning(key string) string {
	if d.lenient && !d.fits(key) {
		return ""
	}
	return key
}

// fits reports whether the next value is valid for a key, without consuming it.
func (d *plainLogs) fits(key string) bool {
	defer func(before scanner) { d.scanner = before }(d.scanner)

	isText := d.peek() == '"'
	switch key {
	case "time":
		d.time()
	case "raw":
		d.bytes()
	case "fields":
		return d.peek() == '{'
	case "severity":
		return isText && severity.OfLevel(d.text()) != 0
	case "source":
		return isText && len(strings.ToValidUTF8(d.text(), "\uFFFD")) <= model.MaxEventSource
	case "name":
		name := d.text()
		return model.CheckName(name) == nil && !isReserved(name)
	}
	return d.err == nil
}
