package api

import (
	"context"
	"crypto/sha256"
	"net/http"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/senders"

	"connectrpc.com/connect"
)

// Gate authenticates the caller as the method table requires, before the body is read. The handler
// authorizes what is asked for.
func (a *API) Gate(ctx context.Context, spec connect.Spec, peer connect.Peer, header http.Header) (context.Context, error) {
	requirement, err := a.methods.Of(spec.Procedure)
	if err == nil {
		ctx, err = a.authenticateRequest(ctx, requirement, header, peer.Addr)
	}
	if err != nil {
		return nil, a.apiError(err)
	}
	return ctx, nil
}

// authenticateRequest adds the caller and their address (HOST:PORT) to the context, or refuses a
// caller who does not meet the requirement. An undeclared requirement refuses everyone.
func (a *API) authenticateRequest(ctx context.Context, requirement access.Requirement, header http.Header, address string) (context.Context, error) {
	// A deposed leader would answer from outdated state, and not know the newest sessions.
	if a.node.Cluster != nil {
		if err := a.node.Cluster.Confirm(ctx); err != nil {
			return ctx, err
		}
	}
	caller, err := a.authenticate(ctx, header, address)
	// Looking up a token fails while the node stops, which must not be reported as an invalid token.
	if cause := context.Cause(ctx); model.KindOf(cause) == model.KindUnavailable {
		return ctx, cause
	}
	if err == nil {
		if full := a.admitConnection(ctx); full != nil {
			return ctx, full
		}
	}
	if tooMany := a.node.Auth.Limits.Admit(&caller, address); tooMany != nil {
		return ctx, tooMany
	}
	if a.node.Auth.IsHeld(&caller) && !senders.IsDelivery(ctx) {
		caller, err = auth.Caller{From: address, Address: address}, auth.ErrHeld
	}
	switch requirement.Who {
	case access.Public:
		// A valid token may get a fuller response. An invalid one counts as none.
		err = nil
	case access.Authenticated, access.Entitled, access.Declared, access.Filtered:
	default:
		return ctx, model.Errorf(model.KindDenied, "this endpoint is not available to any caller here")
	}
	if requirement.Right > model.RightView && !caller.Display.IsRoot() {
		return auth.WithCaller(ctx, caller), model.Errorf(model.KindDenied, "a display can only view") // the caller is for the audit row
	}
	if err == nil {
		err = a.node.Auth.RequireTOTP(ctx, &caller, requirement)
	}
	if err != nil {
		return ctx, err
	}
	return auth.WithCaller(ctx, caller), nil
}

// authenticate finds the owner of a request's token. Unknown and expired tokens, and those not
// allowed from this address, get the same error. The Caller has the address even then.
func (a *API) authenticate(ctx context.Context, header http.Header, address string) (auth.Caller, error) {
	scheme, token, _ := strings.Cut(header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") && len(token) <= 256 {
		hash := auth.TokenHash(sha256.Sum256([]byte(token)))
		switch {
		case strings.HasPrefix(token, auth.SessionPrefix):
			if c, ok := a.node.Auth.Sessions.Caller(hash, address); ok {
				return c, nil
			}
		case strings.HasPrefix(token, auth.TokenPrefix):
			if c, ok := a.node.Auth.Tokens.Caller(ctx, hash, address); ok {
				return c, nil
			}
		case strings.HasPrefix(token, auth.DisplayPrefix):
			if c, ok := a.node.Auth.Displays(hash, address); ok {
				return c, nil
			}
		}
	}
	return auth.Caller{From: address, Address: address}, &model.Error{
		Kind: model.KindUnauthenticated, Detail: "no valid token was given", Remedy: "log in, and send the header Authorization: Bearer TOKEN",
	}
}
