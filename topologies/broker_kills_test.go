package topologies

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"

	"github.com/eclipse/paho.mqtt.golang/packets"
)

// ledgerClient is an MQTT 3.1.1 client with a persistent session, which outlives the killed broker.
// It publishes the numbers from 1 on its own topic, or subscribes to all topics.
type ledgerClient struct {
	t    *testing.T
	name string
	qos  byte
	conn net.Conn

	turn         *sync.RWMutex // locked while subscribers catch up, which takes ever longer otherwise
	sent         atomic.Int64
	acknowledged atomic.Int64
	unfinished   []packets.ControlPacket // PUBLISH and PUBREL, in the order of sending

	unreleased map[uint16]bool
	received   map[string]*atomic.Int64 // the highest number, by topic; nil for a publisher
	repeats    int
	subscribed atomic.Bool
}

func (l *ledgerClient) run(ctx context.Context, addresses []string, token string) {
	for attempt, known := 0, false; ctx.Err() == nil; attempt++ {
		time.Sleep(20 * time.Millisecond)
		conn, err := net.Dial("tcp", addresses[attempt%len(addresses)])
		if err != nil {
			continue
		}
		l.conn = conn
		stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
		l.send(&packets.ConnectPacket{
			FixedHeader: packets.FixedHeader{MessageType: packets.Connect}, ProtocolName: "MQTT", ProtocolVersion: 4, ClientIdentifier: l.name,
			UsernameFlag: true, Username: "any", PasswordFlag: true, Password: []byte(token),
		})
		for from := bufio.NewReader(conn); ; {
			p, err := packets.ReadPacket(from)
			ack, isConnack := p.(*packets.ConnackPacket)
			if err != nil || isConnack && ack.ReturnCode != 0 {
				break
			}
			if isConnack && known && !ack.SessionPresent {
				l.t.Errorf("%s has lost its session", l.name)
			}
			if known = true; l.received != nil {
				l.asSubscriber(p)
			} else {
				l.asPublisher(p)
			}
		}
		stop()
		_ = conn.Close()
	}
}

func (l *ledgerClient) send(p packets.ControlPacket) { _ = p.Write(l.conn) } // the next read fails too

func (l *ledgerClient) answer(kind byte, id uint16) {
	_, _ = l.conn.Write([]byte{kind << 4, 2, byte(id >> 8), byte(id)})
}

func (l *ledgerClient) asPublisher(p packets.ControlPacket) {
	l.turn.RLock()
	defer l.turn.RUnlock()
	id := p.Details().MessageID
	l.unfinished = slices.DeleteFunc(l.unfinished, func(u packets.ControlPacket) bool { return u.Details().MessageID == id })
	from := len(l.unfinished)
	switch p.(type) {
	case *packets.ConnackPacket:
		from = 0
	case *packets.PubackPacket:
		l.acknowledged.Add(1)
	case *packets.PubrecPacket:
		l.acknowledged.Add(1)
		l.unfinished = append(l.unfinished, &packets.PubrelPacket{FixedHeader: packets.FixedHeader{MessageType: packets.Pubrel, Qos: 1}, MessageID: id})
	}

	const window = 8 // IDs are soon used again, which shows a release that was not stored
	for len(l.unfinished) < window {
		n := l.sent.Add(1)
		l.unfinished = append(l.unfinished, &packets.PublishPacket{
			FixedHeader: packets.FixedHeader{MessageType: packets.Publish, Qos: l.qos}, TopicName: l.name, MessageID: uint16(n%(2*window) + 1), Payload: fmt.Append(nil, n),
		})
	}
	for _, u := range l.unfinished[from:] {
		l.send(u)
	}
}

func (l *ledgerClient) asSubscriber(p packets.ControlPacket) {
	switch p := p.(type) {
	case *packets.ConnackPacket:
		if !l.subscribed.Load() {
			l.send(&packets.SubscribePacket{FixedHeader: packets.FixedHeader{MessageType: packets.Subscribe, Qos: 1}, MessageID: 1, Topics: []string{"ledger/#"}, Qoss: []byte{l.qos}})
		}
	case *packets.SubackPacket:
		l.subscribed.Store(true)
	case *packets.PubrelPacket:
		delete(l.unreleased, p.MessageID)
		l.answer(packets.Pubcomp, p.MessageID)
	case *packets.PublishPacket:
		if !l.unreleased[p.MessageID] {
			l.record(p)
		}
		if l.unreleased[p.MessageID] = p.Qos == 2; p.Qos == 2 {
			l.answer(packets.Pubrec, p.MessageID)
		} else {
			l.answer(packets.Puback, p.MessageID)
		}
	}
}

