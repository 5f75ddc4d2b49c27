package mqtt

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
)

// Write is Command for a caller that does not want the outcome.
func (g *Gateway) Write(at []string, variable string, value model.Value) error {
	return g.Command(context.Background(), at, variable, value)
}

// Command sends the command that sets a variable of the context at these segments below the broker.
// If the device is reported offline, or has not published since the broker started, the command is
// sent only if the device's own connection is subscribed to its topic.
func (g *Gateway) Command(ctx context.Context, at []string, variable string, value model.Value) error {
	return g.command(ctx, at, variable, value, func(m outgoing) error { return g.cfg.Send(m.topic, m.payload, m.qos, m.retain) })
}

func (g *Gateway) command(ctx context.Context, at []string, variable string, value model.Value, publish func(outgoing) error) error {
	m := g.memberAt(at, variable, value)
	if m == nil {
		return g.withSubscriptionHint(errNotHeard())
	}

	m.mu.Lock()
	o, err := m.view.write(at[len(m.names):], variable, 0, value)
	state, isQuiet := g.outages.stateOf(m), m.isQuiet
	st := g.outages.connectionStateOf(m)
	m.mu.Unlock()
	if err != nil {
		return err
	}

	g.completeTopic(m, &o)
	switch {
	case o.operable && g.mayMoveLock(&o.outgoing):
		return model.Errorf(model.KindDenied, "this value can reach a lock, so it was not sent; use the function publish, which needs configure")
	case state == "" && !isQuiet, g.listensItself(&st, o.topic):
	case isQuiet:
		return g.withSubscriptionHint(errNotHeard())
	default:
		if err := o.admitOffline(ctx, state); err != nil {
			return model.Errorf(model.KindUnavailable, "%w; if its report is only data, name the topic in %s", g.withSubscriptionHint(err), SettingPlainData)
		}
	}
	return o.issue(ctx, g.cfg.Strict, &m.mu, func(sent outgoing) error {
		g.Sending(sent.topic, sent.payload)
		return publish(sent)
	})
}

// withSubscriptionHint adds to a refusal that a subscription would have allowed the command.
func (g *Gateway) withSubscriptionHint(refusal error) error {
	if g.cfg.Listeners == nil {
		return refusal
	}
	return model.Errorf(model.KindUnavailable, "%w; it has no subscription of its own to the command's topic", refusal)
}

// completeTopic adds the device's prefix to a command's topic. It switches to the fallback command if
// only that has a subscriber.
func (g *Gateway) completeTopic(m *member, o *setCommand) {
	o.topic = m.prefix + o.topic
	if listens := g.cfg.Subscribed; listens != nil && o.fallback.topic != "" {
		if !listens(o.topic) && listens(o.fallback.topic) {
			o.outgoing = o.fallback
		}
	}
}

// memberAt returns the device that a context is or belongs to. It may add a device that has not yet
// published, so that it can receive the command.
func (g *Gateway) memberAt(at []string, variable string, value model.Value) *member {
	var nearest *member
	for key := range upwards(strings.Join(at, "/")) {
		if nearest = g.lookup(key); nearest != nil {
			break
		}
	}
	if nearest != nil {
		if _, hasOnlyTopicsBelow := nearest.view.(*discovered); !hasOnlyTopicsBelow || len(nearest.names) == len(at) {
			return nearest
		}
	}

	if m := g.quietZigbeeDevice(at); m != nil {
		return m
	}
	return g.quietDevice(at, variable, value)
}

func errNotHeard() error {
	return model.Errorf(model.KindUnavailable, "the device has not published since the broker started")
}

// write builds the command that sets a variable. Unless the firmware has its own command, this is a
// message to TOPIC/set that has the shape of the device's messages but only that one field.
func (d *discovered) write(at []string, variable string, _ int, value model.Value) (setCommand, error) {
	i := slices.IndexFunc(d.variables, func(v model.Variable) bool { return v.Name == variable })
	if len(at) > 0 || i < 1 || d.topic == "" {
		return setCommand{}, errNotHeard()
	}
	if err := d.checkRight(i); err != nil {
		return setCommand{}, err
	}
	o := setCommand{
		outgoing: outgoing{topic: d.topic + "/" + commandLevel, payload: []byte(value.String()), qos: 1},
		wanted:   value,
		operable: d.variables[i].Right < model.RightConfigure,
		latest:   func() (devices.Update, uint32) { return d.last[i], d.reports[i] },
	}

	if i != d.wholeVariable {
		var nested any = json.RawMessage(value.JSON())
		for _, key := range slices.Backward(strings.Split(d.pointerOf(i), "/")) {
			nested = map[string]any{pointerUnescaper.Replace(key): nested}
		}
		var err error
		if o.payload, err = json.Marshal(nested); err != nil {
			return setCommand{}, err
		}
	}
	d.adapt(&o, d.pointerOf(i))
	o.unverifiable = cmp.Or(o.unverifiable, d.zigbee.whyEchoed(d.topic, d.pointerOf(i)))
	if _, is := d.firmware.(*zigbeeDevice); is {
		d.completeColor(&o, d.pointerOf(i))
	}
	return o, nil
}
