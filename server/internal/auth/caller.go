package auth

import (
	"context"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
)

type callerKey struct{}

// CallerOf is who calls; a method that answers strangers has the zero Caller.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Caller is somebody who has proved who they are.
type Caller struct {
	Principal access.Principal
	Expires   model.Time
	Alive     func() bool   // false once the session or the token has ended; it counts as use of a session
	From      string        // the address, and by which session or token; of a stranger the address alone
	Address   string        // the address alone
	Session   *Session      // nil for a token
	Token     *apiToken     // nil for a session
	streams   *atomic.Int64 // of the session or the token that are open
	Allowance *Allowance    // of the session or the token; nil for a stranger
}

// WithCaller returns a context in which callerOf finds the caller.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}
