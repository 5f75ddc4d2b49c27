// Package engine runs the MQTT protocol for the broker: listeners, connections, and the order of
// acknowledgements and writes to the disk. The state is in package sessions. It knows nothing of the
// tree or of users' rules.
package engine

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/server/internal/serving/broker/packet"
	"banyan/server/internal/serving/broker/sessions"

	"github.com/hashicorp/go-hclog"
)

const checkInterval = 500 * time.Millisecond

// Config configures a server.
type Config struct {
	// SignIn authenticates a client. The text of an error is sent to it.
	SignIn func(ctx context.Context, c Credentials) (Client, error)
	// Absent returns the rights of an owner whose client is not connected.
	Absent     func(ctx context.Context, owner string) (sessions.Rights, error)
	Disk       Disk
	Sessions   sessions.Config
	MaxClients int
	MaxPacket  int // bytes
	ReplyTopic string
	Log        hclog.Logger
}

// Counts are a server's figures since it was made.
type Counts struct {
	sessions.Counts
	Clients, Messages, Refused, RefusedClients int64
	LastRefusal, Blocked                       string
}

// Server is one broker. It acknowledges a message once it is on disk for every persistent session and
// retained topic that needs it. A client gets the messages of each publisher in order.
type Server struct {
	cfg   Config
	tasks sync.WaitGroup

	messages, refused, refusedClients atomic.Int64
	lastRefusal                       atomic.Value // a string

	mu           sync.Mutex // guards the rest, and the output of all connections
	state        *sessions.State
	writer       writer
	noSpace      error
	blocked      blockages
	wills        map[string][]byte              // until TakeWills
	stopped      bool                           // a connection has ended without giving up its session
	clients      map[sessions.Key]*conn         // signed in
	pendingWills map[sessions.Key]chan struct{} // closed when the application has taken a delayed will
}

// New makes a server from what is stored. Run must follow.
func New(ctx context.Context, cfg Config) (*Server, error) {
	stored, err := cfg.Disk.Load(ctx)
	if err != nil {
		return nil, err
	}
	state, err := sessions.Load(cfg.Sessions, stored.Changes, func(owner string) (sessions.Rights, error) { return cfg.Absent(ctx, owner) })
	if err != nil {
		return nil, err
	}
	if stored.Outdated != "" {
		for session := range state.All() {
			session.End(stored.Outdated)
		}
	}
	if stored.RetainedOutdated {
		state.ClearRetained("#")
	}

	s := &Server{cfg: cfg, state: state, blocked: blockages{}, clients: map[sessions.Key]*conn{}, pendingWills: map[sessions.Key]chan struct{}{}}
	s.writer.wake = make(chan struct{}, 1)
	s.wills = state.DueWills()
	s.check() // the wills of the last run's connections come before anything that their clients send now
	return s, nil
}

// Run serves until ctx ends or a listener fails. It closes the listeners and all connections.
func (s *Server) Run(ctx context.Context, listeners []*Listener) error {
	var writing sync.WaitGroup
	untilIdle, idle := context.WithCancel(context.WithoutCancel(ctx))
	writing.Go(func() { s.write(untilIdle) })
	defer writing.Wait()
	defer idle()

	defer s.tasks.Wait()
	defer Close(listeners)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for _, l := range listeners {
		s.tasks.Go(func() { stop(l.serve(ctx, s)) })
	}

	check := time.NewTicker(checkInterval)
	defer check.Stop()
	for {
		select {
		case <-check.C:
			s.check()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// check does the periodic work: it checks the disk space, advances the sessions' timers, and ends
// the connections and sessions whose credentials are no longer valid.
func (s *Server) check() {
	noSpace := s.cfg.Disk.CheckSpace()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noSpace = noSpace
	s.updateWritable()
	s.blocked.sweep(s.clients)
	s.state.Tick()
	s.state.Unwritten()

	const why = "the token, certificate or user is no longer valid"
	valid := map[string]bool{} // of absent owners
	for session := range s.state.All() {
		owner := session.Key.Owner
		if c := s.clients[session.Key]; c != nil {
			if !session.Rights.Valid() {
				c.End(packet.Reason{Code: packet.NotAuthorized, Text: why})
			}
		} else if valid[owner] = valid[owner] || session.Rights.Valid(); !valid[owner] {
			session.End(why)
		}
	}
}

// Publish sends a message of the node itself, and waits until it is stored. Unless it is to be
// retained, it is refused if no connected client would receive it.
func (s *Server) Publish(ctx context.Context, m sessions.Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !packet.ValidTopic(m.Topic) {
		return model.Errorf(model.KindInvalid, "the topic is empty or has a wildcard")
	}
	if !m.Retain && !s.state.HasReceiver(m.Topic) {
		return model.Errorf(model.KindUnavailable, "no connected client is subscribed to %s", m.Topic)
	}
	position, err := s.state.Publish(&m, nil)
	if err != nil {
		return err
	}
	return s.confirm(ctx, position)
}

// HasReceiver reports whether a connected client would get a message on a topic.
func (s *Server) HasReceiver(topic string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.HasReceiver(topic)
}

// Receivers returns the subscriptions with which connected clients would get a message on a topic.
func (s *Server) Receivers(topic string) []sessions.Receiver {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.state.Receivers(topic)
}

// Retained returns the topics and payloads of the retained messages, oldest first.
func (s *Server) Retained() iter.Seq2[string, []byte] {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := s.state.Retained()
	return func(yield func(string, []byte) bool) {
		for _, m := range all {
			if !yield(m.Topic, m.Payload) {
				return
			}
		}
	}
}

// TakeWills returns, once, the last wills of the clients that were connected when the previous run ended.
func (s *Server) TakeWills() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	wills := s.wills
	s.wills = nil
	return wills
}

// Edit runs a function on the state, and waits until its changes are stored.
func (s *Server) Edit(ctx context.Context, edit func(*sessions.State)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.state.Position()
	edit(s.state)
	if s.state.Position() == before {
		return nil
	}
	return s.confirm(ctx, s.state.Position())
}

func (s *Server) confirm(ctx context.Context, position sessions.Position) error {
	if err := s.awaitStored(ctx.Done(), position); err != nil {
		return model.Errorf(model.KindUnavailable, "it is in effect, but not yet on disk: %w", err)
	}
	return nil
}

// Counts returns the current figures.
func (s *Server) Counts() Counts {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, _ := s.lastRefusal.Load().(string)
	return Counts{s.state.Counts(), int64(len(s.clients)), s.messages.Load(), s.refused.Load(), s.refusedClients.Load(), last, s.blocked.describe()}
}
