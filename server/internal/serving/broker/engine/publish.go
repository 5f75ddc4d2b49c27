package engine

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"
)

func (c *conn) onPublish(ctx context.Context, flags byte, body []byte) error {
	p, err := packet.DecodePublish(c.encoder.Version, flags, body)
	if err == nil {
		err = c.resolveAlias(&p)
	}
	if err != nil {
		return err
	}
	p.Payload = bytes.Clone(p.Payload)
	repeated, unsettled, err := c.checkDuplicate(&p)
	if err != nil {
		return err
	}

	var result Result
	switch {
	case repeated && !unsettled, isBridgeState(p.Topic):
	case strings.HasPrefix(p.Topic, "$"):
		result.Err = model.Errorf(model.KindInvalid, "topics that begin with $ are reserved")
	default:
		c.server.messages.Add(1)
		result = c.app.Publish(ctx, Message{p.Topic, p.Payload, c.isReplay(&p), p.Dup}, p.QoS > 0)
		result.Relay = result.Relay && !repeated
	}

	// The application has acted, so the message counts even if the connection has ended meanwhile.
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.relay(&p, &result)
	return c.acknowledge(&p, &result)
}

func (c *conn) resolveAlias(p *packet.Publish) error {
	switch alias := p.Properties.Number(packet.TopicAlias); {
	case !p.Properties.Has(packet.TopicAlias):
	case alias == 0 || alias > maxAliases:
		return packet.Failf(packet.BadTopicAlias, "a topic alias is between 1 and %d", maxAliases)
	case p.Topic == "":
		if p.Topic = c.aliases[alias]; p.Topic == "" {
			return packet.Failf(packet.ProtocolError, "the topic alias %d is not set", alias)
		}
	case c.aliases == nil:
		c.aliases = map[uint32]string{alias: p.Topic}
	default:
		c.aliases[alias] = p.Topic
	}
	return nil
}

// checkDuplicate reports whether a QoS 2 message was passed on before. unsettled means that its
// readings may not have been stored then, so the application must get it again.
func (c *conn) checkDuplicate(p *packet.Publish) (repeated, unsettled bool, err error) {
	if p.QoS < 2 {
		return false, false, nil
	}
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	repeated, unsettled = c.session.Incoming(p.ID)
	if !repeated && c.encoder.Version == packet.V5 && c.session.Unreleased() >= maxWindow {
		err = packet.Failf(packet.ReceiveMaxExceeded, "more than %d messages at QoS 2 are not released", maxWindow)
	}
	return repeated, unsettled, err
}

// acksAsAccepted reports whether the client gets a positive acknowledgement. An MQTT 3 client also
// gets one after a permanent failure, since it would otherwise resend the message at each connection.
func (c *conn) acksAsAccepted(result *Result) bool {
	permanent := result.Reply != nil || result.Final
	return result.Err == nil || permanent && c.encoder.Version < packet.V5
}

// relay passes a message on to subscribers. The caller holds Server.mu.
func (c *conn) relay(p *packet.Publish, result *Result) {
	state := c.server.state
	accepted := result.Relay && c.acksAsAccepted(result)
	wanted := p.Retain || state.Wants(p.Topic)
	if !accepted || !wanted {
		return
	}
	m := &sessions.Message{Topic: p.Topic, Payload: p.Payload, Properties: p.Properties.Forwarded, QoS: p.QoS, Retain: p.Retain}
	if c.bridge != nil && p.Retain {
		m.Bridge = c.session.Key.ClientID
	}
	if lifetime := seconds(p.Properties, packet.MessageExpiry); lifetime > 0 { // clients send 0 for none
		m.Expires = time.Now().Add(lifetime)
	}
	position, err := state.Publish(m, c.session)
	c.needs = max(c.needs, position)
	if err != nil {
		result.Err, result.Final = err, false
	}
}

// acknowledge answers a message. The caller holds Server.mu.
func (c *conn) acknowledge(p *packet.Publish, result *Result) error {
	var why packet.Reason
	if result.Err != nil {
		why = reasonOf(result.Err, packet.BadPayload)
		text := fmt.Sprintf("publish to %.200q: %s", p.Topic, why.Text)
		c.server.refused.Add(1)
		c.noteRefusal(text)
		if p.QoS > 0 && c.encoder.Version < packet.V5 && !c.acksAsAccepted(result) {
			c.server.blocked.refused(c.session.Key, why.Code)
			return packet.Reason{Code: why.Code, Text: text}
		}
	}

	if result.Stored != nil {
		c.awaited = append(c.awaited, result.Stored)
	}
	kind := packet.TypePuback
	if p.QoS == 2 {
		kind = packet.TypePubrec
		c.trackQoS2(p.ID, result)
	}
	if c.ended.Load() {
		return nil
	}

	if result.Reply != nil {
		c.reply(p.Properties, result.Reply)
	}
	if p.QoS > 0 {
		c.out = c.encoder.Ack(c.out, kind, p.ID, why)
	}
	if !result.Relay {
		c.Wake() // a request may have taken long, and so may the next
	}
	return nil
}

// trackQoS2 records the packet ID of a QoS 2 message until its PUBREL, to recognize duplicates.
func (c *conn) trackQoS2(id uint16, result *Result) {
	if !c.acksAsAccepted(result) { // MQTT-4.3.3-9: the ID is free again
		c.session.Release(id)
		return
	}
	c.session.Remember(id, result.Stored != nil)
	if result.Stored != nil {
		c.awaited = append(c.awaited, func(context.Context) error {
			c.ifOpen(func() { c.session.Settle(id) })
			return nil
		})
	}
}

// reply sends the response to a request, on its response topic. Without one it uses ReplyTopic, if the
// client subscribes to that.
func (c *conn) reply(request *packet.Properties, payload []byte) {
	p := packet.Outgoing{Topic: request.ResponseTopic, Payload: payload}
	if p.Topic == "" {
		if p.Topic = c.server.cfg.ReplyTopic; !c.session.SubscribedTo(p.Topic) {
			return
		}
	}
	if request.Has(packet.CorrelationData) {
		p.Properties = packet.AppendText(nil, packet.CorrelationData, string(request.CorrelationData))
	}
	var fits bool
	if c.out, fits = c.encoder.Publish(c.out, &p); !fits {
		c.session.MissOversized()
	}
}
