package packet

import (
	"bytes"
	"testing"
)

// Nothing panics, and a message that is accepted is passed on unchanged.
func FuzzPackets(f *testing.F) {
	f.Add([]byte("\x10\x0d\x00\x04MQTT\x05\x02\x00\x00\x00\x00\x00"), true)
	f.Add([]byte("\x32\x10\x00\x01a\x00\x01\x09\x01\x01\x26\x00\x01k\x00\x01vx"), true)
	f.Add([]byte("\x82\x06\x00\x01\x00\x01#\x01"), false)
	f.Fuzz(func(t *testing.T, input []byte, five bool) {
		v := V311
		if five {
			v = V5
		}
		h, err := DecodeHeader(v, input)
		if err != nil || h.Size == 0 {
			return
		}
		body := input[h.Size:]
		_, _ = DecodeConnect(body)
		_, _, _ = DecodeSubscribe(v, body)
		_, _, _ = DecodeUnsubscribe(v, body)
		_, _, _ = DecodeAck(v, body)
		_, _, _ = DecodeDisconnect(v, body)
		p, err := DecodePublish(v, h.Flags, body)
		if err != nil || p.Topic == "" {
			return
		}

		e := NewEncoder(&Connect{Version: v, Properties: &noProperties})
		encoded, _ := e.Publish(nil, &Outgoing{Topic: p.Topic, Payload: p.Payload, Properties: p.Properties.Forwarded, QoS: p.QoS, ID: p.ID})
		if h, _ = DecodeHeader(v, encoded); h.Size+h.Body != len(encoded) {
			t.Fatalf("%x has the header %v", encoded, h)
		}
		again, err := DecodePublish(v, h.Flags, encoded[h.Size:])
		same := again.Topic == p.Topic && bytes.Equal(again.Payload, p.Payload) && bytes.Equal(again.Properties.Forwarded, p.Properties.Forwarded)
		if err != nil || !same {
			t.Errorf("%x is passed on as %x (%v)", input, encoded, err)
		}
	})
}
