package mqtt

import (
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strings"
)

// maxKnownLocksBytes keeps KnownLocks, as JSON, within one record of the store.
const maxKnownLocksBytes = 1_000_000

// KnownLocks holds the Zigbee door locks that a Gateway has learned of. It must be stored between runs,
// because the retained device lists can be forged.
type KnownLocks struct {
	Targets []LockTarget `json:"targets,omitempty"`
	// Incomplete says that some did not fit, so any target may be a lock.
	Incomplete bool `json:"incomplete,omitempty"`
}

// LockTarget is a name, an address or a group that reaches a lock.
type LockTarget struct {
	Base    string   `json:"base"`
	Target  string   `json:"target"` // the topic before set
	Topic   string   `json:"topic"`  // on which it reports
	IsLock  bool     `json:"lock,omitempty"`
	Members []string `json:"members,omitempty"` // the topics of a group's locks
}

// KnownLocks returns the locks. mayDiffer is false, and the result empty, if no list has arrived and no
// lock was forgotten since the last call.
func (g *Gateway) KnownLocks() (known KnownLocks, mayDiffer bool) {
	z := &g.targets
	z.mu.Lock()
	defer z.mu.Unlock()
	if !z.changed {
		return known, false
	}
	z.changed = false

	known.Incomplete = z.incomplete
	size := 0
	for _, topic := range slices.Sorted(maps.Keys(z.byTopic)) {
		t := z.byTopic[topic]
		target := LockTarget{Base: t.base, Target: topic, Topic: t.topic, IsLock: t.isLock, Members: t.memberLocks()}
		if !target.IsLock && target.Members == nil {
			continue
		}
		encoded, _ := json.Marshal(target) // it has only strings
		size += len(encoded) + len(",")
		if size > maxKnownLocksBytes {
			known.Incomplete = true
			break
		}
		known.Targets = append(known.Targets, target)
	}
	return known, true
}

func (t *zigbeeTarget) memberLocks() (topics []string) {
	for _, m := range t.members {
		if m.isLock {
			topics = append(topics, m.topic)
		}
	}
	slices.Sort(topics)
	return slices.Compact(topics)
}

// RestoreLocks takes the locks of an earlier run. Call it first.
func (g *Gateway) RestoreLocks(known KnownLocks) {
	z := &g.targets
	z.mu.Lock()
	defer z.mu.Unlock()
	z.incomplete = known.Incomplete
	for _, stored := range known.Targets {
		t := &zigbeeTarget{base: stored.Base, topic: stored.Topic, isLock: stored.IsLock}
		for _, topic := range stored.Members {
			t.members = append(t.members, &zigbeeTarget{topic: topic, isLock: true})
		}
		z.bases[stored.Base] = true
		z.byTopic[stored.Target] = t
	}
}

// MayListLocks reports whether a message on a topic can add to the known locks.
func MayListLocks(topic string) bool {
	return strings.HasSuffix(topic, "/bridge/devices") || strings.HasSuffix(topic, "/bridge/groups")
}

// LearnLocks reads the gateways' lists among retained messages.
func (g *Gateway) LearnLocks(retained iter.Seq2[string, []byte]) {
	for topic, payload := range retained {
		g.targets.learn(topic, payload, g.cfg.MaxDevices)
	}
}

// forget clears what is known about the locks at and below a topic, including their addresses and groups.
// Commands to them count as doubtful until a list describes them again. It reports whether there were any.
func (z *zigbeeTargets) forget(top string) (found bool) {
	z.mu.Lock()
	defer z.mu.Unlock()
	inside := func(topic string) bool { return strings.HasPrefix(topic+"/", top+"/") }
	var forgotten []*zigbeeTarget
	for topic, t := range z.byTopic {
		affected := inside(topic) || inside(t.topic)
		if affected && (t.isLock || t.memberLocks() != nil) {
			forgotten = append(forgotten, t)
		}
		for _, m := range t.members {
			if m.isLock && inside(m.topic) {
				forgotten = append(forgotten, m)
			}
		}
	}

	for _, t := range forgotten {
		*t = zigbeeTarget{}
		z.changed = true
		z.incomplete = false
	}
	return forgotten != nil
}
