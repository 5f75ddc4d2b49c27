package engine

import (
	"hash/maphash"
	"strings"
	"time"

	"banyan/server/internal/serving/broker/packet"
)

const (
	// replayPause is the silence after which a bridge has sent all its retained messages.
	replayPause     = 3 * time.Second
	maxBridgeTopics = 20_000
)

// bridge is the state for a client that is another broker.
type bridge struct {
	options    packet.Options // added to each of its subscriptions
	lastReplay time.Time
	seen       map[uint64]bool // hashes of the topics of its retained messages, which may be long
	seed       maphash.Seed
}

// bridgeOf recognizes Mosquitto's bridges: by their protocol level in MQTT 3, or else by their will.
func bridgeOf(asked *packet.Connect) *bridge {
	if !asked.Bridge && (asked.Will == nil || !isBridgeState(asked.Will.Topic)) {
		return nil
	}
	b := &bridge{lastReplay: time.Now(), seen: map[uint64]bool{}, seed: maphash.MakeSeed()}
	if asked.Bridge { // or its own messages would go round for ever
		b.options = packet.NoLocal | packet.RetainAsPublished
	}
	return b
}

// isBridgeState reports whether a topic is one on which a bridge says that it is connected.
func isBridgeState(topic string) bool {
	return strings.HasPrefix(topic, "$SYS/broker/connection/") && strings.HasSuffix(topic, "/state")
}

// isReplay reports whether a message is one of the retained messages that a bridge sends again at
// each connection. The protocol does not mark them, so two of three signs must hold: it is the first
// on its topic, it comes soon after connecting, and it is already retained here.
func (c *conn) isReplay(p *packet.Publish) (replayed bool) {
	b := c.bridge
	if b == nil || !p.Retain {
		return false
	}
	topic := maphash.String(b.seed, p.Topic)
	first := !b.seen[topic]
	soon := time.Since(b.lastReplay) < replayPause
	if len(b.seen) < maxBridgeTopics {
		b.seen[topic] = true
	}

	if first && soon {
		b.lastReplay = time.Now()
		return true
	}
	if first || soon {
		c.locked(func() { replayed = c.server.state.Retains(p.Topic, p.Payload) })
	}
	return replayed
}
