package endpoint

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Episode is an alert with the time for which it was active, which began at its Since.
type Episode struct {
	*index.Alert
	Until model.Time // zero while it lasts
}

// Doubt is a warning that the episodes of a node may be incomplete for a period.
type Doubt struct {
	Node        string // empty if it may be any
	Reason      string
	Text        string
	From, Until model.Time
}

// The reasons of doubts.
const (
	doubtUnreachable = "unreachable"
	doubtRestricted  = "restricted"
	doubtExpired     = "expired"
	doubtLost        = "lost"
	doubtTruncated   = "truncated"
	doubtLabels      = "labels-unknown"
)

// Episodes returns the alerts of all tiers that the caller may see and that were active at or after
// some time. Those that have closed come from the event logs, which are not searched if from is zero.
func (s *Server) Episodes(ctx context.Context, from model.Time) ([]Episode, []Doubt, error) {
	f, _ := s.filter(ctx, "", "")
	now := model.TimeOf(s.Now())
	nodes := s.owners(&f)
	doubts := s.presentDoubts(&f, nodes, now)

	var all []Episode
	for _, a := range s.Index.List(ctx) {
		clearedSince := from != 0 && a.ClearedAt >= from
		if f.selects(a) && (a.Active || clearedSince) {
			all = append(all, Episode{Alert: a.For(f.decider, f.who), Until: a.ClearedAt})
		}
	}
	if from == 0 {
		return all, doubts, nil
	}

	ends := &apiv1.EventFilter{Where: kindsCondition([]string{lifecycle.Cleared, lifecycle.Withdrawn})}
	h, err := s.search(ctx, ends, from, 0, maxStatsEvents, 5*time.Second)
	if err != nil {
		return nil, nil, err
	}
	all, unlabelled, err := s.addEnded(ctx, all, &h, nodes)
	if err != nil {
		return nil, nil, err
	}
	p := period{from: from, until: now, current: true}
	return all, slices.Concat(doubts, unlabelled, s.pastDoubts(&f, nodes, p, &h)), nil
}

// addEnded adds the alerts whose end a search has found. An end in the log also overrides a mirror
// that still shows the alert as active.
func (s *Server) addEnded(ctx context.Context, all []Episode, h *searchResult, nodes owners) ([]Episode, []Doubt, error) {
	open := map[string]int{}
	for i := range all {
		open[all[i].ID] = i
	}

	var older []*occurrence
	for _, e := range h.events {
		if i, isOpen := open[e.GetSource()]; isOpen {
			all[i].Until = timeOf(e)
			continue
		}
		a := reconstruct(e.GetSource(), []*apiv1.Event{e}, nodes)
		switch {
		case a == nil, s.isLocalElsewhere(a.Definition, e):
		case readEnd(a, e):
			all = append(all, Episode{Alert: a, Until: timeOf(e)})
		default:
			older = append(older, &occurrence{id: a.ID, events: []*apiv1.Event{e}, alert: a})
		}
	}

	ended, doubts, err := s.olderEpisodes(ctx, older, h, nodes)
	return append(all, ended...), doubts, err
}

// isLocalElsewhere reports whether a transition is of an alert that only another node lists.
func (s *Server) isLocalElsewhere(definition model.Path, e *apiv1.Event) bool {
	d, there := s.Tree.Lookup(definition)
	return there && e.GetNode() != s.ID.String() && d.SettingNamed("local").Bool()
}

// readEnd completes an alert from the event of its end, and reports whether that has the fields for it.
func readEnd(a *index.Alert, e *apiv1.Event) bool {
	severity, err := model.ParseSeverity(field(e, lifecycle.FieldLevel))
	if err != nil {
		return false
	}
	lasted, err := time.ParseDuration(field(e, lifecycle.FieldAfter))
	if err != nil {
		return false
	}

	a.Severity = severity
	a.Since = timeOf(e) - model.Time(lasted)
	// Both fields are left out if they are empty.
	_ = json.Unmarshal([]byte(field(e, lifecycle.FieldLabels)), &a.Labels)
	_ = json.Unmarshal([]byte(field(e, lifecycle.FieldLevels)), &a.Levels)
	return true
}

// presentDoubts returns a Doubt for each node whose current alerts are restricted or stale.
func (s *Server) presentDoubts(f *filter, nodes owners, now model.Time) (doubts []Doubt) {
	for _, node := range s.Index.LeftOut(f.decider, f.who, model.Root) {
		text := "an export or your rights leave out the alerts of some devices of node " + node
		doubts = append(doubts, Doubt{Node: node, Reason: doubtRestricted, Text: text})
	}

	overlays, _, _, _ := s.Tree.OverlaysSince(0)
	for _, o := range nodes.byID {
		for _, stale := range overlays {
			if o.visible && stale.Before == 0 && stale.Path.Contains(o.root) {
				text := fmt.Sprintf("node %s is unreachable, so its alerts are as they were at %s", o.name, stale.Since)
				doubts = append(doubts, Doubt{Node: o.name, Reason: doubtUnreachable, Text: text, From: min(stale.Since, now)})
			}
		}
	}
	return doubts
}

// pastDoubts returns a Doubt for each period in which a search may have missed the ends of alerts.
func (s *Server) pastDoubts(f *filter, nodes owners, p period, h *searchResult) (doubts []Doubt) {
	add := func(node, reason string, until model.Time, format string, arguments ...any) {
		doubts = append(doubts, Doubt{Node: node, Reason: reason, Text: fmt.Sprintf(format, arguments...), Until: until})
	}

	for _, node := range h.missing {
		if h.unanswered[node] {
			add(node, doubtUnreachable, p.until, "node %s did not answer, so its closed alerts may be left out", node)
		} else {
			add(node, doubtLost, p.until, "node %s has lost events, so its closed alerts may be left out", node)
		}
	}
	if h.moreMissing > 0 {
		add("", doubtUnreachable, p.until, "events of %d further nodes are missing, so their closed alerts may be left out", h.moreMissing)
	}
	if h.truncated {
		oldest := p.until
		if len(h.events) > 0 {
			oldest = timeOf(h.events[len(h.events)-1])
		}
		add("", doubtTruncated, oldest, "there are too many alerts to read: those that ended before %s are left out", oldest)
	}

	var stats apiv1.AlertStats
	s.noteRetention(&stats, f, p, nodes)
	for _, expired := range stats.GetExpired() {
		before, _ := model.ParseTime(expired.GetBefore())
		add(expired.GetNode(), doubtExpired, before, "node %s no longer has the alerts that ended before %s", expired.GetNode(), before)
	}
	for _, node := range stats.GetRetentionUnknown() {
		add(node, doubtExpired, p.until, "node %s does not export /events, so it is not known how far back its alerts reach", node)
	}
	return doubts
}
