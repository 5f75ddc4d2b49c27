package mqtt

import (
	"cmp"
	"context"

	"banyan/devices"
	"banyan/devices/internal/mapping"
)

// receipt records the outcome of storing the readings of one message.
type receipt struct {
	delivery *devices.Delivery // nil unless the message is acknowledged
	err      error             // why one of them is not stored
	unread   error             // why the payload was not understood, which does not fail the acknowledgement
	unstored func(error)       // called if the write to the disk fails; may be nil
}

// refuse notes why a reading of the message is not stored.
func (m *message) refuse(err error) outcome {
	if err == nil {
		return accepted
	}
	if m.receipt != nil {
		m.receipt.err = cmp.Or(m.receipt.err, err)
	}
	return refused
}

// unreadable notes why a part of the payload is not understood.
func (m *message) unreadable(err error) outcome {
	if err == nil {
		return accepted
	}
	if mapping.IsEncodingProblem(err) {
		return undecodable
	}
	if m.receipt != nil {
		m.receipt.unread = cmp.Or(m.receipt.unread, err)
	}
	return refused
}

func (m *message) delivery() *devices.Delivery {
	if m.receipt == nil {
		return nil
	}
	return m.receipt.delivery
}

// deliver publishes live values, and hands the message's readings to history.
func (m *message) deliver(to devices.Publisher, live []devices.Update, readings []devices.Reading) outcome {
	for i := range readings {
		readings[i].Retained = m.retained
	}
	return m.refuse(m.delivery().Publish(to, live, readings))
}

// publish is deliver for values that have no timestamp of their own. Values left over from earlier
// messages are published but not handed to history again.
func (m *message) publish(to devices.Publisher, live []devices.Update) outcome {
	if m.delivery() == nil && !m.retained {
		to.Publish(live)
		return accepted
	}
	readings := make([]devices.Reading, 0, len(live))
	for _, u := range live {
		if u.Source == m.at {
			readings = append(readings, devices.Reading{Update: u})
		}
	}
	return m.deliver(to, live, readings)
}

// maxUnacknowledged is how many of a broker's messages may wait for the disk before reading pauses.
const maxUnacknowledged = 1024

// acknowledger acknowledges a broker's messages in order, each once its readings are on disk. Reading
// goes on meanwhile, so that many messages share one write.
type acknowledger struct {
	queue chan func(context.Context)
	stop  context.CancelFunc
	done  chan struct{}
}

func newAcknowledger() *acknowledger {
	ctx, stop := context.WithCancel(context.Background())
	a := &acknowledger{queue: make(chan func(context.Context), maxUnacknowledged), stop: stop, done: make(chan struct{})}
	go func() {
		defer close(a.done)
		for ctx.Err() == nil {
			select {
			case settle := <-a.queue:
				settle(ctx)
			case <-ctx.Done():
			}
		}
	}()
	return a
}

// receive passes a message to handle. A message that cannot be stored is counted and still acknowledged.
// In a clean session the broker would not resend it, but would stop sending other messages.
func (a *acknowledger) receive(m message, qos byte, handle func(message), acknowledge func()) {
	m.receipt = &receipt{}
	if qos == 0 {
		handle(m)
		return
	}
	r := m.receipt
	r.delivery = &devices.Delivery{}
	handle(m)
	select {
	case a.queue <- func(ctx context.Context) {
		err := r.delivery.Wait(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil && r.unstored != nil {
			r.unstored(err)
		}
		acknowledge()
	}:
	case <-a.done:
	}
}

func (a *acknowledger) close() {
	a.stop()
	<-a.done
}
