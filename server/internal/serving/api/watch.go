package api

import (
	"context"

	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/tree"

	"connectrpc.com/connect"
)

// maxUpdates limits the readings in one message.
const maxUpdates = 1000

// Watch sends the current readings of some addresses, and then their changes: every sample while
// the caller keeps up, otherwise the latest with `conflated`. It ends when an address is removed or
// the caller may no longer see it.
func (a *API) Watch(ctx context.Context, q *apiv1.WatchRequest, to *connect.ServerStream[apiv1.WatchResponse]) error {
	return a.watch(ctx, q, func(m *apiv1.WatchResponse, _ rest.Phase) error {
		if len(m.GetReadings()) == 0 {
			return nil
		}
		return to.Send(m)
	})
}

// watch implements Watch for any transport. It calls send from the calling goroutine.
func (a *API) watch(ctx context.Context, q *apiv1.WatchRequest, send sink) error {
	ctx, leave, err := a.enterStream(ctx)
	if err != nil {
		return err
	}
	defer leave()
	w := &Watch{API: a, Caller: auth.CallerOf(ctx)}
	if len(q.GetAddresses()) == 0 || len(q.GetAddresses()) > MaxAddresses {
		return model.Errorf(model.KindInvalid, "%d addresses: 1 to %d can be watched at once", len(q.GetAddresses()), MaxAddresses)
	}
	for _, text := range q.GetAddresses() {
		address, err := model.ParseAddress(text)
		if err != nil {
			return err
		}
		w.Asked = append(w.Asked, address)
	}
	return w.run(ctx, send)
}

// Watch is one stream of Watch.
type Watch struct {
	API    *API
	Caller auth.Caller
	Asked  []model.Address

	addresses []model.Address   // Asked, with each context expanded to its settings and variables
	slots     map[tree.Slot]int // each variable's index in addresses
	lastSent  []model.Reading   // the last reading sent for each address
	watcher   *tree.Watcher
	fresh     bool   // the watcher has not delivered anything yet
	Unlook    func() // ends the request for every sample; see requestAllSamples
	updates   []tree.Update
}

