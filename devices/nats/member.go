package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/internal/backoff"
	"banyan/model"
)

// mark is the consumer's checkpoint. It is stored together with each batch of events.
type mark struct {
	consumer.Progress

	// Started names the stream and group that the other fields refer to. The setting start has been
	// applied to them.
	Started string `json:"started"`

	// These fields identify the last batch. Steps has the stream sequences of its messages, each as the
	// difference from the one before. LastTime is the time of its last message, which distinguishes the
	// stream from a later one with the same name.
	Steps     []uint64 `json:"steps"`
	LastTime  int64    `json:"last_time"`
	AckPrefix string   `json:"ack_prefix"`

	// Seen is how far gaps have been reported, for the consumer that was created at Created.
	Seen    sequences `json:"seen"`
	Created time.Time `json:"created"`

	// Floor is a stream sequence up to which the group had stored everything.
	Floor uint64 `json:"floor"`

	// Received is the consumer sequence of the last delivery that this node knows of, and Alone the time
	// since which it has seen no sign of another reader. Alone is 1 if there never was one.
	Received uint64     `json:"received"`
	Alone    model.Time `json:"alone"`
}

// member is one run of a device in its group. It stores a batch, and waits until the server confirms the
// acknowledgements before it stores the next. So at most one batch is stored but not acknowledged.
type member struct {
	*session
	group *jetstream.ConsumerInfo // at the start
	batch *consumer.Batch
	mark  mark

	floorDue time.Time // of the next update of mark.Floor
}

// Stream consumes the messages that the server hands to this node.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	return d.withSession(ctx, func(ctx context.Context, s *session) error {
		m := &member{session: s, batch: d.NewBatch(publish)}
		if err := m.restore(ctx, publish); err != nil {
			return err
		}
		puller, err := newPuller(s.conn, m.group)
		if err != nil {
			return err
		}

		working := sync.OnceFunc(func() { d.ReportCounters(publish) })
		for ctx.Err() == nil {
			if err := m.checkRetention(ctx); err != nil {
				return err
			}
			messages, err := puller.pull(ctx)
			if err != nil { // they could probably not be acknowledged, and will be delivered again
				return err
			}
			if err := m.storeMessages(ctx, messages); err != nil {
				return err
			}
			working()
			if err := m.updateFloor(ctx); err != nil {
				return err
			}
		}
		return ctx.Err()
	})
}

// restore loads the mark and acknowledges the last run's batch. It then stores the mark again, so that a
// node with a full disk fails before it pulls anything.
func (m *member) restore(ctx context.Context, from devices.EventRecorder) (err error) {
	if m.mark, err = consumer.LoadMark[mark](ctx, from); err != nil {
		return err
	}
	subscription := m.name + " " + m.Group
	isNew := m.mark.Started != subscription
	if isNew {
		m.mark = mark{Started: subscription, Progress: m.mark.Progress}
	}

	if m.group, err = m.ensureGroup(ctx, m.StartNow && isNew); err != nil {
		return err
	}
	if err := m.acknowledgeMarked(ctx); err != nil {
		return err
	}
	m.mark.Steps = nil
	restore := m.lastRestore.ID(ctx)
	m.checkAlone(restore != "" && restore != m.mark.Restore)
	m.checkRollback(restore)
	m.checkAbsence()
	return m.batch.Store(ctx, m.mark)
}

// acknowledgeMarked acknowledges the stored batch again, before any node gets it a second time.
func (m *member) acknowledgeMarked(ctx context.Context) error {
	var last uint64
	var replies []string
	for _, step := range m.mark.Steps {
		last += step
		replies = append(replies, fmt.Sprintf("%s1.%d.1.0.0", m.mark.AckPrefix, last)) // the server goes by the stream sequence
	}
	if last <= m.group.AckFloor.Stream || last > m.group.Delivered.Stream {
		return nil
	}

	found, err := retry(ctx, func(ctx context.Context) (*jetstream.RawStreamMsg, error) { return m.stream.GetMsg(ctx, last) })
	switch {
	case errors.Is(err, jetstream.ErrMsgNotFound): // acknowledged in a work queue, or expired
		return nil
	case err != nil:
		return err
	case found.Time.UnixNano() != m.mark.LastTime: // another stream
		return nil
	}
	return m.acknowledge(ctx, len(replies), func(i int) string { return replies[i] })
}

