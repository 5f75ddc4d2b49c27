package replication

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/eventlog"
	"banyan/store"
)

// passed are ranges that were asked for in vain: the provider cannot say yet whose an event is, or cannot read it. Only the newest range of each source is asked for, so that
// all that is older would wait for it. They are passed over until for a moment no other one was, or until nothing else is missing.
type passed struct {
	Ranges []store.Piece
	since  time.Time // when the last one was
	vain   bool      // some of what is missing did not come when it was asked for, whether it is passed over now or asked for again
}

// over are the ranges that are not asked for now.
func (p *passed) over() []store.Piece {
	if time.Since(p.since) > lookForOwners {
		p.Ranges = nil
	}
	return p.Ranges
}

// By passes ranges by that an error is about, and reports whether it is about them, and not about the link or this node. Of a range of which nothing came it is the first half:
// there may be something in the other one that did not fit into the answer. Of one that cannot be read it is the end, since the provider has tried all shorter ends. Where there
// are too many already the error counts as any other one, after which there is a pause.
func (p *passed) By(wanted []model.EventRange, err error) bool {
	gone := errors.Is(err, errOfferGone)
	if len(wanted) == 0 || len(p.Ranges) >= mostPieces || !gone && model.KindOf(err) != model.KindCorrupt {
		return false
	}
	p.since, p.vain = time.Now(), true
	for _, m := range wanted {
		m.Lost = true // it may be, and that is to be noted as soon as it is told
		if gone {
			m.Last = m.First + (m.Last-m.First)/2
			p.Ranges = append(p.Ranges, store.Piece{CountedRange: model.CountedRange{EventRange: m}})
		} else {
			p.byEnd(m)
		}
	}
	return true
}

// byEnd passes the end of a range by that cannot be read: one number, and as many again each time that those before them cannot be read either, so that a whole file that is
// damaged is soon behind. It is half of the range at most. So of what can be read before the damage half comes at least, and the rest when it is asked for again.
func (p *passed) byEnd(m model.EventRange) {
	half := (m.Last-m.First)/2 + 1
	for i := range p.Ranges {
		if r := &p.Ranges[i]; r.EventSource == m.EventSource && r.First == m.Last+1 {
			r.First -= min(r.Last-r.First+1, half)
			return
		}
	}
	m.First = m.Last
	p.Ranges = append(p.Ranges, store.Piece{CountedRange: model.CountedRange{EventRange: m}})
}

// hides reports whether events are missing that did not come. They are not any more once nothing is missing though nothing is passed over.
func (p *passed) hides(missing int) bool {
	p.vain = p.vain && (missing > 0 || len(p.Ranges) > 0)
	return p.vain
}

// unanswered are the ranges of which nothing came though there was room for it: something came of one behind them.
func unanswered(wanted []model.EventRange, came []store.Piece) (empty []model.EventRange) {
	count := 0
	for _, m := range wanted {
		if slices.ContainsFunc(came, func(p store.Piece) bool { return p.EventSource == m.EventSource }) {
			count = len(empty)
		} else {
			empty = append(empty, m)
		}
	}
	return empty[:count]
}

// keeping is what came last, on its way to the disk while the next is fetched.
type keeping struct {
	pieces []store.Piece
	done   chan error
}

// begin keeps pieces, once those before them are kept.
func (k *keeping) begin(ctx context.Context, to *eventlog.Log, pieces []store.Piece) error {
	if err := k.end(); err != nil {
		return err
	}
	k.pieces, k.done = pieces, make(chan error, 1)
	go func(done chan<- error) { done <- to.Copy(ctx, pieces) }(k.done)
	return nil
}

func (k *keeping) end() (err error) {
	if k.done != nil {
		err = <-k.done
	}
	*k = keeping{}
	return err
}

// nextFetch is how much is asked for after what took so long.
func nextFetch(size int, took time.Duration) int {
	switch {
	case took < fetchWithin/2:
		return min(2*size, eventlog.MostFetched)
	case took > 2*fetchWithin:
		return max(size/2, leastFetch)
	}
	return size
}
