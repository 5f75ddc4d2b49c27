package failover

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// appendWithin bounds one call between the Raft libraries of two members.
const appendWithin = 10 * time.Second

// transport carries the Raft protocol over the connections between members. A member's Raft
// address is its ID; the roster says where it is.
type transport struct {
	*raft.NetworkTransport
	group   *Group
	streams *handoff
	calls   chan raft.RPC

	started   time.Time
	heartbeat atomic.Int64 // the last of the current term, in nanoseconds since started
}

func (t *transport) sinceHeartbeat() time.Duration {
	return time.Since(t.started) - time.Duration(t.heartbeat.Load())
}

func newTransport(ctx context.Context, g *Group) *transport {
	t := &transport{group: g, streams: newHandoff(memberAddress(g.id)), calls: make(chan raft.RPC, 1), started: time.Now()}
	t.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: quiet{g.log.Named("raft")}, MaxPool: 3, Timeout: appendWithin, MsgpackUseNewTimeFormat: true,
		Stream: streamLayer{t.streams, func(to raft.ServerID) (net.Conn, error) {
			m := g.Roster().byID(to)
			if m == nil {
				return nil, model.Errorf(model.KindNotFound, "%s is not in the roster", to)
			}
			conn, _, err := g.network.call(ctx, m, &request{Kind: kindRaft})
			if err != nil {
				return nil, err
			}
			return conn, nil
		}},
	})
	return t
}

// Consumer is as in raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.calls }

// SetHeartbeatHandler ignores the library's handler, which changes the term concurrently with the
// main loop and can make logs diverge (hashicorp/raft#695).
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// run passes calls to the library until ctx ends. It answers heartbeats of the current term itself,
// so that a slow write here does not make the leader step down. Nothing but the leader's lease
// depends on that answer: Term.Confirm does not use it.
func (t *transport) run(ctx context.Context) {
	pass := func(call raft.RPC) {
		select {
		case t.calls <- call:
		case <-ctx.Done():
		}
	}
	t.NetworkTransport.SetHeartbeatHandler(func(call raft.RPC) {
		beat, is := call.Command.(*raft.AppendEntriesRequest)
		if !is || beat.Term != t.group.raft.CurrentTerm() {
			pass(call)
			return
		}
		t.heartbeat.Store(int64(time.Since(t.started)))
		call.Respond(&raft.AppendEntriesResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: beat.ProtocolVersion}, Term: beat.Term, Success: true}, nil)
		select {
		case t.calls <- raft.RPC{Command: beat, RespChan: make(chan raft.RPCResponse, 1)}:
		default:
		}
	})
	for {
		select {
		case call := <-t.NetworkTransport.Consumer():
			pass(call)
		case <-ctx.Done():
			return
		}
	}
}

type streamLayer struct {
	net.Listener
	dial func(raft.ServerID) (net.Conn, error)
}

// Dial is as in raft.StreamLayer.
func (s streamLayer) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return s.dial(raft.ServerID(address))
}

type memberAddress raft.ServerID

// Network is as in net.Addr.
func (memberAddress) Network() string { return "member" }

// String is as in net.Addr.
func (a memberAddress) String() string { return string(a) }

// quiet logs everything at debug level. The library reports an error for each heartbeat that a
// stopped member misses; the member logs what an operator needs instead.
type quiet struct{ hclog.Logger }

// Info logs at debug level.
func (q quiet) Info(message string, pairs ...any) { q.Debug(message, pairs...) }

// Warn logs at debug level.
func (q quiet) Warn(message string, pairs ...any) { q.Debug(message, pairs...) }

// Error logs at debug level.
func (q quiet) Error(message string, pairs ...any) { q.Debug(message, pairs...) }

// With keeps the logger quiet.
func (q quiet) With(pairs ...any) hclog.Logger { return quiet{q.Logger.With(pairs...)} }

// Write logs a line of the standard logger.
func (q quiet) Write(line []byte) (int, error) {
	q.Debug(string(bytes.TrimSpace(line)))
	return len(line), nil
}

// await starts an operation of the library and waits for it. Futures can hang when the library
// shuts down, so it gives up when ctx ends.
func await(ctx context.Context, start func() raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- start().Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
