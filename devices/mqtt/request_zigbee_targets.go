package mqtt

import (
	"encoding/json"
	"slices"
	"strings"
	"sync"
)

const (
	defaultZigbeeBase = "zigbee2mqtt"
	// targetsPerDevice allows for a device's name and address, and a group's name and number.
	targetsPerDevice = 4
	maxGroupMembers  = 256
)

// zigbeeTargets records which command targets reach a door lock. Publishing a device list needs only the
// right "operate", so anybody with that right can forge one. A list can therefore add locks, but never
// remove them.
type zigbeeTargets struct {
	mu      sync.RWMutex // guards the rest, and the targets
	bases   map[string]bool
	byTopic map[string]*zigbeeTarget

	changed    bool // since Gateway.KnownLocks last returned them
	incomplete bool // an earlier run knew more locks than it could store
}

// zigbeeTarget is the name or the address of a device, or the name or the number of a group.
type zigbeeTarget struct {
	base    string
	topic   string // on which it reports; empty until a list describes it
	isLock  bool
	members []*zigbeeTarget
}

// zigbeeEntry is an entry of bridge/devices or bridge/groups.
type zigbeeEntry struct {
	Name       string      `json:"friendly_name"`
	Address    string      `json:"ieee_address"`
	ID         json.Number `json:"id"`
	Definition struct{ Exposes []expose }
	Members    []zigbeeEntry
}

// isLock reports whether the entry is a door lock. It excludes the child lock of a thermostat or a plug,
// which older gateways also declare as a lock.
func (e *zigbeeEntry) isLock() bool {
	locksButtons := func(feature expose) bool { return strings.Contains(feature.Property, "_lock") }
	return slices.ContainsFunc(e.Definition.Exposes, func(exposed expose) bool {
		return exposed.Type == "lock" && !slices.ContainsFunc(exposed.Features, locksButtons)
	})
}

// learn notes a gateway's state or one of its lists, and ignores other messages.
func (z *zigbeeTargets) learn(topic string, payload []byte, maxDevices int) {
	base, leaf := cutBridge(topic)
	var list []zigbeeEntry
	if leaf == "devices" || leaf == "groups" {
		_ = json.Unmarshal(payload, &list) // one odd field does not spoil the others
	}
	isState := leaf == "state" && presenceOf(payload, false) != presenceUnknown
	if list == nil && !isState {
		return
	}

	z.mu.Lock()
	defer z.mu.Unlock()
	limit := targetsPerDevice * maxDevices
	if len(z.bases) < limit {
		z.bases[base] = true
	}
	for i := range list {
		z.describe(base, &list[i], limit)
		z.changed = true
	}
}

// describe applies an entry of a list. The caller holds z.mu.
func (z *zigbeeTargets) describe(base string, e *zigbeeEntry, limit int) {
	var members []*zigbeeTarget
	for _, member := range e.Members {
		if len(members) == maxGroupMembers {
			members = append(members, &zigbeeTarget{}) // the others are in doubt
			break
		}
		members = append(members, z.target(base+"/"+member.Address, limit))
	}

	own := base + "/" + e.Name
	for _, name := range []string{e.Name, e.Address, e.ID.String()} {
		if name == "" || checkTopic(own) != nil {
			continue
		}
		t := z.target(base+"/"+name, limit)
		if e.isLock() || !t.isLock {
			t.base = base
			t.topic = own
			t.isLock = e.isLock()
		}
		t.members = slices.DeleteFunc(t.members, func(m *zigbeeTarget) bool { return !m.isLock || slices.Contains(members, m) })
		t.members = append(t.members, members...)
	}
}

// target finds or adds a target. Beyond the limit it is not stored, so commands to it count as doubtful.
func (z *zigbeeTargets) target(topic string, limit int) *zigbeeTarget {
	t := z.byTopic[topic]
	if t == nil {
		t = &zigbeeTarget{}
		if len(z.byTopic) < limit && checkTopic(topic) == nil {
			z.byTopic[topic] = t
		}
	}
	return t
}

// basesOf returns the base topics of the gateways that receive a topic.
func (z *zigbeeTargets) basesOf(topic string) (bases []string) {
	z.mu.RLock()
	defer z.mu.RUnlock()
	for base := range upwards(topic) {
		if base != topic && (z.bases[base] || base == defaultZigbeeBase) {
			bases = append(bases, base)
		}
	}
	return bases
}

// resolution is what the target of a command stands for.
type resolution struct {
	device, endpoint string   // the topic on which it reports, and the level after its name
	locks            []string // the topics of the locks that it reaches
	doubtful         bool     // it may reach a lock that is not known
}

// resolve looks up the target of a command. If the whole target is not a known name, its last level is
// taken as an endpoint.
func (z *zigbeeTargets) resolve(target string) (r resolution) {
	z.mu.RLock()
	defer z.mu.RUnlock()
	last := strings.LastIndexByte(target, '/')
	t, above := z.byTopic[target], z.byTopic[target[:last]]
	switch {
	case t == nil && above == nil:
		return resolution{doubtful: true}
	case t == nil:
		t = above
		r.endpoint = target[last+1:]
	case above != nil: // a forged name could hide an endpoint of a lock
		r.doubtful = above.isLock || slices.ContainsFunc(above.members, func(m *zigbeeTarget) bool { return m.isLock })
	}

	r.device = t.topic
	r.doubtful = r.doubtful || z.incomplete
	for _, reached := range append([]*zigbeeTarget{t}, t.members...) {
		r.doubtful = r.doubtful || reached.topic == ""
		if reached.isLock {
			r.locks = append(r.locks, reached.topic)
		}
	}
	return r
}
