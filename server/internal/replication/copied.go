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
	"banyan/server/internal/controller"
	"banyan/server/internal/eventlog"
	"banyan/store"
)

// CopiedLog is one log of a mount's provider.
type CopiedLog struct {
	*Copying
	To   *eventlog.Log
	Wish store.Wish

	Mu       sync.Mutex                                 // guards all below
	Offers   map[model.EventSource][]model.CountedRange // of the provider, as told last
	fetching bool
	changed  bool                         // offers have since it was looked what is missing
	news     controller.Bell              // as changed
	Behind   time.Time                    // since when more is missing than what has just come; zero while it is not
	deaf     bool                         // the provider is not heard, so that nobody knows what is missing
	Owed     map[model.EventSource]uint64 // the last numbers that there were when it was heard again

	Passed passed // of who fetches
}

// fall says whether more is missing than what has just come.
func (l *CopiedLog) fall(behind bool) {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	if !behind && !l.deaf {
		l.Behind = time.Time{}
	} else if l.Behind.IsZero() {
		l.Behind = time.Now()
	}
}

// Lose says that the provider is heard no more.
func (l *CopiedLog) Lose() {
	l.Mu.Lock()
	l.deaf = true
	l.Mu.Unlock()
	l.fall(true)
}

// owes reports whether numbers are missing that there were already when the provider was heard again.
func (l *CopiedLog) owes(m *model.EventRange) bool {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	return m.First <= l.Owed[m.EventSource]
}

// Lag is for how long events have been missing.
func (l *CopiedLog) Lag() time.Duration {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	if l.Behind.IsZero() {
		return 0
	}
	return time.Since(l.Behind)
}

// Hear takes over what is offered: all of the sources that have changed, or of all where it begins anew.
func (l *CopiedLog) Hear(offer *linkv1.LogOffer, anew bool) error {
	told, err := readOffer(offer)
	if err != nil {
		return err
	}
	l.Mu.Lock()
	defer l.Mu.Unlock()
	if anew {
		clear(l.Offers)
		l.deaf, l.Owed = false, map[model.EventSource]uint64{}
	}
	for source, ranges := range told {
		l.Offers[source] = ranges
		if anew {
			for i := range ranges {
				l.Owed[source] = max(l.Owed[source], ranges[i].Last)
			}
		}
	}
	if err := boundOffers(l.Offers); err != nil {
		clear(l.Offers)
		return err
	}
	if anew || len(told) > 0 {
		l.changed = true
		l.news.Ring()
	}
	return nil
}

// readOffer is the ranges of an offer by their sources. It goes through them twice: a list that grows to tens of thousands leaves four times as much behind.
func readOffer(offer *linkv1.LogOffer) (map[model.EventSource][]model.CountedRange, error) {
	counts := map[model.EventSource]int{}
	for _, m := range offer.GetRanges() {
		r, err := proto.ToCountedRange(m)
		if err != nil {
			return nil, err
		}
		counts[r.EventSource]++
	}
	told := make(map[model.EventSource][]model.CountedRange, len(counts))
	for source, count := range counts {
		told[source] = make([]model.CountedRange, 0, count)
	}
	for _, m := range offer.GetRanges() {
		r, _ := proto.ToCountedRange(m) // as before
		told[r.EventSource] = append(told[r.EventSource], r)
	}
	for source, ranges := range told {
		if more := len(ranges) - mostPieces; more > 0 { // the oldest wait until there are fewer: what is new, and other nodes, must not wait for that
			slices.SortFunc(ranges, func(a, b model.CountedRange) int { return cmp.Compare(a.First, b.First) })
			told[source] = slices.Clone(ranges[more:])
		}
	}
	return told, nil
}

// fetchMissing begins to fetch where something may be missing.
func (l *CopiedLog) fetchMissing(ctx context.Context) {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	if !l.changed || l.fetching {
		return
	}
	l.fetching = true
	l.fetches.Go(func() { l.fetch(ctx) })
}

// settled ends fetching, unless there is something new.
func (l *CopiedLog) settled(ctx context.Context) bool {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	if l.changed && ctx.Err() == nil {
		return false
	}
	l.fetching = false
	return true
}

// fetch fetches what is missing, the newest first, until nothing is.
func (l *CopiedLog) fetch(ctx context.Context) {
	pause, size, quickest := copyPause, firstFetch, answerWithin
	var last keeping
	for {
		linked, news := l.Links.Copies.linked.Next(), l.news.Next()
		wanted, waiting, err := l.Missing(ctx, slices.Concat(last.pieces, l.Passed.over()))
		if err == nil && len(wanted) > 0 {
			var took time.Duration
			if took, err = l.get(ctx, wanted, size, &last); err == nil {
				// The way there and back is no reason to ask for less.
				quickest = min(quickest, took)
				size = nextFetch(size, took-quickest)
				pause = copyPause
				continue
			}
		}
		if last.done != nil { // it is looked again what is missing once that is kept
			err = errors.Join(err, last.end())
			if err == nil {
				continue
			}
		}
		switch {
		case err != nil && l.Passed.By(wanted, err):
			continue // there may be others
		case err == nil && !waiting && len(l.Passed.Ranges) > 0:
			pauseAbout(ctx, longCopyPause, news)
			l.Passed.Ranges = nil
			continue
		case err != nil:
			l.fall(true)
			l.complain(ctx, err)
			if pause = min(2*pause, longCopyPause); pauseAbout(ctx, pause/2, linked) {
				pause = copyPause
			}
		case waiting:
			pauseAbout(ctx, lookForOwners, nil)
		}
		if (err == nil && !waiting || ctx.Err() != nil) && l.settled(ctx) {
			return
		}
	}
}

