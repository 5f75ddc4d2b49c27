package amqp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/model"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

const (
	// maxBatch is how many messages share one write to disk. Twice as many are prefetched, so that
	// the next batch arrives during the write.
	maxBatch      = 100
	backlogPeriod = 5 * time.Second
)

// device acknowledges a message only after its event or its values are on disk. After a crash
// between the two, the broker delivers the message again.
type device struct {
	broker *broker
	view   *mapping.View
	events bool

	consuming                  atomic.Bool
	messages, refused, backlog atomic.Int64
	lastRefused                atomic.Value // holds a string
}

var (
	_ devices.Subscriber = (*device)(nil)
	_ devices.Shaper     = (*device)(nil)
)

func (d *device) Shape() *model.Schema { return d.view.Shape() }

func (*device) Subscribes() {}

// Poll publishes the counters. While the stream is not consuming, it also connects to the broker,
// so that the reason shows as the poll's error.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	if !d.consuming.Load() {
		err := d.broker.withChannel(ctx, 0, func(channel *amqp091.Channel) error {
			waiting, err := d.broker.prepare(channel)
			d.backlog.Store(int64(waiting))
			return err
		})
		if err != nil {
			return err
		}
	}
	d.report(publish)
	return nil
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

func (d *device) report(publish devices.Publisher) {
	now := model.TimeOf(time.Now())
	why, _ := d.lastRefused.Load().(string)
	publish.Publish([]devices.Update{
		{Variable: variableMessages, Value: model.Int64(d.messages.Load()), Source: now},
		{Variable: variableRefused, Value: model.Int64(d.refused.Load()), Source: now},
		{Variable: variableLastRefused, Value: model.String(why), Source: now},
		{Variable: variableBacklog, Value: model.Int64(d.backlog.Load()), Source: now},
	})
}

// Stream consumes the queue. When it is stopped it still sends the last acknowledgement, so that a
// stop causes no duplicates.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	return d.broker.withChannel(ctx, closeWithin, func(channel *amqp091.Channel) error {
		waiting, err := d.broker.prepare(channel)
		if err == nil {
			err = channel.Qos(2*maxBatch, 0, false)
		}
		if err != nil {
			return err
		}
		deliveries, err := channel.Consume(d.broker.queue, "", false, false, false, false, nil)
		if err != nil {
			return err
		}
		d.backlog.Store(int64(waiting))
		d.consuming.Store(true)
		defer d.consuming.Store(false)
		d.view.Outdate(publish)
		d.report(publish)
		return d.consume(ctx, publish, channel, deliveries, uint64(waiting))
	})
}

// consume processes deliveries. The first backlogAtStart of them were already in the queue when the
// connection was made.
func (d *device) consume(ctx context.Context, publish devices.Publisher, channel *amqp091.Channel, deliveries <-chan amqp091.Delivery, backlogAtStart uint64) (err error) {
	expiry := time.NewTicker(time.Second)
	measure := time.NewTicker(backlogPeriod)
	defer expiry.Stop()
	defer measure.Stop()
	for err == nil && ctx.Err() == nil {
		select {
		case first, open := <-deliveries:
			switch {
			case !open:
				err = errors.New("the connection was lost, or the queue was deleted")
			case d.events:
				err = d.storeEvents(ctx, publish, gather(first, deliveries))
			default:
				err = d.storeValues(ctx, publish, gather(first, deliveries), backlogAtStart)
			}
		case now := <-expiry.C:
			d.view.Expire(publish, model.TimeOf(now))
		case <-measure.C:
			var waiting int
			waiting, err = d.broker.backlog(channel)
			d.backlog.Store(int64(waiting))
		case <-ctx.Done():
		}
	}
	return err
}

