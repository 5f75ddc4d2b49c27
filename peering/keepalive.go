package peering

import (
	"context"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// maxEchoDelay is how long a stale session may keep a connection on which bytes still arrive.
const maxEchoDelay = time.Minute

// pingMethod is a gRPC method that no node implements. gRPC rejects the call itself, however busy
// the node is, and that rejection serves as the answer to a ping.
const pingMethod = "/banyan.Keepalive/Ping"

// keepalive distinguishes a busy peer from a dead connection. Heartbeats cannot, since they queue
// behind the data. Late heartbeats rightly make a session stale, but reconnecting would only add to
// the work, and an overloaded node would never catch up.
type keepalive struct {
	now           func() model.Time
	read, written atomic.Int64 // when bytes last passed, as model.Time
	interval      atomic.Int64 // of the consumer's heartbeats; 0 without sessions
	pinged        model.Time   // used only by Hub.watch
}

// dead reports whether to close the connection of a session that has been stale since downAt. A peer
// whose last echo took a long round trip may be silent for longer.
func (k *keepalive) dead(now, downAt model.Time, interval, roundTrip time.Duration) bool {
	silence := time.Duration(now - model.Time(k.read.Load()))
	return silence >= 2*interval+min(4*roundTrip, startTimeout) || time.Duration(now-downAt) >= maxEchoDelay
}

// pingAt returns when a heartbeat is overdue in either direction.
func (k *keepalive) pingAt() model.Time {
	interval := model.Time(k.interval.Load())
	if interval == 0 {
		return never
	}

	quietSince := model.Time(min(k.read.Load(), k.written.Load()))
	return max(quietSince+interval+interval/4+model.Time(tickTime), k.pinged+interval)
}

// ping causes traffic in both directions. Only a consumer can call it.
func (c *peerConn) ping(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Duration(c.keepalive.interval.Load()))
	defer cancel()
	if client, err := c.grpc(); err == nil {
		_ = client.Invoke(ctx, pingMethod, &linkv1.Beat{}, &proto.RawFrame{})
	}
}
