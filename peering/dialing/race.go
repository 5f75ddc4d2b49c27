package dialing

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"
	"time"

	"banyan/peering"
)

const (
	// maxPerName limits the addresses tried per name and family.
	maxPerName = 8
	// maxAttempts limits concurrent attempts.
	maxAttempts = 16
)

// candidate is one address of a destination, with the proxy that leads to it, if any.
type candidate struct {
	address string
	proxy   *proxy

	asking  int              // DNS lookups in progress
	found   []netip.AddrPort // resolved addresses that have not been tried yet
	started int              // number of addresses tried so far
	last    netip.AddrPort   // the latest of them
	unknown error            // why its name was not resolved, in either family
}

// target returns the HOST:PORT to connect to.
func (l *candidate) target() string {
	if l.proxy != nil {
		return l.proxy.address
	}
	return l.address
}

// race is the state of one Dial. Only run's goroutine uses its fields; attempts and lookups report
// over the channels.
type race struct {
	dialer     *Dialer
	to         peering.Destination
	candidates []*candidate
	failed     failures
	running    int
	outcomes   chan outcome
	resolved   chan resolution
}

type outcome struct {
	candidate *candidate
	got       peering.Dialled
	err       error
}

type resolution struct {
	candidate *candidate
	found     []netip.AddrPort
	err       error
}

// run continues until one attempt succeeds, all fail, or ctx ends. It cancels the remaining
// attempts without waiting for them; they all watch ctx and exit promptly.
func (r *race) run(ctx context.Context) (peering.Dialled, error) {
	ctx, giveUp := context.WithCancel(ctx)
	defer giveUp()
	for _, l := range r.candidates {
		r.resolve(ctx, l)
	}
	timer := time.NewTimer(r.dialer.cfg.Stagger)
	defer timer.Stop()
	slow := time.After(stalledAfter)
	var enough <-chan time.Time
	ready, patient := true, false // ready: the next attempt may start; patient: stop waiting for unresolved names
	for {
		for ready && r.running < maxAttempts {
			l := r.next(patient)
			if l == nil {
				break
			}
			r.start(ctx, l)
			ready = false
			timer.Reset(r.dialer.cfg.Stagger)
		}
		if r.over() {
			return peering.Dialled{}, r.failed.err(r.to.Skip)
		}
		select {
		case found := <-r.resolved:
			r.learn(found)
			ready = ready || r.running == 0
		case done := <-r.outcomes:
			r.running--
			if done.err == nil {
				return done.got, nil
			}
			r.failed.add(done.candidate.address, done.err)
			ready = true
			if enough == nil && errors.Is(done.err, syscall.ECONNREFUSED) {
				enough = time.After(refusedPatience)
			}
		case <-enough:
			if !r.resolving() {
				return peering.Dialled{}, r.late(context.DeadlineExceeded)
			}
			enough = time.After(refusedPatience)
		case <-slow:
			r.reportStall()
		case <-timer.C:
			ready, patient = true, true
			timer.Reset(r.dialer.cfg.Stagger)
		case <-ctx.Done():
			return peering.Dialled{}, r.late(ctx.Err())
		}
	}
}

// next picks the candidate to try next. Each gets one attempt before any gets a second. The first
// attempt waits briefly for earlier candidates to resolve.
func (r *race) next(patient bool) *candidate {
	var best *candidate
	for _, l := range r.candidates {
		resolving := l.asking > 0 && l.started == 0 && len(l.found) == 0
		if resolving && !patient && best == nil {
			return nil
		}
		if len(l.found) > 0 && (best == nil || l.started < best.started) {
			best = l
		}
	}
	return best
}

func (r *race) start(ctx context.Context, l *candidate) {
	to := l.found[0]
	l.found, l.last = l.found[1:], to
	l.started++
	r.running++
	go func() {
		got, err := r.dialer.attempt(ctx, l, to, r.to.SmallSegments)
		select {
		case r.outcomes <- outcome{l, got, err}:
		case <-ctx.Done(): // another attempt won
			if err == nil {
				_ = got.Conn.Close()
			}
		}
	}()
}

