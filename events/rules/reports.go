package rules

import (
	"slices"

	"banyan/model"
)

// EventRevoked withdraws an incident that late events have shown to be false, or part of another.
const EventRevoked = "incident_revoked"

// FieldCorrects holds the position of the incident that an event corrects.
const FieldCorrects = "corrects"

// Corrects reports whether an event corrects the finding at a position.
func Corrects(e *model.Event, at model.Position) bool { return textOf(e, FieldCorrects) == at.String() }

// report is the latest report of one finding.
type report struct {
	model.Event
	at   string     // position of the first report
	kept model.Time // when the first report was stored
	late bool       // it was made afterwards, from late events
}

// reports holds the reports of each group, in order.
type reports map[string][]*report

// groupOf returns the key of a finding's group. It returns false if the rule grouped differently at
// the time.
func (m *matcher) groupOf(f *model.Event) (name string, is bool) {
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
	of, corrects := w[name], textOf(&f.Event, FieldCorrects)
	updates := func(r *report) bool {
		if corrects != "" {
			return r.at == corrects
		}
		return f.Name == EventEnded && !r.late
	}
	at := len(of) - 1
	for at >= 0 && !updates(of[at]) {
		at--
	}
	switch {
	case f.Name == EventRevoked && at >= 0:
		bytes = -reportBytes - of[at].Size()
		w[name] = slices.Delete(of, at, at+1)
	case f.Name == EventRevoked:
	case at >= 0:
		bytes = f.Size() - of[at].Size()
		of[at].Event = f.Event
	default:
		bytes = reportBytes + f.Size()
		w[name] = append(of, &report{Event: f.Event, at: f.Position.String(), kept: f.Key.Time(), late: has(&f.Event, FieldLate)})
	}
	return bytes
}

func (w *report) overlaps(other *report) bool { return w.First <= other.Last && other.First <= w.Last }

func (w *report) same(as *report) bool {
	return w.First == as.First && w.Last == as.Last && w.Count == as.Count
}

// afterwards returns the event that reports w as a late finding. corrects is the report that it
// replaces, if any.
func (w *report) afterwards(name string, corrects *report) model.Event {
	e := w.Event
	e.Name = name
	e.Fields = slices.DeleteFunc(slices.Clone(e.Fields), func(f model.Argument) bool {
		return slices.Contains([]string{FieldFinding, FieldTold, FieldLate, FieldCorrects}, f.Name)
	})
	e.Fields = append(e.Fields, model.Argument{Name: FieldLate, Value: model.Bool(true)})
	if corrects != nil {
		e.Fields = append(e.Fields, model.Argument{Name: FieldCorrects, Value: model.String(corrects.at)}, model.Argument{Name: FieldTold, Value: model.Int64(int64(corrects.Count))})
	}
	return e
}

// unreported returns incidents for the findings in is that overlap none of the reported ones in was.
func unreported(is, was []*report) (say []model.Event) {
	for _, w := range is {
		if !slices.ContainsFunc(was, w.overlaps) {
			say = append(say, w.afterwards(EventIncident, nil))
		}
	}
	return say
}

// corrected returns the events that turn the reported findings, was, into the true ones, is.
// Findings from before the rule's last change are left alone.
func corrected(is, was []*report, set model.Time) (say []model.Event) {
	is = slices.DeleteFunc(is, func(w *report) bool {
		at := slices.IndexFunc(was, w.same)
		if at >= 0 {
			was = slices.Delete(was, at, at+1)
		}
		return at >= 0
	})
	for _, w := range is {
		at := slices.IndexFunc(was, w.overlaps)
		if at < 0 {
			say = append(say, w.afterwards(EventIncident, nil))
		} else if was[at].kept >= set {
			say = append(say, w.afterwards(EventEnded, was[at]))
			was = slices.Delete(was, at, at+1)
		}
	}
	for _, w := range was {
		if w.kept >= set {
			e := w.afterwards(EventRevoked, w)
			e.Message = "revoked: " + e.Message
			say = append(say, e)
		}
	}
	return say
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
