package replication

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// CopiedLog replicates one log of a mount's provider.
type CopiedLog struct {
	*Copying
	To   *eventrecorder.Log // the local log that receives the copies
	Wish eventlog.Wish      // which events to copy

	mu           sync.Mutex                                 // guards all below
	Offers       map[model.EventSource][]model.CountedRange // what the provider last offered
	fetching     bool
	changed      bool                         // Offers changed since the last call of Missing
	news         controller.Bell              // signalled when changed is set
	Behind       time.Time                    // when the current backlog began; zero if there is none
	disconnected bool                         // no contact with the provider, so the backlog is unknown
	Owed         map[model.EventSource]uint64 // each source's last offered number when contact resumed

	Passed skipped // used only by the fetch goroutine
}

// setBehind records whether there is a backlog, that is, more is missing than the newest events.
func (l *CopiedLog) setBehind(behind bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !behind && !l.disconnected {
		l.Behind = time.Time{}
	} else if l.Behind.IsZero() {
		l.Behind = time.Now()
	}
}

// Lose records that contact with the provider is lost.
func (l *CopiedLog) Lose() {
	l.mu.Lock()
	l.disconnected = true
	l.mu.Unlock()
	l.setBehind(true)
}

// isBacklog reports whether a missing range includes events that already existed when contact
// resumed.
func (l *CopiedLog) isBacklog(m *model.EventRange) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return m.First <= l.Owed[m.EventSource]
}

// Lag returns how long there has been a backlog.
func (l *CopiedLog) Lag() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.Behind.IsZero() {
		return 0
	}
	return time.Since(l.Behind)
}

// Hear stores an offer. It covers the sources that changed or, if full is set, all sources.
func (l *CopiedLog) Hear(offer *linkv1.LogOffer, full bool) error {
	offered, err := readOffer(offer)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if full {
		clear(l.Offers)
		l.disconnected, l.Owed = false, map[model.EventSource]uint64{}
	}
	for source, ranges := range offered {
		l.Offers[source] = ranges
		if full {
			for i := range ranges {
				l.Owed[source] = max(l.Owed[source], ranges[i].Last)
			}
		}
	}
	if err := boundOffers(l.Offers); err != nil {
		clear(l.Offers)
		return err
	}
	if full || len(offered) > 0 {
		l.changed = true
		l.news.Ring()
	}
	return nil
}

// readOffer groups an offer's ranges by source. It counts them first, because growing a slice to
// tens of thousands leaves four times that in garbage.
func readOffer(offer *linkv1.LogOffer) (map[model.EventSource][]model.CountedRange, error) {
	counts := map[model.EventSource]int{}
	for _, m := range offer.GetRanges() {
		r, err := proto.ToCountedRange(m)
		if err != nil {
			return nil, err
		}
		counts[r.EventSource]++
	}
	bySource := make(map[model.EventSource][]model.CountedRange, len(counts))
	for source, count := range counts {
		bySource[source] = make([]model.CountedRange, 0, count)
	}
	for _, m := range offer.GetRanges() {
		r, _ := proto.ToCountedRange(m) // checked above
		bySource[r.EventSource] = append(bySource[r.EventSource], r)
	}
	for source, ranges := range bySource {
		if excess := len(ranges) - maxPieces; excess > 0 { // defer the oldest, so that new events and other nodes are not held up
			slices.SortFunc(ranges, func(a, b model.CountedRange) int { return cmp.Compare(a.First, b.First) })
			bySource[source] = slices.Clone(ranges[excess:])
		}
	}
	return bySource, nil
}

// fetchMissing starts the fetch goroutine if the offers have changed.
func (l *CopiedLog) fetchMissing(ctx context.Context) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.changed || l.fetching {
		return
	}
	l.fetching = true
	l.fetches.Go(func() { l.fetch(ctx) })
}

// finishFetching marks fetching as finished and returns true, unless the offers have changed again.
func (l *CopiedLog) finishFetching(ctx context.Context) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.changed && ctx.Err() == nil {
		return false
	}
	l.fetching = false
	return true
}

// fetch fetches missing events, newest first, until none are missing.
func (l *CopiedLog) fetch(ctx context.Context) {
	failures := 0
	size := firstFetch
	quickest := requestTimeout
	var last pendingWrite
	for {
		linked, news := l.linked.Next(), l.news.Next()
		wanted, waiting, err := l.Missing(ctx, slices.Concat(last.pieces, l.Passed.current()))
		if err == nil && len(wanted) > 0 {
			var took time.Duration
			var allowed int
			if wanted, allowed, err = l.withinQuota(ctx, wanted, size); err == nil {
				took, err = l.fetchRanges(ctx, wanted, allowed, &last)
			}
			if err == nil {
				// Subtract the round-trip time: latency is no reason to ask for less.
				quickest = min(quickest, took)
				size = nextFetch(size, took-quickest)
				failures = 0
				continue
			}
		}
		if last.done != nil { // wait until the last batch is stored, then check again what is missing
			err = errors.Join(err, last.wait())
			if err == nil {
				continue
			}
		}
		switch {
		case err != nil && l.Passed.By(wanted, err):
			continue // try the other ranges
		case err == nil && !waiting && len(l.Passed.Ranges) > 0:
			waitOrLinked(ctx, longCopyPause, news)
			l.Passed.Ranges = nil
			continue
		case err != nil:
			l.setBehind(true)
			l.logError(ctx, err)
			failures++
			if waitOrLinked(ctx, fetchBackoff.Delay(failures), linked) {
				failures = 0
			}
		case waiting:
			waitOrLinked(ctx, ownerPollInterval, nil)
		}
		caughtUp := err == nil && !waiting
		if (caughtUp || ctx.Err() != nil) && l.finishFetching(ctx) {
			return
		}
	}
}

