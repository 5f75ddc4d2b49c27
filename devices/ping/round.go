package ping

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"
)

// round is the pings of one poll. The pool's mu guards probes.
type round struct {
	target   netip.Addr
	ipv6     bool
	count    int
	size     int
	spacing  time.Duration
	wait     time.Duration // timeout for each reply
	counters *counters     // the device's probe counters
	changed  chan struct{} // capacity 1: a probe was answered, or reported lost

	probes []*probe // the probes sent in this round
}

// counters holds a device's cumulative counters. The pool's mu guards it.
type counters struct {
	duplicates int64
	late       int64
}

// run sends the pings and waits for their results. An error means that some could not be sent; nil
// does not mean that any was answered.
func (r *round) run(ctx context.Context, p *pool) error {
	began := time.Now()
	var failed error
	for i := range r.count {
		if err := sleep(ctx, time.Until(began.Add(time.Duration(i)*r.spacing))); err != nil {
			break
		}
		if err := p.launch(ctx, r); err != nil && ctx.Err() == nil {
			failed = err
			break // a local route or firewall error would recur for the others
		}
	}
	r.await(ctx, p)
	p.mu.Lock()
	defer p.mu.Unlock()
	if r.waiting() {
		_ = p.drain(p.sockets[slot(r.ipv6)]) // a reply that a busy node has not read yet is not lost
	}
	for _, pr := range r.probes {
		pr.waitEnded = true
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		r.leaveOutUndecided()
	}
	return failed
}

// waiting reports whether a probe has no result. The caller holds the pool's mu.
func (r *round) waiting() bool {
	return slices.ContainsFunc(r.probes, func(o *probe) bool { return !o.done })
}

// await returns when all probes are done, or the last one has timed out.
func (r *round) await(ctx context.Context, p *pool) {
	for {
		p.mu.Lock()
		waiting := r.waiting()
		var until time.Time
		for _, o := range r.probes {
			if end := o.sent.Add(r.wait); !o.done && end.After(until) {
				until = end
			}
		}
		p.mu.Unlock()
		left := time.Until(until)
		if !waiting || left <= 0 {
			return
		}
		timer := time.NewTimer(left)
		select {
		case <-r.changed:
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return
		}
		timer.Stop()
	}
}

// leaveOutUndecided marks probes that were sent too late for a reply before the poll ended. They
// count as neither lost nor received. The first probe always counts. The caller holds the pool's
// mu.
func (r *round) leaveOutUndecided() {
	now := time.Now()
	for i, o := range r.probes {
		o.undecided = i > 0 && !o.done && now.Sub(o.sent) < r.wait
	}
}

// stats are the statistics of a round.
type stats struct {
	sent, received                int
	loss                          float64 // percent
	last, minRTT, average, maxRTT time.Duration
	jitter                        time.Duration
	pairs                         int // number of reply pairs that jitter was computed from
	hops                          int // TTL or hop limit of the last reply
	reason                        string
	duplicates, late              int64
}

// computeStats computes a round's statistics. Jitter is the mean absolute difference between the round
// trips of consecutive probes: the delay variation of RFC 3393, with round trips instead of one-way
// delays. Unlike the smoothed jitter of RFC 3550, 6.4.1, which spans about sixteen packets, it
// depends only on this poll.
func (r *round) computeStats(p *pool) stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := stats{duplicates: r.counters.duplicates, late: r.counters.late}
	var sum, differences time.Duration
	var before *probe
	for _, o := range r.probes {
		if o.undecided {
			continue
		}
		s.sent++
		if !o.inTime() {
			if o.reason != "" {
				s.reason = o.reason
			}
			before = nil
			continue
		}
		if s.received == 0 || o.rtt < s.minRTT {
			s.minRTT = o.rtt
		}
		s.received++
		s.last = o.rtt
		s.maxRTT = max(s.maxRTT, o.rtt)
		s.hops = o.hops
		sum += o.rtt
		if before != nil {
			differences += (o.rtt - before.rtt).Abs()
			s.pairs++
		}
		before = o
	}
	if s.sent > 0 {
		s.loss = 100 * float64(s.sent-s.received) / float64(s.sent)
	}
	if s.received > 0 {
		s.average = sum / time.Duration(s.received)
	}
	if s.pairs > 0 {
		s.jitter = differences / time.Duration(s.pairs)
	}
	return s
}

// inTime reports whether the answer came while it was waited for. The caller holds the pool's mu.
func (o *probe) inTime() bool { return o.answered && !o.late }
