package bacnet

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// Shares of network_rate.
const (
	// plannedShare is for polls and renewals. The rest is for commands and descriptions.
	plannedShare = 0.8
	// Renewals get what the polls leave, within these bounds.
	minRenewalShare = 0.1
	maxRenewalShare = 0.5
)

// demand is the load that a device puts on its routed network, or trunk.
type demand struct {
	trunk client.Address
	// The requests a second needed to poll all its objects. full reads all properties at every poll;
	// lean reads only the quick ones, except when an object is due to be verified.
	full, lean float64
	objects    int // that could be subscribed
}

// allowance is a device's part of its network's budget.
type allowance struct {
	crowded       bool // the network cannot carry all properties at each poll
	subscriptions int
	savesRequests bool // a subscription takes fewer requests than polling its object
}

// budgets divides the routed networks among their devices. The zero value is ready.
type budgets struct {
	mu      sync.Mutex
	demands map[*device]demand
}

// declare records a device's demand, and returns the demands of all devices on its network.
func (b *budgets) declare(d *device, own demand) (all []demand) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.demands == nil {
		b.demands = map[*device]demand{}
	}
	b.demands[d] = own

	for _, other := range b.demands {
		if other.trunk == own.trunk {
			all = append(all, other)
		}
	}
	return all
}

func (b *budgets) withdraw(d *device) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.demands, d)
}

// allowance works out the device's part of its network's budget. The caller holds mu.
func (d *device) allowance(s *session) allowance {
	if s.Network == 0 {
		return allowance{subscriptions: math.MaxInt}
	}

	own, perObject := d.demand(s)
	var full, lean float64
	var requests []int
	for _, each := range d.driver.budgets.declare(d, own) {
		full += each.full
		lean += each.lean
		requests = append(requests, each.objects)
	}

	const exchanges = 2 // a renewal, and the notification that it causes
	rate := float64(d.rate)
	a := allowance{crowded: full > plannedShare*rate, savesRequests: perObject > exchanges/renewEvery.Seconds()}
	share := min(max(plannedShare-lean/rate, minRenewalShare), maxRenewalShare)
	if a.savesRequests {
		share = maxRenewalShare
	}
	a.subscriptions = fairLimit(int(share*rate*renewEvery.Seconds()), requests)

	starting := !s.cov.accepted && slices.ContainsFunc(d.order, (*object).isPending)
	if starting && a.crowded && !a.savesRequests {
		a.subscriptions = 0 // until all objects have a value
	}
	return a
}

// demand works out the device's demand, and the requests a second to poll one value. The caller holds mu.
func (d *device) demand(s *session) (own demand, perObject float64) {
	var whole, quick float64
	for _, o := range d.order {
		reads, n := o.polledProperties()
		whole += s.valueReader.Cost(reads...)
		quick += s.valueReader.Cost(reads[:n]...)
		if d.subscribesIn(s) && !objectTypes[o.id.Type()].noCOV {
			own.objects++
		}
	}

	const fixed = 2 // the heartbeat and the alarms
	interval := max(d.interval, time.Millisecond).Seconds()
	own.trunk = s.Trunk()
	own.lean = (fixed+quick)/interval + (whole-quick)/max(interval, verifyEvery.Seconds())
	own.full = own.lean
	if s.Multiple {
		own.full = (fixed + whole) / interval
	}
	return own, s.valueReader.Cost(wire.PresentValue, wire.StatusFlags) / interval
}

// polledProperties is like pollProperties, but has only the properties that the object is known to have.
func (o *object) polledProperties() (all []wire.Property, quick int) {
	if o.desc == nil {
		return pollProperties(o.id.Type())
	}
	return o.desc.reads, o.desc.quickCount
}

// fairLimit returns the largest limit per device that keeps the sum of the capped requests within total.
func fairLimit(total int, requests []int) int {
	slices.Sort(requests)
	for i, request := range requests {
		if even := total / (len(requests) - i); request > even {
			return even
		}
		total -= request
	}
	return math.MaxInt
}

// byNeed orders objects by what a poll could miss: access events and fire alarms, then other
// states, and last numbers.
func byNeed(a, b *object) int {
	rank := func(o *object) int {
		switch {
		case o.desc.states != nil:
			return 0
		case o.desc.hasStates():
			return 1
		}
		return 2
	}
	return cmp.Compare(rank(a), rank(b))
}