// gather returns a batch of first and the deliveries that follow within 2 ms.
func gather(first amqp091.Delivery, more <-chan amqp091.Delivery) []amqp091.Delivery {
	batch := []amqp091.Delivery{first}
	linger := time.After(2 * time.Millisecond)
	for len(batch) < maxBatch {
		select {
		case next, open := <-more:
			if !open {
				return batch
			}
			batch = append(batch, next)
		case <-linger:
			return batch
		}
	}
	return batch
}

// storeEvents stores a batch as events, and then acknowledges or rejects each message. A message
// that is too large is rejected, and leaves an event that says so.
func (d *device) storeEvents(ctx context.Context, publish devices.Publisher, batch []amqp091.Delivery) error {
	events := make([]model.Event, len(batch))
	for i := range batch {
		var undecodable bool
		if events[i], undecodable = eventOf(&batch[i], d.view.Encoding); undecodable {
			devices.ReportUndecodable(publish, events[i].Source)
		}
	}
	if err := publish.Record(ctx, events, nil); err != nil {
		return model.Errorf(model.KindExhausted, "events cannot be stored, and stay in the queue: %v", err)
	}
	defer d.messages.Add(int64(len(batch)))
	var last *amqp091.Delivery
	for i := range batch {
		if events[i].Name == eventMessage {
			last = &batch[i]
		} else if err := d.reject(&batch[i], events[i].Message); err != nil {
			return err
		}
	}
	if last == nil {
		return nil
	}
	return last.Ack(true)
}

// storeValues stores the values of a batch, and then acknowledges or rejects each message. A message
// without a timestamp that has waited in the queue gives stale values.
func (d *device) storeValues(ctx context.Context, publish devices.Publisher, batch []amqp091.Delivery, backlogAtStart uint64) error {
	var delivery devices.Delivery
	var unstored error
	problems := make([]error, len(batch))
	for i := range batch {
		waited := batch[i].DeliveryTag <= backlogAtStart || batch[i].Redelivered
		problems[i] = d.publishMessage(publish, &batch[i], waited, &delivery)
		if problems[i] != nil && model.KindOf(problems[i]) == model.KindUnavailable {
			unstored = problems[i]
		}
	}
	// The wait outlasts ctx by closeWithin, so that a stop can still acknowledge the batch.
	storeCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeWithin, cancel) })()
	if err := cmp.Or(unstored, delivery.Wait(storeCtx)); err != nil {
		return model.Errorf(model.KindExhausted, "values cannot be stored, and stay in the queue: %v", err)
	}
	defer d.messages.Add(int64(len(batch)))
	var last *amqp091.Delivery
	for i, problem := range problems {
		if problem == nil {
			last = &batch[i]
		} else if err := d.reject(&batch[i], problem.Error()); err != nil {
			return err
		}
	}
	if last == nil {
		return nil
	}
	return last.Ack(true)
}

func (d *device) publishMessage(publish devices.Publisher, m *amqp091.Delivery, waited bool, delivery *devices.Delivery) error {
	key := cmp.Or(m.RoutingKey, "values")
	body, err := decompressed(m, mapping.MaxBytes)
	if err != nil {
		d.view.Mark(publish, key, mapping.Unreadable)
		return err
	}

	at := timeOf(m.Timestamp)
	return d.view.Take(publish, mapping.Message{
		Key: key, Payload: body, Declared: declaredEncoding(m), At: at, Timed: at != 0, Stale: at == 0 && waited, Redelivered: m.Redelivered, Delivery: delivery,
	})
}

// reject sends a message to the queue's dead letter exchange, or discards it if there is none.
func (d *device) reject(m *amqp091.Delivery, why string) error {
	d.refused.Add(1)
	d.lastRefused.Store(fmt.Sprintf("%q: %s", m.RoutingKey, why))
	return m.Reject(false)
}

// Call runs forget, the only function.
func (d *device) Call(_ context.Context, _ int, _ []model.Argument, publish devices.Publisher) ([]model.Argument, error) {
	d.view.Forget(publish)
	return nil, nil
}

func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "this driver only consumes")
}

func (*device) Close() error { return nil }
