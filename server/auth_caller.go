package server

import (
	"context"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
)

type callerKey struct{}

// callerOf is who calls; a method that answers strangers has the zero Caller.
func callerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Caller is somebody who has proved who they are.
type Caller struct {
	Principal access.Principal
	Expires   model.Time
	Alive     func() bool   // false once the session or the token has ended; it counts as use of a session
	From      string        // the address, and by which session or token; of a stranger the address alone
	address   string        // the address alone
	session   *session      // nil for a token
	token     *apiToken     // nil for a session
	streams   *atomic.Int64 // of the session or the token that are open
	allowance *allowance    // of the session or the token; nil for a stranger
}

// withCaller returns a context in which callerOf finds the caller.
func withCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}
