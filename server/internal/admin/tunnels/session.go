package tunnels

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/internal/net/tunnel"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

const (
	operation = "tunnel" // in the audit log
	idLength  = 12
)

// session is the state of a tunnel at one of the nodes that it passes.
type session struct {
	id          string
	path        model.Path
	device      model.ContextID
	port        uint16
	reason      string
	actor, from string // for the audit log
	began       time.Time
	length      time.Duration

	pipe   *tunnel.Pipe // only at the site
	target *target      // likewise

	reads, writes  chan struct{} // an element for each call in flight
	last           atomic.Pointer[lastCall]
	sent, received atomic.Int64 // bytes to and from the site
	ended          atomic.Pointer[endReason]
	over           chan struct{} // closed once the end is recorded
}

// lastCall is a session's latest call. Its principal has the current rights of the nodes above.
type lastCall struct {
	who access.Principal
	at  time.Time
}

func newSession(ctx context.Context, who access.Principal, device *tree.Context, port uint16, reason string) *session {
	t := &session{
		path: device.Path, device: device.ID, port: port, reason: reason, actor: auth.Actor(ctx, who), from: router.WhereFrom(ctx, who), began: time.Now(),
		reads: make(chan struct{}, tunnel.Lanes), writes: make(chan struct{}, tunnel.Lanes), over: make(chan struct{}),
	}
	t.touch(who)
	return t
}

// touch records a call of the session's user, which resets the idle timeout.
func (t *session) touch(who access.Principal) { t.last.Store(&lastCall{who, time.Now()}) }

func (t *session) who() access.Principal { return t.last.Load().who }

func (t *session) isOf(who access.Principal) bool {
	own := t.who()
	return own.Link == who.Link && own.Chain.Person == who.Chain.Person
}

// read waits a while for bytes from the device.
func (t *session) read(ctx context.Context, maxBytes int) ([]model.Argument, error) {
	poll, stop := context.WithTimeout(ctx, tunnel.PollTime)
	defer stop()
	began := time.Now()
	offset, data, err := t.pipe.Take(poll, maxBytes)
	if err != nil && (ctx.Err() != nil || poll.Err() == nil) {
		return nil, err
	}
	return []model.Argument{named("offset", model.Int64(offset)), named("data", model.Bytes(data)), named("waited", model.Duration(time.Since(began)))}, nil
}

// endReason says why a session has ended.
type endReason struct {
	text  string
	cause *model.Error // if a call failed or was refused
}

func failure(err error) *endReason {
	e := &endReason{text: err.Error()}
	if errors.As(err, &e.cause) && e.cause.Detail != "" {
		e.text = e.cause.Detail
	}
	if controller.Unknown(err) { // its remedy is for requests that can be repeated
		e.cause = nil
	}
	return e
}

// err is the answer to the session's later calls.
func (e *endReason) err(node string) error {
	if e.cause != nil {
		return e.cause
	}
	return &model.Error{Kind: model.KindUnavailable, Node: node, Detail: "the tunnel has ended: " + e.text}
}

// end ends a session, and returns when that is recorded.
func (s *Service) end(ctx context.Context, t *session, why *endReason) {
	if !t.ended.CompareAndSwap(nil, why) {
		return
	}
	defer close(t.over)
	s.release(ctx, t, why)

	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer stop()
	row := t.endedRow(why)
	if err := s.Audit.Write(ctx, row); err != nil {
		s.Log.Warn("the end of a tunnel could not be recorded", "who", t.actor, "path", t.path, "what", row.What, "error", err)
	}
}

// release closes the device's connections, or asks the next node to.
func (s *Service) release(ctx context.Context, t *session, why *endReason) {
	if t.pipe != nil {
		t.pipe.Close()
		return
	}
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), audit.AuditWait)
	defer stop()
	cause := named("cause", model.String(controller.Clip(why.text, audit.MostShown)))
	_, _ = s.Router.PassOn(ctx, t.who(), t.path, tunnel.FunctionClose, named("session", model.String(t.id)), cause) // if this fails, the session times out there
}

// watch checks a session every second, and ends it when it has expired or is no longer allowed.
func (s *Service) watch(t *session) {
	ctx := context.Background()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-t.over:
			return
		case <-ticker.C:
			if why := s.reasonToEnd(ctx, t); why != nil {
				s.end(ctx, t, why)
			}
		}
	}
}

// reasonToEnd returns why a session must end now, or nil.
func (s *Service) reasonToEnd(ctx context.Context, t *session) *endReason {
	last := t.last.Load()
	switch {
	case time.Since(t.began) >= t.length:
		return &endReason{text: "its time is over"}
	case time.Since(last.at) >= tunnel.IdleTime:
		return &endReason{text: "no call of its user has arrived for " + tunnel.IdleTime.String()}
	}

	_, _, err := s.authorize(last.who, t.path, t.device)
	if err == nil && t.target != nil {
		err = t.target.recheck(ctx)
	}
	if err != nil {
		return failure(err)
	}
	return nil
}
