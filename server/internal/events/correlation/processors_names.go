package correlation

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"
)

// hostNames is a cache of reverse DNS names. Lookups run in the background, so a name is available
// only for later events.
type hostNames struct {
	lookup func(ctx context.Context, address string) ([]string, error)
	now    func() time.Time
	wanted chan string // addresses queued for lookup

	mu    sync.Mutex // guards known
	known map[string]knownName
}

// knownName is a cache entry. The name is empty if there is none, or while the first lookup runs.
type knownName struct {
	name  string
	until time.Time
}

const (
	maxNames         = 20_000
	lookupWorkers    = 16
	lookupTimeout    = 5 * time.Second
	nameTTL          = time.Hour
	negativeTTL      = 10 * time.Minute // cache time after a failed or empty lookup
	maxNameLength    = 253              // the DNS limit
	lookupRetryAfter = time.Minute      // retry a lookup that has not finished by then
)

func newHostNames(now func() time.Time) *hostNames {
	return &hostNames{lookup: net.DefaultResolver.LookupAddr, now: now, wanted: make(chan string, 16*lookupWorkers), known: map[string]knownName{}}
}

// nameOf returns an address's cached name, and queues a lookup if it is missing or expired.
func (n *hostNames) nameOf(text string) string {
	address, err := netip.ParseAddr(text)
	if err != nil || address.Zone() != "" {
		return ""
	}
	key, now := address.Unmap().String(), n.now()
	n.mu.Lock()
	defer n.mu.Unlock()
	known, exists := n.known[key]
	if exists && now.Before(known.until) {
		return known.name
	}
	select {
	case n.wanted <- key:
	default:
		return known.name // the queue is full
	}
	if len(n.known) >= maxNames {
		clear(n.known)
	}
	n.known[key] = knownName{known.name, now.Add(lookupRetryAfter)}
	return known.name
}

// Run performs lookups until ctx ends.
func (n *hostNames) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for range lookupWorkers {
		work.Go(func() {
			for {
				select {
				case address := <-n.wanted:
					n.resolve(ctx, address)
				case <-ctx.Done():
					return
				}
			}
		})
	}
}

// resolve looks up the name of an address, and caches the result.
func (n *hostNames) resolve(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := n.lookup(ctx, address)
	answer := knownName{until: n.now().Add(negativeTTL)}
	if err == nil && len(found) > 0 && len(found[0]) <= maxNameLength+1 {
		answer = knownName{strings.ToValidUTF8(strings.TrimSuffix(found[0], "."), ""), n.now().Add(nameTTL)}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known[address] = answer
}
