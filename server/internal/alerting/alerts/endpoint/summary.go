package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// What a summary lists.
const (
	listAll    = "all"
	listClosed = "closed"
)

// Limits of the search for what happened to a period's alerts before and after it.
const (
	lookupIDs  = 150 // per search, so that the condition fits into condition.MaxBytes
	lookupTime = 15 * time.Second
)

var (
	// summaryKinds are the transitions that a summary counts.
	summaryKinds = []string{lifecycle.Raised, lifecycle.Cleared, lifecycle.Withdrawn, lifecycle.Shelved, lifecycle.Closed}
	// lifecycleKinds are the transitions from which it reconstructs an alert.
	lifecycleKinds = slices.Concat(summaryKinds, []string{lifecycle.Acknowledged, lifecycle.Unacknowledged, lifecycle.Worsened})
)

// occurrence is an alert that changed in a period, or is still open.
type occurrence struct {
	id       string
	events   []*apiv1.Event // newest first
	alert    *index.Alert
	open     bool
	happened map[string]bool // the kinds of its transitions in the period
}

// at returns the time of a transition, or zero if its event was not found.
func (o *occurrence) at(kind string) model.Time {
	if i := slices.IndexFunc(o.events, func(e *apiv1.Event) bool { return kindOf(e) == kind }); i >= 0 {
		return timeOf(o.events[i])
	}
	return 0
}

// occurrences combines the transitions that a search found with the open alerts. The timelines of
// open alerts count too, since they are known even if the owner did not answer. Nodes that fail to
// answer further searches are added to h.
func (s *Server) occurrences(ctx context.Context, f *filter, p period, h *searchResult, nodes owners) ([]*occurrence, error) {
	byID := map[string]*occurrence{}
	occurrenceOf := func(id string) *occurrence {
		if byID[id] == nil {
			byID[id] = &occurrence{id: id, happened: map[string]bool{}}
		}
		return byID[id]
	}
	note := func(o *occurrence, kind string, at model.Time) {
		if p.contains(at) && slices.Contains(summaryKinds, kind) {
			o.happened[kind] = true
		}
	}

	for _, e := range h.events {
		if _, valid := lifecycle.TimeOfID(e.GetSource()); valid {
			o := occurrenceOf(e.GetSource())
			o.events = append(o.events, e)
			note(o, kindOf(e), timeOf(e))
		}
	}
	for _, a := range s.Index.List(ctx) {
		if f.selects(a) && (p.current || a.Since < p.until) {
			o := occurrenceOf(a.ID)
			o.alert = a
			o.open = true
			note(o, lifecycle.Raised, a.Since)
			for _, entry := range a.Timeline {
				note(o, entry.Kind, entry.Time)
			}
		}
	}

	all := slices.DeleteFunc(slices.Collect(maps.Values(byID)), func(o *occurrence) bool { return !o.open && len(o.happened) == 0 })
	// partial holds the alerts that are not open and may have events outside the period.
	partial := slices.DeleteFunc(slices.Clone(all), func(o *occurrence) bool {
		if o.open || o.at(lifecycle.Raised) == 0 {
			return o.open
		}
		return p.current || o.at(lifecycle.Closed) != 0
	})
	if err := s.fetchAllEvents(ctx, partial, h); err != nil {
		return nil, err
	}

	return slices.DeleteFunc(all, func(o *occurrence) bool {
		if o.open {
			return false
		}
		o.alert = reconstruct(o.id, o.events, nodes)
		return o.alert == nil || !f.below.Contains(o.alert.Path) && !f.below.Contains(o.alert.Definition)
	}), nil
}

// fetchAllEvents fetches all events of alerts that were raised before a period or closed after it.
// Once lookupTime is up, the remaining alerts keep only their events from the period.
func (s *Server) fetchAllEvents(ctx context.Context, partial []*occurrence, h *searchResult) error {
	raised := func(o *occurrence) time.Time { t, _ := lifecycle.TimeOfID(o.id); return t }
	slices.SortFunc(partial, func(a, b *occurrence) int { return raised(b).Compare(raised(a)) })
	began := time.Now()
	for chunk := range slices.Chunk(partial, lookupIDs) {
		if time.Since(began) > lookupTime {
			break
		}
		ids := make([]string, len(chunk))
		for i, o := range chunk {
			ids[i] = strconv.Quote(o.id)
		}
		filter := &apiv1.EventFilter{Where: fmt.Sprintf("(%s) && source in [%s]", kindsCondition(lifecycleKinds), strings.Join(ids, ","))}
		found, err := s.search(ctx, filter, model.TimeOf(raised(chunk[len(chunk)-1]).Add(-clockSlack)), 0, maxStatsEvents, 5*time.Second)
		if err != nil {
			return err
		}

		h.addMissing(found.missing...)
		maps.Copy(h.unanswered, found.unanswered)
		byAlert := map[string][]*apiv1.Event{}
		for _, e := range found.events {
			byAlert[e.GetSource()] = append(byAlert[e.GetSource()], e)
		}
		for _, o := range chunk {
			if len(byAlert[o.id]) > len(o.events) {
				o.events = byAlert[o.id]
			}
		}
	}
	return nil
}

