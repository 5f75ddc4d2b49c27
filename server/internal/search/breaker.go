package search

import (
	"context"
	"sync"
	"time"

	"banyan/model"
)

const (
	// MostSilent is how often in a row a neighbour lets a search wait in vain before it is left in peace.
	MostSilent = 3
	// peace is for how long. Then one search waits for it again.
	peace = 30 * time.Second
	// LeastWaited is how long a search has to wait for it to count: some want an answer at once.
	LeastWaited = time.Second
)

// patience spares searches a neighbour that does not answer in time again and again, though there is a connection to it: each of them would last as long as it may. With the
// connection it ends.
type patience struct {
	mu     sync.Mutex // guards silent
	silent map[string]silence
}

// silence is how often a neighbour did not answer, when a search last waited in vain, and until when the neighbour is not asked.
type silence struct {
	times int
	last  time.Time
	until time.Time
}

// Lost is the error of a neighbour that is not asked now; nil of others. Whoever hears nil of one that was left in peace tries it for all: others leave it in peace meanwhile.
func (p *patience) Lost(link string, now time.Time) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.silent[link]
	if !now.Before(s.until) {
		if s.times >= MostSilent {
			s.until = now.Add(peace)
			p.silent[link] = s
		}
		return nil
	}
	return model.Errorf(model.KindTimeout, "link %s has not answered %d searches in time, and is asked again after %s", link, s.times, s.until.Format(time.RFC3339))
}

// Learn hears how a search ended for which a neighbour was asked. Those that waited at the same time have met one silence, which may have been short: they count as one.
func (p *patience) Learn(link string, err error, waited time.Duration, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case err == nil || model.KindOf(err) != model.KindTimeout && model.KindOf(err) != model.KindCanceled:
		delete(p.silent, link) // it says something, or there is no connection, which is known at once
		return
	case model.KindOf(err) == model.KindCanceled || waited < LeastWaited:
		return
	}
	s := p.silent[link]
	if now.Add(-waited).Before(s.last) {
		return
	}
	s.last = now
	if s.times++; s.times >= MostSilent {
		s.until = now.Add(peace)
	}
	if p.silent == nil {
		p.silent = map[string]silence{}
	}
	p.silent[link] = s
}

// forget hears that a link was cut.
func (p *patience) forget(link string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.silent, link)
}

// patiently asks the node behind a mount, unless it is left in peace.
func patiently[Q, A any](ctx context.Context, m *Mount, request Q, ask func(context.Context, string, Q) (A, error)) (answer A, err error) {
	p, link, began := &m.search.Node.Patience, m.Point.Link, time.Now()
	if err := p.Lost(link, began); err != nil {
		return answer, err
	}
	answer, err = ask(ctx, link, request)
	p.Learn(link, err, time.Since(began), time.Now())
	return answer, err
}
