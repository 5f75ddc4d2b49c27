package replication

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// EventGap is the event that reports lost events of another node.
const EventGap = "gap"

// gapEvents returns one gap event for each node that has lost events.
func (l *CopiedLog) gapEvents(lost []eventlog.Piece) (events []model.Event) {
	known := eventrecorder.NodesBelow(l.Links.Tree)
	counts := map[model.NodeID]uint64{}
	severities := map[model.NodeID]model.SeverityCounts{}
	for i := range lost {
		p := &lost[i]
		counts[p.Origin] += p.Last - p.First + 1
		sum := severities[p.Origin]
		for severity, n := range l.To.Kept.Severities(&p.CountedRange) {
			sum[severity] += n
		}
		severities[p.Origin] = sum
	}
	for node, count := range counts {
		name := node.Short()
		if n := known[node]; n != nil {
			name = n.Hop.Name
		}
		gap := model.Event{
			Time: model.TimeOf(l.To.Now()), Context: l.mount, Name: EventGap, Severity: model.SeverityWarning, Source: strings.ToValidUTF8(name, "?"),
			Message: fmt.Sprintf("%d %ss of %s are lost: they were deleted there before they could be copied", count, l.To.Of, name),
			Fields:  []model.Argument{{Name: "events", Value: model.Int64(int64(count))}, {Name: "node", Value: model.String(node.String())}},
		}
		for severity, n := range severities[node] {
			if n > 0 {
				gap.Fields = append(gap.Fields, model.Argument{Name: model.Severity(severity).String(), Value: model.Int64(int64(n))})
			}
		}
		events = append(events, gap)
	}
	return events
}

// lost counts the lost events of the provider and the nodes behind it, including losses offered but
// not yet recorded.
func (l *CopiedLog) lost() uint64 {
	owners, _ := l.owners.Now()
	lost := l.To.Kept.Lost(func(of model.NodeID) bool { return owners[of] })
	gone := slices.DeleteFunc(l.To.Kept.Missing(l.Offered(), l.Wish, nil), func(m model.CountedRange) bool { return !m.Lost || !owners[m.Origin] })
	for _, m := range l.Nowhere(gone) {
		lost += m.Last - m.First + 1
	}
	return lost
}

// noteLost records the ranges that the provider has lost, with gap events.
func (l *CopiedLog) noteLost(ctx context.Context, gone []model.CountedRange) error {
	gone = l.Nowhere(gone)
	if len(gone) > lostAtOnce {
		gone = gone[:lostAtOnce]
		l.mu.Lock()
		l.changed = true // the next pass records the rest
		l.mu.Unlock()
	}
	if len(gone) == 0 {
		return nil
	}
	if err := l.admitGap(ctx); err != nil {
		return err
	}
	var lost []eventlog.Piece
	for _, m := range gone {
		lost = append(lost, eventlog.Piece{CountedRange: m})
	}
	return l.To.Copy(ctx, lost, l.gapEvents(lost)...)
}

// Nowhere returns the parts of the provider's lost ranges that no other mount can still supply.
func (l *CopiedLog) Nowhere(gone []model.CountedRange) []model.CountedRange {
	if len(gone) == 0 {
		return nil
	}
	about := map[model.EventSource]bool{}
	for i := range gone {
		about[gone[i].EventSource] = true
	}
	var elsewhere []eventlog.Piece
	for _, other := range l.Links.Copies.all() {
		log := other.Logs[l.To.Of]
		if log == l || log.Wish.Where != "" || log.Wish.Least > l.Wish.Least {
			continue
		}
		for _, m := range log.Offered() {
			unfiltered := m.Choice == 0 && m.Least <= max(l.Wish.Least, model.SeverityDebug)
			if about[m.EventSource] && !m.Lost && unfiltered {
				elsewhere = append(elsewhere, eventlog.Piece{CountedRange: m})
			}
		}
	}
	return l.To.Kept.Missing(gone, l.Wish, elsewhere)
}

// consumerLoss is a consumer's last reported count of lost events in one log.
type consumerLoss struct {
	reported   bool
	count      uint64
	recordedAt time.Time // when an increase was last recorded
}

// lossReportInterval is the minimum time between gap events about a consumer.
const lossReportInterval = 10 * time.Second

// increase returns by how much a consumer's losses have grown, once that is due to be recorded.
// Losses in its first report are not counted.
func (exists *consumerLoss) increase(lost uint64) (added uint64) {
	if !exists.reported {
		exists.reported, exists.count = true, lost
	}
	if lost <= exists.count || time.Since(exists.recordedAt) < lossReportInterval {
		return 0
	}
	added = lost - exists.count
	exists.count, exists.recordedAt = lost, time.Now()
	return added
}

// newLosses calls increase for a link's consumer.
func (e *EventExport) newLosses(link string, of model.Log, lost uint64) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	exists := e.lost[link]
	if exists == nil {
		if e.lost == nil {
			e.lost = map[string]*[model.Logs]consumerLoss{}
		}
		exists = &[model.Logs]consumerLoss{}
		e.lost[link] = exists
	}
	return exists[of].increase(lost)
}

// undoNewLosses undoes newLosses, so that the loss is reported again.
func (e *EventExport) undoNewLosses(link string, of model.Log, count uint64) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.lost[link][of].count -= count
}

// recordLoss records that this node dropped events before a consumer fetched them.
func (x *eventExports) recordLoss(ctx context.Context, e *EventExport, link string, q *linkv1.OfferEventsRequest) {
	for _, wish := range q.GetLogs() {
		if wish.GetLog() < 0 || int(wish.GetLog()) >= int(model.Logs) {
			continue
		}
		of := model.Log(wish.GetLog())
		to := x.replication.logs.All[model.LogEvent]
		count := e.newLosses(link, of, wish.GetLost())
		at, exists := x.replication.LinkNamed(link)
		if count == 0 || !exists {
			continue
		}
		if _, err := to.Add(ctx, at.ID, []model.Event{{
			Time: model.TimeOf(to.Now()), Name: EventGap, Severity: model.SeverityWarning, Source: link, Fields: []model.Argument{{Name: "events", Value: model.Int64(int64(count))}},
			Message: fmt.Sprintf("%s missed %d %ss, which were deleted before it could copy them; check the retention of %s", link, count, of, eventrecorder.LogPaths[of]),
		}}, nil); err != nil {
			to.Log.Warn("recording another node's lost events failed; will retry", "link", link, "count", count, "error", err)
			e.undoNewLosses(link, of, count)
		}
	}
}
