package mqtt

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// hosts holds the Sparkplug host applications that this process announces. A Banyan node has one device,
// and so one connection, for each edge node, but they can share a host ID. The host is online while any
// of these connections is. They also share one timestamp, because edge nodes ignore a STATE that is
// older than the last one they saw.
var hosts = struct {
	mu   sync.Mutex // also guards the counts in each host
	byID map[hostKey]*host
}{byID: map[hostKey]*host{}}

type hostKey struct{ broker, id string }

type host struct {
	since           int64 // milliseconds since 1970
	members, online int
}

// hostMember is one connection's part in a host. All methods accept nil, which announces nothing.
type hostMember struct {
	key           hostKey
	host          *host
	online        bool        // it is counted in host.online
	needsAnnounce atomic.Bool // the last state that the broker has for the host may not be "online"
}

func joinHost(broker, id string) *hostMember {
	if id == "" {
		return nil
	}
	hosts.mu.Lock()
	defer hosts.mu.Unlock()
	m := &hostMember{key: hostKey{broker, id}}
	if hosts.byID[m.key] == nil {
		hosts.byID[m.key] = &host{since: time.Now().UnixMilli()}
	}
	m.host = hosts.byID[m.key]
	m.host.members++
	return m
}

func (m *hostMember) leave() {
	if m == nil {
		return
	}
	hosts.mu.Lock()
	defer hosts.mu.Unlock()
	m.host.members--
	if m.host.members == 0 {
		delete(hosts.byID, m.key)
	}
}

func (m *hostMember) topic() string { return sparkplugVersion + "/STATE/" + m.key.id }

func (m *hostMember) state(online bool) outgoing {
	return outgoing{topic: m.topic(), payload: fmt.Appendf(nil, `{"online":%t,"timestamp":%d}`, online, m.host.since), qos: 1, retain: true}
}

func (m *hostMember) will() *outgoing {
	if m == nil {
		return nil
	}
	will := m.state(false)
	return &will
}

func (m *hostMember) filters() []string {
	if m == nil {
		return nil
	}
	return []string{m.topic()}
}

// handleState reports whether a message is the host's STATE. If it says "offline", for example as another
// member's will, the next call to announce corrects it.
func (m *hostMember) handleState(msg message) bool {
	if m == nil || msg.topic != m.topic() {
		return false
	}
	var state struct{ Online bool }
	m.needsAnnounce.Store(json.Unmarshal(msg.payload, &state) != nil || !state.Online)
	return true
}

// announce publishes "online" the first time, and again after "offline" was heard.
func (m *hostMember) announce(ctx context.Context, client session) error {
	if m == nil || !m.needsAnnounce.Swap(false) && m.online {
		return nil
	}
	if !m.online {
		hosts.mu.Lock()
		m.online = true
		m.host.online++
		hosts.mu.Unlock()
	}
	return client.publish(ctx, m.state(true))
}

// withdraw publishes "offline" if this is the last member that is online.
func (m *hostMember) withdraw(client session) {
	if m == nil || !m.online {
		return
	}
	hosts.mu.Lock()
	m.host.online--
	last := m.host.online == 0
	hosts.mu.Unlock()
	if last {
		ctx, cancel := context.WithTimeout(context.Background(), bestEffortTimeout)
		defer cancel()
		_ = client.publish(ctx, m.state(false)) // if the connection is broken, the last will reports the host as offline
	}
}