// storeMessages stores and acknowledges the messages of a pull.
func (m *member) storeMessages(ctx context.Context, messages []message) error {
	if len(messages) == 0 {
		return nil
	}
	m.checkDeliveries(messages)
	m.noteReceived(messages)
	slices.SortFunc(messages, func(a, b message) int { return cmp.Compare(a.at.Stream, b.at.Stream) })
	messages = slices.CompactFunc(messages, func(a, b message) bool { return a.at.Stream == b.at.Stream })
	defer m.keepInProgress(messages)()

	first := 0
	for i := range messages {
		m.add(&messages[i])
		if m.batch.Full() || i == len(messages)-1 {
			if err := m.flush(ctx, messages[first:i+1]); err != nil {
				return err
			}
			first = i + 1
		}
	}
	return nil
}

func (m *member) add(msg *message) {
	record := consumer.Record{Value: msg.Data, Time: time.Unix(0, msg.time), Source: msg.Subject}
	if m.Metadata {
		record.Fields = []model.Argument{
			{Name: "nats.subject", Value: model.String(msg.Subject)}, {Name: "nats.sequence", Value: model.Int64(int64(msg.at.Stream))},
		}
	}
	if err := m.batch.Add(&record); err != nil {
		m.batch.Quarantine(fmt.Sprintf("%s, sequence %d", m.name, msg.at.Stream), 1, msg.Data, err)
	}
}

// keepInProgress tells the server that the messages are still being processed, until it is released. A
// slow disk therefore causes no redelivery.
func (m *member) keepInProgress(messages []message) (release func()) {
	done := make(chan struct{})
	var holding sync.WaitGroup
	holding.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(m.group.Config.AckWait / 4):
			}
			for i := range messages {
				_ = m.conn.Publish(messages[i].Reply, []byte("+WPI")) // the acknowledgement will fail too
			}
		}
	})
	return func() {
		close(done)
		holding.Wait()
	}
}

// flush stores the batch, which has these messages, and then acknowledges them.
func (m *member) flush(ctx context.Context, messages []message) error {
	last := &messages[len(messages)-1]
	m.mark.LastTime, m.mark.AckPrefix = last.time, last.ackPrefix
	m.mark.Advance()
	m.mark.Steps = m.mark.Steps[:0]
	var before uint64
	for i := range messages {
		m.mark.Steps = append(m.mark.Steps, messages[i].at.Stream-before)
		before = messages[i].at.Stream
	}

	if err := m.batch.Store(ctx, m.mark); err != nil {
		return err
	}
	return m.acknowledge(ctx, len(messages), func(i int) string { return messages[i].Reply })
}

// acknowledge repeats all acknowledgements until they are confirmed. Before each retry it waits for the
// consumer to have a leader. A leader elected midway would confirm the last acknowledgement without
// having seen the first.
func (m *member) acknowledge(ctx context.Context, count int, reply func(int) string) error {
	ctx, release := consumer.Graceful(ctx)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, consumer.RequestTimeout)
	defer cancel()

	for limit := firstAttempt; ; limit += firstAttempt {
		err := m.acknowledgeOnce(ctx, limit, count, reply)
		if err == nil {
			return nil
		}
		if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, nats.ErrNoResponders) {
			err = m.awaitLeader(ctx)
		}
		if err != nil {
			return fmt.Errorf("acknowledging: %w", err)
		}
	}
}

// acknowledgeOnce waits only for the last confirmation, since the server works in order.
func (m *member) acknowledgeOnce(ctx context.Context, limit time.Duration, count int, reply func(int) string) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for i := range count - 1 {
		if err := m.conn.Publish(reply(i), nil); err != nil {
			return err
		}
	}
	_, err := m.conn.RequestWithContext(ctx, reply(count-1), nil)
	return err
}

// awaitLeader waits until the consumer answers. It fails if the consumer was replaced, since the same
// sequences may then refer to other messages.
func (m *member) awaitLeader(ctx context.Context) error {
	backoff.Sleep(ctx, retryPause)
	group, err := m.groupInfo(ctx)
	if err == nil && !m.mark.matchesConsumer(group) {
		return errors.New("the consumer was replaced or reset")
	}
	return err
}
