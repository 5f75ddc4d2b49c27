package opcua

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

const (
	keepAlive = 3 * time.Second
	// maxPerPublish bounds the changes in one answer, and thereby its size.
	maxPerPublish = 1000
	// queueSize is how many changes of an item the server keeps between two answers.
	queueSize        = 16
	maxSubscriptions = 256
)

// subscription is one subscription at the server.
type subscription struct {
	id        uint32
	items     int
	full      bool          // the server has refused a further item
	expected  uint32        // the next sequence number; 0 if any will do
	keepAlive time.Duration // as revised by the server
	waited    time.Duration // time spent in Publish requests since its last message
}

// monitor spreads items over the subscriptions of a session, and publishes their changes.
type monitor struct {
	session    *session
	requested  time.Duration // the setting interval
	interval   time.Duration // as revised by the server
	sourceTime bool          // source timestamps are trusted
	counters   *counters

	subscriptions []*subscription
	monitored     map[uint32]*item // by client handle
	lastHandle    uint32
	perPublish    uint32
	acknowledge   []*ua.SubscriptionAcknowledgement
	checked       time.Time // when the session was last checked
	rebuilt       time.Time
	changed       bool // the device's status is out of date
}

func (m *monitor) subscribe(ctx context.Context) (*subscription, error) {
	count := uint32(max(1, keepAlive/m.requested))
	created, err := send[*ua.CreateSubscriptionResponse](ctx, m.session, &ua.CreateSubscriptionRequest{
		RequestedPublishingInterval: float64(m.requested.Milliseconds()), RequestedMaxKeepAliveCount: count, RequestedLifetimeCount: 100 * count,
		MaxNotificationsPerPublish: m.perPublish, PublishingEnabled: true,
	})
	if err != nil {
		return nil, err
	}

	m.interval = time.Duration(created.RevisedPublishingInterval) * time.Millisecond
	sub := &subscription{id: created.SubscriptionID, keepAlive: m.interval * time.Duration(created.RevisedMaxKeepAliveCount)}
	m.subscriptions = append(m.subscriptions, sub)
	return sub, nil
}

// capacity is how many more items a subscription may take.
func (m *monitor) capacity(sub *subscription) int {
	if sub.full {
		return 0
	}
	return cmp.Or(m.session.limits.perSubscription, math.MaxInt) - sub.items
}

// withCapacity returns a subscription that can take another item, and creates one if that can help.
func (m *monitor) withCapacity(ctx context.Context) (*subscription, error) {
	for _, sub := range m.subscriptions {
		if m.capacity(sub) > 0 {
			return sub, nil
		}
	}

	serverFull := slices.ContainsFunc(m.subscriptions, func(sub *subscription) bool { return sub.items == 0 })
	if serverFull || len(m.subscriptions) == maxSubscriptions {
		return nil, ua.StatusBadTooManyMonitoredItems
	}
	return m.subscribe(ctx)
}

// add monitors items. Those that the server refuses become bad.
func (m *monitor) add(ctx context.Context, items []*item) error {
	m.changed = true
	m.subscriptions[len(m.subscriptions)-1].full = false // another client may have left
	for len(items) > 0 {
		sub, err := m.withCapacity(ctx)
		if endsSession(err) {
			return err
		}
		if err != nil {
			for _, it := range items {
				it.fail(fault{statusOf(err), "the server takes no more monitored items"})
			}
			return nil
		}

		n := min(len(items), m.capacity(sub), maxBatch)
		surplus, err := m.create(ctx, sub, items[:n])
		if err != nil {
			return err
		}
		items = items[n:]
		if len(surplus) > 0 {
			sub.full = true
			items = slices.Concat(surplus, items)
		}
	}
	return nil
}

