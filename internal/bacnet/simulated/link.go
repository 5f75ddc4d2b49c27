package simulated

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"banyan/internal/bacnet/wire"
)

// Parameters of transactions (clause 5.4).
const (
	apduTimeout    = 3 * time.Second
	segmentTimeout = 2 * time.Second
	attempts       = 4
	proposedWindow = 16

	ackHeader     = 3 // bytes
	segmentHeader = 5
)

// link runs the transactions of one device at one port.
type link struct {
	port    *port
	device  *Device
	station wire.Station
	wake    chan struct{}
	waiting sync.Map // maps a transaction to the chan wire.APDU for its peer's replies

	outbox []message // guarded by device.mu
}

type transaction struct {
	peer    netip.AddrPort
	invoke  byte
	serving bool // the peer began it
}

type message struct {
	to   netip.AddrPort
	apdu wire.APDU
}

func (p *port) attach(d *Device, station wire.Station) *link {
	l := &link{port: p, device: d, station: station, wake: make(chan struct{}, 1)}
	d.locked(func() { d.link = l })
	p.tasks.Go(l.sendNotifications)
	return l
}

func (l *link) hears(to wire.Station) bool {
	return to == l.station || to == wire.Station{Network: l.station.Network} || to.Network == wire.AllNetworks
}

func (l *link) send(to netip.AddrPort, apdu wire.APDU) {
	l.port.send(to, wire.Frame{
		Function:     wire.LinkUnicast,
		From:         l.station,
		ExpectsReply: apdu.Type == wire.ConfirmedRequest || apdu.Segmented,
		Payload:      apdu.Encode(),
	})
}

func (l *link) receive(apdu wire.APDU, from netip.AddrPort) {
	r := Request{APDU: apdu, From: from}
	r.Args, r.malformed = wire.Decode(apdu.Body)

	d := l.device
	var hook Hook
	d.locked(func() { hook = d.hook })
	if hook == nil {
		hook = func(_ Request, execute func() *wire.APDU) *wire.APDU { return execute() }
	}

	if answer := hook(r, func() *wire.APDU { return l.execute(r) }); answer != nil {
		l.answer(r, *answer)
	}

	// The initial notification follows the acknowledgement.
	if r.Is(wire.SubscribeCOV) {
		d.locked(func() { d.notifySubscribers(d.objectAt(r.Args.Field(1))) })
	}
}

func (l *link) execute(r Request) *wire.APDU {
	if r.Type == wire.ConfirmedRequest || r.Type == wire.UnconfirmedRequest {
		return l.device.execute(r)
	}

	serving := (r.Type == wire.SegmentAck || r.Type == wire.Abort) && !r.FromServer
	waiter, _ := l.waiting.Load(transaction{r.From, r.Invoke, serving})
	replies, _ := waiter.(chan wire.APDU)
	select {
	case replies <- r.APDU:
	default:
	}
	return nil
}

func (l *link) answer(r Request, answer wire.APDU) {
	size := l.device.answerSize(r)
	switch {
	case answer.Type == wire.UnconfirmedRequest:
		l.port.broadcast(r.From, wire.Frame{From: l.station, Payload: answer.Encode()})
	case r.Type != wire.ConfirmedRequest, ackHeader+len(answer.Body) <= size:
		l.send(r.From, answer)
	case l.device.options.NoSegmentation, !r.AcceptsSegments:
		l.send(r.From, *r.Refuse(wire.ErrNoSegmentation))
	case len(answer.Body) > wire.MaxSegments*(size-segmentHeader):
		l.send(r.From, *r.Refuse(wire.ErrOverflow))
	default:
		l.sendSegments(r.From, answer, slices.Collect(slices.Chunk(answer.Body, size-segmentHeader)))
	}
}

// sendSegments sends the first segment alone, and then as many at a time as the client allows.
func (l *link) sendSegments(to netip.AddrPort, answer wire.APDU, segments [][]byte) {
	key := transaction{to, answer.Invoke, true}
	replies := make(chan wire.APDU, proposedWindow)
	if _, duplicate := l.waiting.LoadOrStore(key, replies); duplicate {
		return
	}
	defer l.waiting.Delete(key)

	answer.Segmented = true
	answer.Window = proposedWindow
	for next, window := 0, 1; next < len(segments); {
		end := min(next+window, len(segments))
		sendWindow := func() {
			for i := next; i < end; i++ {
				answer.Sequence = byte(i)
				answer.More = i < len(segments)-1
				answer.Body = segments[i]
				l.send(to, answer)
			}
		}
		sendWindow()

		for first := next; next == first; {
			ack, ok := l.await(replies, segmentTimeout, sendWindow)
			if !ok || ack.Type == wire.Abort {
				return
			}
			if last := int(ack.Sequence); last >= first && last < end {
				next = last + 1
				window = max(1, int(ack.Window))
			}
		}
	}
}

// await waits for the reply to what was just sent, and calls resend after each timeout but the last.
func (l *link) await(replies <-chan wire.APDU, timeout time.Duration, resend func()) (wire.APDU, bool) {
	for attempt := range attempts {
		if attempt > 0 {
			resend()
		}
		select {
		case reply := <-replies:
			return reply, true
		case <-l.port.closed:
			return wire.APDU{}, false
		case <-time.After(timeout):
		}
	}
	return wire.APDU{}, false
}

// notify queues a notification. It is lost if the device is not being served.
func (d *Device) notify(to netip.AddrPort, apdu wire.APDU, args wire.List) {
	if d.link == nil {
		return
	}

	d.invoke++
	apdu.Invoke = d.invoke
	apdu.MaxAnswer = d.options.MaxAPDU
	apdu.Body = wire.Encode(args...)
	d.link.outbox = append(d.link.outbox, message{to, apdu})
	select {
	case d.link.wake <- struct{}{}:
	default:
	}
}

// sendNotifications sends the outbox in order, without holding the device's lock.
func (l *link) sendNotifications() {
	d := l.device
	defer d.locked(func() {
		if d.link == l {
			d.link = nil
		}
	})

	for {
		select {
		case <-l.port.closed:
			return
		case <-l.wake:
		}

		var batch []message
		d.locked(func() { batch, l.outbox = l.outbox, nil })
		for _, m := range batch {
			if m.apdu.Type == wire.ConfirmedRequest {
				l.retryUntilAnswered(m)
			}
			l.send(m.to, m.apdu)
		}
	}
}

func (l *link) retryUntilAnswered(m message) {
	key := transaction{peer: m.to, invoke: m.apdu.Invoke}
	replies := make(chan wire.APDU, 1)
	l.waiting.Store(key, replies)

	l.port.tasks.Go(func() {
		defer l.waiting.CompareAndDelete(key, replies)
		l.await(replies, apduTimeout, func() { l.send(m.to, m.apdu) })
	})
}
