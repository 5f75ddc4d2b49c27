package opcua

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"banyan/devices"

	"github.com/gopcua/opcua/ua"
)

const (
	// publishSlack is how late a keep-alive message may be before a subscription counts as lost.
	publishSlack = 15 * time.Second
	// checkEvery is how old the last check of the session may be when values are published.
	checkEvery = 500 * time.Millisecond
)

// counters are the totals of a device over all its sessions.
type counters struct{ unstored, missed atomic.Int64 }

// receive asks for one message of any subscription, and publishes it. It fails at the first sign
// that a value may be out of date. The server sends every item's value first.
func (m *monitor) receive(ctx context.Context) error {
	timeout := time.Duration(math.MaxInt64)
	for _, sub := range m.subscriptions {
		turns := time.Duration(len(m.subscriptions)-1) * time.Second // the others may be served first
		timeout = min(timeout, sub.keepAlive+publishSlack+turns-sub.waited)
	}

	began := time.Now()
	within, cancel := context.WithTimeout(ctx, timeout)
	response, err := send[*ua.PublishResponse](within, m.session, &ua.PublishRequest{SubscriptionAcknowledgements: m.acknowledge})
	cancel()
	m.acknowledge = []*ua.SubscriptionAcknowledgement{}
	switch {
	case endsSession(err):
		return err
	case err != nil:
		return m.rebuild(ctx, err)
	}

	var from *subscription
	for _, sub := range m.subscriptions {
		sub.waited += time.Since(began)
		if sub.id == response.SubscriptionID {
			from = sub
		}
	}
	if from == nil {
		return nil // it was deleted
	}
	from.waited = 0
	return m.deliver(ctx, from, response.NotificationMessage)
}

func (m *monitor) deliver(ctx context.Context, sub *subscription, message *ua.NotificationMessage) error {
	if sub.expected != 0 && message.SequenceNumber > sub.expected {
		m.counters.missed.Add(1)
		return errors.New("a notification was lost")
	}
	if len(message.NotificationData) > 0 { // otherwise it is a keep-alive
		m.acknowledge = append(m.acknowledge, &ua.SubscriptionAcknowledgement{SubscriptionID: sub.id, SequenceNumber: message.SequenceNumber})
		sub.expected = message.SequenceNumber + 1
	}

	arrived := time.Now()
	if arrived.Sub(m.checked) >= checkEvery {
		if err := m.session.check(ctx); err != nil {
			return err
		}
		m.checked = time.Now()
	}

	var delivery devices.Delivery
	for _, data := range message.NotificationData {
		switch notification := data.Value.(type) {
		case *ua.DataChangeNotification:
			if err := m.handleStatusFlags(ctx, notification.MonitoredItems); err != nil {
				return err
			}
			m.publishChanges(notification.MonitoredItems, message.PublishTime, arrived, &delivery)
		case *ua.StatusChangeNotification:
			return fmt.Errorf("the server ended the subscription: %w", notification.Status)
		default:
			return errors.New("a notification cannot be decoded")
		}
	}
	if err := delivery.Wait(ctx); ctx.Err() == nil { // the next request acknowledges the message
		m.countUnstored(err)
	}
	return nil
}

// handleStatusFlags counts queue overflows, and reads the unit again if a value's meaning has changed.
func (m *monitor) handleStatusFlags(ctx context.Context, changes []*ua.MonitoredItemNotification) error {
	var redefined []*item
	for _, change := range changes {
		it := m.monitored[change.ClientHandle]
		if it == nil || change.Value == nil {
			continue
		}
		if change.Value.Status&flagOverflow == flagOverflow {
			m.counters.missed.Add(1)
		}
		if change.Value.Status&flagSemanticsChanged != 0 {
			redefined = append(redefined, it)
		}
	}
	return m.session.readUnits(ctx, redefined, func(it *item, unit string) { it.otherUnit = unit != it.point.Unit })
}

// rebuild replaces the subscriptions after a message that could not be sent or decoded. It leaves
// out the items at fault. If there are none, and it happens again, it asks for smaller messages.
func (m *monitor) rebuild(ctx context.Context, cause error) error {
	m.counters.missed.Add(1)
	request := &ua.DeleteSubscriptionsRequest{}
	for _, sub := range m.subscriptions {
		request.SubscriptionIDs = append(request.SubscriptionIDs, sub.id)
	}
	if _, err := send[*ua.DeleteSubscriptionsResponse](ctx, m.session, request); err != nil {
		return cause
	}

	items := slices.Collect(maps.Values(m.monitored))
	for _, it := range items {
		it.subscription = nil
	}
	clear(m.monitored)
	m.subscriptions = nil

	unfit, err := m.probe(ctx, items)
	if err != nil {
		return err
	}
	if len(unfit) == 0 && time.Since(m.rebuilt) < time.Minute {
		m.perPublish /= 10
		if m.perPublish == 0 {
			return cause
		}
	}

	if _, err := m.subscribe(ctx); err != nil {
		return err
	}
	err = m.add(ctx, filter(items, func(it *item) bool { return !unfit[it] }))
	m.rebuilt = time.Now()
	return err
}

// countUnstored counts a failure to store readings. OPC UA has no way to reject them.
func (m *monitor) countUnstored(err error) {
	if err != nil {
		m.counters.unstored.Add(1)
	}
}
