package auth

import (
	"context"
	"sync/atomic"

	"banyan/access"
	"banyan/model"
)

type callerKey struct{}

// CallerOf returns the caller of a request. It is the zero Caller for public methods.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// Caller is an authenticated client.
type Caller struct {
	Principal access.Principal
	Expires   model.Time
	Alive     func() bool   // false once the session or token has ended; calling it counts as session activity
	From      string        // the address and the session or token; only the address if unauthenticated
	Address   string        // the address alone
	Session   *Session      // nil for a token
	Token     *apiToken     // nil for a session
	Display   model.Path    // of the wall display that calls; the root for any other caller
	streams   *atomic.Int64 // open streams of the session or token
	Allowance *Allowance    // rate limit state of the session or token; nil if unauthenticated

	credential model.ContextID // the token or user that a restore may have held; zero for a session
}

// Usage holds the request rate and the open streams of one credential, for the rate limits.
type Usage struct {
	streams atomic.Int64
	allowed Allowance
}

// CountIn makes the caller share its limits with all others that use u.
func (c *Caller) CountIn(u *Usage) { c.streams, c.Allowance = &u.streams, &u.allowed }

// Account identifies the rights with which a queued request of this caller is resent: those of the
// user, or of the token.
func (c *Caller) Account(user model.ContextID) (string, error) {
	switch {
	case !c.Display.IsRoot():
		return "", model.Errorf(model.KindDenied, "a display cannot queue requests")
	case c.Token != nil:
		return user.String() + " " + c.Token.ID.String(), nil
	}
	return user.String(), nil
}

// Actor returns the name under which the audit log records a request. A display acts within its
// issuer's rights, but the issuer has not made its requests.
func Actor(ctx context.Context, who access.Principal) string {
	if c := CallerOf(ctx); !c.Display.IsRoot() && who.Scope == c.Principal.Scope {
		return c.Display.String()
	}
	return who.Chain.String()
}

// WithCaller returns a context from which CallerOf returns c.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}
