package engine

import (
	"context"
	"fmt"
	"net"
	"strings"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
)

const (
	maxSubscriptions = 200 // of one client
	maxFilterBytes   = 2048
	maxFilterLevels  = 128
)

func (c *conn) onSubscribe(ctx context.Context, body []byte) error {
	id, list, err := packet.DecodeSubscribe(c.encoder.Version, body)
	if err != nil {
		return err
	}
	c.locked(func() { c.paused = true })
	outcomes := make([]packet.Reason, len(list))
	for i, asked := range list {
		if c.ended.Load() { // a takeover waits for this loop
			return net.ErrClosed
		}
		if c.bridge != nil {
			asked.Options |= c.bridge.options
		}
		outcomes[i].Code = packet.Code(asked.Options.QoS())
		if err := c.subscribe(ctx, asked); err != nil {
			outcomes[i] = reasonOf(err, packet.BadFilter)
			c.server.refused.Add(1)
			c.noteRefusal(fmt.Sprintf("subscribe to %.200q: %v", asked.Filter, err))
		}
	}

	c.ifOpen(func() {
		c.out = c.encoder.AckFilters(c.out, packet.TypeSuback, id, outcomes)
		c.paused = false
		c.pullDue = true
	})
	return ctx.Err()
}

func checkFilter(text string) error {
	switch _, filter, _ := packet.SplitShared(text); {
	case len(text) > maxFilterBytes || strings.Count(text, "/") >= maxFilterLevels:
		return model.Errorf(model.KindInvalid, "a filter has at most %d bytes and %d levels", maxFilterBytes, maxFilterLevels)
	case !packet.ValidFilter(text):
		return model.Errorf(model.KindInvalid, "+ must be a whole level, and # the whole last one; a shared filter is $share/GROUP/FILTER")
	case strings.HasPrefix(filter, "$"):
		return model.Errorf(model.KindUnsupported, "topics that begin with $ are not served")
	}
	return nil
}

// subscribe adds or replaces a subscription. If that is refused, the existing one continues.
func (c *conn) subscribe(ctx context.Context, asked packet.Subscription) error {
	if err := checkFilter(asked.Filter); err != nil {
		return err
	}
	old := c.subscriptions[asked.Filter]
	if old == nil && len(c.subscriptions) >= maxSubscriptions {
		return model.Errorf(model.KindExhausted, "a client has at most %d subscriptions", maxSubscriptions)
	}

	c.locked(func() { c.stopFeeds(asked.Filter) })
	s, err := c.startFeeds(ctx, asked, asked.Options.WantsRetained(old != nil))
	if err == nil {
		c.ifOpen(func() {
			err = c.session.Subscribe(asked)
			c.session.SetCursor(asked.Filter, s.position)
		})
	}
	if err == nil {
		return nil
	}

	c.locked(func() { c.stopFeeds(asked.Filter) })
	if old != nil {
		if err := c.resume(ctx, old.asked); err != nil {
			c.disconnect(reasonOf(err, packet.BadFilter))
		}
	}
	return err
}

// startFeeds passes a subscription to the application. It is registered even if that refuses it, so
// that stopFeeds can clean up.
func (c *conn) startFeeds(ctx context.Context, asked packet.Subscription, current bool) (*Subscription, error) {
	s := &Subscription{Current: current, conn: c, asked: asked}
	_, s.Filter, s.Shared = packet.SplitShared(asked.Filter)
	if asked.Options.QoS() > 0 { // many clients subscribe again after every reconnect
		c.locked(func() { s.position = c.session.Cursor(asked.Filter) })
	}
	if c.subscriptions == nil {
		c.subscriptions = map[string]*Subscription{}
	}
	c.subscriptions[asked.Filter] = s
	return s, c.app.Subscribe(ctx, s)
}

// stopFeeds runs under Server.mu.
func (c *conn) stopFeeds(filter string) {
	if s := c.subscriptions[filter]; s != nil {
		for _, stop := range s.stops {
			stop()
		}
		s.removed = true
		delete(c.subscriptions, filter)
	}
}

// resumeFeeds restarts the subscriptions of a stored session.
func (c *conn) resumeFeeds(ctx context.Context) error {
	var stored []packet.Subscription
	c.locked(func() { stored = c.session.Subscriptions() })
	for _, asked := range stored {
		if err := c.resume(ctx, asked); err != nil {
			return err
		}
	}
	return nil
}

// resume sends the current state, which may have changed. A subscription without rights stays idle.
func (c *conn) resume(ctx context.Context, asked packet.Subscription) error {
	_, err := c.startFeeds(ctx, asked, true)
	if err != nil && reasonOf(err, packet.BadFilter).Code != packet.NotAuthorized {
		return fmt.Errorf("subscription to %.200q: %w", asked.Filter, err)
	}
	return nil
}

func (c *conn) onUnsubscribe(body []byte) error {
	id, filters, err := packet.DecodeUnsubscribe(c.encoder.Version, body)
	if err != nil {
		return err
	}
	outcomes := make([]packet.Reason, len(filters))
	c.ifOpen(func() {
		for i, filter := range filters {
			c.stopFeeds(filter)
			if !c.session.Unsubscribe(filter) {
				outcomes[i].Code = packet.NoSubscription
			}
		}
		c.out = c.encoder.AckFilters(c.out, packet.TypeUnsuback, id, outcomes)
	})
	return nil
}
