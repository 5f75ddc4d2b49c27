package http

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/idna"

	"banyan/internal/net/egress"
)

const (
	probeInterval = time.Minute
	probeTimeout  = 10 * time.Second // for a lookup, and again for the connections
	maxProbed     = 16               // addresses of one name
)

// addressProbe finds the addresses of a site that take no connections while another does. Polls cannot:
// like any client, they stop at the first address that works. It runs in the background, so that an
// address that never answers delays no poll.
type addressProbe struct {
	dead atomic.Pointer[string] // the result of the last probe; nil before there is one

	began   time.Time
	cancel  context.CancelFunc
	running sync.WaitGroup
}

// start begins a probe of endpoints, written NAME:PORT, if one is due. Call it and stop from one goroutine
// at a time.
func (p *addressProbe) start(ctx context.Context, endpoints []string) {
	if len(endpoints) == 0 {
		p.stop()
		p.dead.Store(new(""))
		return
	}
	if time.Since(p.began) < probeInterval {
		return
	}

	p.stop()
	ctx, p.cancel = context.WithCancel(context.WithoutCancel(ctx)) // keeps the allow-list
	p.began = time.Now()
	p.running.Go(func() {
		var dead []string
		for _, endpoint := range endpoints {
			addresses, err := lookUp(ctx, endpoint)
			if err != nil {
				return // the polls report that
			}
			dead = append(dead, deadAmong(ctx, addresses)...)
		}
		if ctx.Err() == nil {
			slices.Sort(dead)
			p.dead.Store(new(strings.Join(slices.Compact(dead), ", ")))
		}
	})
}

func (p *addressProbe) stop() {
	if p.cancel != nil {
		p.cancel()
	}
	p.running.Wait()
}

// lookUp returns the addresses of an endpoint that the context allows.
func lookUp(ctx context.Context, endpoint string) ([]netip.AddrPort, error) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	host, digits, _ := net.SplitHostPort(endpoint) // a request has reached it
	port, _ := strconv.ParseUint(digits, 10, 16)
	if ascii, err := idna.Lookup.ToASCII(host); err == nil {
		host = ascii
	}
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	slices.SortFunc(found, netip.Addr.Compare)

	var allowed []netip.AddrPort
	for _, ip := range found[:min(len(found), maxProbed)] {
		if address := netip.AddrPortFrom(ip.Unmap(), uint16(port)); egress.Check(ctx, address.String()) == nil {
			allowed = append(allowed, address)
		}
	}
	return allowed, err
}

// deadAmong connects to each address. One counts as dead only beside a working one of its IP version,
// since many networks have no route for IPv6.
func deadAmong(ctx context.Context, addresses []netip.AddrPort) (dead []string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	versions := map[bool]int{} // the number of addresses, by whether they are IPv4
	for _, address := range addresses {
		versions[address.Addr().Is4()]++
	}

	var mu sync.Mutex // guards failed and works
	var failed []netip.AddrPort
	works := map[bool]bool{}
	var dialling sync.WaitGroup
	for _, address := range addresses {
		if versions[address.Addr().Is4()] == 1 {
			continue
		}
		dialling.Go(func() {
			conn, err := egress.Dial(ctx, "tcp", address.String())
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, address)
				return
			}
			works[address.Addr().Is4()] = true
			_ = conn.Close() // nothing was sent
		})
	}
	dialling.Wait()

	for _, address := range failed {
		if works[address.Addr().Is4()] {
			dead = append(dead, address.String())
		}
	}
	return dead
}
