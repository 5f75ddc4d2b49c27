package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
)

const (
	maxTimeline = 1000
	searchPage  = 1000
	// clockSlack allows for the clocks of other nodes, which stamp the notes that they add.
	clockSlack = 5 * time.Minute
)

// searchResult is what a search of the event logs found, newest first.
type searchResult struct {
	events      []*apiv1.Event
	missing     []string        // nodes whose events are missing
	unanswered  map[string]bool // those of them that did not answer; the others have lost events
	moreMissing uint32
	truncated   bool
}

func (h *searchResult) addMissing(nodes ...string) {
	for _, node := range nodes {
		if !slices.Contains(h.missing, node) {
			h.missing = append(h.missing, node)
		}
	}
}

// search collects up to limit events of all tiers, as the caller may see them. A zero until is
// no limit.
func (s *Server) search(ctx context.Context, filter *apiv1.EventFilter, from, until model.Time, limit int, timeout time.Duration) (searchResult, error) {
	h := searchResult{unanswered: map[string]bool{}}
	q := &apiv1.SearchRequest{Filter: filter, From: from.String(), Until: until.String(), Newest: true, Limit: searchPage, Timeout: timeout.String()}
	for began := time.Now(); ; {
		page, err := s.API().Search(ctx, q)
		if err != nil {
			return h, err
		}
		h.events = append(h.events, page.GetEvents()...)
		for _, node := range page.GetMissing() {
			h.addMissing(node.GetName())
			if node.GetReason() != "damaged" {
				h.unanswered[node.GetName()] = true
			}
		}
		if page.GetDamaged() > 0 {
			h.addMissing(s.Name)
		}
		h.moreMissing = max(h.moreMissing, page.GetMoreMissing())
		q.After = page.GetCursor()
		if q.GetAfter() == "" {
			return h, nil
		}
		if len(h.events) >= limit || time.Since(began) > 3*timeout {
			h.truncated = true
			return h, nil
		}
	}
}

func field(e *apiv1.Event, name string) string {
	for _, f := range e.GetFields() {
		if f.GetName() == name {
			return f.GetValue().GetStringValue()
		}
	}
	return ""
}

func timeOf(e *apiv1.Event) model.Time {
	t, _ := model.ParseTime(cmp.Or(e.GetTime(), e.GetCommitted())) // the search wrote it
	return t
}

// subjectOf returns the present path of a transition's subject.
func subjectOf(x *subjects.Index, e *apiv1.Event) model.Path {
	path, _ := x.SubjectOf(e.GetPath(), func(name string) string { return field(e, name) })
	return path
}

// GetAlert returns an alert with its timeline. The record has the latest transitions; earlier ones,
// notes and closed alerts are in the event logs.
func (s *Server) GetAlert(ctx context.Context, q *apiv1.GetAlertRequest) (*apiv1.GetAlertResponse, error) {
	answer, _, err := s.detail(ctx, q.GetId())
	return answer, err
}

// detail returns an alert with its timeline, and the events that are about it, newest first.
func (s *Server) detail(ctx context.Context, id string) (*apiv1.GetAlertResponse, []*apiv1.Event, error) {
	a, open, err := s.findWithDrills(ctx, id)
	if err == nil {
		id = a.ID
	} else if model.KindOf(err) != model.KindNotFound {
		return nil, nil, err
	}

	var h searchResult
	if raised, valid := lifecycle.TimeOfID(id); valid {
		filter := &apiv1.EventFilter{Source: id, Where: fmt.Sprintf("name.startsWith(%q)", lifecycle.EventPrefix)}
		if h, err = s.search(ctx, filter, model.TimeOf(raised.Add(-clockSlack)), 0, maxTimeline, 2*time.Second); err != nil {
			return nil, nil, err
		}
	}

	answer := &apiv1.GetAlertResponse{Closed: !open, Missing: h.missing, Truncated: h.truncated}
	f, _ := s.filter(ctx, "", "")
	timeline := mergeTimeline(h.events, f.timeline(a))
	if a == nil && len(h.events) > 0 {
		a = reconstruct(id, h.events, s.owners(&f))
	}
	if a == nil {
		return nil, nil, noAlert(id)
	}

	answer.Alert = f.message(a)
	for _, e := range timeline {
		answer.Timeline = append(answer.Timeline, &apiv1.AlertEntry{Time: e.Time.String(), Kind: e.Kind, By: e.By, Via: e.Via, Text: e.Text})
	}
	return answer, h.events, nil
}

