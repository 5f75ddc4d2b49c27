package failover

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/sys/affinity"
	"banyan/model"
	"banyan/store"
	"banyan/store/eventlog"

	"golang.org/x/sync/semaphore"
)

// Limits of an event queue. A group is answered as a whole, so a larger one costs less per event
// and raises latency.
const (
	maxGroupEvents      = 20_000
	maxEventGroupBytes  = 8 << 20  // size of a group
	maxQueuedEventBytes = 32 << 20 // size of the queue
	maxRecordingBytes   = 8 << 20
	largeGroup          = 500              // number of events that take milliseconds to write
	retentionEvery      = 10 * time.Second // how often an idle log applies its retention
)

// recording is a batch of events that has not been answered yet.
type recording struct {
	eventlog.Recording
	raw    []byte // the encoded recording, in a cluster
	size   int
	state  atomic.Int32 // waiting, taken or withdrawn
	answer chan recorded
}

type recorded struct {
	first model.Position
	err   error
}

// eventWriter writes the recordings of one log. It never waits for another log or for a commit.
type eventWriter struct {
	solo *Solo
	kind model.Log
	log  *eventlog.Log
	eventQueue
}

// eventQueue holds pending recordings in order of arrival.
type eventQueue struct {
	capacity   *semaphore.Weighted // free capacity of the queue, in bytes
	wake       chan struct{}
	groupBytes int // bytes at which a group is complete

	mu      sync.Mutex // guards waiting and closed
	waiting []*recording
	closed  error
}

func newEventWriter(s *Solo, kind model.Log, log *eventlog.Log) *eventWriter {
	return &eventWriter{solo: s, kind: kind, log: log, eventQueue: newEventQueue(maxEventGroupBytes)}
}

func newEventQueue(groupBytes int) eventQueue {
	return eventQueue{capacity: semaphore.NewWeighted(maxQueuedEventBytes), wake: make(chan struct{}, 1), groupBytes: groupBytes}
}

func (q *eventQueue) add(ctx context.Context, r *recording) error {
	if err := q.capacity.Acquire(ctx, int64(r.size)); err != nil {
		return model.Errorf(model.KindOf(ctx.Err()), "waiting for the events before these: %w", ctx.Err())
	}
	q.mu.Lock()
	closed := q.closed
	if closed == nil {
		q.waiting = append(q.waiting, r)
	}
	q.mu.Unlock()
	if closed != nil {
		q.capacity.Release(int64(r.size))
		return closed
	}
	q.signal()
	return nil
}

func (q *eventQueue) signal() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take removes the next group. The caller releases its share of the queue's capacity once it is
// written.
func (q *eventQueue) take() (group []*recording) {
	q.mu.Lock()
	defer q.mu.Unlock()
	events, bytes, n := 0, 0, 0
	for ; n < len(q.waiting) && events < maxGroupEvents && bytes < q.groupBytes; n++ {
		r := q.waiting[n]
		if r.state.CompareAndSwap(waiting, taken) {
			group = append(group, r)
			events = events + len(r.Events)
			bytes = bytes + r.size
		} else {
			q.capacity.Release(int64(r.size))
		}
	}
	clear(q.waiting[:n])
	q.waiting = q.waiting[n:]
	if len(q.waiting) > 0 {
		q.signal()
	}
	return group
}

// close refuses all queued and future recordings.
func (q *eventQueue) close(reason error) {
	q.mu.Lock()
	q.closed = reason
	refused := q.waiting
	q.waiting = nil
	q.mu.Unlock()
	for _, r := range refused {
		q.capacity.Release(int64(r.size))
		if r.state.CompareAndSwap(waiting, taken) {
			r.answer <- recorded{err: reason}
		}
	}
}

// Record implements Committer.
func (s *Solo) Record(ctx context.Context, events eventlog.Recording) (model.Position, error) {
	if events.Log >= model.Logs || s.writers[events.Log] == nil {
		return model.Position{}, model.Errorf(model.KindUnsupported, "this node has no %s log", events.Log)
	}
	r, err := newRecording(events)
	if err != nil {
		return model.Position{}, err
	}
	return s.writers[events.Log].submit(ctx, r)
}

// newRecording validates events.
func newRecording(events eventlog.Recording) (*recording, error) {
	size, err := events.Validate()
	if err == nil && size > maxRecordingBytes {
		err = model.Errorf(model.KindInvalid, "%d events have %d bytes, at most %d can be stored at once", len(events.Events), size, maxRecordingBytes)
	}
	return &recording{Recording: events, size: size, answer: make(chan recorded, 1)}, err
}

// submit queues events and waits for their answer.
func (q *eventQueue) submit(ctx context.Context, r *recording) (model.Position, error) {
	if err := q.add(ctx, r); err != nil {
		return model.Position{}, err
	}
	select {
	case a := <-r.answer:
		return a.first, a.err
	case <-ctx.Done():
	}
	if r.state.CompareAndSwap(waiting, withdrawn) {
		return model.Position{}, model.Errorf(model.KindOf(ctx.Err()), "the events were cancelled while they were queued: %w", ctx.Err())
	}
	// They are being written, which takes little time. Waiting for the outcome spares the caller a
	// retry that would store them twice.
	a := <-r.answer
	return a.first, a.err
}

// run works until ctx ends or a write fails.
func (l *eventWriter) run(ctx context.Context) error {
	retention := time.NewTicker(retentionEvery)
	defer retention.Stop()
	var worker affinity.Worker
	defer worker.Done()
	for {
		var group []*recording
		select {
		case <-ctx.Done():
			l.close(errStopping)
			return nil
		case <-retention.C:
		case <-l.wake:
			group = l.take()
		}
		worker.Busy(l.kind == model.LogEvent && countNewEvents(group) >= largeGroup)
		if err := l.record(ctx, group); err != nil {
			return err
		}
	}
}

// countNewEvents counts the new events of a group. Replicated events cannot flood the node, since they
// arrive only as fast as it requests them.
func countNewEvents(group []*recording) (events int) {
	for _, r := range group {
		events += len(r.Events)
	}
	return events
}

// record writes a group and answers it. It returns only write errors, which are fatal.
func (l *eventWriter) record(ctx context.Context, group []*recording) error {
	var first []model.Position
	var err error
	if len(group) > 0 {
		defer l.solo.disk.write()()
		recordings := make([]*eventlog.Recording, len(group))
		for i, r := range group {
			recordings[i] = &r.Recording
		}
		first, err = l.log.Write(recordings)
	}

	answer := err
	if store.IsFull(err) {
		answer = fullDisk(err)
	} else if err != nil {
		answer = l.solo.stopWriting(err)
	}
	for i, r := range group {
		if answer != nil {
			r.answer <- recorded{err: answer}
		} else {
			r.answer <- recorded{first: first[i]}
		}
		l.capacity.Release(int64(r.size))
	}
	if err != nil && !store.IsFull(err) {
		return err
	}

	// A write that has started is completed even if the node is stopping.
	err = l.log.Tend(context.WithoutCancel(ctx), model.TimeOf(l.solo.cfg.Now()), l.solo.cfg.Retention(l.kind))
	if err == nil || store.IsFull(err) {
		return nil
	}
	return errors.Join(err, l.solo.stopWriting(err))
}
