package queues

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/workflows/queues/fifo"
	"banyan/store"
	"banyan/tree"
)

// A group of operations is closed once it has this much to write. One operation adds at most 2,000
// records and 1 MiB, so a group stays well below the limits of a commit.
const (
	groupRecords = 4000
	groupBytes   = 2 << 20
)

// queue is one running queue. It uses group commit: the goroutine of run applies all waiting
// operations in turn, commits their records together, and only then answers them. Concurrent callers
// thus share an fsync, and nobody sees an effect that a crash could undo.
type queue struct {
	disk
	context     atomic.Pointer[tree.Context]
	pushProblem atomic.Pointer[string]
	operations  chan *operation
	wake        chan struct{}
	stopped     chan struct{}
	available   controller.Bell // rings while a message can be taken
	configured  controller.Bell // rings when the settings change

	// Only the goroutine of run, which also applies the operations, uses these.
	index     *fifo.Queue // nil until it is loaded, and after a failed commit
	acked     uint64
	results   []store.Change // of the group's puts that have a request ID
	resultIDs int            // how many message IDs those list
	problem   string
	published []model.Value
	slots     tree.SlotRun
}

type operation struct {
	apply func(index *fifo.Queue, now model.Time) error
	err   error
	done  chan struct{}
}

var errStopped = &model.Error{Kind: model.KindUnavailable, Detail: "the queue was removed, or the node is stopping"}

func newQueue(env controller.Env, id model.ContextID) *queue {
	return &queue{disk: diskOf(env, id), operations: make(chan *operation), wake: make(chan struct{}, 1), stopped: make(chan struct{})}
}

func (q *queue) configure(c *tree.Context) {
	q.context.Store(c)
	controller.Signal(q.wake)
	q.configured.Ring()
}

// do applies an operation and returns when its effect is durable.
func (q *queue) do(ctx context.Context, apply func(*fifo.Queue, model.Time) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	op := &operation{apply: apply, done: make(chan struct{})}
	select {
	case q.operations <- op:
		<-op.done
		return op.err
	case <-q.stopped:
		return errStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (q *queue) run(ctx context.Context) {
	defer close(q.stopped)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		var group []*operation
		select {
		case op := <-q.operations:
			group = append(group, op)
		case <-q.wake:
		case <-timer.C:
		case <-ctx.Done():
			return
		}
		group, err := q.commitGroup(ctx, group)
		if err != nil {
			err = q.fail(ctx, err)
		}
		if ctx.Err() == nil {
			q.publish()
		}
		for _, op := range group {
			op.err = cmp.Or(err, op.err)
			close(op.done)
		}
		if q.index != nil && q.index.Available() {
			q.available.Ring()
		}
		timer.Reset(q.idleWait())
	}
}

// commitGroup applies the group and any waiting operations, and commits them. It returns them all.
func (q *queue) commitGroup(ctx context.Context, group []*operation) (_ []*operation, err error) {
	if q.index == nil {
		if q.index, q.acked, err = q.load(ctx); err != nil {
			return group, err
		}
	}
	now := model.TimeOf(q.env.Now())
	q.index.Options = optionsOf(q.context.Load())
	q.index.Tick(now)
	q.results, q.resultIDs = nil, 0
	for i := 0; i < len(group); i++ {
		group[i].err = group[i].apply(q.index, now)
		if records, bytes := q.index.Pending(); max(records, q.resultIDs) < groupRecords && bytes < groupBytes {
			select {
			case op := <-q.operations:
				group = append(group, op)
			default:
			}
		}
	}
	if writes := q.index.Flush(); len(writes)+len(q.results) > 0 {
		if err := q.commit(ctx, writes, q.results, head{q.index.Last(), q.acked, q.id}); err != nil {
			return group, err
		}
	}
	q.problem = ""
	return group, nil
}

// fail discards the index, which is ahead of the disk, and returns the error for the callers.
func (q *queue) fail(ctx context.Context, err error) error {
	q.index = nil
	switch kind := model.KindOf(err); {
	case kind == model.KindUnknownFate:
	case kind == model.KindConflict || kind == model.KindNotFound || ctx.Err() != nil:
		return errStopped
	}
	if q.problem != err.Error() {
		q.problem = err.Error()
		q.env.Log.Error("a queue cannot be read or written", "path", q.context.Load().Path, "error", err)
	}
	return err
}

// idleWait returns how long run may wait without an operation.
func (q *queue) idleWait() time.Duration {
	if q.index == nil {
		return time.Second
	}
	wait := time.Hour
	if q.depth() > 0 {
		wait = time.Second // oldest_age rises
	}
	if deadline := q.index.Deadline(); deadline != 0 {
		wait = min(wait, deadline.Std().Sub(q.env.Now()))
	}
	return wait
}

func (q *queue) depth() int {
	return q.index.Count(fifo.Ready) + q.index.Count(fifo.Delayed) + q.index.Count(fifo.Reserved)
}

// variableValues returns the values of the variables. Without an index the numbers are unknown.
func (q *queue) variableValues(now model.Time) []model.Value {
	values := make([]model.Value, len(schema.Variables))
	if x := q.index; x != nil {
		for i, n := range []int64{
			int64(q.depth()), int64(x.Count(fifo.Ready)), int64(x.Count(fifo.Delayed)), int64(x.Count(fifo.Reserved)), int64(x.Count(fifo.Dead)),
			x.Bytes(), int64(x.OldestAge(now) / time.Second), int64(x.Last()), int64(q.acked),
		} {
			values[i] = model.Int64(n)
		}
	}
	state, detail := "ok", q.problem
	if pushing := q.pushProblem.Load(); pushing != nil {
		detail = cmp.Or(detail, *pushing)
	}
	if detail != "" {
		state = "failing"
	}
	values[len(values)-2] = model.String(state)
	values[len(values)-1] = model.String(detail)
	return values
}

// publish updates the variables that have changed.
func (q *queue) publish() {
	now := model.TimeOf(q.env.Now())
	slots := q.context.Load().Slots
	values := q.variableValues(now)
	var batch tree.Batch
	for i, v := range values[:min(len(values), int(slots.Count))] {
		if slots != q.slots || !v.Equal(q.published[i]) {
			batch.Add(slots.First+tree.Slot(i), model.Sample{Value: v, Source: now})
		}
	}
	q.published, q.slots = values, slots
	if len(batch.Slots) > 0 {
		q.env.Tree.Publish(&batch)
	}
}
