package router

import (
	"context"
	"encoding/hex"
	"errors"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/store"
)

// relay relays a peer's request, and records it and the owner's response. It continues if the peer
// disconnects, so that this node learns the outcome.
func (l *requestQueue) relay(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	known, there, err := l.Row(ctx, q.ID)
	if err != nil {
		return Response{Fate: model.FatePending}, err
	}
	if there && (known.Role != store.RolePassed || known.Link != who.Link) {
		return Response{}, model.RequestIDReusedError()
	}

	if q.Look {
		attempt, response := l.sendOnce(ctx, who, q)
		if there {
			l.recordRelayed(ctx, known.Ledger, attempt)
		}
		return l.relayResponse(attempt, response, true)
	}

	if err := l.validate(ctx, who, q); err != nil {
		if err = l.temporaryIfStale(err, &attemptResult{}, q); !isPermanent(err) {
			return Response{Fate: model.FatePending}, err
		}
		l.router.auditRefusal(ctx, who, q, err)
		return Response{}, err
	}

	row := l.RowOf(who, q, store.RolePassed, model.FateSent)
	if there {
		row.Made = known.Made
		row.Attempts = known.Attempts
		row.Via = known.Via
	}
	row.Attempts++
	if err := l.checkCapacity(&row); err != nil && !there {
		return Response{Fate: model.FatePending}, err
	}
	if err := l.Put(ctx, row); err != nil {
		return Response{Fate: model.FatePending}, err
	}
	l.Reached("passed")

	attempt, response := l.sendOnce(context.WithoutCancel(ctx), who, q)
	l.recordRelayed(ctx, row, attempt)
	return l.relayResponse(attempt, response, false)
}

// recordRelayed records the result of relaying a request.
func (l *requestQueue) recordRelayed(ctx context.Context, row store.Ledger, attempt *attemptResult) {
	fate := attempt.fate
	switch {
	case fate == model.FateNone && attempt.err == nil:
		fate = model.FateDone
	case fate == model.FateNone && !attempt.leftNode:
		fate = model.FatePending
	case fate == model.FateNone && isPermanent(attempt.err) && !attempt.broken:
		fate = model.FateFailed
	case fate == model.FateNone:
		fate = model.FateSent
	}

	now, there, err := l.Row(ctx, row.ID)
	if err != nil && !fate.Ended() { // do not risk overwriting a final outcome
		l.log.Warn("the outcome of a relayed request could not be read", "request", IDText(row.ID), "error", err)
		return
	}
	nothingNew := now.Fate == fate || now.Fate.Ended() && !fate.Ended()
	ownerNotAsked := fate == model.FatePending && attempt.owner.IsZero() && attempt.leftNode
	if there && nothingNew || ownerNotAsked {
		return
	}

	row.Fate = fate
	row.Since = model.TimeOf(l.now())
	row.Problem = nil
	if fate.Ended() && fate != model.FateDone {
		row.Problem = problemBytes(attempt.err)
	}
	if len(attempt.via) > 0 {
		row.Via = attempt.via
	}
	if err := l.Put(ctx, row); err != nil {
		l.log.Warn("the outcome of a relayed request could not be stored", "request", IDText(row.ID), "fate", fate, "error", err)
	}
}

// relayResponse builds the response to the previous node: the outcome if it is known, otherwise whether
// the request left this node.
func (l *requestQueue) relayResponse(attempt *attemptResult, r Response, look bool) (Response, error) {
	r.Fate, r.Owner = attempt.fate, attempt.owner
	switch {
	case r.Fate != model.FateNone || attempt.err == nil:
	case !attempt.leftNode && isPermanent(attempt.err):
	case !attempt.leftNode || look:
		r.Fate = model.FatePending
	case !isPermanent(attempt.err):
		r.Fate = model.FateSent
	}
	return r, attempt.err
}

// AccountOf identifies whose rights a request is resent with: the user's, or those of the token
// that made it. It uses IDs, because a new user may get the name of a removed one.
func (l *requestQueue) AccountOf(ctx context.Context, who access.Principal) (string, error) {
	c, enabled := auth.EnabledUser(l.tree, who.Chain.Person.Name)
	if !enabled {
		return "", model.Errorf(model.KindDenied, "denied by %s: there is no user %s", l.router.node, who.Chain.Person.Name)
	}
	caller := auth.CallerOf(ctx)
	return caller.Account(c.ID)
}

// IsOf reports whether a request belongs to the user who now has this name.
func (l *requestQueue) IsOf(row *store.Ledger, name string) bool {
	user, _, _ := strings.Cut(row.Account, " ")
	c, enabled := auth.EnabledUser(l.tree, name)
	sameName := row.Link == "" && row.Person == name
	return sameName && enabled && c.ID.String() == user
}

// PrincipalOf returns the author of a request, with their current rights.
func (l *requestQueue) PrincipalOf(ctx context.Context, row *store.Ledger) (access.Principal, error) {
	who := auth.Principal(row.Person, l.router.node)
	c, enabled := auth.EnabledUser(l.tree, row.Person)
	if !enabled {
		return who, model.Errorf(model.KindDenied, "denied by %s: the user %s no longer exists or is disabled", l.router.node, row.Person)
	}
	user, by, byToken := strings.Cut(row.Account, " ")
	if c.ID.String() == user && !byToken {
		return who, nil
	}
	if id, err := model.ParseContextID(by); err == nil && c.ID.String() == user {
		token, err := l.tokens.ByID(ctx, id)
		if err != nil {
			return who, model.Errorf(model.KindUnavailable, "cannot read the token that made the request: %w", err) // retried, whatever the cause
		}
		if token != nil && l.tokens.IsHeld(token) {
			return who, model.Errorf(model.KindUnavailable, "the token that made the request is held since a restore") // retried
		}
		if token != nil && l.tokens.Paused(token) != "" {
			return who, model.Errorf(model.KindDenied, "denied by %s: the token that made the request is paused", l.router.node)
		}
		if token != nil && token.User == row.Person && !l.tokens.Expired(token.Expires) {
			who.Scope = token.Scope
			who.Tenure.Token = token.Path.Base()
			return who, nil
		}
	}
	return who, model.Errorf(model.KindDenied, "denied by %s: the user or token that made the request no longer exists", l.router.node)
}

// asError converts any error to a model.Error.
func asError(err error) *model.Error {
	if e, ok := errors.AsType[*model.Error](err); ok {
		return e
	}
	return &model.Error{Kind: model.KindOf(err), Err: err}
}

// IDText formats a request ID in hexadecimal.
func IDText(id store.RequestID) string { return hex.EncodeToString(id[:]) }
