package coap

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/model"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/message/pool"
	"github.com/plgd-dev/go-coap/v3/udp/coder"
)

// sensor is a device with one resource, in blocks of 32 bytes and then 16, and a driver that observes it.
type sensor struct {
	t      *testing.T
	socket net.PacketConn
	device *device
	record *devicetest.Recorder

	mu        sync.Mutex // guards the rest
	body      string
	alter     func(m *pool.Message, offset int) // edits what is about to be sent
	peer      net.Addr
	observer  message.Token
	sequence  uint32
	acked     int32 // the last notification that was acknowledged
	separate  bool  // responses are confirmable messages of their own
	single    bool  // NSTART=1: they wait until the notification is acknowledged
	deaf      bool  // requests are ignored until then
	responses int32 // separate ones
	delayed   *pool.Message
}

func level(n int) string { return fmt.Sprintf(`{"a":%d,"pad":"%060d","z":%[1]d}`, n, 0) }

func newSensor(t *testing.T, timeout time.Duration) *sensor {
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	opened, err := Driver{}.Open(devices.Settings{
		"url": model.String("coap://" + socket.LocalAddr().String()), "resources": model.String("/r"), "observe": model.Bool(true), "timeout": model.Duration(timeout),
	})
	if err != nil {
		t.Fatal(err)
	}
	s := &sensor{t: t, socket: socket, device: opened.(*device), record: devicetest.NewRecorder(schema), body: `{"a":1,"z":1}`}
	s.device.grace = time.Millisecond

	var running sync.WaitGroup
	running.Go(s.serve)
	running.Go(func() { _ = s.device.Stream(t.Context(), s.record) })
	t.Cleanup(func() {
		_ = socket.Close()
		running.Wait()
		_ = opened.Close()
	})

	devicetest.Eventually(t, func() error {
		if s.device.stream.Load() == nil {
			return context.Canceled
		}
		return opened.Poll(t.Context(), s.record)
	})
	return s
}

func (s *sensor) serve() {
	for {
		datagram, request := make([]byte, 2048), pool.NewMessage(context.Background())
		n, from, err := s.socket.ReadFrom(datagram)
		if err != nil {
			return
		}
		if _, err := request.UnmarshalWithDecoder(coder.DefaultCoder, datagram[:n]); err != nil {
			continue
		}

		s.mu.Lock()
		s.peer = from
		switch {
		case request.IsPing(false):
			request.SetType(message.Reset)
			s.send(request)
		case request.Code() == codes.Empty:
			s.takeAck(request.MessageID())
		case !s.deaf || !s.awaitsAck():
			s.answer(request)
		}
		s.mu.Unlock()
	}
}

func (s *sensor) awaitsAck() bool { return s.acked != int32(s.sequence) }

func (s *sensor) takeAck(id int32) {
	if id > int32(s.sequence) {
		return
	}
	s.acked = id
	if s.delayed != nil {
		s.send(s.delayed)
		s.delayed = nil
	}
}

func (s *sensor) answer(request *pool.Message) {
	m := pool.NewMessage(context.Background())
	m.SetType(message.Acknowledgement)
	m.SetMessageID(request.MessageID())
	if s.separate {
		s.send(m)
		s.responses++
		m.SetType(message.Confirmable)
		m.SetMessageID(100 + s.responses)
	}
	m.SetToken(request.Token())
	if request.Code() == codes.PUT {
		s.store(request, m)
		return
	}

	if observe, err := request.Observe(); err == nil && observe == 0 {
		s.observer = request.Token()
		m.SetObserve(s.sequence)
	}
	wanted, _ := request.GetOptionUint32(message.Block2)
	s.sendBlock(m, blockOf(wanted).offset)
}

func (s *sensor) store(request, m *pool.Message) {
	body, _ := request.ReadBody()
	given, _ := request.GetOptionUint32(message.Block1)
	m.SetOptionUint32(message.Block1, given&^7)
	m.SetCode(codes.RequestEntityTooLarge)
	if len(body) <= 16 {
		s.body = s.body[:blockOf(given).offset] + string(body)
		m.SetCode(codes.Changed)
	}
	s.send(m)
}

func (s *sensor) sendBlock(m *pool.Message, offset int) {
	b := block{offset: offset}
	if offset == 0 {
		b.exponent = 1
	}
	b.more = offset+b.size() < len(s.body)

	m.SetCode(codes.Content)
	m.SetOptionBytes(message.Block2, b.option(message.Block2).Value)
	m.SetOptionBytes(message.ETag, []byte(s.body[:6]))
	m.SetBody(strings.NewReader(s.body[min(offset, len(s.body)):min(offset+b.size(), len(s.body))]))
	if s.alter != nil {
		s.alter(m, offset)
	}
	if s.single && offset > 0 && s.awaitsAck() {
		s.delayed = m
		return
	}
	s.send(m)
}

func (s *sensor) send(m *pool.Message) {
	datagram, err := m.MarshalWithEncoder(coder.DefaultCoder)
	if err != nil {
		s.t.Error(err)
	}
	_, _ = s.socket.WriteTo(datagram, s.peer)
}

// notify changes the resource. The caller holds s.mu.
func (s *sensor) notify(body string) {
	s.body = body
	s.sequence++
	m := pool.NewMessage(context.Background())
	m.SetType(message.Confirmable)
	m.SetMessageID(int32(s.sequence))
	m.SetToken(s.observer)
	m.SetObserve(s.sequence)
	s.sendBlock(m, 0)
}

