package opcua

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"banyan/devices"

	"github.com/gopcua/opcua/id"
	"github.com/gopcua/opcua/ua"
)

const (
	requestWithin  = time.Minute // upper limit for any request; context deadlines are usually shorter
	connectWithin  = 30 * time.Second
	closeWithin    = time.Second
	sessionTimeout = 3 * time.Minute
)

// client makes the service calls of a session.
type client interface {
	send(ctx context.Context, request ua.Request, handle func(ua.Response) error) error
	close(ctx context.Context)
}

// session is an activated session. It does not reconnect: gopcua's own recovery silently pauses
// subscriptions, which would leave old values looking good.
type session struct {
	client
	security       string
	applicationURI string
	limits         limits
	ended          chan struct{} // closed when the device gives the session up

	namespaceArray atomic.Pointer[[]string]
}

// connect opens a session. It returns when ctx ends, although gopcua's handshake only observes
// the deadline.
func (s *server) connect(ctx context.Context) (*session, error) {
	ctx, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	type outcome struct {
		session *session
		err     error
	}
	done := make(chan outcome)
	go func() {
		made, err := s.open(ctx)
		select {
		case done <- outcome{made, err}:
		case <-ctx.Done():
			if made != nil {
				made.close(ctx)
			}
		}
	}()
	select {
	case o := <-done:
		return o.session, explain("connecting to "+s.endpoint.String(), o.err)
	case <-ctx.Done():
		return nil, explain("connecting to "+s.endpoint.String(), ctx.Err())
	}
}

func (s *server) open(ctx context.Context) (_ *session, err error) {
	var c *channel
	defer func() {
		if problem := recover(); problem != nil { // gopcua can panic on a malformed response
			err = fmt.Errorf("the server's answer is malformed: %v", problem)
		}
		if err != nil && c != nil {
			c.close(ctx)
		}
	}()

	offered, err := s.endpoints(ctx)
	if err != nil {
		return nil, err
	}
	endpoint, err := s.choose(offered)
	if err != nil {
		return nil, err
	}
	candidates := []*identity{nil}
	if s.mode != ua.MessageSecurityModeNone {
		if endpoint.ServerCertificate, err = s.verify(endpoint.ServerCertificate); err != nil {
			return nil, err
		}
		if candidates, err = s.identities(ctx); err != nil {
			return nil, err
		}
	}

	var created *ua.CreateSessionResponse
	for i := 0; i < len(candidates) && c == nil; i++ {
		c, created, err = s.createSession(ctx, endpoint, candidates[i])
	}
	if err == nil {
		err = s.activate(ctx, c, endpoint, created)
	}
	if err != nil {
		return nil, err
	}

	made := &session{client: c, security: securityOf(endpoint), applicationURI: endpoint.Server.ApplicationURI, ended: make(chan struct{})}
	if err := made.prepare(ctx); err != nil {
		return nil, err
	}
	return made, nil
}

// explain converts an error of gopcua to one whose text and kind suit a device's state.
func explain(what string, err error) error {
	if errors.Is(err, ua.StatusBadTimeout) {
		err = context.DeadlineExceeded
	}
	return devices.NetworkError(what, err)
}

// prepare reads what a new session must know of its server.
func (s *session) prepare(ctx context.Context) error {
	s.namespaceArray.Store(new([]string))
	if err := s.readLimits(ctx); err != nil {
		return err
	}
	return s.check(ctx)
}

// namespaces returns the server's namespace URIs as of the last check.
func (s *session) namespaces() []string { return *s.namespaceArray.Load() }

// check fails unless the server is in operation and the session's node IDs still mean the same. A
// server may only add namespaces while it has sessions, but loading a PLC program can renumber them.
func (s *session) check(ctx context.Context) error {
	known := s.namespaceArray.Load()
	values, err := s.attribute(ctx, ua.AttributeIDValue, ua.NewNumericNodeID(0, id.Server_ServerStatus_State), ua.NewNumericNodeID(0, id.Server_NamespaceArray))
	if err != nil {
		return err
	}

	state, _ := contentOf(values[0]).(int32)
	namespaces, listed := contentOf(values[1]).([]string)
	switch {
	case state != int32(ua.ServerStateRunning):
		return fmt.Errorf("the server is in the state %s", strings.TrimPrefix(ua.ServerState(state).String(), "ServerState"))
	case !listed:
		return fmt.Errorf("the server's namespaces cannot be read: %w", values[1].Status)
	case len(namespaces) < len(*known) || !slices.Equal(namespaces[:len(*known)], *known):
		return errors.New("the server has renumbered its namespaces")
	}
	s.namespaceArray.CompareAndSwap(known, &namespaces)
	return nil
}
