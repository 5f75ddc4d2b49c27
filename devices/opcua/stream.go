package opcua

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

var (
	// retryBackoff spaces the requests for nodes that are known to be missing.
	retryBackoff = backoff.Policy{First: 2 * time.Second, Max: time.Minute}
	// discoveryBackoff spaces the searches for new nodes, most of which come soon after a PLC starts.
	discoveryBackoff = backoff.Policy{First: 10 * time.Second, Max: 15 * time.Minute}
)

// restFactor is the minimum pause after repeated work, as a multiple of how long the work took. It
// protects slow PLCs.
const restFactor = 10

// rounds schedules repeated work.
type rounds struct {
	count int
	ended time.Time
	took  time.Duration
}

func (r *rounds) due(policy backoff.Policy) bool {
	return time.Since(r.ended) >= max(policy.Exact(r.count), restFactor*r.took)
}

func (r *rounds) done(took time.Duration) { *r = rounds{r.count + 1, time.Now(), took} }

// stream keeps the tree and the monitored items in line with the server, for one session.
type stream struct {
	*monitor
	device  *device
	publish devices.Publisher

	found                *discovery       // the last discovery
	items                map[string]*item // its items by address; replaced, never modified
	outdated             bool             // a notification has contradicted the last discovery
	retries, discoveries rounds
}

// outcome is the result of a discovery.
type outcome struct {
	found *discovery
	took  time.Duration
	err   error
}

func (d *device) stream(ctx context.Context, s *session, publish devices.Publisher) error {
	if err := d.loadNumbering(ctx, publish); err != nil {
		return err
	}
	st := &stream{device: d, publish: publish, monitor: &monitor{
		session: s, requested: d.interval, sourceTime: d.sourceTime, counters: &d.counters,
		monitored: map[uint32]*item{}, perPublish: maxPerPublish, acknowledge: []*ua.SubscriptionAcknowledgement{},
	}}

	first := st.discover(ctx)
	if first.err != nil {
		return first.err
	}
	if _, err := st.subscribe(ctx); err != nil {
		return err
	}
	if err := st.apply(ctx, first); err != nil {
		return err
	}
	return st.run(ctx)
}

// run receives messages until something fails. Discoveries run beside it, one at a time.
func (st *stream) run(ctx context.Context) (err error) {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	outcomes := make(chan outcome, 1)
	discovering := false
	for err == nil {
		if st.changed {
			st.report()
		}

		switch {
		case len(outcomes) > 0:
			discovering = false
			err = st.apply(ctx, <-outcomes)
		case !discovering && st.discoveryDue():
			discovering = true
			background.Go(func() { outcomes <- st.discover(ctx) })
		case st.retries.due(retryBackoff):
			began := time.Now()
			err = st.retry(ctx, st.found.items)
			st.retries.done(time.Since(began))
		default:
			err = st.receive(ctx)
		}
	}
	return err
}

func (st *stream) discoveryDue() bool {
	newNamespace := !slices.Equal(st.session.namespaces(), st.found.namespaces)
	incomplete := len(st.found.bad) > 0 || len(st.device.layout.missing) > 0
	switch {
	case st.device.acceptNamespaces.Load():
		return true
	case newNamespace:
		st.discoveries.count = 0 // its nodes may take a while
		return st.discoveries.due(retryBackoff)
	case incomplete, st.outdated:
		return st.discoveries.due(retryBackoff)
	}
	return st.discoveries.due(discoveryBackoff)
}

