package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync/atomic"
	"time"
)

// A minimal MQTT 3.1.1 client for QoS 0, so that the broker is measured and not its client.

// mqttTopics is how many topics the publisher cycles through.
const mqttTopics = 1000

// The first byte of packets.
const (
	mqttConnect    = 0x10
	mqttConnected  = 0x20
	mqttPublish    = 0x30
	mqttSubscribe  = 0x82
	mqttSubscribed = 0x90
)

// mqttConn is a connection to a broker.
type mqttConn struct {
	net.Conn
	reader *bufio.Reader
	writer *bufio.Writer
}

func newMQTTConn(conn net.Conn, buffer int) *mqttConn {
	return &mqttConn{conn, bufio.NewReaderSize(conn, buffer), bufio.NewWriterSize(conn, buffer)}
}

func dialMQTT(address, client string) (*mqttConn, error) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return nil, err
	}
	c := newMQTTConn(conn, 64<<10)
	body := append(mqttText("MQTT"), 4, 2, 0, 0) // version 3.1.1, a clean session, no keep-alive
	if err := c.roundTrip(mqttConnect, append(body, mqttText(client)...), mqttConnected); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return c, nil
}

func mqttText(text string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...)
}

// roundTrip sends a packet and waits for the answer, whose last byte is 0 for success.
func (c *mqttConn) roundTrip(kind byte, body []byte, answer byte) error {
	if err := c.send(kind, body); err != nil {
		return err
	}
	if err := c.writer.Flush(); err != nil {
		return err
	}
	got, body, err := c.next(nil)
	accepted := got == answer && len(body) > 0 && body[len(body)-1] == 0
	if err == nil && !accepted {
		err = fmt.Errorf("the broker answers %x %x", got, body)
	}
	return err
}

func (c *mqttConn) send(kind byte, body []byte) error {
	head := [5]byte{kind}
	_, err := c.writer.Write(binary.AppendUvarint(head[:1], uint64(len(body))))
	if err == nil {
		_, err = c.writer.Write(body)
	}
	return err
}

// next reads the next packet, using buffer for its body if it fits.
func (c *mqttConn) next(buffer []byte) (kind byte, body []byte, err error) {
	if kind, err = c.reader.ReadByte(); err != nil {
		return 0, nil, err
	}
	size, err := binary.ReadUvarint(c.reader)
	if err != nil || size > 1<<20 {
		return 0, nil, errors.Join(err, errors.New("the packet is damaged"))
	}
	if uint64(cap(buffer)) < size {
		buffer = make([]byte, size)
	}
	_, err = io.ReadFull(c.reader, buffer[:size])
	return kind, buffer[:size], err
}

// runMQTTPublisher publishes 16-byte messages, a sequence number and a timestamp, at a rate or at
// full speed.
func runMQTTPublisher(o *options) error {
	conn, err := dialMQTT(o.address, "publisher")
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	packets := make([][]byte, mqttTopics)
	for i := range packets {
		packets[i] = append(mqttText(fmt.Sprintf("bench/v%d", i)), make([]byte, 16)...)
	}
	sent, began := uint64(0), time.Now()
	pace := newPacer(o.rate, began)
	for time.Since(began) < o.lasts {
		for range pace.due(time.Now()) {
			sent++
			packet := packets[sent%mqttTopics]
			payload := packet[len(packet)-16:]
			binary.LittleEndian.PutUint64(payload, sent)
			binary.LittleEndian.PutUint64(payload[8:], uint64(time.Now().UnixNano()))
			if err := conn.send(mqttPublish, packet); err != nil {
				return err
			}
		}
		if o.rate > 0 && o.rate <= 10_000 {
			if err := conn.writer.Flush(); err != nil {
				return err
			}
		}
	}
	if err := conn.writer.Flush(); err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(publisherReport{Sent: sent, Seconds: time.Since(began).Seconds()})
}

// runMQTTSubscriber counts messages and measures their latency until no more arrive.
func runMQTTSubscriber(o *options) error {
	conn, err := dialMQTT(o.address, "subscriber")
	if err != nil {
		return err
	}
	var closing atomic.Bool
	defer func() {
		closing.Store(true)
		_ = conn.Close()
	}()
	if err := conn.roundTrip(mqttSubscribe, append(append([]byte{0, 1}, mqttText("bench/#")...), 0), mqttSubscribed); err != nil {
		return err
	}
	fmt.Println("ready")
	seen := newTally(o.latency, o.lasts)
	go func() {
		buffer := make([]byte, 1<<10)
		for {
			kind, body, err := conn.next(buffer)
			if err != nil && closing.Load() {
				return
			}
			if err != nil {
				fmt.Fprintln(os.Stderr, "subscriber:", err)
				os.Exit(1)
			}
			if kind == mqttPublish && len(body) > 16 {
				seen.add(1, int64(binary.LittleEndian.Uint64(body[len(body)-8:])))
			}
		}
	}()
	return seen.report(context.Background(), o.lasts)
}
