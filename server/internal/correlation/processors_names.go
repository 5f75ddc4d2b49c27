package correlation

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"
)

// hostNames are the names of addresses, from DNS. Nobody waits for one: it is there for the events that come later.
type hostNames struct {
	lookup func(ctx context.Context, address string) ([]string, error)
	now    func() time.Time
	wanted chan string // addresses that nobody has asked for yet

	mu    sync.Mutex // guards known
	known map[string]knownName
}

// knownName is what DNS has said, also that there is no name; empty while it is asked.
type knownName struct {
	name  string
	until time.Time
}

const (
	mostNames   = 20_000
	namesAtOnce = 16
	nameWithin  = 5 * time.Second
	nameFor     = time.Hour
	namelessFor = 10 * time.Minute // where DNS has none, or does not answer
	mostOfName  = 253              // as DNS has it
	againAfter  = time.Minute      // it is asked for again where nothing came of it
)

func newHostNames(now func() time.Time) *hostNames {
	return &hostNames{lookup: net.DefaultResolver.LookupAddr, now: now, wanted: make(chan string, 16*namesAtOnce), known: map[string]knownName{}}
}

// of is the name of an address as far as it is known, and has it asked for where it is not.
func (n *hostNames) of(text string) string {
	address, err := netip.ParseAddr(text)
	if err != nil || address.Zone() != "" {
		return ""
	}
	key, now := address.Unmap().String(), n.now()
	n.mu.Lock()
	defer n.mu.Unlock()
	known, there := n.known[key]
	if there && now.Before(known.until) {
		return known.name
	}
	select {
	case n.wanted <- key:
	default:
		return known.name // others are asked for first
	}
	if len(n.known) >= mostNames {
		clear(n.known)
	}
	n.known[key] = knownName{known.name, now.Add(againAfter)}
	return known.name
}

// Run asks for names until ctx ends.
func (n *hostNames) Run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for range namesAtOnce {
		work.Go(func() {
			for {
				select {
				case address := <-n.wanted:
					n.ask(ctx, address)
				case <-ctx.Done():
					return
				}
			}
		})
	}
}

func (n *hostNames) ask(ctx context.Context, address string) {
	ctx, cancel := context.WithTimeout(ctx, nameWithin)
	defer cancel()
	found, err := n.lookup(ctx, address)
	answer := knownName{until: n.now().Add(namelessFor)}
	if err == nil && len(found) > 0 && len(found[0]) <= mostOfName+1 {
		answer = knownName{strings.ToValidUTF8(strings.TrimSuffix(found[0], "."), ""), n.now().Add(nameFor)}
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.known[address] = answer
}