// discover finds the device's items. It owns the device's numbering while it runs.
func (st *stream) discover(ctx context.Context) outcome {
	d, began := st.device, time.Now()
	if err := st.session.check(ctx); err != nil {
		return outcome{err: err}
	}
	accepted := d.acceptNamespaces.Swap(false)
	if accepted {
		d.numbering.Pins = nil
	}

	found := &discovery{
		resolver: newResolver(st.session, d.server.url, d.numbering), session: st.session,
		remaining: d.maxNodes, seen: map[string]bool{},
	}
	found.accepted = accepted
	if d.profile != nil {
		found.resolvePoints(d.profile, st.publish)
	} else if err := found.walk(ctx, d.roots); err != nil {
		return outcome{err: err}
	}
	if err := st.session.check(ctx); err != nil {
		return outcome{err: err}
	}

	d.numbering = found.next
	if err := d.storeNumbering(ctx, st.publish); err != nil { // a full disk must not stop monitoring
		found.bad = append(found.bad, problem{fault: fault{ua.StatusBadResourceUnavailable, "the node cannot store the namespace indexes in its event log"}})
	}
	return outcome{found: found, took: time.Since(began)}
}

// apply puts a discovery into effect. Items that have not changed stay monitored.
func (st *stream) apply(ctx context.Context, o outcome) error {
	if o.err != nil {
		return o.err
	}
	if err := st.place(o.found); err != nil {
		return err
	}

	obsolete := maps.Clone(st.items)
	st.found = o.found
	st.items = make(map[string]*item, len(o.found.items))
	for _, it := range o.found.items {
		st.items[it.address] = it
		if st.carryOver(it, obsolete[it.address]) {
			delete(obsolete, it.address)
		}
		if it.node == nil {
			it.fail(it.absent)
		}
	}
	if err := st.remove(ctx, slices.Collect(maps.Values(obsolete))); err != nil {
		return err
	}

	err := st.retry(ctx, o.found.items)
	st.changed = true
	st.retries.ended = time.Now()
	st.discoveries.done(o.took)
	return err
}

func (st *stream) place(found *discovery) error {
	if st.device.profile != nil {
		st.publish.Keep(nil)
		return nil
	}

	if st.device.layout.former == nil {
		st.device.layout.former = readFormerNames(st.publish)
	}
	former := st.device.layout.former
	defer former.save(st.publish)

	p := &placement{resolver: found.resolver, previous: st.items, before: st.device.layout}
	p.after = layout{map[string]*model.Schema{}, map[string]time.Time{}, former}
	p.assignNames(&found.top, storedChildren(st.publish), nil)
	if err := p.placeChildren(&found.top, st.publish, nil); err != nil {
		maps.Copy(st.device.layout.schemas, p.after.schemas)
		return err
	}
	st.device.layout = p.after
	found.items = p.items
	found.leftOut = p.leftOut
	found.bad = append(found.bad, p.bad...)
	return nil
}

// carryOver gives an item the state of its predecessor, and reports whether that was possible.
func (st *stream) carryOver(it, old *item) bool {
	if old == nil {
		return false
	}
	unbrowsed := it.node == nil && it.absent != faultGone && st.device.profile == nil
	if unbrowsed { // a failed browse is no reason to stop reading
		it.node = old.node
		it.unitNode = old.unitNode
		it.typing = old.typing
	}
	if !it.continues(old) {
		if it.node == nil {
			it.last.Value = old.last.Value
		} else {
			it.fail(fault{status: ua.StatusBadWaitingForInitialData})
		}
		return false
	}

	it.itemState = old.itemState
	it.last.Variable = it.variable
	if it.subscription != nil {
		st.monitored[it.handle] = it
	}
	return true
}

// report updates the device's status.
func (st *stream) report() {
	now := status{items: st.items, monitored: len(st.monitored), truncated: st.found.truncated, bad: slices.Clone(st.found.bad), leftOut: st.found.leftOut}
	st.changed = false
	st.outdated = false
	for _, it := range st.found.items {
		if !it.fault.none() {
			now.bad = append(now.bad, problem{it.address, it.nodeText, it.fault})
		}
		if it.fault == faultRedeclared || it.fault.status == ua.StatusBadNodeIDUnknown {
			st.outdated = true
		}
	}

	st.device.update(st.session, now)
	st.device.report(st.publish, st.session)
}
