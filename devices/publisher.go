package devices

import (
	"context"
	"sync"
	"sync/atomic"

	"banyan/model"
)

// Update is one reading of one variable of one context.
type Update struct {
	Variable int // index in the schema
	Value    model.Value
	Quality  model.Quality
	Expires  bool       // the driver marks it stale in time, so the node does not judge it by its rhythm
	Source   model.Time // when it was read
}

// Publisher receives what a device reads for one context. It is safe for concurrent use, and
// preserves the order of what each goroutine publishes. Publishing needs no lookup by name or path,
// and cannot fail: values for a removed context, or from an abandoned call, are dropped.
type Publisher interface {
	// Publish publishes one batch. The caller may reuse the slice afterwards.
	Publish(batch []Update)

	// PublishScalars is the fast path for many good readings with one timestamp: bits[i] is the
	// value (Value.Bits) of variable first+i, and all those variables have scalar types. The caller
	// may reuse the slice afterwards.
	PublishScalars(first int, source model.Time, bits []uint64)

	// Child returns the publisher of a context below this one, and creates the context if
	// necessary. It is for things that are discovered rather than configured, such as disks and
	// interfaces. An existing child, even from an earlier run, keeps its ID and gets the given
	// label and schema. The segment comes from a Namer, and the label is the thing's real name. The
	// schema must not be modified afterwards; pass the same pointer for all children of one kind,
	// which avoids encoding it again. An error means that the node does not allow the context, or
	// cannot store it now. Creation of a new child may be deferred until something is published for
	// it; while that fails, its values are dropped.
	Child(segment, label string, schema *model.Schema) (Publisher, error)

	// Keep removes the children whose segments are not listed, with their descendants.
	Keep(segments []string)

	EventRecorder
}

// EventRecorder stores the events of a context. It is safe for concurrent use.
type EventRecorder interface {
	// Record stores events of this context; their Context field may be unset. It blocks until all
	// of them are on disk, so a driver acknowledges its producer only after it returns, and a slow
	// disk slows the producer. After an error none was stored: the kind is invalid if an event
	// exceeds a limit of model.Event, and exhausted if there is no space. Events sent twice are
	// stored twice, unless the driver detects that by mark. After Record returns, the driver may
	// reuse all memory of the events, including their strings, so an implementation must clone what
	// it retains.
	//
	// mark is the device's read position, in a format of its own, at most 64 KiB. It is stored
	// atomically with the events. Nil keeps the previous mark.
	Record(ctx context.Context, events []model.Event, mark []byte) error

	// Mark returns the last stored mark, even from an earlier run, or nil if there is none.
	Mark(ctx context.Context) ([]byte, error)
}

// Sink is a device's context as the manager sees it.
type Sink interface {
	Publisher

	// Schema returns the context's current completed schema, or nil if the context does not exist.
	Schema() *model.Schema

	// Rebind gives the context another completed schema, of the same kind and with the same
	// settings. It does nothing if the context already has it. Variables with the same name and
	// type in both keep their last values. An error of kind invalid means that no context can have
	// this schema; any other means that it could not be stored just now.
	Rebind(ctx context.Context, schema *model.Schema) error

	// Fail marks every variable of the context and its descendants with a quality other than good.
	// Values and source times stay readable, and publishing a variable clears its mark. Repeating
	// the same mark changes nothing and notifies nobody. A node skips the variables from state to
	// polls, which are published again right afterwards.
	Fail(quality model.Quality, since model.Time)
}

// publishGuard is shared by the publishers of one driver call. Closing it stops an abandoned call
// from publishing.
type publishGuard struct {
	mu     sync.RWMutex // held for reading while something is published
	closed bool

	awaitingFirst  atomic.Bool // the next publish must call onFirstPublish
	onFirstPublish func()

	poll atomic.Pointer[Pace] // the running poll, whose timeout is paused during a publish; may be nil
}

func (v *publishGuard) setClosed(closed bool) {
	v.mu.Lock()
	v.closed = closed
	v.mu.Unlock()
}

// run calls publish unless the guard is closed.
func (v *publishGuard) run(publish func()) {
	poll := v.poll.Load()
	poll.enterNode()
	defer poll.leaveNode()

	v.mu.RLock()
	defer v.mu.RUnlock()
	if !v.closed {
		publish()
		if v.awaitingFirst.Load() && v.awaitingFirst.CompareAndSwap(true, false) {
			v.onFirstPublish()
		}
	}
}

// guardedPublisher forwards to a Publisher until its guard is closed.
type guardedPublisher struct {
	guard *publishGuard
	to    Publisher
}

var _ Publisher = (*guardedPublisher)(nil)

func (g *guardedPublisher) Publish(batch []Update) { g.guard.run(func() { g.to.Publish(batch) }) }

func (g *guardedPublisher) PublishScalars(first int, source model.Time, bits []uint64) {
	g.guard.run(func() { g.to.PublishScalars(first, source, bits) })
}

func (g *guardedPublisher) Keep(segments []string) { g.guard.run(func() { g.to.Keep(segments) }) }

// Record fails once the guard is closed. A write that has already started still completes.
func (g *guardedPublisher) Record(ctx context.Context, events []model.Event, mark []byte) error {
	if err := g.checkOpen("events"); err != nil {
		return err
	}

	poll := g.guard.poll.Load()
	poll.enterNode()
	defer poll.leaveNode()
	return g.to.Record(ctx, events, mark)
}

func (g *guardedPublisher) Mark(ctx context.Context) ([]byte, error) {
	if err := g.checkOpen("a mark"); err != nil {
		return nil, err
	}
	return g.to.Mark(ctx)
}

// checkOpen returns an error once the guard is closed.
func (g *guardedPublisher) checkOpen(what string) error {
	g.guard.mu.RLock()
	defer g.guard.mu.RUnlock()
	if g.guard.closed {
		return model.Errorf(model.KindCanceled, "the call that had %s is over", what)
	}
	return nil
}

func (g *guardedPublisher) Child(segment, label string, schema *model.Schema) (Publisher, error) {
	return g.SeriesChild(segment, label, schema, "")
}

func (g *guardedPublisher) SeriesChild(segment, label string, schema *model.Schema, labels string) (Publisher, error) {
	poll := g.guard.poll.Load()
	poll.enterNode()
	defer poll.leaveNode()

	g.guard.mu.RLock()
	defer g.guard.mu.RUnlock()
	if g.guard.closed {
		return nil, model.Errorf(model.KindCanceled, "the call that asked for the child %s is over", segment)
	}
	to, err := SeriesChild(g.to, segment, label, schema, labels)
	if err != nil {
		return nil, asNodeFailure(err)
	}
	return &guardedPublisher{guard: g.guard, to: to}, nil
}
