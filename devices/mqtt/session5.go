package mqtt

import (
	"context"
	"errors"
	"time"

	"banyan/model"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

// session5 is a connection in MQTT 5.
type session5 struct {
	client *paho.Client
	failed chan error // capacity 1: the first error
	maxQoS byte
	acks   *acknowledger
}

func (b *broker) connect5(ctx context.Context, conn *bounded, will *outgoing, handle func(message)) (session, error) {
	s := &session5{failed: make(chan error, 1), maxQoS: 1, acks: newAcknowledger()}
	fail := func(err error) {
		select {
		case s.failed <- err:
		default:
		}
	}
	s.client = paho.NewClient(paho.ClientConfig{
		ClientID: b.clientID, Conn: packets.NewThreadSafeConn(conn), PacketTimeout: packetTimeout, OnClientError: fail,
		EnableManualAcknowledgment: true,
		OnServerDisconnect: func(d *paho.Disconnect) {
			fail(errors.New("the broker disconnected: " + (&packets.Disconnect{ReasonCode: d.ReasonCode}).Reason()))
		},
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(p paho.PublishReceived) (bool, error) {
			m := message{topic: p.Packet.Topic, payload: p.Packet.Payload, retained: p.Packet.Retain, duplicate: p.Packet.Duplicate(), at: model.TimeOf(time.Now())}
			s.acks.receive(m, p.Packet.QoS, handle, func() { _ = p.Client.Ack(p.Packet) }) // it fails only if the connection has ended
			return true, nil
		}},
	})
	window := uint16(maxUnacknowledged) // brokers default to about 20, and the library acknowledges 20 times a second
	connect := &paho.Connect{
		ClientID: b.clientID, KeepAlive: keepAlive, CleanStart: true, Username: b.user, UsernameFlag: b.user != "",
		Password: []byte(b.password), PasswordFlag: b.password != "",
		Properties: &paho.ConnectProperties{ReceiveMaximum: &window, RequestProblemInfo: true},
	}
	if will != nil {
		connect.WillMessage = &paho.WillMessage{Topic: will.topic, Payload: will.payload, QoS: will.qos, Retain: will.retain}
	}
	answer, err := s.client.Connect(ctx, connect)
	switch {
	case answer != nil && answer.ReasonCode != packets.ConnackSuccess:
		if err == nil { // an MQTT 3 refusal code, which the library mistakes for success
			s.close()
		}
		s.acks.close()
		return nil, refusal5(answer)
	case err != nil:
		s.acks.close()
		return nil, err
	case answer.Properties != nil && answer.Properties.MaximumQoS != nil:
		s.maxQoS = *answer.Properties.MaximumQoS
	}
	return s, nil
}

func refusal5(answer *paho.Connack) *refusal {
	r := &refusal{text: (&packets.Connack{ReasonCode: answer.ReasonCode}).Reason(), ofVersion: answer.ReasonCode < firstFailure}
	if answer.Properties != nil && answer.Properties.ReasonString != "" {
		r.text += ": " + answer.Properties.ReasonString
	}
	switch answer.ReasonCode {
	case packets.ConnackServerUnavailable, packets.ConnackServerBusy, packets.ConnackUseAnotherServer, packets.ConnackServerMoved, packets.ConnackConnectionRateExceeded:
		r.temporary = true
	case packets.ConnackUnsupportedProtocolVersion, packets.ConnackMalformedPacket, packets.ConnackProtocolError:
		r.ofVersion = true
	}
	return r
}

func (s *session5) subscribe(ctx context.Context, filters []string) ([]byte, error) {
	request := &paho.Subscribe{}
	for _, f := range filters {
		request.Subscriptions = append(request.Subscriptions, paho.SubscribeOptions{Topic: f, QoS: 1})
	}
	answer, err := s.client.Subscribe(ctx, request)
	if answer != nil {
		return answer.Reasons, nil
	}
	return nil, err
}

func (s *session5) publish(ctx context.Context, m outgoing) error {
	_, err := s.client.Publish(ctx, &paho.Publish{Topic: m.topic, Payload: m.payload, QoS: min(m.qos, s.maxQoS), Retain: m.retain})
	return err
}

func (s *session5) ended() <-chan error { return s.failed }

func (s *session5) close() {
	s.acks.close()
	_ = s.client.Disconnect(&paho.Disconnect{}) // best effort: the connection closes anyway
	<-s.client.Done()
}
