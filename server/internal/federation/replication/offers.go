package replication

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
)

// offerKey identifies the recipient of an offer. An export may serve several links, and be mounted
// twice over one.
type offerKey struct {
	link  string
	log   linkv1.EventLog
	least model.Severity
}

// offerState is the state of the last offer to a consumer for one log.
type offerState struct {
	at    uint64                              // the position sent
	key   model.EventKey                      // nothing new is visible up to this key, apart from waits
	waits map[model.ContextID]model.KeptEvent // first event of each context that has not arrived yet
}

// maxWaits limits the missing contexts whose events are skipped. An event of a further one blocks
// later events.
const maxWaits = 1000

// undecidedPollInterval is the poll interval for events whose contexts have not arrived.
const undecidedPollInterval = 500 * time.Millisecond

// Offer tells a link's consumer which events are available. It is a long poll.
func (x *eventExports) Offer(ctx context.Context, link string, q *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
	if len(q.GetLogs()) > int(model.Logs) {
		return nil, model.Errorf(model.KindInvalid, "too many logs were requested")
	}
	epoch := x.replication.Store.Epoch()
	full := proto.ToEpoch(q.GetEpoch()) != epoch
	timeout := time.NewTimer(min(time.Duration(max(q.GetWaitNanoseconds(), 0)), maxOfferWait))
	defer timeout.Stop()
	for flush := false; ; {
		newEvents := x.replication.logs.Happened.Next()
		e, err := x.Of(link, q.GetExport())
		if err != nil {
			return nil, err
		}
		x.recordLoss(ctx, e, link, q)
		x.replication.Transitions.noteDemand(e, q)
		answer := &linkv1.OfferEventsResponse{Epoch: proto.FromEpoch(epoch)}
		found, pollInterval := false, search.KnownOwners // retry after KnownOwners, since contexts may arrive for events already stored
		for _, wish := range q.GetLogs() {
			offer, undecided, err := x.OfferOf(ctx, e, link, wish, full, flush)
			if err != nil {
				return nil, err
			}
			found = found || len(offer.GetRanges()) > 0
			if undecided {
				pollInterval = undecidedPollInterval
			}
			answer.Logs = append(answer.Logs, offer)
		}
		if found || flush {
			return answer, nil
		}
		select {
		case <-time.After(pollInterval):
		case <-newEvents:
			select {
			case <-time.After(offerDebounce):
			case <-ctx.Done():
			}
		case <-timeout.C:
			flush = true
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// OfferOf returns the offer for one log, once it has something new that the consumer may see.
// Hidden events trigger nothing, and nodes that the export does not show are never mentioned.
//
// With flush, which is set when a long poll times out, all new numbers are offered. Otherwise the
// consumer would count hidden events as lost once they are dropped.
func (x *eventExports) OfferOf(ctx context.Context, e *EventExport, link string, wish *linkv1.LogWish, full, flush bool) (offer *linkv1.LogOffer, undecided bool, err error) {
	if wish.GetLog() < 0 || int(wish.GetLog()) >= int(model.Logs) {
		return nil, false, model.Errorf(model.KindUnsupported, "this node has no such log")
	}
	leave, err := e.EnterLog(ctx, LogReader{Link: link, Log: wish.GetLog()})
	if err != nil {
		return nil, false, err
	}
	defer leave()
	log := x.replication.logs.All[wish.GetLog()].Kept
	least := model.Severity(min(wish.GetSeverity(), uint32(model.SeverityCritical)))
	// A position is valid for one set of owners. If that changes, everything is offered again.
	shown, set := e.Owners.Now()
	since := wish.GetAt() & (1<<setBits - 1)
	if full || wish.GetAt()>>setBits != set {
		since = 0
	}
	newest := log.Last()
	to := offerKey{link, wish.GetLog(), least}
	if since > 0 && !flush && log.LostAt() <= since {
		var more bool
		if more, undecided, err = x.hasNewEvents(ctx, e, to, wish.GetAt(), log); err != nil || !more {
			return &linkv1.LogOffer{Log: wish.GetLog(), At: wish.GetAt()}, undecided, err
		}
	}
	offer = &linkv1.LogOffer{Log: wish.GetLog()}
	truncated := true
	for truncated && len(offer.GetRanges()) == 0 { // a whole batch may be hidden, with more after it
		var ranges []model.CountedRange
		if ranges, since, err = log.Offers(ctx, least, since); err != nil {
			return nil, false, err
		}
		for _, r := range ranges {
			if shown[r.Origin] {
				r.Choice = e.filterHash(r.Choice)
				offer.Ranges = append(offer.Ranges, proto.FromCountedRange(&r))
			}
		}
		truncated = len(ranges) >= eventlog.MostOffered
	}
	offer.At = set<<setBits | since
	e.mu.Lock()
	defer e.mu.Unlock()
	e.offered[to] = (offerState{at: offer.GetAt(), key: newest})
	if truncated {
		delete(e.offered, to) // so that the next request is answered at once
	}
	return offer, undecided, nil
}

// filterHash hashes this export's filter together with earlier ones. Events that it filters out
// count as settled only for this export, not for a consumer that also gets the same node's events
// through another.
func (e *EventExport) filterHash(before uint64) uint64 {
	if e.view.Root.IsRoot() && e.selected.ShowsAllEvents() {
		return before
	}
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(e.selected.Key()+e.view.Root.String()), before))
	return binary.BigEndian.Uint64(sum[:])>>2 | 1
}

// hasNewEvents reports whether visible events have arrived since the consumer's last offer, and
// whether some are undecided but should be decided soon.
func (x *eventExports) hasNewEvents(ctx context.Context, e *EventExport, to offerKey, at uint64, log *eventlog.Log) (more, undecided bool, err error) {
	e.mu.Lock()
	last, known := e.offered[to]
	e.mu.Unlock()
	if !known || last.at != at {
		return true, false, nil // the last response may have been lost
	}
	filter := x.Telling(e)
	filter.copied = true
	waits, soon := map[model.ContextID]model.KeptEvent{}, false
	for id, first := range last.waits {
		if filter.Undecided(&first) {
			waits[id], soon = first, soon || isRecent(&first)
		} else {
			last.key = min(last.key, first.Key-1) // the event's visibility can now be decided, so rescan from it
		}
	}
	var held model.EventKey
	page, err := log.Read(ctx, eventlog.Query{After: last.key, Least: to.least, Limit: 1, Wanted: func(k *model.KeptEvent) bool {
		if !filter.Undecided(k) {
			return filter.allows(k)
		}
		soon = soon || isRecent(k)
		if _, waiting := waits[k.Context]; !waiting && len(waits) < maxWaits {
			waits[k.Context] = model.KeptEvent{Event: model.Event{Context: k.Context}, Key: k.Key, Origin: k.Origin}
		} else if !waiting && held == 0 {
			held = k.Key
		}
		return false
	}})
	if err != nil || len(page.Events) > 0 {
		return true, false, err
	}
	last.key, last.waits = page.Reached, waits
	if held > 0 {
		last.key = held - 1
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.offered[to].at == last.at {
		e.offered[to] = last
	}
	return false, soon, nil
}