func (l *ledgerClient) record(p *packets.PublishPacket) {
	n, _ := strconv.ParseInt(string(p.Payload), 10, 64)
	highest := l.received[p.TopicName]
	switch last := highest.Load(); {
	case n <= last && p.Qos == 1:
		l.repeats++
		return
	case n != last+1:
		l.t.Errorf("%s got %d after %d on %s, at QoS %d", l.name, n, last, p.TopicName, p.Qos)
	}
	highest.Store(n)
}

// checkBrokerUnderKills has four publishers, two connected subscribers, and two that are away during
// the kills. Commands do not wait for history, which would hide a missing wait for the journal.
func checkBrokerUnderKills(c *clusterTrial, listen string, hosts []string, kills int, kill func()) {
	port := fmt.Sprint(porttest.ReserveLow(c.T, 1))
	var addresses []string
	for _, host := range hosts {
		addresses = append(addresses, net.JoinHostPort(host, port))
	}
	c.create("hq", "/devices/broker", "mqtt-broker", map[string]model.Value{"listen": model.String(net.JoinHostPort(listen, port))})
	start := func(clients []*ledgerClient) (stop func()) {
		var running sync.WaitGroup
		ctx, cancel := context.WithCancel(c.Context())
		for _, l := range clients {
			running.Go(func() { l.run(ctx, addresses, c.tokens["hq"]) })
		}
		c.Cleanup(running.Wait)
		return func() { cancel(); running.Wait() }
	}

	var publishers, subscribers []*ledgerClient
	var turn sync.RWMutex
	topics := []string{"ledger/a", "ledger/b", "ledger/a/set", "ledger/b/set"}
	for i, topic := range topics {
		publishers = append(publishers, &ledgerClient{t: c.T, name: topic, qos: byte(1 + i%2), turn: &turn})
		s := &ledgerClient{t: c.T, name: fmt.Sprint("subscriber-", i), qos: byte(1 + i%2), unreleased: map[uint16]bool{}, received: map[string]*atomic.Int64{}}
		for _, topic := range topics {
			s.received[topic] = new(atomic.Int64)
		}
		subscribers = append(subscribers, s)
	}
	reach := func(what string, count *atomic.Int64, goal int64) {
		c.until(what, func() error {
			if count.Load() < goal {
				return fmt.Errorf("%d of %d", count.Load(), goal)
			}
			return nil
		})
	}
	catchUp := func() {
		turn.Lock()
		defer turn.Unlock()
		defer start(subscribers[2:])()
		for _, s := range subscribers {
			waittest.Until(c.T, "a subscription", s.subscribed.Load)
			for _, p := range publishers {
				reach(s.name+" gets "+p.name, s.received[p.name], p.acknowledged.Load())
			}
		}
	}

	stopSubscribers := start(subscribers[:2])
	catchUp()
	stopPublishers := start(publishers)
	for round := range kills + 1 {
		if round%3 == 2 {
			catchUp()
		}
		for _, p := range publishers {
			reach("further acknowledgements", &p.acknowledged, p.acknowledged.Load()+20+seedtest.Rand(c.T).Int64N(50))
		}
		if round < kills {
			kill()
		}
	}
	stopPublishers()
	catchUp()
	stopSubscribers()
	for i, p := range publishers {
		c.Logf("%d kills: %d acknowledged at QoS %d; %s had %d repeats at QoS 1", kills, p.acknowledged.Load(), p.qos, subscribers[i].name, subscribers[i].repeats)
	}
}

func TestHeavyBrokerSurvivesKills(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upWithToken(t, "{}")
	checkBrokerUnderKills(c, "127.0.0.1", []string{"127.0.0.1"}, trialSize(t, "BROKER_KILLS", 50), func() {
		c.kill("hq", 0)
		c.revive("hq")
	})
}

func TestHeavyBrokerSurvivesFailovers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upWithToken(t, "{members: 3}")
	hosts := []string{machineOf(0), machineOf(1), machineOf(2)}
	checkBrokerUnderKills(c, everyMachine, hosts, trialSize(t, "BROKER_KILLS", 10), func() { c.kill("hq", c.whole("hq")) })
}
