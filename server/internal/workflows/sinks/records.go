package sinks

import (
	"cmp"
	"strconv"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/transfer"
	to "banyan/server/internal/workflows/sinks/destination"
)

// Layouts are published in docs/reference/sinks.md, and users' tables depend on them: never rename a
// column.
var (
	eventLayout = to.Layout{
		{Name: "id"}, {Name: "time", Type: to.Time}, {Name: "received", Type: to.Time}, {Name: "node"}, {Name: "path"},
		{Name: "source"}, {Name: "name"}, {Name: "severity"}, {Name: "message"}, {Name: "fields", Type: to.JSON}, {Name: "raw", Type: to.Bytes},
		{Name: "count", Type: to.Integer}, {Name: "first_time", Type: to.Time}, {Name: "last_time", Type: to.Time},
	}
	alertLayout = to.Layout{
		{Name: "id"}, {Name: "time", Type: to.Time}, {Name: "node"}, {Name: "alert"}, {Name: "transition"}, {Name: "severity"}, {Name: "message"},
		{Name: "definition"}, {Name: "subject"}, {Name: "variable"}, {Name: "value"}, {Name: "actor"}, {Name: "text"}, {Name: "age_seconds", Type: to.Float},
	}
	sampleLayout = to.Layout{
		{Name: "id"}, {Name: "time", Type: to.Time}, {Name: "node"}, {Name: "path"}, {Name: "variable"}, {Name: "type"}, {Name: "unit"},
		{Name: "value", Type: to.Float}, {Name: "text"}, {Name: "quality"}, {Name: "reason"},
	}
	layouts = map[string]*to.Layout{dataEvents: &eventLayout, dataAlertLog: &eventLayout, dataAlerts: &alertLayout, dataHistory: &sampleLayout}
)

// eventOrigin is where an event comes from. Either part is empty if it is no longer known.
type eventOrigin struct{ node, path string }

func textOrNull(text string) model.Value {
	if text == "" {
		return model.Value{}
	}
	return model.String(text)
}

// eventID is the same on every node that has the event.
func eventID(e *model.KeptEvent, log model.Log) model.Value {
	return model.String(e.Origin.String()[:32] + "/" + log.String() + "/" + e.Position.String())
}

// eventRecord converts an event. shown masks the references to contexts that the author may not see.
func eventRecord(e *model.KeptEvent, log model.Log, at eventOrigin, shown func(model.Value) model.Value) to.Record {
	fields := []byte{'{'}
	for i, f := range eventrecorder.WithoutSecrets(e).Fields {
		if i > 0 {
			fields = append(fields, ',')
		}
		fields = shown(f.Value).AppendJSON(append(model.String(f.Name).AppendJSON(fields), ':'))
	}
	var raw model.Value
	if len(e.Raw) > 0 {
		raw = model.Bytes(e.Raw)
	}
	return to.Record{Key: at.path, Values: []model.Value{
		eventID(e, log), model.Instant(cmp.Or(e.Time, e.Committed)), model.Instant(e.Committed), textOrNull(at.node), textOrNull(at.path),
		textOrNull(e.Source), model.String(e.Name), model.String(e.Severity.String()), model.String(e.Message), model.String(string(append(fields, '}'))), raw,
		model.Int64(int64(max(e.Count, 1))), controller.InstantOrNone(e.First), controller.InstantOrNone(e.Last),
	}}
}

// alertRecord converts the event that records a transition of an alert.
func alertRecord(e *model.KeptEvent, at eventOrigin) to.Record {
	texts := map[string]model.Value{}
	var severity, age model.Value
	for _, f := range e.Fields {
		if f.Value.Type() == model.TypeString {
			texts[f.Name] = f.Value
		} else if f.Name == "after" && f.Value.Type() == model.TypeDuration {
			age = model.Float64(f.Value.Duration().Seconds())
		}
	}
	transition := transitionOf(e)
	if transition == lifecycle.Raised || transition == lifecycle.Worsened { // the events of the others are all info
		severity = model.String(e.Severity.String())
	}
	return to.Record{Key: e.Source, Values: []model.Value{
		eventID(e, model.LogEvent), model.Instant(cmp.Or(e.Time, e.Committed)), textOrNull(at.node), model.String(e.Source), model.String(transition),
		severity, model.String(e.Message), textOrNull(at.path), texts["subject"], texts["variable"], texts["value"], texts["by"], texts["text"], age,
	}}
}

// series is what the samples of one variable have in common.
type series struct {
	*transfer.Run
	key, idPrefix, idSuffix string
}

// seriesOf returns the series of a run. Its IDs include the sending node, because paths are unique
// only within one node's tree.
func seriesOf(sender model.NodeID, run *transfer.Run) series {
	key := run.Address.String()
	s := series{Run: run, key: key, idPrefix: sender.Short() + key + "@"}
	if run.Revision != 0 { // or a destination would treat a corrected sample as a duplicate of the deleted one
		s.idSuffix = "#" + strconv.FormatInt(run.Revision, 10)
	}
	return s
}

func timeOf(milliseconds int64) model.Time { return model.Time(milliseconds * int64(time.Millisecond)) }

// record converts a sample. Text has the exact form of whatever a float cannot hold.
func (s *series) record(p archive.Point, quality, reason string) to.Record {
	var number, text model.Value
	if v := p.Value(s.Type); !v.IsNone() {
		if archive.Numeric(s.Type) {
			number = model.Float64(p.Number(s.Type))
		}
		if number.IsNone() || s.Type == model.TypeInt64 || s.Type == model.TypeTime {
			text = model.String(v.String())
		}
	}
	tag := ""
	if reason == "no-data" || reason == "deleted" || reason == "clock" { // a late reading often has exactly the time of such a gap
		tag = "#gap"
	}
	return s.recordAt(p.Time, tag, number, text, quality, reason)
}

// deletion returns the record that withdraws the earlier records from its time until the time in its
// text.
func (s *series) deletion() to.Record {
	return s.recordAt(s.Deleted.From, "#withdrawn", model.Value{}, model.String(timeOf(s.Deleted.Until).String()), "gap", "withdrawn")
}

func (s *series) recordAt(at int64, tag string, number, text model.Value, quality, reason string) to.Record {
	return to.Record{Key: s.key, Values: []model.Value{
		model.String(s.idPrefix + strconv.FormatInt(at, 10) + s.idSuffix + tag), model.Instant(timeOf(at)), model.String(s.Node), model.String(s.Address.Path.String()),
		model.String(s.Address.Name), model.String(s.Type.String()), textOrNull(s.Unit), number, text, model.String(quality), textOrNull(reason),
	}}
}
