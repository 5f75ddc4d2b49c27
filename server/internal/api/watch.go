package api

import (
	"context"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/rest"
	"banyan/server/internal/auth"
	"banyan/tree"

	"connectrpc.com/connect"
)

// mostUpdates bounds the readings of one message.
const mostUpdates = 1000

// Watch sends the readings of some addresses, first as they are and then whenever they change: each sample of a variable while the caller keeps up,
// the latest one and `conflated` where it does not. It ends when an address goes, or when the caller may no longer see it.
func (a *API) Watch(ctx context.Context, q *apiv1.WatchRequest, to *connect.ServerStream[apiv1.WatchResponse]) error {
	return a.watch(ctx, q, func(m *apiv1.WatchResponse, _ rest.Phase) error {
		if len(m.GetReadings()) == 0 {
			return nil
		}
		return to.Send(m)
	})
}

// watch is Watch, whoever the messages go to. It calls send from its own goroutine.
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

	addresses []model.Address // asked ones, with contexts resolved into what they consist of
	slots     map[tree.Slot]int
	told      []model.Reading // by address
	watcher   *tree.Watcher
	fresh     bool // the watcher has told nothing yet
	Unlook    func()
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

func (w *Watch) Close() {
	if w.watcher != nil {
		w.watcher.Close()
	}
}

// Resolve finds what is watched, and decides anew. The slots of a context change with its kind.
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
	w.look(addresses)
	list := make([]tree.Slot, 0, len(slots))
	for slot := range slots {
		list = append(list, slot)
	}
	w.addresses, w.slots, w.told = addresses, slots, make([]model.Reading, len(addresses))
	w.watcher, w.fresh = w.API.node.Tree.Watch(list), true
	return nil
}

// look wants live what is watched, wherever it comes from.
func (w *Watch) look(addresses []model.Address) {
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

// names are what an address means in its context.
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

// Tell sends the readings that are not what was told last; all of them where that is asked for. A sample that the watcher has not given out yet is left to it: told now,
// it would come before older ones, and again after them.
func (w *Watch) Tell(to sink, all bool) error {
	var out []*apiv1.Reading
	for i, address := range w.addresses {
		r, err := w.API.read(w.Caller.Principal, "watch", address)
		if err != nil {
			return err
		}
		if !all && !w.fresh && !r.Setting && !sameSample(&r.Sample, &w.told[i].Sample) {
			continue
		}
		if all || !sameReading(&r, &w.told[i]) {
			out = append(out, toReading(r))
		}
		w.told[i] = r
	}
	phase := rest.Changes
	if all {
		phase = rest.Complete
	}
	return send(to, out, false, phase)
}

// sameReading reports whether nothing that was told has changed.
func sameReading(a, b *model.Reading) bool {
	return a.Path == b.Path && a.Name == b.Name && a.Sample.Value.Equal(b.Sample.Value) && a.Sample.Quality == b.Sample.Quality &&
		a.Sample.Source == b.Sample.Source && a.Sample.Owner == b.Sample.Owner && a.Since == b.Since && a.Revision == b.Revision
}

// sameSample reports whether two samples of a variable are one, whatever its quality is said to be now.
func sameSample(a, b *model.Sample) bool { return a.Source == b.Source && a.Owner == b.Owner }

// sink takes the messages of a watch.
type sink func(*apiv1.WatchResponse, rest.Phase) error

// send sends readings in messages of a bounded size. The phase is that of the last of them: a snapshot is sent even where there is nothing in it.
func send(to sink, readings []*apiv1.Reading, conflated bool, last rest.Phase) error {
	for len(readings) > 0 || last == rest.Complete {
		n := min(len(readings), mostUpdates)
		phase := last
		if last == rest.Complete && n < len(readings) {
			phase = rest.Snapshot
		}
		if err := to(&apiv1.WatchResponse{Readings: readings[:n], Conflated: conflated}, phase); err != nil {
			return err
		}
		if readings, conflated = readings[n:], false; len(readings) == 0 {
			break
		}
	}
	return nil
}

// Samples sends what came, each sample with the staleness that holds now. Rights need no look here: a change of them comes as a change of the tree.
func (w *Watch) Samples(to sink) error {
	var conflated bool
	w.updates, conflated = w.watcher.Next(w.updates[:0])
	first := w.fresh // its latest samples were told already, or are told now for the first time: nothing is left out
	w.fresh = false
	var out []*apiv1.Reading
	for i := range w.updates {
		u := &w.updates[i]
		at, known := w.slots[u.Slot]
		if !known {
			continue
		}
		r := w.reading(at, u, conflated)
		if r.Sample.Value = w.API.Router.Shown(w.Caller.Principal, r.Sample.Value); !sameReading(&r, &w.told[at]) {
			w.told[at] = r
			out = append(out, toReading(r))
		}
	}
	return send(to, out, conflated && !first, rest.Changes)
}

// reading is an update as it is told. Where samples were left out, the tree knows more of the latest one than the watcher does, unless it has a later one by
// now, which is told when its turn comes.
func (w *Watch) reading(at int, u *tree.Update, conflated bool) model.Reading {
	if conflated {
		if now, there := w.API.node.Tree.Read(w.addresses[at]); there && sameSample(&now.Sample, &u.Sample) {
			return now
		}
	}
	r := w.told[at]
	r.Sample, r.Received, r.Since = u.Sample, u.Received, 0
	if o, stale := w.API.node.Tree.Staleness(r.Path); stale {
		r.Since = o.Since
		if r.Sample.Quality.Level == model.Good {
			r.Sample.Quality = model.QualityStale
		}
	}
	return r
}