func TestNotifications(t *testing.T) {
	const every = -1
	whole := func(m *pool.Message, body string) {
		m.Remove(message.Block2)
		m.SetBody(strings.NewReader(body))
	}
	for _, c := range []struct {
		name, want string
		offset     int // of the block to alter
		alter      func(*sensor, *pool.Message)
	}{
		{"several blocks", "2 good", 0, func(*sensor, *pool.Message) {}},
		{"one large datagram", "2 good", 0, func(_ *sensor, m *pool.Message) { whole(m, level(2)+strings.Repeat(" ", 3000)) }},
		{"changed meanwhile", "3 good", 32, func(s *sensor, _ *pool.Message) { s.body = level(3) }},
		{"always changing", "1 bad/device-error", 32, func(_ *sensor, m *pool.Message) { m.SetOptionBytes(message.ETag, []byte("x")) }},
		{"changed without an ETag", "3 good", every, func(s *sensor, m *pool.Message) {
			m.Remove(message.ETag)
			if s.body == level(2) && m.Type() == message.Acknowledgement {
				s.notify(level(3))
			}
		}},
		{"refused block", "1 bad/device-error", 48, func(_ *sensor, m *pool.Message) { m.SetCode(codes.BadOption) }},
		{"wrong block", "1 bad/device-error", 32, func(_ *sensor, m *pool.Message) { m.SetOptionUint32(message.Block2, 3<<4|8) }},
		{"short block", "1 bad/device-error", 32, func(_ *sensor, m *pool.Message) { m.SetBody(strings.NewReader("0")) }},
		{"lost block", "1 bad/no-response", 32, func(_ *sensor, m *pool.Message) { m.SetToken([]byte("other")) }},
		{"padded number", "1 bad/device-error", 0, func(_ *sensor, m *pool.Message) { whole(m, "2\x00") }},
		{"octets", "1 bad/device-error", 0, func(_ *sensor, m *pool.Message) {
			whole(m, "2")
			m.SetContentFormat(message.AppOctets)
		}},
		{"ended by an error", "2 good", 0, func(s *sensor, m *pool.Message) {
			m.SetCode(codes.ServiceUnavailable)
			m.Remove(message.Observe)
			s.alter = nil
		}},
		{"silent beyond Max-Age", "2 good", 0, func(s *sensor, m *pool.Message) {
			whole(m, level(1))
			m.SetOptionUint32(message.MaxAge, 1)
			s.alter = nil
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			timeout := time.Minute
			if strings.HasSuffix(c.want, "no-response") {
				timeout = 50 * time.Millisecond
			}
			s := newSensor(t, timeout)

			s.mu.Lock()
			s.alter = func(m *pool.Message, offset int) {
				if c.offset == offset || c.offset == every {
					c.alter(s, m)
				}
			}
			s.notify(level(2))
			s.mu.Unlock()
			devicetest.Await(t, s.record, "r:a "+c.want, "r:z "+c.want)
		})
	}
}

func TestWriteInTheBlocksThatTheDeviceWants(t *testing.T) {
	s := newSensor(t, time.Minute)
	if a, err := s.device.send(t.Context(), codes.PUT, "/r", message.AppJSON, level(5)); err != nil || a.problem != nil {
		t.Fatal(err, a.problem)
	}
	if a, err := s.device.get(t.Context(), "/r"); string(a.body) != level(5) {
		t.Errorf("got %s, %v", a.body, err)
	}
}

func (s *sensor) locked(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// firstAcked returns nil once the first notification is acknowledged.
func (s *sensor) firstAcked() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.acked != 1 {
		return fmt.Errorf("the last acknowledgement is of message %d", s.acked)
	}
	return nil
}

func TestNotificationOfSeveralBlocksWaitsForTheDisk(t *testing.T) {
	overtakenBy := func(body string) func(*sensor) {
		return func(s *sensor) {
			s.notify(level(9))
			s.alter = func(m *pool.Message, _ int) {
				m.SetType(message.NonConfirmable)
				s.alter = nil
			}
			s.notify(body)
		}
	}
	for name, notify := range map[string]func(*sensor){
		"retransmitted": func(s *sensor) {
			s.notify(level(2))
			s.alter = func(_ *pool.Message, offset int) {
				if offset == 48 {
					s.sequence--
					s.notify(level(2))
				}
			}
		},
		"separate responses": func(s *sensor) {
			s.separate = true
			s.notify(level(2))
		},
		"overtaken by several blocks": overtakenBy(level(2)),
		"overtaken by one block":      overtakenBy(`{"a":2,"z":2}`),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSensor(t, time.Minute)
			resume := s.record.Stall()
			s.locked(func() { notify(s) })
			devicetest.Await(t, s.record, "r:a 2 good", "r:z 2 good")

			// The sensor answers this after whatever the driver has sent before.
			if err := s.device.conn.Ping(t.Context()); err != nil {
				t.Error(err)
			}
			if s.firstAcked() == nil {
				t.Error("it was acknowledged before the commit")
			}

			resume()
			devicetest.Eventually(t, s.firstAcked)
		})
	}
}

func TestDeviceThatNeedsTheAcknowledgementFirst(t *testing.T) {
	t.Run("separate responses with NSTART=1", func(t *testing.T) {
		s := newSensor(t, time.Hour)
		s.device.acks.mu.Lock()
		s.device.acks.wait = time.Millisecond
		s.device.acks.mu.Unlock()

		for _, n := range []int{2, 3} {
			s.locked(func() {
				s.separate = true
				s.single = true
				s.notify(level(n))
			})
			devicetest.Await(t, s.record, fmt.Sprint("r:z ", n, " good"))
		}
	})
	t.Run("no responses", func(t *testing.T) {
		s := newSensor(t, time.Second)
		s.locked(func() {
			s.deaf = true
			s.notify(level(2))
		})
		devicetest.Await(t, s.record, "r:z 2 good")
	})
}
