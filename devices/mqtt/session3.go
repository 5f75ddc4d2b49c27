package mqtt

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"banyan/model"

	"github.com/eclipse/paho.mqtt.golang/packets"
)

// session3 is a clean session in MQTT 3.1.1 or 3.1 with QoS 0 and 1. Paho encodes the packets; its
// client is not used, since that takes no context and goes on delivering after it has disconnected.
type session3 struct {
	conn    *bounded
	failed  chan error    // capacity 1: why reading ended
	done    chan struct{} // closed when reading has ended
	workers sync.WaitGroup

	mu      sync.Mutex // guards the rest, and is held while a packet is written
	lastID  uint16
	pending map[uint16]chan packets.ControlPacket
}

func (b *broker) connect3(ctx context.Context, conn *bounded, will *outgoing, handle func(message)) (session, error) {
	connect := packets.NewControlPacket(packets.Connect).(*packets.ConnectPacket)
	connect.ProtocolName, connect.ProtocolVersion = "MQTT", conn.version
	if conn.version == version31 {
		connect.ProtocolName = "MQIsdp"
	}
	connect.ClientIdentifier = b.clientID
	connect.CleanSession = true
	connect.Keepalive = keepAlive
	connect.Username, connect.UsernameFlag = b.user, b.user != "" || b.password != "" // no password without a user in MQTT 3
	connect.Password = []byte(b.password)
	connect.PasswordFlag = b.password != ""
	if will != nil {
		connect.WillFlag = true
		connect.WillTopic = will.topic
		connect.WillMessage = will.payload
		connect.WillQos = will.qos
		connect.WillRetain = will.retain
	}
	ctx, cancel := context.WithTimeout(ctx, packetTimeout)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	var answer packets.ControlPacket
	err := connect.Write(conn)
	if err == nil {
		answer, err = packets.ReadPacket(conn)
	}
	switch ack, isAck := answer.(*packets.ConnackPacket); {
	case !stop():
		return nil, ctx.Err()
	case err != nil:
		return nil, err
	case !isAck:
		return nil, errors.New("the response is not a CONNACK")
	case ack.ReturnCode != packets.Accepted:
		return nil, &refusal{
			text:      fmt.Sprintf("%s (code %d)", packets.ConnackReturnCodes[ack.ReturnCode], ack.ReturnCode),
			temporary: ack.ReturnCode == packets.ErrRefusedServerUnavailable, ofVersion: ack.ReturnCode == packets.ErrRefusedBadProtocolVersion,
		}
	}
	s := &session3{conn: conn, failed: make(chan error, 1), done: make(chan struct{}), pending: map[uint16]chan packets.ControlPacket{}}
	s.workers.Go(func() {
		s.failed <- s.read(handle)
		close(s.done)
	})
	s.workers.Go(s.ping)
	return s, nil
}

func (s *session3) read(handle func(message)) error {
	acks := newAcknowledger()
	defer acks.close()
	for {
		_ = s.conn.SetReadDeadline(time.Now().Add(keepAlive*time.Second + packetTimeout)) // if that fails, so does the read
		packet, err := packets.ReadPacket(s.conn)
		if err != nil {
			return err
		}
		switch p := packet.(type) {
		case *packets.PublishPacket:
			acks.receive(message{topic: p.TopicName, payload: p.Payload, retained: p.Retain, duplicate: p.Dup, at: model.TimeOf(time.Now())}, p.Qos, handle, s.acknowledgement(p.MessageID))
		case *packets.PubackPacket, *packets.SubackPacket:
			if waiter := s.claim(packet.Details().MessageID); waiter != nil {
				waiter <- packet
			}
		}
	}
}

func (s *session3) acknowledgement(id uint16) func() {
	return func() {
		ack := packets.NewControlPacket(packets.Puback).(*packets.PubackPacket)
		ack.MessageID = id
		if s.write(ack) != nil {
			_ = s.conn.Close() // so that reading ends
		}
	}
}

func (s *session3) ping() {
	ticker := time.NewTicker(keepAlive * time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			_ = s.write(packets.NewControlPacket(packets.Pingreq)) // on failure, the read times out waiting for the response
		case <-s.done:
			return
		}
	}
}

func (s *session3) write(packet packets.ControlPacket) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return packet.Write(s.conn)
}

// claim removes and returns the waiter for a packet's acknowledgement.
func (s *session3) claim(id uint16) chan packets.ControlPacket {
	s.mu.Lock()
	defer s.mu.Unlock()
	waiter := s.pending[id]
	delete(s.pending, id)
	return waiter
}

// request sets a packet's identifier, sends it and waits for its acknowledgement.
func (s *session3) request(ctx context.Context, packet packets.ControlPacket, id *uint16) (packets.ControlPacket, error) {
	waiter := make(chan packets.ControlPacket, 1)
	s.mu.Lock()
	s.lastID = max(s.lastID+1, 1)
	*id, s.pending[s.lastID] = s.lastID, waiter
	s.mu.Unlock()
	defer s.claim(*id)
	if err := s.write(packet); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, packetTimeout)
	defer cancel()
	select {
	case answer := <-waiter:
		return answer, nil
	case <-s.done:
		return nil, errors.New("the connection ended before the broker's acknowledgement")
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (s *session3) subscribe(ctx context.Context, filters []string) ([]byte, error) {
	p := packets.NewControlPacket(packets.Subscribe).(*packets.SubscribePacket)
	for _, f := range filters {
		p.Topics = append(p.Topics, f)
		p.Qoss = append(p.Qoss, 1)
	}
	answer, err := s.request(ctx, p, &p.MessageID)
	if ack, isAck := answer.(*packets.SubackPacket); isAck {
		return ack.ReturnCodes, nil
	}
	return nil, err
}

func (s *session3) publish(ctx context.Context, m outgoing) error {
	p := packets.NewControlPacket(packets.Publish).(*packets.PublishPacket)
	p.TopicName = m.topic
	p.Payload = m.payload
	p.Qos = m.qos
	p.Retain = m.retain
	if m.qos == 0 {
		return s.write(p)
	}
	_, err := s.request(ctx, p, &p.MessageID)
	return err
}

func (s *session3) ended() <-chan error { return s.failed }

func (s *session3) close() {
	_ = s.write(packets.NewControlPacket(packets.Disconnect)) // best effort: the connection closes anyway
	_ = s.conn.Close()
	s.workers.Wait()
}
