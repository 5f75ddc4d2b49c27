package server

import (
	"context"
	"net"

	"banyan/failover"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/auth"
)

// The request and the result of ResetUser.
type (
	Reset        = auth.Reset
	ResetOutcome = auth.ResetOutcome
)

// ResetUser lets a user of the stopped node or member in dir sign in again. An empty password keeps
// the user's.
func ResetUser(ctx context.Context, dir string, r Reset, password string) (ResetOutcome, error) {
	d, err := resetDirectory(dir, nil)
	if err != nil {
		return ResetOutcome{}, err
	}
	return d.Reset(ctx, r, password)
}

func resetDirectory(dir string, dial func(context.Context, string) (net.Conn, error)) (*auth.Directory, error) {
	sealer, err := pki.LoadSealer(dir)
	d := &auth.Directory{Path: dir, Sealer: sealer}
	if failover.IsMember(dir) {
		d.AskLeader = func(ctx context.Context, request []byte) ([]byte, error) {
			return failover.AskLeader(ctx, dir, dial, request)
		}
	}
	return d, err
}

// forwardResets sends a member's pending resets to the leader, until stop is called.
func (s *Server) forwardResets(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		if d, err := resetDirectory(s.cfg.Data, s.cfg.Dial); err == nil { // without its key, the member does not start
			d.Forward(ctx, s.cfg.Logger)
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

func (s *Server) serveReset(ctx context.Context, request []byte) ([]byte, error) {
	n := s.node.Load()
	if n == nil {
		return nil, model.Errorf(model.KindUnavailable, "the node is not running in this process")
	}
	return n.auth.ServeReset(ctx, request)
}