func (w *Watch) run(ctx context.Context, to sink) error {
	defer w.Close()
	defer func() {
		if w.Unlook != nil {
			w.Unlook()
		}
	}()
	changed := w.API.node.Commits.Pulse.Next()
	if err := w.Resolve(); err != nil {
		return err
	}
	if err := w.Tell(to, true); err != nil {
		return err
	}
	for {
		select {
		case <-w.watcher.Wake():
			if err := w.Samples(to); err != nil {
				return err
			}
		case <-changed:
			changed = w.API.node.Commits.Pulse.Next()
			if err := w.Resolve(); err != nil {
				return err
			}
			if err := w.Tell(to, false); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Close releases the tree watcher.
func (w *Watch) Close() {
	if w.watcher != nil {
		w.watcher.Close()
	}
}

// Resolve looks up and authorizes the watched addresses again. A context's slots change with its
// schema.
func (w *Watch) Resolve() error {
	who := w.Caller.Principal
	var addresses []model.Address
	slots := map[tree.Slot]int{}
	for _, address := range w.Asked {
		c, err := w.API.Router.Look(who, "watch", address)
		if err != nil {
			return err
		}
		names, err := w.names(&c, address)
		if err != nil {
			return err
		}
		for _, name := range names {
			if i := c.Schema.VariableIndex(name); i >= 0 {
				slots[c.Slots.First+tree.Slot(i)] = len(addresses)
			}
			addresses = append(addresses, model.Address{Path: c.Path, Name: name})
		}
	}
	if len(addresses) > MaxAddresses*10 {
		return model.Errorf(model.KindExhausted, "more than %d settings and variables are watched", MaxAddresses*10)
	}
	if w.watcher != nil && sameSlots(slots, w.slots) && sameAddresses(addresses, w.addresses) {
		return nil
	}
	w.Close()
	w.requestAllSamples(addresses)
	list := make([]tree.Slot, 0, len(slots))
	for slot := range slots {
		list = append(list, slot)
	}
	w.addresses, w.slots = addresses, slots
	w.lastSent = make([]model.Reading, len(addresses))
	w.watcher, w.fresh = w.API.node.Tree.Watch(list), true
	return nil
}

// requestAllSamples asks the providers of the watched contexts for every sample, and then ends the
// previous such request.
func (w *Watch) requestAllSamples(addresses []model.Address) {
	var paths []model.Path
	for _, a := range addresses {
		if n := len(paths); n == 0 || paths[n-1] != a.Path {
			paths = append(paths, a.Path)
		}
	}
	before := w.Unlook
	w.Unlook = w.API.node.Peers.Look(paths, nil)
	if before != nil {
		before()
	}
}

// names expands an address to the visible names in its context.
func (w *Watch) names(c *tree.Context, address model.Address) ([]string, error) {
	if address.Name != "" {
		_, err := w.API.read(w.Caller.Principal, "watch", address)
		return []string{address.Name}, err
	}
	var names []string
	entries := make([]string, 0, len(c.Schema.Settings)+len(c.Schema.Variables))
	for i := range c.Schema.Settings {
		entries = append(entries, c.Schema.Settings[i].Name)
	}
	for i := range c.Schema.Variables {
		entries = append(entries, c.Schema.Variables[i].Name)
	}
	for _, name := range entries {
		if _, err := w.API.read(w.Caller.Principal, "watch", model.Address{Path: c.Path, Name: name}); err == nil {
			names = append(names, name)
		}
	}
	return names, nil
}

func sameSlots(a, b map[tree.Slot]int) bool {
	if len(a) != len(b) {
		return false
	}
	for slot, i := range a {
		if j, there := b[slot]; !there || i != j {
			return false
		}
	}
	return true
}

func sameAddresses(a, b []model.Address) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range a {
		if a[i] != b[i] {
			return false
		}
	}
	return true
}

// Tell sends the readings that have changed since they were last sent, or all of them. It skips
// samples that the watcher has not delivered yet. If those were sent now, the client would get them
// twice: before the older samples that are still queued, and again after them.
func (w *Watch) Tell(to sink, all bool) error {
	var out []*apiv1.Reading
	for i, address := range w.addresses {
		r, err := w.API.read(w.Caller.Principal, "watch", address)
		if err != nil {
			return err
		}
		undelivered := !r.Setting && !sameSample(&r.Sample, &w.lastSent[i].Sample)
		if undelivered && !all && !w.fresh {
			continue
		}
		if all || !sameReading(&r, &w.lastSent[i]) {
			out = append(out, toReading(r))
		}
		w.lastSent[i] = r
	}
	phase := rest.Changes
	if all {
		phase = rest.Complete
	}
	return send(to, out, false, phase)
}

// sameReading reports whether two readings look the same to the client.
func sameReading(a, b *model.Reading) bool {
	sameAddress := a.Path == b.Path && a.Name == b.Name
	sameContent := a.Sample.Value.Equal(b.Sample.Value) && a.Sample.Quality == b.Sample.Quality
	sameAge := sameSample(&a.Sample, &b.Sample) && a.Since == b.Since && a.Revision == b.Revision
	return sameAddress && sameContent && sameAge
}

// sameSample reports whether two samples are the same one, whatever their current quality.
func sameSample(a, b *model.Sample) bool { return a.Source == b.Source && a.Owner == b.Owner }

// sink takes the messages of a watch.
type sink func(*apiv1.WatchResponse, rest.Phase) error

// send splits readings into messages of limited size. last is the phase of the final message. A
// snapshot is sent even if it is empty.
func send(to sink, readings []*apiv1.Reading, conflated bool, last rest.Phase) error {
	for len(readings) > 0 || last == rest.Complete {
		n := min(len(readings), maxUpdates)
		phase := last
		if last == rest.Complete && n < len(readings) {
			phase = rest.Snapshot
		}
		if err := to(&apiv1.WatchResponse{Readings: readings[:n], Conflated: conflated}, phase); err != nil {
			return err
		}
		readings, conflated = readings[n:], false
		if len(readings) == 0 {
			break
		}
	}
	return nil
}

// Samples sends new samples with their current staleness. It need not check rights, because a
// change of rights is a change of the tree and causes a Resolve.
func (w *Watch) Samples(to sink) error {
	var conflated bool
	w.updates, conflated = w.watcher.Next(w.updates[:0])
	first := w.fresh // a new watcher starts with the latest samples, which is no conflation
	w.fresh = false
	var out []*apiv1.Reading
	for i := range w.updates {
		u := &w.updates[i]
		index, known := w.slots[u.Slot]
		if !known {
			continue
		}
		r := w.reading(index, u, conflated)
		r.Sample.Value = w.API.Router.Shown(w.Caller.Principal, r.Sample.Value)
		if !sameReading(&r, &w.lastSent[index]) {
			w.lastSent[index] = r
			out = append(out, toReading(r))
		}
	}
	return send(to, out, conflated && !first, rest.Changes)
}

// reading converts an update. After conflation it prefers the tree's reading, which has more
// detail, unless the tree already has a later sample; that is sent in its turn.
func (w *Watch) reading(index int, u *tree.Update, conflated bool) model.Reading {
	if conflated {
		if now, there := w.API.node.Tree.Read(w.addresses[index]); there && sameSample(&now.Sample, &u.Sample) {
			return now
		}
	}
	r := w.lastSent[index]
	r.Sample = u.Sample
	r.Received = u.Received
	r.Since = 0
	if o, stale := w.API.node.Tree.Staleness(r.Path); stale {
		r.Since = o.Since
		if r.Sample.Quality.Level == model.Good {
			r.Sample.Quality = model.QualityStale
		}
	}
	return r
}
