package dialing

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"time"

	"banyan/peering"
)

var _ peering.Examiner = (*Dialer)(nil)

// examineTimeout limits connecting, and then a proxy's answer, since a user is waiting.
const examineTimeout = 5 * time.Second

// Examine tries all addresses of a destination in parallel, each to completion, and reports every
// step. The caller closes the connections.
func (d *Dialer) Examine(ctx context.Context, to peering.Destination) []peering.Reach {
	ctx, cancel := d.limited(ctx)
	defer cancel()
	found := make([]peering.Reach, len(to.Addresses))
	var work sync.WaitGroup
	for i, address := range to.Addresses {
		work.Go(func() { found[i] = d.examine(ctx, address, to.Proxy) })
	}
	work.Wait()
	return found
}

func (d *Dialer) examine(ctx context.Context, address string, setting peering.Proxy) peering.Reach {
	r := peering.Reach{Address: address}
	target := address
	p, err := d.proxyOf(address, setting)
	if err != nil {
		r.Err = err
		return r
	}
	if p != nil {
		r.Proxy, target = p.String(), p.address
	}
	host, portText, err := net.SplitHostPort(target)
	port, badPort := strconv.ParseUint(portText, 10, 16)
	if err != nil || badPort != nil {
		r.Err = &net.AddrError{Err: "expected HOST:PORT", Addr: target}
		return r
	}
	ips, err := d.resolveAll(ctx, host, &r)
	if err != nil {
		r.Unresolved = resolveError(p, err)
		return r
	}
	d.connectAll(ctx, p, ips, uint16(port), &r)
	if r.Conn != nil && p != nil {
		ctx, cancel := context.WithTimeout(ctx, examineTimeout)
		defer cancel()
		if r.Conn, r.Err = d.openTunnel(ctx, r.Conn, p, address); r.Err != nil {
			r.Conn = nil
		}
	}
	return r
}

// resolveAll looks up both address families. It succeeds if either has an answer.
func (d *Dialer) resolveAll(ctx context.Context, host string, r *peering.Reach) ([]netip.Addr, error) {
	if ip, err := netip.ParseAddr(host); err == nil {
		return []netip.Addr{ip}, nil
	}
	r.Name = host
	var answers [2]struct {
		ips []netip.Addr
		err error
	}
	var work sync.WaitGroup
	for i, family := range []string{"ip6", "ip4"} {
		work.Go(func() { answers[i].ips, answers[i].err = d.resolve(ctx, family, host) })
	}
	work.Wait()
	var ips []netip.Addr
	var failed error
	for _, a := range answers {
		failed = worseLookup(failed, a.err)
		ips = append(ips, a.ips[:min(len(a.ips), maxPerName)]...)
	}
	for _, ip := range ips {
		r.Answers = append(r.Answers, ip.Unmap().String())
	}
	if len(ips) == 0 && failed == nil {
		failed = errNoAddress
	}
	if len(ips) > 0 {
		failed = nil
	}
	return ips, failed
}

// connectAll connects to all addresses in parallel, and keeps the first in order that succeeds.
func (d *Dialer) connectAll(ctx context.Context, p *proxy, ips []netip.Addr, port uint16, r *peering.Reach) {
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()

	conns := make([]net.Conn, len(ips))
	r.Tries = make([]peering.Try, len(ips))
	var work sync.WaitGroup
	for i, ip := range ips {
		work.Go(func() {
			to := netip.AddrPortFrom(ip.Unmap(), port)
			conn, err := d.connect(ctx, to, false)
			r.Tries[i] = peering.Try{To: to.String()}
			if err != nil {
				r.Tries[i].Err = connectError(p, to, err)
				r.Tries[i].Silent = isTimeout(err)
			} else {
				conns[i] = conn
			}
		})
	}
	work.Wait()
	first := slices.IndexFunc(conns, func(c net.Conn) bool { return c != nil })
	for i, conn := range conns {
		switch {
		case i == first:
			r.Conn = conn
			r.IP = netip.AddrPortFrom(ips[i].Unmap(), port)
		case conn != nil:
			_ = conn.Close()
		}
	}
}
