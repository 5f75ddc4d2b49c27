package engine

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/serving/broker/packet"
)

type inputBuffer [16 << 10]byte

var inputBuffers = sync.Pool{New: func() any { return new(inputBuffer) }}

// receive handles packets until the connection ends. An idle client has only a small buffer.
func (c *conn) receive(ctx context.Context) error {
	first := make([]byte, 0, 256)
	for {
		input, err := c.fill(first)
		if err == nil {
			err = c.onOwnStack(func() error { return c.handleBurst(ctx, input) })
		}
		if err != nil {
			return err
		}
	}
}

// handleBurst handles packets, and reads more as needed, until the input ends at a packet boundary.
func (c *conn) handleBurst(ctx context.Context, input []byte) error {
	buffer, _ := inputBuffers.Get().(*inputBuffer)
	defer inputBuffers.Put(buffer)
	for len(input) > 0 {
		h, err := packet.DecodeHeader(c.encoder.Version, input)
		switch size := h.Size + h.Body; {
		case err != nil:
		case c.ended.Load():
			err = net.ErrClosed
		case size > c.server.cfg.MaxPacket:
			c.server.refused.Add(1)
			c.locked(func() { c.server.blocked.refused(c.session.Key, packet.TooLarge) })
			err = packet.Failf(packet.TooLarge, "the packet is larger than %d bytes, which is the broker's max_packet", c.server.cfg.MaxPacket)
		case size > 0 && size <= len(input):
			err = c.handle(ctx, h, input[h.Size:size])
			input = input[size:]
		case len(input) < len(buffer):
			input, err = c.fill(append(buffer[:0], input...))
		default: // the buffer grows with the bytes that arrive, not with the announced size
			input, err = c.fill(slices.Grow(input, min(size-len(input), len(buffer))))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// fill reads into the spare capacity of input. It first sends the answers to what was read before.
func (c *conn) fill(input []byte) ([]byte, error) {
	c.sendAnswers()
	if c.keepAlive > 0 {
		_ = c.SetReadDeadline(time.Now().Add(c.keepAlive)) // it fails only if the read does
	}
	if c.ended.Load() {
		return nil, net.ErrClosed
	}

	n, err := c.Read(input[len(input):cap(input)])
	if n > 0 {
		return input[:len(input)+n], nil
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		c.disconnect(packet.Reason{Code: packet.KeepAliveTimeout, Text: "nothing came for one and a half times the keep-alive"})
	}
	return input, err
}

// handle takes one packet. An error ends the connection; a packet.Reason is sent to the client.
func (c *conn) handle(ctx context.Context, h packet.Header, body []byte) error {
	if !c.heard {
		c.heard = true
		c.locked(c.session.Heard)
	}
	switch h.Type {
	case packet.TypePublish:
		return c.onPublish(ctx, h.Flags, body)
	case packet.TypePuback, packet.TypePubrec, packet.TypePubrel, packet.TypePubcomp:
		return c.onAck(h.Type, body)
	case packet.TypeSubscribe:
		return c.onSubscribe(ctx, body)
	case packet.TypeUnsubscribe:
		return c.onUnsubscribe(body)
	case packet.TypeDisconnect:
		return c.onDisconnect(body)
	case packet.TypePingreq:
		c.ifOpen(func() { c.out = c.encoder.Pingresp(c.out) })
		return nil
	}
	return packet.Failf(packet.ProtocolError, "a connected client may not send a packet of type %d", h.Type)
}

func (c *conn) onAck(t packet.Type, body []byte) error {
	id, code, err := packet.DecodeAck(c.encoder.Version, body)
	if err != nil {
		return err
	}
	reply := func(with packet.Type, known bool) {
		var why packet.Reason
		if !known {
			why.Code = packet.UnknownPacketID
		}
		c.out = c.encoder.Ack(c.out, with, id, why)
	}

	c.ifOpen(func() {
		if t == packet.TypePubrel {
			reply(packet.TypePubcomp, c.session.Release(id))
			return
		}
		c.pullDue = true
		if known := c.session.Acknowledge(t, id, code); t == packet.TypePubrec && code < packet.Unspecified {
			reply(packet.TypePubrel, known)
		}
	})
	return nil
}

func (c *conn) onDisconnect(body []byte) error {
	code, properties, err := packet.DecodeDisconnect(c.encoder.Version, body)
	if err != nil {
		return err
	}
	c.locked(func() {
		switch expiry := seconds(properties, packet.SessionExpiry); {
		case !properties.Has(packet.SessionExpiry):
		case c.session.Persistent():
			c.session.SetExpiry(expiry)
		case expiry > 0:
			err = packet.Failf(packet.ProtocolError, "a session that began without an expiry cannot get one at its end")
		}
	})
	if err != nil {
		return err
	}

	if code == packet.Success { // MQTT-3.14.4-3
		c.clean, c.will = true, nil
	}
	return io.EOF
}
