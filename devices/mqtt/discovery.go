package mqtt

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
)

// discovery is the view for the setting "discover". It passes the messages of an external broker to a
// Gateway, as the node's own broker does. The Gateway sees all of them as coming from one client.
type discovery struct {
	wanted  []string
	cfg     GatewayConfig
	gateway atomic.Pointer[Gateway] // of the current connection
	sender  *Sender
}

var _ view = (*discovery)(nil)

func (v *discovery) filters() []string { return v.wanted }

func (v *discovery) begin(publish devices.Publisher) {
	v.cfg.Publisher = publish
	v.cfg.hearsItself = true
	v.sender = &Sender{}
	v.gateway.Store(NewGateway(v.cfg))
}

func (v *discovery) handle(_ devices.Publisher, m message, _ func(outgoing)) outcome {
	g := v.gateway.Load()
	place, err := v.cfg.Mapping.Place(m.topic)
	if err != nil {
		return m.unreadable(err)
	}
	if m.tooLarge() {
		m.payload = make([]byte, maxPayload+1) // so that the topic's values are marked
	}

	v.sender.Replays = m.retained
	v.sender.Repeats = m.duplicate
	before := g.Counts()
	unstored, _ := g.TakeInto(m.delivery(), v.sender, &Route{Topic: m.topic, Place: place}, m.payload) // counted as left out
	switch after := g.Counts(); {
	case after.LeftOut > before.LeftOut:
		return leftOut
	case after.Refused > before.Refused:
		m.refuse(unstored)
		m.unreadable(v.sender.receipt.unread)
		return refused
	}
	return accepted
}

func (*discovery) connected(func(outgoing)) {}

func (v *discovery) tick(now time.Time, _ func(outgoing)) { v.gateway.Load().Tick(now) }

// write is not used: see command.
func (*discovery) write([]string, string, int, model.Value) (setCommand, error) {
	return setCommand{}, model.Errorf(model.KindUnsupported, "this cannot be written")
}

func (v *discovery) command(ctx context.Context, at []string, variable string, value model.Value, publish func(outgoing) error) error {
	if g := v.gateway.Load(); g != nil {
		return g.command(ctx, at, variable, value, publish)
	}
	return errNotConnected()
}

func (v *discovery) sending(topic string, payload []byte) {
	if g := v.gateway.Load(); g != nil {
		g.Sending(topic, payload)
	}
}

func (v *discovery) forget(devices.Publisher) error {
	if g := v.gateway.Load(); g != nil {
		return g.Forget()
	}
	return errNotConnected()
}

// discover replaces the view of plain topics with a discovery view.
func (d *device) discover(plain *topics, s devices.Settings) error {
	m, err := new(Mapping).WithSleeping(s[SettingSleeping].Text())
	if err != nil {
		return err
	}
	if m, err = m.WithPlainData(s[SettingPlainData].Text()); err != nil {
		return err
	}
	if m, err = m.WithIgnored(s[SettingIgnore].Text()); err != nil {
		return err
	}

	sendNow := func(topic string, payload []byte, qos byte, retain bool) error {
		d.sendBestEffort(outgoing{topic, payload, qos, retain})
		return nil
	}
	d.view = &discovery{wanted: plain.wanted, cfg: GatewayConfig{
		Mapping: m, Send: sendNow, MaxDevices: plain.maxTopics, Strict: d.strict, Encoding: d.encoding, OperateOutputs: s[SettingOperateOutputs].Bool(),
	}}
	d.broker.maxPayload = maxSparkplugPayload
	return nil
}
