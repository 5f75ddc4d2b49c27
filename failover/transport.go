package failover

import (
	"bytes"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// appendTimeout bounds one call between the Raft libraries of two members.
const appendTimeout = 10 * time.Second

// transport carries the Raft protocol over the connections between members. A member's Raft
// address is its ID; the roster says where it is.
type transport struct {
	*raft.NetworkTransport
	group   *Group
	streams *handoff
	calls   chan raft.RPC

	// unseenLeader is the sender of the newest heartbeat that the Raft library may not have seen.
	unseenLeader atomic.Pointer[sender]

	comparing sync.Mutex // guards compared, and is held while a sender is asked
	compared  map[sender]bool

	started   time.Time
	heartbeat atomic.Int64 // time of the current term's last heartbeat, in nanoseconds since started
}

// sender is a leader in one term.
type sender struct {
	id   raft.ServerID
	term uint64
}

var errMuted = model.Errorf(model.KindUnavailable, "this member takes no part in the cluster at the moment")

// mutingConn fails while the member is muted. That also ends pipelines that are already open.
type mutingConn struct {
	net.Conn
	group *Group
}

// Write implements net.Conn.
func (c mutingConn) Write(p []byte) (int, error) {
	if c.group.muted() {
		return 0, errMuted
	}
	return c.Conn.Write(p)
}

func (t *transport) sinceHeartbeat() time.Duration {
	return time.Since(t.started) - time.Duration(t.heartbeat.Load())
}

func newTransport(ctx context.Context, g *Group) *transport {
	t := &transport{group: g, streams: newHandoff(memberAddress(g.id)), calls: make(chan raft.RPC, 1), compared: map[sender]bool{}, started: time.Now()}
	t.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Logger: debugLogger{g.log.Named("raft")}, MaxPool: 3, Timeout: appendTimeout, MsgpackUseNewTimeFormat: true,
		Stream: streamLayer{t.streams, func(to raft.ServerID) (net.Conn, error) {
			if g.muted() {
				return nil, errMuted
			}
			m := g.Roster().byID(to)
			if m == nil {
				return nil, model.Errorf(model.KindNotFound, "%s is not in the roster", to)
			}
			conn, _, err := g.network.call(ctx, m, &request{Kind: kindRaft})
			if err != nil {
				return nil, err
			}
			return mutingConn{conn, g}, nil
		}},
	})
	return t
}

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.calls }

// SetHeartbeatHandler ignores the library's handler, which changes the term concurrently with the
// main loop and can make logs diverge (hashicorp/raft#695).
func (*transport) SetHeartbeatHandler(func(raft.RPC)) {}

// run passes calls to the library until ctx ends. It answers heartbeats of the current term itself,
// so that a slow write here does not make the leader step down. Nothing but the leader's lease
// depends on that answer: Term.Confirm does not use it.
func (t *transport) run(ctx context.Context) {
	pass := func(call raft.RPC) {
		if !t.admits(ctx, call.Command) {
			call.Respond(nil, errMuted)
			return
		}
		select {
		case t.calls <- call:
		case <-ctx.Done():
		}
	}

	t.NetworkTransport.SetHeartbeatHandler(func(call raft.RPC) {
		heartbeat, is := call.Command.(*raft.AppendEntriesRequest)
		if !is || heartbeat.Term != t.group.raft.CurrentTerm() || t.group.diverged.Load() != nil {
			if is {
				t.noteLeader(sender{raft.ServerID(heartbeat.ID), heartbeat.Term})
			}
			pass(call)
			return
		}
		t.heartbeat.Store(int64(time.Since(t.started)))
		call.Respond(&raft.AppendEntriesResponse{RPCHeader: raft.RPCHeader{ProtocolVersion: heartbeat.ProtocolVersion}, Term: heartbeat.Term, Success: true}, nil)
		select {
		case t.calls <- raft.RPC{Command: heartbeat, RespChan: make(chan raft.RPCResponse, 1)}:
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

func (t *transport) noteLeader(from sender) {
	last := t.unseenLeader.Load()
	if last != nil && *last == from {
		return
	}
	if last == nil || from.term >= last.term || t.group.diverged.Load() != nil {
		t.unseenLeader.Store(&from)
		t.group.changed.notify()
	}
}

// admits decides whether the Raft library may see a call. Without this check, the library could
// overwrite entries that this member has applied, or vote with a log that the member has lost.
func (t *transport) admits(ctx context.Context, call any) bool {
	g := t.group
	switch q := call.(type) {
	case *raft.AppendEntriesRequest:
		// A heartbeat changes nothing, and must not wait. But the answer to one of an earlier term
		// deposes its sender, which a member that has diverged must not do.
		if q.PrevLogEntry > 0 || len(q.Entries) > 0 || q.Term < g.raft.CurrentTerm() {
			t.compareOnce(ctx, sender{raft.ServerID(q.ID), q.Term})
		}
		g.checkEntries(q.Term, q.PrevLogEntry, q.PrevLogTerm, q.Entries)
	case *raft.InstallSnapshotRequest:
		t.compareOnce(ctx, sender{raft.ServerID(q.ID), q.Term})
		g.checkEntries(q.Term, q.LastLogIndex, q.LastLogTerm, nil)
	default:
		if g.rebuilding.Load() || g.losesCommits(call) {
			return false
		}
	}
	return g.diverged.Load() == nil
}

// compareTimeout bounds how long the first entries of a leader wait for the comparison.
const compareTimeout = 2 * time.Second

// compareOnce compares this member's history with that of a leader that it has not met before. If
// the leader does not answer in time, watchHistory tries again.
func (t *transport) compareOnce(ctx context.Context, with sender) {
	t.comparing.Lock()
	defer t.comparing.Unlock()
	leader := t.group.Roster().byID(with.id)
	if t.compared[with] || leader == nil {
		return
	}
	if len(t.compared) > 4*MaxMembers {
		clear(t.compared)
	}
	t.compared[with] = true
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	_ = t.group.compareHistory(ctx, leader) // a difference is recorded in the group
}

type streamLayer struct {
	net.Listener
	dial func(raft.ServerID) (net.Conn, error)
}

// Dial implements raft.StreamLayer.
func (s streamLayer) Dial(address raft.ServerAddress, _ time.Duration) (net.Conn, error) {
	return s.dial(raft.ServerID(address))
}

type memberAddress raft.ServerID

// Network implements net.Addr.
func (memberAddress) Network() string { return "member" }

// String implements net.Addr.
func (a memberAddress) String() string { return string(a) }

// debugLogger logs everything at debug level. The Raft library reports an error for each heartbeat
// that a stopped member misses; the member logs what an operator needs instead.
type debugLogger struct{ hclog.Logger }

// Info logs at debug level.
func (q debugLogger) Info(message string, pairs ...any) { q.Debug(message, pairs...) }

// Warn logs at debug level.
func (q debugLogger) Warn(message string, pairs ...any) { q.Debug(message, pairs...) }

// Error logs at debug level.
func (q debugLogger) Error(message string, pairs ...any) { q.Debug(message, pairs...) }

// With returns a logger that also logs at debug level.
func (q debugLogger) With(pairs ...any) hclog.Logger { return debugLogger{q.Logger.With(pairs...)} }

// Write logs a line of the standard logger.
func (q debugLogger) Write(line []byte) (int, error) {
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
