package devicehub

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"banyan/internal/text/clip"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// pendingChildren holds the children that a device has discovered but that are not committed yet, so that
// thousands found in one poll need only a few commits. If a commit fails they stay pending, and the
// next publish for any of them retries.
type pendingChildren struct {
	hub      *Hub
	parent   model.ContextID
	children map[string]*pendingChild // by segment, about 2,000 at most; guarded by the hub's mu

	creating sync.Mutex // held while children are created; guards the fields below
	failure  error      // of the last attempt
	Failed   time.Time
}

// pendingChild is a child that has yet to be created.
type pendingChild struct {
	sink     *contextSink
	label    string
	schema   *model.Schema
	settings []store.Setting
}

// maxPendingChildren is the number of pending children at which they are created, even if nothing was
// published for them.
const maxPendingChildren = 2000

// commitRetryDelay is the delay before retrying a failed commit. Without it, each of the thousands of
// publishes in one poll would wait for the disk.
const commitRetryDelay = 5 * time.Second

// BroodOf returns the pending children of a context, creating an empty set on first use.
func (h *Hub) BroodOf(parent model.ContextID) *pendingChildren {
	h.mu.Lock()
	defer h.mu.Unlock()
	b := h.pendingByParent.Get(parent)
	if b == nil {
		b = &pendingChildren{hub: h, parent: parent}
		h.pendingByParent.Set(parent, b)
	}
	return b
}

// add queues a child for creation, and returns its sink.
func (b *pendingChildren) add(path model.Path, label string, schema *model.Schema, settings []store.Setting) (*contextSink, error) {
	h := b.hub
	h.mu.Lock()
	full := len(b.children) >= maxPendingChildren
	h.mu.Unlock()
	if full {
		if err := b.commit(); err != nil {
			return nil, err
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if c, exists := h.tree.Lookup(path); exists {
		return h.sinkLocked(c.ID), nil // created since the caller checked
	}
	if b.children == nil {
		b.children = map[string]*pendingChild{}
	}
	u := b.children[path.Base()]
	if u == nil {
		u = &pendingChild{sink: &contextSink{id: h.commits.IDOfPart(controller.Part{Parent: b.parent, Segment: path.Base()}), hub: h, pendingChildren: b}}
		b.children[path.Base()] = u
		h.sinks.Set(u.sink.id, u.sink)
	}
	u.label = label
	u.schema = schema
	u.settings = settings
	return u.sink, nil
}

// commit creates the pending children. They stop being pending when the hub observes the commit.
func (b *pendingChildren) commit() error {
	b.creating.Lock()
	defer b.creating.Unlock()
	if b.inBackoff() {
		return b.failure
	}
	b.failure = b.hub.commitChildren(b.appendChanges(nil), b.parent)
	if b.failure != nil {
		b.Failed = time.Now()
		b.hub.log.Warn("cannot store a device's discovered contexts now", "device", b.parent, "error", b.failure)
	}
	return b.failure
}

// inBackoff reports whether it is too early to retry a failed commit. The caller holds creating.
func (b *pendingChildren) inBackoff() bool {
	return b.failure != nil && time.Since(b.Failed) < commitRetryDelay
}

// appendChanges appends the changes that create the pending children below the device's current path.
func (b *pendingChildren) appendChanges(changes []store.Change) []store.Change {
	h := b.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	parent := h.sinkLocked(b.parent).slots.Load()
	if parent == nil {
		b.forget(nil)
		return changes
	}
	var stored *model.Schema // siblings nearly always have the same
	for _, segment := range slices.SortedFunc(maps.Keys(b.children), func(x, y string) int {
		return cmp.Compare(b.children[x].sink.id.Number, b.children[y].sink.id.Number)
	}) {
		u := b.children[segment]
		path, err := parent.path.Child(segment)
		c, exists := h.tree.Lookup(path)
		switch {
		case exists && c.ID == u.sink.id: // created by a commit that had timed out
			u.sink.created(&c)
		case exists || err != nil:
			delete(b.children, segment)
			h.sinks.Delete(u.sink.id)
		default:
			if u.schema != stored {
				changes = append(changes, store.PutSchema{Schema: u.schema})
				stored = u.schema
			}
			changes = append(changes, store.Create{ID: u.sink.id, Path: path, Label: u.label, Schema: u.schema.Hash, Settings: u.settings})
		}
	}
	return changes
}

// keep discards the pending children that are not named, and creates the others.
func (b *pendingChildren) keep(named map[string]bool) {
	b.hub.mu.Lock()
	b.forget(named)
	b.hub.mu.Unlock()
	_ = b.commit() // it logs its own errors
}

// forget discards the pending children that are not named. The caller holds the hub's mu.
func (b *pendingChildren) forget(named map[string]bool) {
	for segment, u := range b.children {
		if !named[segment] {
			delete(b.children, segment)
			b.hub.sinks.Delete(u.sink.id)
		}
	}
}

// created binds a sink to its context, which is then no longer pending. The caller holds the hub's mu.
func (p *contextSink) created(c *tree.Context) {
	p.bind(c)
	if p.pendingChildren == nil {
		return
	}
	if u := p.pendingChildren.children[c.Path.Base()]; u != nil && u.sink == p {
		delete(p.pendingChildren.children, c.Path.Base())
	}
	if len(p.pendingChildren.children) == 0 {
		p.pendingChildren.children = nil // an emptied map keeps its memory
	}
}

// labelOf turns an arbitrary name from a device into a valid label.
func labelOf(name string) string {
	name = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, name)
	return clip.Prefix(name, store.MaxLabelBytes)
}

// EndRetryDelay lets the next publish retry a failed commit at once. It is for tests.
func (b *pendingChildren) EndRetryDelay() {
	b.creating.Lock()
	defer b.creating.Unlock()
	b.Failed = time.Time{}
}