// Missing returns each source's newest missing range, newest sources first, ignoring the pieces in
// exclude. It also records lost events. waiting means that events are offered for nodes whose
// contexts have not arrived yet; a provider may speak only for itself and the nodes it has mounted.
func (l *CopiedLog) Missing(ctx context.Context, exclude []eventlog.Piece) (wanted []model.EventRange, waiting bool, err error) {
	l.mu.Lock()
	l.changed = false
	l.mu.Unlock()
	missing := l.To.Kept.Missing(l.Offered(), l.Wish, exclude)
	if len(missing) == 0 {
		l.setBehind(l.Passed.hasFailures(0))
		return nil, false, nil
	}
	owners, _ := l.owners.Now()
	newest, older := map[model.EventSource]model.EventRange{}, false
	var gone []model.CountedRange
	for _, m := range missing {
		switch {
		case !owners[m.Origin]:
			waiting = true
		case m.Lost:
			gone = append(gone, m)
		default:
			exceedsOneFetch := newest[m.EventSource].Last > 0 || m.Last-m.First >= CopiesAtOnce
			older = older || exceedsOneFetch || l.isBacklog(&m.EventRange)
			if m.Last <= newest[m.EventSource].Last {
				continue
			}
			if m.Last-m.First >= CopiesAtOnce {
				m.First = (m.Last-1)/eventlog.CountedEvery*eventlog.CountedEvery - eventlog.CountedEvery + 1
			}
			newest[m.EventSource] = m.EventRange
		}
	}
	l.setBehind(l.Passed.hasFailures(len(newest)) || older)
	if err := l.noteLost(ctx, gone); err != nil {
		return nil, false, err
	}
	for _, m := range newest {
		wanted = append(wanted, m)
	}
	slices.SortFunc(wanted, func(a, b model.EventRange) int { return int(b.Epoch.Ordinal) - int(a.Epoch.Ordinal) })
	return wanted[:min(len(wanted), sourcesAtOnce)], waiting, nil
}

// Offered returns all ranges that the provider last offered.
func (l *CopiedLog) Offered() (offers []model.CountedRange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, ranges := range l.Offers {
		offers = append(offers, ranges...)
	}
	return offers
}

// fetchRanges fetches ranges and starts storing them. It returns how long the request took.
func (l *CopiedLog) fetchRanges(ctx context.Context, wanted []model.EventRange, size int, last *pendingWrite) (took time.Duration, err error) {
	q := &linkv1.FetchEventsRequest{Log: linkv1.EventLog(l.To.Of), Export: l.Point.Export, Severity: uint32(l.Wish.Least), Where: l.Wish.Where, Bytes: uint32(size)}
	for _, m := range wanted {
		q.Ranges = append(q.Ranges, proto.FromEventRange(m))
	}
	askCtx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	asked := time.Now()
	answer, err := l.Links.Hub.AskEvents(askCtx, l.Point.Link, q)
	if err != nil {
		return 0, err
	}
	took = time.Since(asked)
	pieces, err := l.decodePieces(answer, wanted)
	if err != nil {
		return took, err
	}
	l.countCopied(pieces)
	l.Passed.By(unanswered(wanted, pieces), errOfferGone)
	return took, last.begin(ctx, l.To, pieces)
}

// decodePieces validates a response and converts it for storage.
func (l *CopiedLog) decodePieces(answer *linkv1.FetchEventsResponse, wanted []model.EventRange) ([]eventlog.Piece, error) {
	var pieces []eventlog.Piece
	for _, m := range answer.GetPieces() {
		span, events, problems, err := proto.ToEvents(answer, m)
		if err != nil {
			return nil, err
		}
		asked := slices.IndexFunc(wanted, func(w model.EventRange) bool {
			return w.EventSource == span.EventSource && w.First <= span.First && span.Last <= w.Last
		})
		if asked < 0 || span.Least > wanted[asked].Least {
			return nil, model.Errorf(model.KindInvalid, "the provider sent events that were not requested")
		}
		if problems > 0 {
			l.Links.Log.Warn("events are in quarantine: they cannot be read here", "mount", l.Point.Path, "count", problems)
		}
		for i := range events {
			l.Place(&events[i])
		}
		span.Least, span.Choice = wanted[asked].Least, wanted[asked].Choice
		pieces = append(pieces, eventlog.Piece{CountedRange: span, Events: events})
	}
	if len(pieces) == 0 {
		return nil, errOfferGone
	}
	return pieces, nil
}
