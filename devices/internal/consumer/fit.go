package consumer

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"banyan/internal/text/clip"
	"banyan/internal/text/dialect"
	"banyan/model"
)

// headroom is what a message made from JSON leaves for metadata and for the fields of processors.
const headroom = 16 << 10

var escapes = regexp.MustCompile(`(\\u[0-9a-fA-F]{4}|\\.)+`)

// parseJSON parses a JSON record. If the record is a single object without a message, its JSON
// text becomes the message.
func (b *Batch) parseJSON(text string, converted bool, r *Record) ([]model.Event, error) {
	events, err := b.json(text)
	if err != nil || len(events) == 0 {
		return nil, err
	}

	first := &events[0]
	if converted {
		first.Raw = r.Value
	}
	available := model.MaxEventBytes - headroom - first.Size()
	if len(events) == 1 && first.Message == "" && available > 0 {
		first.Message = searchable(text, available)
	}
	return events, nil
}

// searchable returns about limit bytes of JSON without its escapes, which would join words.
func searchable(text string, limit int) string {
	if strings.Contains(text, `\`) {
		text = dialect.Plain(escapes.ReplaceAllStringFunc(text, func(run string) string {
			_ = json.Unmarshal([]byte(`"`+run+`"`), &run) // or else it stays as it is
			return run
		}))
	}
	if len(text) > limit { // the fields have all of it
		return clip.Prefix(text, limit) + "…"
	}
	return text
}

// fit validates an event of the record. If the event is too large, fit first drops the fields that repeat
// its message, and then its raw bytes.
func (r *Record) fit(e *model.Event, decodable bool) error {
	if e.Size() <= model.MaxEventBytes {
		return e.Validate()
	}

	e.Fields = slices.DeleteFunc(e.Fields, func(f model.Argument) bool {
		return f.Value.Type() == model.TypeString && f.Value.Text() == e.Message
	})
	if e.Size() > model.MaxEventBytes && len(e.Raw) > 0 {
		if !decodable {
			return fmt.Errorf("it has %d bytes in an unknown encoding, too many to store beside their text: check the setting encoding", len(r.Value))
		}
		e.Fields = append(slices.Clip(e.Fields), model.Argument{Name: "raw_omitted", Value: model.Bool(true)})
		e.Raw = nil
	}
	if e.Size() > model.MaxEventBytes {
		return fmt.Errorf("it has %d bytes, and an event with its fields may have %d", len(r.Value), model.MaxEventBytes)
	}
	return e.Validate()
}
