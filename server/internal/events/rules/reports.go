package rules

import (
	"slices"

	"banyan/internal/ruleevent"
	"banyan/model"
)

// FieldCorrects holds the position of the incident that an event corrects.
const FieldCorrects = "corrects"

// Corrects reports whether an event corrects the finding at a position.
func Corrects(e *model.Event, at model.Position) bool { return textOf(e, FieldCorrects) == at.String() }

// report is the latest report of one finding.
type report struct {
	model.Event
	position string     // position of the first report
	stored   model.Time // when the first report was stored
	late     bool       // it was made afterwards, from late events
}

// reports holds the reports of each group, in order.
type reports map[string][]*report

// groupOf returns the key of a finding's group. It returns false if the rule grouped differently at
// the time.
func (m *matcher) groupOf(f *model.Event) (name string, ok bool) {
	parts := make([]string, len(m.By))
	for i := range parts {
		if i >= len(f.Fields) || f.Fields[i].Name != m.parts[i].name {
			return "", false
		}
		parts[i] = f.Fields[i].Value.Text()
	}
	return nameOf(parts), true
}

// reportBytes is the estimated overhead of a report apart from its text.
const reportBytes = 500

// add applies a stored or replayed finding to a group's reports, and returns the change in size, in
// bytes.
func (w reports) add(name string, f *model.KeptEvent) (bytes int) {
	list := w[name]
	corrects := textOf(&f.Event, FieldCorrects)
	updates := func(r *report) bool {
		if corrects != "" {
			return r.position == corrects
		}
		return f.Name == ruleevent.Ended && !r.late
	}
	at := len(list) - 1
	for at >= 0 && !updates(list[at]) {
		at--
	}
	switch {
	case f.Name == ruleevent.Revoked && at >= 0:
		bytes = -reportBytes - list[at].Size()
		w[name] = slices.Delete(list, at, at+1)
	case f.Name == ruleevent.Revoked:
	case at >= 0:
		bytes = f.Size() - list[at].Size()
		list[at].Event = f.Event
	default:
		bytes = reportBytes + f.Size()
		w[name] = append(list, &report{Event: f.Event, position: f.Position.String(), stored: f.Key.Time(), late: has(&f.Event, FieldLate)})
	}
	return bytes
}

func (w *report) overlaps(other *report) bool { return w.First <= other.Last && other.First <= w.Last }

func (w *report) same(as *report) bool {
	return w.First == as.First && w.Last == as.Last && w.Count == as.Count
}

// asLateEvent returns the event that reports w as a late finding. corrects is the report that it
// replaces, if any.
func (w *report) asLateEvent(name string, corrects *report) model.Event {
	e := w.Event
	e.Name = name
	e.Fields = slices.DeleteFunc(slices.Clone(e.Fields), func(f model.Argument) bool {
		return slices.Contains([]string{FieldFinding, FieldTold, FieldLate, FieldCorrects}, f.Name)
	})
	e.Fields = append(e.Fields, model.Argument{Name: FieldLate, Value: model.Bool(true)})
	if corrects != nil {
		e.Fields = append(e.Fields, model.Argument{Name: FieldCorrects, Value: model.String(corrects.position)}, model.Argument{Name: FieldTold, Value: model.Int64(int64(corrects.Count))})
	}
	return e
}

// unreported returns incidents for the actual findings that overlap none of the reported ones.
func unreported(actual, reported []*report) (events []model.Event) {
	for _, w := range actual {
		if !slices.ContainsFunc(reported, w.overlaps) {
			events = append(events, w.asLateEvent(ruleevent.Incident, nil))
		}
	}
	return events
}

// corrected returns the events that turn the reported findings into the actual ones. Findings from
// before the rule's last change are left alone.
func corrected(actual, reported []*report, ruleChanged model.Time) (events []model.Event) {
	actual = slices.DeleteFunc(actual, func(w *report) bool {
		at := slices.IndexFunc(reported, w.same)
		if at >= 0 {
			reported = slices.Delete(reported, at, at+1)
		}
		return at >= 0
	})
	for _, w := range actual {
		at := slices.IndexFunc(reported, w.overlaps)
		if at < 0 {
			events = append(events, w.asLateEvent(ruleevent.Incident, nil))
		} else if reported[at].stored >= ruleChanged {
			events = append(events, w.asLateEvent(ruleevent.Ended, reported[at]))
			reported = slices.Delete(reported, at, at+1)
		}
	}
	for _, w := range reported {
		if w.stored >= ruleChanged {
			e := w.asLateEvent(ruleevent.Revoked, w)
			e.Message = "revoked: " + e.Message
			events = append(events, e)
		}
	}
	return events
}

func has(e *model.Event, field string) bool {
	return slices.ContainsFunc(e.Fields, func(f model.Argument) bool { return f.Name == field })
}

func textOf(e *model.Event, field string) string {
	for i := range e.Fields {
		if e.Fields[i].Name == field {
			return e.Fields[i].Value.Text()
		}
	}
	return ""
}