// create adds items to a subscription, and returns those for which it has no capacity.
func (m *monitor) create(ctx context.Context, sub *subscription, items []*item) (surplus []*item, err error) {
	call := func(batch []*item) ([]*ua.MonitoredItemCreateResult, error) {
		request := &ua.CreateMonitoredItemsRequest{SubscriptionID: sub.id, TimestampsToReturn: ua.TimestampsToReturnBoth}
		for _, it := range batch {
			m.lastHandle++
			it.handle = m.lastHandle
			request.ItemsToCreate = append(request.ItemsToCreate, &ua.MonitoredItemCreateRequest{
				ItemToMonitor:       &ua.ReadValueID{NodeID: it.node, AttributeID: ua.AttributeIDValue, DataEncoding: &ua.QualifiedName{}},
				MonitoringMode:      ua.MonitoringModeReporting,
				RequestedParameters: &ua.MonitoringParameters{ClientHandle: it.handle, SamplingInterval: float64(m.requested.Milliseconds()), QueueSize: queueSize, DiscardOldest: true},
			})
		}
		response, err := send[*ua.CreateMonitoredItemsResponse](ctx, m.session, request)
		if err != nil {
			return nil, err
		}
		return response.Results, nil
	}
	results, err := inBatches(items, m.session.limits.monitor, call, func(status ua.StatusCode) *ua.MonitoredItemCreateResult {
		return &ua.MonitoredItemCreateResult{StatusCode: status}
	})

	for i, result := range results {
		switch it, status := items[i], result.StatusCode&codeMask; {
		case status == ua.StatusBadTooManyMonitoredItems, status == ua.StatusBadTooManyOperations:
			surplus = append(surplus, it)
		case isBad(status):
			it.fail(fault{status: status})
		default:
			it.subscription = sub
			it.id = result.MonitoredItemID
			it.last.Source = 0 // the next value is an initial one
			m.monitored[it.handle] = it
			sub.items++
		}
	}
	return surplus, err
}

// remove stops monitoring items. If the server refuses, their notifications are ignored.
func (m *monitor) remove(ctx context.Context, items []*item) error {
	ids := map[*subscription][]uint32{}
	for _, it := range items {
		if it.subscription != nil {
			ids[it.subscription] = append(ids[it.subscription], it.id)
			delete(m.monitored, it.handle)
			it.subscription = nil
		}
	}

	for sub, list := range ids {
		sub.items -= len(list)
		sub.full = false
		call := func(batch []uint32) ([]ua.StatusCode, error) {
			_, err := send[*ua.DeleteMonitoredItemsResponse](ctx, m.session, &ua.DeleteMonitoredItemsRequest{SubscriptionID: sub.id, MonitoredItemIDs: batch})
			return make([]ua.StatusCode, len(batch)), err
		}
		if _, err := inBatches(list, m.session.limits.monitor, call, func(status ua.StatusCode) ua.StatusCode { return status }); err != nil {
			return err
		}
	}
	return nil
}

// retry monitors the items that are not monitored, and renews those whose node was deleted: not
// every server resumes them when it comes back.
func (m *monitor) retry(ctx context.Context, items []*item) error {
	items = filter(items, func(it *item) bool {
		return it.node != nil && (it.subscription == nil || it.fault.status == ua.StatusBadNodeIDUnknown)
	})
	if len(items) == 0 {
		return nil
	}
	if err := m.remove(ctx, items); err != nil {
		return err
	}

	unfit, err := m.probe(ctx, filter(items, func(it *item) bool {
		return it.point.Type == model.TypeString || it.point.Type == model.TypeBytes || breaksMessage(it.fault.status)
	}))
	if err != nil {
		return err
	}
	return m.add(ctx, filter(items, func(it *item) bool { return !unfit[it] }))
}

// probe reads the items. It marks and returns those whose value would make a whole notification message
// fail, for example because it is too large.
func (m *monitor) probe(ctx context.Context, items []*item) (map[*item]bool, error) {
	unfit := map[*item]bool{}
	for batch := range slices.Chunk(items, maxBatch) { // so that large values are not all in memory at once
		values, err := m.session.attribute(ctx, ua.AttributeIDValue, nodesOf(batch)...)
		if err != nil {
			return nil, err
		}
		for i, it := range batch {
			if breaksMessage(values[i].Status) {
				unfit[it] = true
				it.fail(fault{status: values[i].Status})
			}
		}
	}
	return unfit, nil
}

func breaksMessage(status ua.StatusCode) bool {
	return slices.Contains([]ua.StatusCode{
		ua.StatusBadEncodingLimitsExceeded, ua.StatusBadResponseTooLarge, ua.StatusBadTCPMessageTooLarge,
		ua.StatusBadEncodingError, ua.StatusBadDecodingError, ua.StatusBadOutOfMemory,
	}, status)
}
