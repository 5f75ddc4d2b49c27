package alerts

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
	"banyan/store/eventlog"
)

// eventOf returns a transition as the event log stores it, with what decides who may see it.
func (e *engine) eventOf(t *transition) model.Event {
	r, event := &t.record, t.event(e.Name)
	named := slices.Concat(r.Named, e.Subjects.CoveredBesides(r.Path, t.Kind, t.Text))
	event.Fields = append(event.Fields, pathsField(subjects.FieldNamed, named)...)
	event.Fields = append(event.Fields, pathsField(subjects.FieldSources, r.Sources)...)
	event.Fields = append(event.Fields, lifecycle.TextFields(subjects.FieldAnchor, e.anchorOf(r))...)
	if r.Stray {
		event.Fields = append(event.Fields, model.Argument{Name: subjects.FieldStray, Value: model.Bool(true)})
	}
	return event
}

// anchorOf returns the anchor that ties an alert to its device rather than to a part, whose ID may
// change. It is empty if the subject belongs to no device.
func (e *engine) anchorOf(r *lifecycle.Record) string {
	subject := r.Path
	if paths := e.pathsOf(r.Subject); len(paths) == 1 {
		subject = paths[0]
	}
	device, there := e.deviceOf(subject)
	if !there {
		return ""
	}
	return subjects.Anchor(&device, subject)
}

// event describes the transition. Only raising and worsening have the alert's severity.
func (t *transition) event(node string) model.Event {
	r := &t.record
	e := model.Event{
		Time: t.Time, Context: t.definitionID, Source: t.Alert, Name: lifecycle.EventPrefix + t.Kind, Severity: model.SeverityInfo, Message: t.Kind + ": " + r.Message,
		Fields: lifecycle.TextFields(lifecycle.FieldPath, r.Path.String(), lifecycle.FieldVariable, r.Variable, lifecycle.FieldBy, t.By, lifecycle.FieldVia, strings.Join(t.Via, ","), lifecycle.FieldText, t.Text),
	}
	e.Fields = append(e.Fields, model.Argument{Name: lifecycle.FieldSerial, Value: model.Int64(int64(t.Serial))})
	if r.Definition.String() == subjects.LinkDown {
		e.Fields = append(e.Fields, pathsField(subjects.FieldSites, r.Covers)...)
	}
	switch {
	case t.Kind == lifecycle.Raised:
		e.Severity = r.Severity
		e.Message = r.Message
		e.Fields = append(e.Fields, lifecycle.TextFields(lifecycle.FieldDefinition, r.Definition.String(), lifecycle.FieldNode, node, lifecycle.FieldValue, r.Value,
			lifecycle.FieldLimit, r.Limit, lifecycle.FieldWarningAt, r.Thresholds.Warning, lifecycle.FieldCriticalAt, r.Thresholds.Critical)...)
	case t.Kind == lifecycle.Worsened:
		e.Severity = r.Severity
	case t.Alert == r.ID:
		e.Fields = append(e.Fields, model.Argument{Name: lifecycle.FieldAfter, Value: model.Duration(max(time.Duration(t.Time-r.Since), 0))})
		if t.Kind == lifecycle.Acknowledged { // for the statistics of a subtree
			e.Fields = append(e.Fields, lifecycle.TextFields(lifecycle.FieldDefinition, r.Definition.String())...)
		}
		if t.Kind == lifecycle.Cleared || t.Kind == lifecycle.Withdrawn {
			e.Fields = append(e.Fields, endFields(r)...)
		}
	}
	if t.By != "" {
		e.Message = t.Kind + " by " + t.By + ": " + r.Message
	}
	return e
}

// endFields are what the series ALERTS needs of an alert once its record is gone.
func endFields(r *lifecycle.Record) []model.Argument {
	var labels, levels []byte
	if len(r.Labels) > 0 {
		labels, _ = json.Marshal(r.Labels) // texts cannot fail
	}
	if len(r.Levels) > 0 {
		levels, _ = json.Marshal(r.Levels)
	}
	return lifecycle.TextFields(lifecycle.FieldLevel, r.Severity.String(), lifecycle.FieldLabels, string(labels), lifecycle.FieldLevels, string(levels))
}

// pathsField returns a field that lists paths, or none for an empty list.
func pathsField(name string, paths []model.Path) []model.Argument {
	texts := make([]string, len(paths))
	for i, path := range paths {
		texts[i] = path.String()
	}
	return lifecycle.TextFields(name, strings.Join(texts, ","))
}

// Note adds entries to the timelines of alerts. Those of drills are dropped: an event could set off a
// rule or a task, on any tier.
func (s *Service) Note(ctx context.Context, of model.ContextID, notes ...Note) error {
	notes = slices.DeleteFunc(slices.Clone(notes), func(n Note) bool { return lifecycle.IsDrill(n.Alert) })
	for chunk := range slices.Chunk(notes, batchCount) {
		events := make([]model.Event, len(chunk))
		for i, n := range chunk {
			text := lifecycle.Shorten(strings.ToValidUTF8(n.Text, "?"), lifecycle.MaxMessageBytes)
			e := model.Event{
				Time: n.Time, Context: of, Source: n.Alert, Name: lifecycle.EventPrefix + lifecycle.KindDelivery, Severity: model.SeverityInfo, Message: text,
				Fields: lifecycle.TextFields(lifecycle.FieldBy, n.By, lifecycle.FieldVia, s.Name, lifecycle.FieldText, text),
			}
			e.Fields = append(e.Fields, n.Fields...)
			if lifecycle.IsTransition(lifecycle.EventPrefix + n.Kind) {
				e.Name = lifecycle.EventPrefix + n.Kind
			}
			if n.Failed {
				e.Severity = model.SeverityWarning
			}
			events[i] = e
		}
		if _, err := s.Logs.All[model.LogEvent].Append(ctx, eventlog.Recording{Events: events}); err != nil {
			return err
		}
	}
	return nil
}
