package failover

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net"
	"net/netip"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"

	"github.com/hashicorp/memberlist"
)

// gossip runs memberlist over the connections between members. It tells which members are alive
// and spreads the roster; elections do not depend on it. memberlist wants IP addresses, so each
// member gets a nominal one whose port is its number.
type gossip struct {
	group   *Group
	streams *handoff
	packets chan *memberlist.Packet

	mu       sync.Mutex // guards alive and outgoing
	alive    map[string]bool
	outgoing map[string]chan []byte // by key
	start    func(to Member, packets chan []byte)
	dial     func(to *Member, within time.Duration) (net.Conn, error)
}

const (
	probeEvery     = 500 * time.Millisecond
	rejoinEvery    = time.Second
	gossipTimeout  = 2 * time.Second
	maxPacketBytes = 64 << 10
)

func newGossip(g *Group) *gossip {
	return &gossip{
		group: g, streams: newHandoff(nil), packets: make(chan *memberlist.Packet, 64), alive: map[string]bool{}, outgoing: map[string]chan []byte{},
	}
}

func nominalAddress(m *Member) *net.UDPAddr {
	return &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: m.Number}
}

// run gossips until ctx ends, and keeps trying to reach the members that are missing.
func (s *gossip) run(ctx context.Context) {
	g := s.group
	s.start = func(to Member, packets chan []byte) { go s.sendPackets(ctx, &to, packets) }
	s.dial = func(to *Member, within time.Duration) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, within)
		defer cancel()
		conn, _, err := g.network.call(ctx, to, &request{Kind: kindGossip})
		if err != nil {
			return nil, err
		}
		return conn, nil
	}

	options := memberlist.DefaultLANConfig()
	options.Name = string(g.id)
	options.Transport = s
	options.Delegate = s
	options.Events = s
	options.ProbeInterval = max(probeEvery, g.Roster().Timeout)
	options.ProbeTimeout = options.ProbeInterval / 2
	options.TCPTimeout = gossipTimeout
	options.PushPullInterval = 5 * time.Second
	options.EnableCompression = false
	options.Logger = log.New(debugLogger{g.log.Named("gossip")}, "", 0)
	list, err := memberlist.Create(options)
	if err != nil {
		g.fail(err)
		return
	}
	defer list.Shutdown() //nolint:errcheck // it only stops goroutines
	for more := true; more; more = backoff.Sleep(ctx, rejoinEvery) {
		var joining sync.WaitGroup
		for _, m := range g.Roster().Members {
			if !s.isAlive(&m) {
				joining.Go(func() { _, _ = list.Join([]string{nominalAddress(&m).String()}) }) // tried again soon
			}
		}
		joining.Wait()
	}
}

func (s *gossip) isAlive(m *Member) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.alive[string(m.id())]
}

func (s *gossip) memberAt(address string) (*Member, error) {
	at, _ := netip.ParseAddrPort(address)
	if m := s.group.Roster().find(func(m *Member) bool { return m.Number == int(at.Port()) }); m != nil {
		return m, nil
	}
	return nil, model.Errorf(model.KindNotFound, "member %d is not in the roster", at.Port())
}

// sendPackets writes packets to one member. Those that cannot be delivered are dropped, as with UDP.
func (s *gossip) sendPackets(ctx context.Context, to *Member, packets chan []byte) {
	var conn *memberConn
	for {
		select {
		case <-ctx.Done():
			return // the network closes the connection
		case packet := <-packets:
			if conn == nil {
				conn, _, _ = s.group.network.call(ctx, to, &request{Kind: kindPackets})
			}
			if conn != nil && errors.Join(conn.SetDeadline(time.Now().Add(gossipTimeout)), writeFrame(conn, packet)) != nil {
				_ = conn.Close()
				conn = nil
			}
		}
	}
}

func (s *gossip) servePackets(conn *memberConn) error {
	from := s.group.Roster().byKey(conn.key)
	for from != nil {
		packet, err := readFrame(conn, maxPacketBytes)
		if err != nil {
			return err
		}
		select {
		case s.packets <- &memberlist.Packet{Buf: packet, From: nominalAddress(from), Timestamp: time.Now()}:
		default:
		}
	}
	return nil
}

// FinalAdvertiseAddr implements memberlist.Transport.
func (s *gossip) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	at := nominalAddress(&s.group.member)
	return at.IP.To4(), at.Port, nil
}

// WriteTo implements memberlist.Transport.
func (s *gossip) WriteTo(packet []byte, address string) (time.Time, error) {
	to, err := s.memberAt(address)
	if err != nil {
		return time.Now(), nil //nolint:nilerr // an error would keep memberlist from declaring a removed member dead
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.outgoing[to.Key] == nil {
		s.outgoing[to.Key] = make(chan []byte, 8)
		s.start(*to, s.outgoing[to.Key])
	}
	select {
	case s.outgoing[to.Key] <- append([]byte(nil), packet...):
	default:
	}
	return time.Now(), nil
}

// DialTimeout implements memberlist.Transport.
func (s *gossip) DialTimeout(address string, within time.Duration) (net.Conn, error) {
	to, err := s.memberAt(address)
	if err != nil {
		return nil, err
	}
	return s.dial(to, within)
}

// PacketCh implements memberlist.Transport.
func (s *gossip) PacketCh() <-chan *memberlist.Packet { return s.packets }

// StreamCh implements memberlist.Transport.
func (s *gossip) StreamCh() <-chan net.Conn { return s.streams.conns }

// Shutdown implements memberlist.Transport.
func (s *gossip) Shutdown() error { return s.streams.Close() }

// LocalState implements memberlist.Delegate.
func (s *gossip) LocalState(bool) []byte {
	raw, _ := json.Marshal(s.group.Roster()) // it has nothing that cannot be encoded
	return raw
}

// MergeRemoteState implements memberlist.Delegate.
func (s *gossip) MergeRemoteState(raw []byte, _ bool) {
	roster := &Roster{}
	if json.Unmarshal(raw, roster) != nil || s.group.err() != nil {
		return
	}
	if err := s.group.adopt(roster); err != nil {
		s.group.fail(err)
	}
}

// NodeMeta implements memberlist.Delegate.
func (*gossip) NodeMeta(int) []byte { return nil }

// NotifyMsg implements memberlist.Delegate.
func (*gossip) NotifyMsg([]byte) {}

// GetBroadcasts implements memberlist.Delegate.
func (*gossip) GetBroadcasts(int, int) [][]byte { return nil }

// NotifyJoin implements memberlist.EventDelegate.
func (s *gossip) NotifyJoin(node *memberlist.Node) { s.note(node.Name, true) }

// NotifyLeave implements memberlist.EventDelegate.
func (s *gossip) NotifyLeave(node *memberlist.Node) { s.note(node.Name, false) }

// NotifyUpdate implements memberlist.EventDelegate.
func (*gossip) NotifyUpdate(*memberlist.Node) {}

func (s *gossip) note(id string, alive bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.alive[id] = alive
}