// Missing are the newest numbers of each source that are not here besides pieces on their way, the newest sources first. What is lost is noted on the way. waiting says that there is more of nodes whose
// trees are not here yet: a provider speaks for itself and for those that it has mounted, and for nobody else.
func (l *CopiedLog) Missing(ctx context.Context, besides []store.Piece) (wanted []model.EventRange, waiting bool, err error) {
	l.Mu.Lock()
	l.changed = false
	l.Mu.Unlock()
	missing := l.To.Kept.Missing(l.Offered(), l.Wish, besides)
	if len(missing) == 0 {
		l.fall(l.Passed.hides(0))
		return nil, false, nil
	}
	behind, _ := l.owners.Now()
	newest, older := map[model.EventSource]model.EventRange{}, false
	var gone []model.CountedRange
	for _, m := range missing {
		switch {
		case !behind[m.Origin]:
			waiting = true
		case m.Lost:
			gone = append(gone, m)
		default:
			older = older || newest[m.EventSource].Last > 0 || m.Last-m.First >= CopiesAtOnce || l.owes(&m.EventRange)
			if m.Last <= newest[m.EventSource].Last {
				continue
			}
			if m.Last-m.First >= CopiesAtOnce {
				m.First = (m.Last-1)/store.CountedEvery*store.CountedEvery - store.CountedEvery + 1
			}
			newest[m.EventSource] = m.EventRange
		}
	}
	l.fall(l.Passed.hides(len(newest)) || older)
	if err := l.noteLost(ctx, gone); err != nil {
		return nil, false, err
	}
	for _, m := range newest {
		wanted = append(wanted, m)
	}
	slices.SortFunc(wanted, func(a, b model.EventRange) int { return int(b.Epoch.Ordinal) - int(a.Epoch.Ordinal) })
	return wanted[:min(len(wanted), sourcesAtOnce)], waiting, nil
}

// Offered is all that the provider has told last.
func (l *CopiedLog) Offered() (offers []model.CountedRange) {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	for _, ranges := range l.Offers {
		offers = append(offers, ranges...)
	}
	return offers
}

// get fetches ranges and begins to keep what came. It says how long that took to come.
func (l *CopiedLog) get(ctx context.Context, wanted []model.EventRange, size int, last *keeping) (took time.Duration, err error) {
	q := &linkv1.FetchEventsRequest{Log: linkv1.EventLog(l.To.Of), Export: l.Point.Export, Severity: uint32(l.Wish.Least), Where: l.Wish.Where, Bytes: uint32(size)}
	for _, m := range wanted {
		q.Ranges = append(q.Ranges, proto.FromEventRange(m))
	}
	asking, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	asked := time.Now()
	answer, err := l.Links.Hub.AskEvents(asking, l.Point.Link, q)
	if err != nil {
		return 0, err
	}
	took = time.Since(asked)
	pieces, err := l.pieces(answer, wanted)
	if err != nil {
		return took, err
	}
	l.Passed.By(unanswered(wanted, pieces), errOfferGone)
	return took, last.begin(ctx, l.To, pieces)
}

// pieces are what came, as it is kept here.
func (l *CopiedLog) pieces(answer *linkv1.FetchEventsResponse, wanted []model.EventRange) ([]store.Piece, error) {
	var pieces []store.Piece
	for _, m := range answer.GetPieces() {
		of, events, problems, err := proto.ToEvents(answer, m)
		if err != nil {
			return nil, err
		}
		asked := slices.IndexFunc(wanted, func(w model.EventRange) bool {
			return w.EventSource == of.EventSource && w.First <= of.First && of.Last <= w.Last
		})
		if asked < 0 || of.Least > wanted[asked].Least {
			return nil, model.Errorf(model.KindInvalid, "the provider tells events that nobody asked for")
		}
		if problems > 0 {
			l.Links.Log.Warn("events are in quarantine: they cannot be read here", "mount", l.Point.Path, "count", problems)
		}
		for i := range events {
			l.Place(&events[i])
		}
		of.Least, of.Choice = wanted[asked].Least, wanted[asked].Choice
		pieces = append(pieces, store.Piece{CountedRange: of, Events: events})
	}
	if len(pieces) == 0 {
		return nil, errOfferGone
	}
	return pieces, nil
}