// timeline returns the latest transitions of an alert, which may be nil, as the caller may see them.
func (f *filter) timeline(a *index.Alert) []index.Entry {
	if a == nil {
		return nil
	}
	shown := slices.Clone(a.Timeline)
	for i, e := range shown {
		shown[i].Text = f.sight().Transition(a.Entity(), e.Kind, e.Text)
	}
	return shown
}

// mergeTimeline combines events, newest first, with the latest transitions in an alert's record.
func mergeTimeline(events []*apiv1.Event, recent []index.Entry) (timeline []index.Entry) {
	for _, e := range slices.Backward(events) {
		entry := index.Entry{
			Time: timeOf(e), Kind: kindOf(e), By: field(e, lifecycle.FieldBy), Via: controller.SplitList(field(e, lifecycle.FieldVia)), Text: field(e, lifecycle.FieldText),
		}
		known := slices.ContainsFunc(recent, func(r index.Entry) bool { return r.Time == entry.Time && r.Kind == entry.Kind })
		if lifecycle.IsTransition(e.GetName()) && !known {
			timeline = append(timeline, entry)
		}
	}
	timeline = append(timeline, recent...)
	slices.SortStableFunc(timeline, func(a, b index.Entry) int { return cmp.Compare(a.Time, b.Time) })
	return timeline
}

// reconstruct builds an alert that is not open from its events, newest first. It returns nil if
// none is a transition at its owner. If retention has deleted the event that raised it, the time
// comes from its ID, and its severity is zero unless it got worse later.
func reconstruct(id string, events []*apiv1.Event, nodes owners) *index.Alert {
	var a *index.Alert
	for _, e := range slices.Backward(events) {
		kind, at := kindOf(e), timeOf(e)
		if field(e, lifecycle.FieldPath) == "" && kind != lifecycle.Raised { // a note
			continue
		}
		if a == nil || kind == lifecycle.Raised {
			raised, _ := lifecycle.TimeOfID(id)
			a = &index.Alert{ID: id, Variable: field(e, lifecycle.FieldVariable), Message: messageIn(e), Since: model.TimeOf(raised), Count: 1}
			nodes.locate(e, a)
			a.Context = a.Definition
		}
		switch a.Updated = at; kind {
		case lifecycle.Raised:
			a.Severity, _ = model.ParseSeverity(e.GetSeverity())
			a.Since = at
			a.Value = field(e, lifecycle.FieldValue)
			a.Limit = field(e, lifecycle.FieldLimit)
			a.Thresholds = lifecycle.Thresholds{Warning: field(e, lifecycle.FieldWarningAt), Critical: field(e, lifecycle.FieldCriticalAt)}
		case lifecycle.Cleared:
			a.ClearedAt = at
		case lifecycle.Acknowledged:
			a.AcknowledgedBy = field(e, lifecycle.FieldBy)
			a.AcknowledgedAt = at
		case lifecycle.Withdrawn:
			a.EndReason = field(e, lifecycle.FieldText)
		case lifecycle.Worsened:
			if severity, _ := model.ParseSeverity(e.GetSeverity()); severity > a.Severity {
				a.Severity, a.Message, a.Limit = severity, messageIn(e), "" // the limit was that of the lesser level
			}
			fallthrough
		case lifecycle.Unacknowledged:
			a.AcknowledgedBy = ""
			a.AcknowledgedAt = 0
		}
	}
	return a
}

func kindOf(e *apiv1.Event) string { return strings.TrimPrefix(e.GetName(), lifecycle.EventPrefix) }

// messageIn returns the alert's message, which follows "KIND by USER: " in all but its first event.
func messageIn(e *apiv1.Event) string {
	prefix := kindOf(e)
	if prefix == lifecycle.Raised {
		return e.GetMessage()
	}
	if by := field(e, lifecycle.FieldBy); by != "" {
		prefix += " by " + by
	}
	return strings.TrimPrefix(e.GetMessage(), prefix+": ")
}
