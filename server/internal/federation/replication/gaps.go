package replication

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventlog"
	"banyan/store"
)

// EventGap is the event that reports lost events of another node.
const EventGap = "gap"

// gap returns one gap event for each node that has lost events.
func (l *CopiedLog) gap(lost []store.Piece) (told []model.Event) {
	known := eventlog.NodesBelow(l.Links.Tree)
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
	for of, count := range counts {
		name := of.Short()
		if n := known[of]; n != nil {
			name = n.Hop.Name
		}
		gap := model.Event{
			Time: model.TimeOf(l.To.Now()), Context: l.mount, Name: EventGap, Severity: model.SeverityWarning, Source: strings.ToValidUTF8(name, "?"),
			Message: fmt.Sprintf("%d %ss of %s are lost: they were deleted there before they could be copied", count, l.To.Of, name),
			Fields:  []model.Argument{{Name: "events", Value: model.Int64(int64(count))}, {Name: "node", Value: model.String(of.String())}},
		}
		for severity, n := range severities[of] {
			if n > 0 {
				gap.Fields = append(gap.Fields, model.Argument{Name: model.Severity(severity).String(), Value: model.Int64(int64(n))})
			}
		}
		told = append(told, gap)
	}
	return told
}

// lost counts the lost events of the provider and the nodes behind it, including losses offered but
// not yet recorded.
func (l *CopiedLog) lost() uint64 {
	behind, _ := l.owners.Now()
	lost := l.To.Kept.Lost(func(of model.NodeID) bool { return behind[of] })
	gone := slices.DeleteFunc(l.To.Kept.Missing(l.Offered(), l.Wish, nil), func(m model.CountedRange) bool { return !m.Lost || !behind[m.Origin] })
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
	var lost []store.Piece
	for _, m := range gone {
		lost = append(lost, store.Piece{CountedRange: m})
	}
	return l.To.Copy(ctx, lost, l.gap(lost)...)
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
	var elsewhere []store.Piece
	for _, other := range l.Links.Copies.all() {
		log := other.Logs[l.To.Of]
		if log == l || log.Wish.Where != "" || log.Wish.Least > l.Wish.Least {
			continue
		}
		for _, m := range log.Offered() {
			unfiltered := m.Choice == 0 && m.Least <= max(l.Wish.Least, model.SeverityDebug)
			if about[m.EventSource] && !m.Lost && unfiltered {
				elsewhere = append(elsewhere, store.Piece{CountedRange: m})
			}
		}
	}
	return l.To.Kept.Missing(gone, l.Wish, elsewhere)
}

// consumerLoss is a consumer's last reported count of lost events in one log.
type consumerLoss struct {
	heard bool
	count uint64
	told  time.Time // when an increase was last recorded
}

// lossReportInterval is the minimum time between gap events about a consumer.
const lossReportInterval = 10 * time.Second

// more returns the increase in a consumer's losses, once it is due to be recorded. Losses in its
// first report are not counted.
func (there *consumerLoss) more(lost uint64) (more uint64) {
	if !there.heard {
		there.heard, there.count = true, lost
	}
	if lost <= there.count || time.Since(there.told) < lossReportInterval {
		return 0
	}
	more = lost - there.count
	there.count, there.told = lost, time.Now()
	return more
}

// moreLost calls more for a link's consumer.
func (e *EventExport) moreLost(link string, of model.Log, lost uint64) uint64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	there := e.lost[link]
	if there == nil {
		if e.lost == nil {
			e.lost = map[string]*[model.Logs]consumerLoss{}
		}
		there = &[model.Logs]consumerLoss{}
		e.lost[link] = there
	}
	return there[of].more(lost)
}

// notRecorded undoes moreLost, so that the loss is reported again.
func (e *EventExport) notRecorded(link string, of model.Log, count uint64) {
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
		of, to := model.Log(wish.GetLog()), x.links.logs.All[model.LogEvent]
		count := e.moreLost(link, of, wish.GetLost())
		at, there := x.links.LinkNamed(link)
		if count == 0 || !there {
			continue
		}
		if _, err := to.Add(ctx, at.ID, []model.Event{{
			Time: model.TimeOf(to.Now()), Name: EventGap, Severity: model.SeverityWarning, Source: link, Fields: []model.Argument{{Name: "events", Value: model.Int64(int64(count))}},
			Message: fmt.Sprintf("%s missed %d %ss, which were deleted before it could copy them; check the retention of %s", link, count, of, eventlog.LogPaths[of]),
		}}, nil); err != nil {
			to.Log.Warn("recording another node's lost events failed; will retry", "link", link, "count", count, "error", err)
			e.notRecorded(link, of, count)
		}
	}
}