// resolve finds a candidate's IP addresses. It looks up both families in parallel, so a DNS server
// that answers for only one causes no delay.
func (r *race) resolve(ctx context.Context, l *candidate) {
	if r.to.IP.IsValid() {
		l.found = []netip.AddrPort{r.to.IP}
		return
	}
	target := l.target()
	host, portText, err := net.SplitHostPort(target)
	port, badPort := strconv.ParseUint(portText, 10, 16)
	if err != nil || badPort != nil {
		r.failed.add(l.address, &net.AddrError{Err: "expected HOST:PORT", Addr: target})
		return
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		l.found = r.untried(l, []netip.AddrPort{netip.AddrPortFrom(ip, uint16(port))})
		return
	}
	l.asking = 2
	for _, family := range []string{"ip6", "ip4"} {
		go func() {
			ips, err := r.dialer.resolve(ctx, family, host)
			found := resolution{candidate: l, err: err}
			for _, ip := range ips[:min(len(ips), maxPerName)] {
				found.found = append(found.found, netip.AddrPortFrom(ip.Unmap(), uint16(port)))
			}
			select {
			case r.resolved <- found:
			case <-ctx.Done():
			}
		}()
	}
}

// learn adds the answer for one family, interleaving it with the other.
func (r *race) learn(found resolution) {
	l := found.candidate
	l.asking--
	first, second := l.found, r.untried(l, found.found)
	if l.started > 0 {
		first, second = second, first
	}
	mixed := make([]netip.AddrPort, 0, len(first)+len(second))
	for i := range max(len(first), len(second)) {
		if i < len(first) {
			mixed = append(mixed, first[i])
		}
		if i < len(second) {
			mixed = append(mixed, second[i])
		}
	}
	l.found = mixed

	// Many names have only IPv4 or only IPv6 addresses, so report an error only if there are neither.
	l.unknown = worseLookup(l.unknown, found.err)
	if l.asking == 0 && l.started == 0 && len(l.found) == 0 {
		r.failed.add(l.address, resolveError(l.proxy, cmp.Or(l.unknown, errNoAddress)))
	}
}

var errNoAddress = errors.New("its name has no address")

// worseLookup returns the error to report of two for one name: a failure of DNS before "no such name".
func worseLookup(a, b error) error {
	var lookup *net.DNSError
	noSuchName := errors.As(a, &lookup) && lookup.IsNotFound
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	case noSuchName:
		return b
	default:
		return a
	}
}

// untried removes the IP addresses that the caller has tried already.
func (r *race) untried(l *candidate, found []netip.AddrPort) []netip.AddrPort {
	return slices.DeleteFunc(found, func(ip netip.AddrPort) bool {
		return slices.Contains(r.to.Skip, peering.Endpoint{Address: l.address, IP: ip})
	})
}

// resolving reports whether a name has yet to get its first IP address.
func (r *race) resolving() bool {
	return slices.ContainsFunc(r.candidates, func(l *candidate) bool { return l.asking > 0 && l.started == 0 })
}

// over reports whether nothing is left to be tried or waited for.
func (r *race) over() bool {
	if r.running > 0 {
		return false
	}
	for _, l := range r.candidates {
		if l.asking > 0 || len(l.found) > 0 {
			return false
		}
	}
	return true
}

// reportStall says what the error would be if the race ended now, unless something has answered before.
func (r *race) reportStall() {
	if r.to.Stalled == nil || len(r.to.Skip) > 0 {
		return
	}
	ended := *r
	ended.failed = failures{order: slices.Clone(r.failed.order), said: maps.Clone(r.failed.said)}
	r.to.Stalled(ended.late(context.DeadlineExceeded))
}

// late returns the error after a timeout. It blames the stage that each address has reached.
func (r *race) late(cause error) error {
	for _, l := range r.candidates {
		if _, said := r.failed.said[l.address]; said {
			continue
		}
		switch {
		case l.asking > 0 && l.started == 0:
			host, _, _ := net.SplitHostPort(l.target())
			r.failed.add(l.address, resolveError(l.proxy, &net.DNSError{Name: host, IsTimeout: true}))
		case l.proxy != nil:
			r.failed.add(l.address, proxySilent(l.proxy, l.address))
		default:
			r.failed.add(l.address, connectError(nil, l.last, cause))
		}
	}
	return r.failed.err(r.to.Skip)
}
