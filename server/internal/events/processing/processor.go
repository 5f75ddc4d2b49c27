package processing

import (
	"slices"
	"strings"
	"sync/atomic"

	"banyan/internal/condition"
	"banyan/internal/invalid"
	"banyan/model"
)

// Processor defines which events to change, and how. The steps run in the order of the fields
// below, and unset ones are skipped.
type Processor struct {
	When     string         // condition that selects the events
	Parse    string         // the format to parse: one of Formats, or empty
	Pattern  string         // for the formats regexp and grok
	From     string         // the attribute or field to parse; the message by default
	Key      string         // the attribute or field to look up in Table
	Table    *model.Table   // the first column has the keys, the others become fields
	Resolve  string         // an attribute or field with an IP address, whose DNS name becomes the field host
	Source   string         // the attribute or field that replaces the event's source
	Severity model.Severity // 0 leaves it unchanged
	Drop     bool           // discard the event
}

// Ready is a validated, compiled processor.
type Ready struct {
	Processor
	when   *condition.Condition
	parser parser // nil for none
	names  func(address string) string
	costly bool // it may be slow, so it is timed
	rows   map[string][]model.Value

	// Applied counts the matching events, and Unread those that failed to parse.
	Applied, Unread atomic.Int64
	// Tried counts the events that were timed, and Took is their total in nanoseconds.
	Tried, Took atomic.Int64
}

// New validates and compiles a processor. names returns an address's cached DNS name, and must not
// block.
func New(p Processor, names func(address string) string) (*Ready, error) {
	r := &Ready{Processor: p, names: names}
	var err error
	if r.when, err = condition.Parse(p.When); err != nil {
		return nil, err
	}
	if r.parser, err = parserOf(p.Parse, p.Pattern); err != nil {
		return nil, err
	}
	addsFields := p.Parse != "" || p.Table != nil || p.Resolve != ""
	changesEvent := p.Source != "" || p.Severity != 0 || p.Drop
	if !addsFields && !changesEvent {
		return nil, &model.Error{Kind: model.KindInvalid, Detail: "the processor does nothing", Remedy: "set parse, table, contexts, resolve, source, severity or drop"}
	}
	r.costly = r.when.Costly() || r.Pattern != ""
	return r, r.index()
}

// Continue takes over the counters of the processor that r replaces.
func (r *Ready) Continue(before *Ready) {
	r.Applied.Store(before.Applied.Load())
	r.Unread.Store(before.Unread.Load())
	r.Tried.Store(before.Tried.Load())
	r.Took.Store(before.Took.Load())
}

// index builds the map from keys to table rows.
func (r *Ready) index() error {
	if r.Table == nil {
		return nil
	}
	switch {
	case r.Key == "":
		return &model.Error{Kind: model.KindInvalid, Detail: "the processor does not say what to look up in the table", Remedy: "set match to source, or to the name of a field"}
	case len(r.Table.Columns) < 2:
		return invalid.Input("", "the table needs a key column and at least one value column")
	case len(r.Table.Rows) > model.MaxTableRows:
		return invalid.Input("", "the table has %d rows, at most %d are allowed", len(r.Table.Rows), model.MaxTableRows)
	}
	r.rows = make(map[string][]model.Value, len(r.Table.Rows))
	for i, row := range r.Table.Rows {
		if row[0].IsNone() {
			return invalid.Input("", "line %d of the table, counting the header, has no key", i+2)
		}
		key := row[0].String()
		if _, twice := r.rows[key]; twice {
			first := slices.IndexFunc(r.Table.Rows, func(other []model.Value) bool { return other[0].Equal(row[0]) })
			return invalid.Input("", "the key %.64q appears twice in the table: in lines %d and %d, counting the header", key, first+2, i+2)
		}
		r.rows[key] = row
	}
	for _, row := range r.Table.Rows { // also match keys without stray white space, which is invisible to users
		if key := strings.TrimSpace(row[0].String()); r.rows[key] == nil {
			r.rows[key] = row
		}
	}
	return nil
}

// apply applies the processor to an event, and reports whether parsing succeeded.
func (r *Ready) apply(s *condition.Subject, add func(*model.Event, []model.Argument)) bool {
	parsed := true
	if r.parser != nil {
		text, exists := partOf(s, r.From)
		found, ok := []model.Argument(nil), false
		if exists {
			found, ok = r.parser(text)
		}
		parsed = ok
		add(&s.Event, found)
	}
	if r.rows != nil {
		key, exists := partOf(s, r.Key)
		if row := r.rows[key]; exists && row != nil {
			fields := make([]model.Argument, 0, len(row)-1)
			for i, v := range row[1:] {
				fields = append(fields, model.Argument{Name: r.Table.Columns[i+1].Name, Value: v})
			}
			add(&s.Event, fields)
		}
	}
	if r.Resolve != "" && r.names != nil {
		if address, exists := partOf(s, r.Resolve); exists {
			if name := r.names(address); name != "" {
				add(&s.Event, []model.Argument{{Name: "host", Value: model.String(name)}})
			}
		}
	}
	if r.Source != "" {
		if source, exists := partOf(s, r.Source); exists && source != "" && s.Size()+model.MaxEventSource <= model.MaxEventBytes {
			s.Source = truncate(source, model.MaxEventSource)
		}
	}
	if r.Severity != 0 {
		s.Severity = r.Severity
	}
	return parsed
}

// partOf returns an attribute or field as text. The empty name means the message.
func partOf(s *condition.Subject, name string) (string, bool) {
	if name == "" {
		return s.Message, true
	}
	if text, exists := s.WholeText(name); exists {
		return text, true
	}
	return s.WholeText("fields." + name)
}

// add adds the fields that the event does not have yet, as far as the event size limits allow.
func add(e *model.Event, fields []model.Argument) {
	own := len(e.Fields)
	size := e.Size()
	for _, f := range fields {
		f.Name = truncate(f.Name, model.MaxEventSource)
		more := len(f.Name) + f.Value.Size() + 8
		empty := f.Name == "" || f.Value.IsNone()
		fits := len(e.Fields) < model.MaxEventFields && size+more <= model.MaxEventBytes
		if empty || !fits {
			continue
		}
		if slices.ContainsFunc(e.Fields, func(other model.Argument) bool { return other.Name == f.Name }) {
			continue
		}
		if len(e.Fields) == own {
			e.Fields = slices.Clip(e.Fields) // the slice may be shared with other events
		}
		e.Fields = append(e.Fields, f)
		size = size + more
	}
}