// position is a place in a summary's list, which is newest first.
type position struct {
	time model.Time
	id   string
}

const positionForm = "%d_%s"

func (p position) compare(q position) int {
	return cmp.Or(cmp.Compare(q.time, p.time), cmp.Compare(p.id, q.id))
}

// summaryPage is the part of the list that a caller asks for.
type summaryPage struct {
	list  string
	limit int
	after position
}

func pageOf(q *apiv1.GetAlertStatsRequest) (p summaryPage, err error) {
	p.list = q.GetList()
	if p.list != "" && p.list != listAll && p.list != listClosed {
		return p, invalid.Input("use all or closed", "%.64q is not a list", p.list)
	}
	if _, err := fmt.Sscanf(q.GetAfter(), positionForm, &p.after.time, &p.after.id); err != nil && q.GetAfter() != "" {
		return p, errCursor()
	}
	p.limit, err = pageLimit(q.GetLimit())
	return p, err
}

// summarize counts all occurrences, and lists a page of them.
func summarize(f *filter, all []*occurrence, page summaryPage) *apiv1.AlertSummary {
	summary := &apiv1.AlertSummary{Total: &apiv1.AlertCounts{}}
	nodes := map[string]*apiv1.AlertCounts{}
	positions := make(map[*occurrence]position, len(all))
	for _, o := range all {
		node := o.alert.Node
		if nodes[node] == nil {
			nodes[node] = &apiv1.AlertCounts{Node: node}
		}
		o.count(summary.GetTotal())
		o.count(nodes[node])
		if page.list == listAll {
			positions[o] = position{o.alert.Since, o.id}
		} else if o.happened[lifecycle.Closed] {
			positions[o] = position{o.at(lifecycle.Closed), o.id}
		}
	}

	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		summary.Nodes = append(summary.Nodes, nodes[name])
	}
	summary.Listed = int64(len(positions))
	var last position
	size := 0
	for _, o := range slices.SortedFunc(maps.Keys(positions), func(a, b *occurrence) int { return positions[a].compare(positions[b]) }) {
		if page.after.id != "" && positions[o].compare(page.after) <= 0 {
			continue
		}
		if len(summary.Alerts) >= page.limit || size >= pageBytes {
			summary.Next = fmt.Sprintf(positionForm, last.time, last.id)
			break
		}
		summary.Alerts = append(summary.Alerts, o.message(f))
		last = positions[o]
		size += sizeOf(o.alert)
	}
	return summary
}

// isOpen is false for an alert whose end is logged, although this node's mirror still has it.
func (o *occurrence) isOpen() bool { return o.open && o.at(lifecycle.Closed) == 0 }

func (o *occurrence) count(c *apiv1.AlertCounts) {
	add := func(to *int64, applies bool) {
		if applies {
			*to++
		}
	}
	add(&c.Raised, o.happened[lifecycle.Raised])
	add(&c.Cleared, o.happened[lifecycle.Cleared])
	add(&c.Withdrawn, o.happened[lifecycle.Withdrawn])
	add(&c.Shelved, o.happened[lifecycle.Shelved])
	add(&c.Closed, o.happened[lifecycle.Closed])
	add(&c.Open, o.isOpen())
	add(&c.OpenShelved, o.isOpen() && o.alert.Suppressed == index.SuppressedShelved)
	add(&c.OpenInMaintenance, o.isOpen() && o.alert.InMaintenance())
}

func (o *occurrence) message(f *filter) *apiv1.AlertOccurrence {
	m := &apiv1.AlertOccurrence{Alert: f.message(o.alert), State: "unknown", ClosedAt: o.at(lifecycle.Closed).String()}
	if o.isOpen() {
		m.State = "open"
	} else if m.GetClosedAt() != "" {
		m.State = "closed"
	}
	for _, kind := range summaryKinds {
		if o.happened[kind] {
			m.Transitions = append(m.Transitions, kind)
		}
	}
	return m
}
