package broker

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/serving/broker/engine"
	"banyan/tree"
)

// maxVariables bounds what one filter selects.
const maxVariables = 200_000

// valueFeed sends the variables that a filter selects: every sample while the client keeps up,
// otherwise the latest of each, and every change of quality.
type valueFeed struct {
	*feed
	watched map[tree.Slot]*variable
	slots   []tree.Slot
	watcher *tree.Watcher
	updates []tree.Update

	// The inputs from which the selection and the qualities were last computed.
	decidedBy         *access.Decider
	changes, overlays uint64
	throttledUntil    time.Time // the selection is not computed again before this
}

// variable is one selected variable, with the reading that the client has.
type variable struct {
	sent    model.Reading
	known   bool // the client has a reading
	current bool // its first reading is the state at the time of subscribing
	ahead   bool // sent may be out of step with the watcher, so the next sample is read from the tree
	kind    string
}

func (v *variable) address() model.Address {
	return model.Address{Path: v.sent.Path, Name: v.sent.Name}
}

// values runs a valueFeed until ctx ends.
func (f *feed) values(ctx context.Context, begun func()) error {
	defer f.broker.Look(nil, []model.Path{f.root})()
	v := &valueFeed{feed: f}
	defer func() {
		if v.watcher != nil {
			v.watcher.Close()
		}
	}()
	changed := f.broker.Commits.Pulse.Next()
	if err := v.refresh(ctx); err != nil {
		return err
	}
	begun()
	var throttleEnded <-chan time.Time
	for {
		var err error
		select {
		case <-v.watcher.Wake():
			err = v.drain(ctx, v.watcher, v.watched)
		case <-changed:
			changed = nil
			throttleEnded = time.After(time.Until(v.throttledUntil))
		case <-throttleEnded:
			changed = f.broker.Commits.Pulse.Next()
			throttleEnded = nil
			err = v.refresh(ctx)
		case <-ctx.Done():
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
	}
}

// refresh updates the feed after a change of contexts, rights or staleness.
func (v *valueFeed) refresh(ctx context.Context) error {
	t := v.broker.Tree
	d, err := v.decider()
	if err != nil {
		return err
	}
	changes := t.ChangeHead()
	overlays := t.OverlayGeneration()
	if d == v.decidedBy && changes == v.changes && overlays == v.overlays {
		return nil
	}
	recheck := v.watcher != nil && (overlays != v.overlays || d != v.decidedBy)
	v.decidedBy = d
	v.changes = changes
	v.overlays = overlays
	if err := v.reselect(ctx, d); err != nil || !recheck {
		return err
	}
	for _, slot := range v.slots {
		// A newer sample is left to the watcher, which has the ones before it as well.
		if err := v.reread(ctx, v.watched[slot]); err != nil {
			return err
		}
	}
	return nil
}

// reselect watches what the filter selects now, and tells the client what it no longer selects.
func (v *valueFeed) reselect(ctx context.Context, d *access.Decider) error {
	began := time.Now()
	slots, watched, err := v.selected(d)
	v.throttledUntil = time.Now().Add(min(10*time.Since(began), time.Second)) // a large selection is slow to work out
	sameVariable := func(a, b tree.Slot) bool { return a == b && watched[a] == v.watched[b] }
	if err != nil || v.watcher != nil && slices.EqualFunc(slots, v.slots, sameVariable) {
		return err
	}
	old := v.watcher
	oldSlots := v.slots
	oldWatched := v.watched
	v.watcher = v.broker.Tree.Watch(slots)
	v.slots = slots
	v.watched = watched
	if old == nil {
		return nil
	}
	old.Close()
	if err := v.drain(ctx, old, oldWatched); err != nil {
		return err
	}
	successors := make(map[model.Address]*variable, len(watched))
	for _, w := range watched {
		successors[w.address()] = w
	}
	for _, slot := range oldSlots {
		w := oldWatched[slot]
		if next := successors[w.address()]; next != nil { // in other slots, if the schema has changed
			next.sent.Sample, next.known = w.sent.Sample, w.known
		} else if w.known {
			if err := v.sendGone(ctx, w); err != nil {
				return err
			}
		}
	}
	return nil
}

// selected returns the visible variables that the filter selects. It reuses the state of those that
// are already watched.
func (v *valueFeed) selected(d *access.Decider) (slots []tree.Slot, watched map[tree.Slot]*variable, err error) {
	watched = make(map[tree.Slot]*variable, len(v.watched))
	descend := func(path model.Path) bool {
		rest, ok := v.filter.after(path)
		return ok && len(rest) > 0 && d.MayMatchBelow(v.caller.Principal, path)
	}
	v.broker.Tree.Walk(v.root, descend, func(c *tree.Context) bool {
		rest, ok := v.filter.after(c.Path)
		if !ok || !v.has(d, model.RightView, access.Entity{Path: c.Path, Kind: c.Schema.Kind}) {
			return true
		}
		for i := range c.Schema.Variables {
			declared, slot := &c.Schema.Variables[i], c.Slots.First+tree.Slot(i)
			if end, ok := rest.step(declared.Name); !ok || !end.complete() {
				continue
			}
			w := v.watched[slot]
			if w == nil || w.sent.Path != c.Path || w.sent.Name != declared.Name {
				w = &variable{sent: model.Reading{Path: c.Path, Name: declared.Name, Unit: declared.Unit, Via: c.Route.Names()}, current: v.watcher == nil, kind: c.Schema.Kind}
			}
			slots = append(slots, slot)
			watched[slot] = w
		}
		return len(slots) <= maxVariables
	})
	if len(slots) > maxVariables {
		err = model.Errorf(model.KindExhausted, "the filter selects more than %d variables", maxVariables)
	}
	return slots, watched, err
}

// drain sends the samples that a watcher has collected.
func (v *valueFeed) drain(ctx context.Context, from *tree.Watcher, watched map[tree.Slot]*variable) error {
	var conflated bool
	v.updates, conflated = from.Next(v.updates[:0])
	for i := range v.updates {
		u := &v.updates[i]
		var err error
		switch w := watched[u.Slot]; {
		case w == nil:
		case conflated:
			err = v.sendLatest(ctx, w, u)
		default:
			err = v.sendSample(ctx, w, u)
		}
		if err != nil {
			return err
		}
	}
	if conflated {
		v.updates = nil // it is as long as the selection
	}
	return nil
}

// sendLatest sends a variable's latest sample as the tree has it, which may be newer than the
// update. Only a read from the tree shows that a sample dates from before a restart.
func (v *valueFeed) sendLatest(ctx context.Context, w *variable, u *tree.Update) error {
	if err := v.subscription.Wait(ctx); err != nil {
		return err
	}
	if now, there := v.broker.Tree.Read(w.address()); there {
		w.ahead = !sameSample(&now.Sample, &u.Sample)
		return v.send(w, &now)
	}
	return nil
}

func (v *valueFeed) sendSample(ctx context.Context, w *variable, u *tree.Update) error {
	if w.ahead { // never go back in time
		return v.sendLatest(ctx, w, u)
	}
	if err := v.subscription.Wait(ctx); err != nil {
		return err
	}
	r := w.sent
	r.Sample = u.Sample
	r.Received = u.Received
	r.Since = 0
	if o, stale := v.broker.Tree.Staleness(r.Path); stale {
		r.Since = o.Since
		r.Sample.Quality = r.Sample.Quality.Worse(model.QualityStale)
	}
	return v.send(w, &r)
}

// reread sends a variable again if only its quality has changed.
func (v *valueFeed) reread(ctx context.Context, w *variable) error {
	if err := v.subscription.Wait(ctx); err != nil {
		return err
	}
	now, there := v.broker.Tree.Read(w.address())
	alreadySent := w.known && sameSample(&now.Sample, &w.sent.Sample)
	if there && (w.ahead || alreadySent) {
		return v.send(w, &now)
	}
	return nil
}

func sameSample(a, b *model.Sample) bool { return a.Source == b.Source && a.Owner == b.Owner }

// send sends a reading unless the client has it. The selection may be older than the rights.
func (v *valueFeed) send(w *variable, r *model.Reading) error {
	d, err := v.decider()
	if err != nil {
		return err
	}
	if !v.has(d, model.RightView, access.Entity{Path: r.Path, Kind: w.kind, Sort: model.EntryVariable, Name: r.Name}) {
		w.ahead = true // so that it catches up if the right comes back
		return nil
	}
	r.Sample.Value = v.broker.Router.Shown(v.caller.Principal, r.Sample.Value)
	was := &w.sent.Sample
	alreadySent := w.known && sameSample(was, &r.Sample)
	if alreadySent && was.Quality == r.Sample.Quality && was.Value.Equal(r.Sample.Value) {
		return nil
	}
	current := w.current
	w.sent, w.known, w.current = *r, true, false
	if current && !v.subscription.Current {
		return nil
	}
	payload, err := r.MarshalJSON()
	if err != nil {
		return err
	}
	v.subscription.Send(engine.Outgoing{Message: engine.Message{Topic: v.topic(r.Path.String() + "/" + r.Name), Payload: payload}, Current: current})
	return nil
}

// sendGone makes sure that the client is not left with a good value that nobody updates.
func (v *valueFeed) sendGone(ctx context.Context, w *variable) error {
	if err := v.subscription.Wait(ctx); err != nil {
		return err
	}
	path := w.sent.Path.String()
	payload, err := json.Marshal(map[string]any{"path": path, "name": w.sent.Name, "value": nil, "quality": model.Bad.String(), "reason": "gone"})
	if err != nil {
		return err
	}
	v.subscription.Send(engine.Outgoing{Message: engine.Message{Topic: v.topic(path + "/" + w.sent.Name), Payload: payload}})
	return nil
}
