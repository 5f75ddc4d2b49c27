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

	lookups   int              // DNS lookups in progress
	found     []netip.AddrPort // resolved addresses that have not been tried yet
	started   int              // number of addresses tried so far
	last      netip.AddrPort   // the latest of them
	lookupErr error            // why its name was not resolved, in either family
}

// target returns the HOST:PORT to connect to.
func (c *candidate) target() string {
	if c.proxy != nil {
		return c.proxy.address
	}
	return c.address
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
	for _, c := range r.candidates {
		r.resolve(ctx, c)
	}
	timer := time.NewTimer(r.dialer.cfg.Stagger)
	defer timer.Stop()
	slow := time.After(stalledAfter)
	var refusalTimeout <-chan time.Time
	ready, skipUnresolved := true, false // ready: the next attempt may start; skipUnresolved: stop waiting for names
	for {
		for ready && r.running < maxAttempts {
			c := r.next(skipUnresolved)
			if c == nil {
				break
			}
			r.start(ctx, c)
			ready = false
			timer.Reset(r.dialer.cfg.Stagger)
		}
		if r.exhausted() {
			return peering.Dialled{}, r.failed.err(r.to.Skip)
		}
		select {
		case found := <-r.resolved:
			r.addResolved(found)
			ready = ready || r.running == 0
		case done := <-r.outcomes:
			r.running--
			if done.err == nil {
				return done.got, nil
			}
			r.failed.add(done.candidate.address, done.err)
			ready = true
			if refusalTimeout == nil && errors.Is(done.err, syscall.ECONNREFUSED) {
				refusalTimeout = time.After(timeoutAfterRefusal)
			}
		case <-refusalTimeout:
			if !r.resolving() {
				return peering.Dialled{}, r.timeoutError(context.DeadlineExceeded)
			}
			refusalTimeout = time.After(timeoutAfterRefusal)
		case <-slow:
			r.reportStall()
		case <-timer.C:
			ready, skipUnresolved = true, true
			timer.Reset(r.dialer.cfg.Stagger)
		case <-ctx.Done():
			return peering.Dialled{}, r.timeoutError(ctx.Err())
		}
	}
}

// next picks the candidate to try next. Each gets one attempt before any gets a second. The first
// attempt waits briefly for earlier candidates to resolve.
func (r *race) next(skipUnresolved bool) *candidate {
	var best *candidate
	for _, c := range r.candidates {
		resolving := c.lookups > 0 && c.started == 0 && len(c.found) == 0
		if resolving && !skipUnresolved && best == nil {
			return nil
		}
		if len(c.found) > 0 && (best == nil || c.started < best.started) {
			best = c
		}
	}
	return best
}

func (r *race) start(ctx context.Context, c *candidate) {
	to := c.found[0]
	c.found, c.last = c.found[1:], to
	c.started++
	r.running++
	go func() {
		got, err := r.dialer.attempt(ctx, c, to, r.to.SmallSegments)
		select {
		case r.outcomes <- outcome{c, got, err}:
		case <-ctx.Done(): // another attempt won
			if err == nil {
				_ = got.Conn.Close()
			}
		}
	}()
}

// resolve finds a candidate's IP addresses. It looks up both families in parallel, so a DNS server
// that answers for only one causes no delay.
func (r *race) resolve(ctx context.Context, c *candidate) {
	if r.to.IP.IsValid() {
		c.found = []netip.AddrPort{r.to.IP}
		return
	}
	target := c.target()
	host, portText, err := net.SplitHostPort(target)
	port, badPort := strconv.ParseUint(portText, 10, 16)
	if err != nil || badPort != nil {
		r.failed.add(c.address, &net.AddrError{Err: "expected HOST:PORT", Addr: target})
		return
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		c.found = r.untried(c, []netip.AddrPort{netip.AddrPortFrom(ip, uint16(port))})
		return
	}
	c.lookups = 2
	for _, family := range []string{"ip6", "ip4"} {
		go func() {
			ips, err := r.dialer.resolve(ctx, family, host)
			found := resolution{candidate: c, err: err}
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

// addResolved adds the answer for one family, interleaving it with the other.
func (r *race) addResolved(found resolution) {
	c := found.candidate
	c.lookups--
	first, second := c.found, r.untried(c, found.found)
	if c.started > 0 {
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
	c.found = mixed

	// Many names have only IPv4 or only IPv6 addresses, so report an error only if there are neither.
	c.lookupErr = worseLookup(c.lookupErr, found.err)
	if c.lookups == 0 && c.started == 0 && len(c.found) == 0 {
		r.failed.add(c.address, resolveError(c.proxy, cmp.Or(c.lookupErr, errNoAddress)))
	}
}

var errNoAddress = errors.New("its name has no address")

// worseLookup picks which of two errors for one name to report. A DNS failure wins over "no such name".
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
func (r *race) untried(c *candidate, found []netip.AddrPort) []netip.AddrPort {
	return slices.DeleteFunc(found, func(ip netip.AddrPort) bool {
		return slices.Contains(r.to.Skip, peering.Endpoint{Address: c.address, IP: ip})
	})
}

// resolving reports whether a name has yet to get its first IP address.
func (r *race) resolving() bool {
	return slices.ContainsFunc(r.candidates, func(c *candidate) bool { return c.lookups > 0 && c.started == 0 })
}

// exhausted reports whether nothing is left to be tried or waited for.
func (r *race) exhausted() bool {
	if r.running > 0 {
		return false
	}
	for _, c := range r.candidates {
		if c.lookups > 0 || len(c.found) > 0 {
			return false
		}
	}
	return true
}

// reportStall passes the current error to Destination.Stalled, unless an endpoint has answered before.
func (r *race) reportStall() {
	if r.to.Stalled == nil || len(r.to.Skip) > 0 {
		return
	}
	ended := *r
	ended.failed = failures{order: slices.Clone(r.failed.order), byAddress: maps.Clone(r.failed.byAddress)}
	r.to.Stalled(ended.timeoutError(context.DeadlineExceeded))
}

// timeoutError returns the error after a timeout. It names the stage that each address has reached.
func (r *race) timeoutError(cause error) error {
	for _, c := range r.candidates {
		if _, seen := r.failed.byAddress[c.address]; seen {
			continue
		}
		switch {
		case c.lookups > 0 && c.started == 0:
			host, _, _ := net.SplitHostPort(c.target())
			r.failed.add(c.address, resolveError(c.proxy, &net.DNSError{Name: host, IsTimeout: true}))
		case c.proxy != nil:
			r.failed.add(c.address, proxySilent(c.proxy, c.address))
		default:
			r.failed.add(c.address, connectError(nil, c.last, cause))
		}
	}
	return r.failed.err(r.to.Skip)
}
