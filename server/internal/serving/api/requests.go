package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/store"
)

// parseDeadline parses a queued request's deadline: a duration, which depends only on this node's
// clock, or an instant.
func (a *API) parseDeadline(text string, async bool) (model.Time, bool, error) {
	if text == "" {
		if async {
			return 0, false, &model.Error{Kind: model.KindInvalid, Detail: "only a queued request can return before it is done", Remedy: "give until, like 10m"}
		}
		return 0, false, nil
	}
	if length, err := model.ParseDuration(text); err == nil {
		if length <= 0 || length > router.MostUntil {
			return 0, false, model.Errorf(model.KindInvalid, "until: must be in the future, by %s at most", router.MostUntil)
		}
		return model.TimeOf(a.Router.Now().Add(length)), async, nil
	}
	at, err := model.ParseTime(text)
	if err != nil {
		return 0, false, model.Errorf(model.KindInvalid, "until: %.64q is neither a length of time like 10m nor an instant like 2026-01-02T15:04:05Z", text)
	}
	return at, async, nil
}

// queuedInfo describes a queued request; nil if the request was not queued.
func (a *API) queuedInfo(ctx context.Context, done *router.Response) *apiv1.RequestInfo {
	if done.Kept == [16]byte{} {
		return nil
	}
	k, there, err := a.Router.Ledger.Row(ctx, done.Kept)
	if err != nil { // still report the outcome
		return &apiv1.RequestInfo{Id: router.IDText(done.Kept), Fate: done.Fate.String()}
	}
	if !there {
		return nil
	}
	return a.requestInfo(ctx, &k)
}

// Requests lists queued requests, the newest first.
func (a *API) Requests(ctx context.Context, q *apiv1.RequestsRequest) (*apiv1.RequestsResponse, error) {
	if q.GetId() != "" {
		one, err := a.oneRequest(ctx, q.GetId(), q.GetWait())
		if err != nil {
			return nil, err
		}
		return &apiv1.RequestsResponse{Requests: []*apiv1.RequestInfo{one}}, nil
	}
	limit := int(q.GetLimit())
	if limit == 0 {
		limit = defaultList
	}
	last, err := a.cursorRequest(ctx, q.GetAfter())
	switch {
	case err != nil:
		return nil, err
	case limit < 1 || limit > maxList:
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, maxList)
	case q.GetWait():
		return nil, model.Errorf(model.KindInvalid, "wait requires a request ID")
	}
	out := &apiv1.RequestsResponse{}
	for k, err := range a.Router.Ledger.Behind(ctx, last, q.GetEnded()) {
		switch {
		case err != nil:
			return nil, err
		case !a.maySee(ctx, &k):
		case len(out.GetRequests()) == limit:
			out.More = true
			return out, nil
		default:
			out.Requests = append(out.Requests, a.requestInfo(ctx, &k))
		}
	}
	return out, nil
}

// cursorRequest returns the request after which a page starts, or nil for the first page. That
// request may have finished since the previous page.
func (a *API) cursorRequest(ctx context.Context, after string) (*store.Ledger, error) {
	if after == "" {
		return nil, nil //nolint:nilnil // the first page has no cursor
	}
	id, err := ParseID(after)
	if err != nil {
		return nil, err
	}
	k, there, err := a.Router.Ledger.Row(ctx, id)
	if err != nil {
		return nil, err
	}
	if !there || !a.maySee(ctx, &k) {
		return nil, &model.Error{
			Kind: model.KindInvalid, Detail: fmt.Sprintf("%s is not a valid cursor: no request that you may see has this ID any more", router.IDText(id)), Remedy: "begin with the first page again",
		}
	}
	return &k.Ledger, nil
}

// oneRequest describes a request. With wait, it returns when the request has finished, or shortly
// before the caller's deadline.
func (a *API) oneRequest(ctx context.Context, text string, wait bool) (*apiv1.RequestInfo, error) {
	k, err := a.requestNamed(ctx, text)
	if err != nil {
		return nil, err
	}
	id := k.ID
	if wait && !k.Fate.Ended() {
		waiting, cancel := context.WithTimeout(ctx, router.AttemptTime)
		if deadline, limited := ctx.Deadline(); limited {
			left := time.Until(deadline)
			cancel()
			waiting, cancel = context.WithTimeout(ctx, min(router.AttemptTime, left-min(maxResponseMargin, left/10)))
		}
		a.Router.Ledger.Await(waiting, id)
		cancel()
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		if k, _, err = a.Router.Ledger.Row(ctx, id); err != nil {
			return nil, err
		}
		if !a.maySee(ctx, &k) {
			return nil, router.NoRequest()
		}
	}
	return a.requestInfo(ctx, &k), nil
}

// requestNamed finds a request by its ID or a prefix of it. Requests that the caller may not see do
// not make a prefix ambiguous.
func (a *API) requestNamed(ctx context.Context, text string) (router.Kept, error) {
	if !isPrefix(text) {
		id, err := ParseID(text)
		if err != nil {
			return router.Kept{}, &model.Error{Kind: model.KindInvalid, Detail: "the ID of a request has 32 hexadecimal digits, of which at least the first four are required", Remedy: "see banyan requests --all"}
		}
		if k, there, err := a.Router.Ledger.Row(ctx, id); err != nil || there && a.maySee(ctx, &k) {
			return k, err
		}
		return router.Kept{}, router.NoRequest()
	}
	found, err := a.Router.Ledger.Beginning(ctx, text)
	if err != nil {
		return router.Kept{}, err
	}
	found = slices.DeleteFunc(found, func(k router.Kept) bool { return !a.maySee(ctx, &k) })
	switch len(found) {
	case 0:
		return router.Kept{}, router.NoRequest()
	case 1:
		return found[0], nil
	}
	return router.Kept{}, &model.Error{Kind: model.KindInvalid, Detail: fmt.Sprintf("the IDs of %d requests begin with %s", len(found), text), Remedy: "give more digits"}
}

// isPrefix reports whether text is a partial ID. Fewer than four digits are taken for a typo.
func isPrefix(text string) bool {
	return len(text) >= 4 && len(text) < 2*len(store.RequestID{}) && strings.Trim(text, "0123456789abcdefABCDEF") == ""
}

// CancelRequest cancels a request that originates here and has not been sent.
func (a *API) CancelRequest(ctx context.Context, q *apiv1.CancelRequestRequest) (*apiv1.RequestInfo, error) {
	if q.GetId() == "" {
		return nil, model.Errorf(model.KindInvalid, "the ID of the request is missing")
	}
	k, err := a.requestNamed(ctx, q.GetId())
	if err != nil {
		return nil, err
	}
	id := k.ID
	who := auth.CallerOf(ctx).Principal
	if !a.isAuthor(who, &k) && !a.administers(who) {
		return nil, model.Errorf(model.KindDenied, "denied by %s: only its author or an administrator of the node may cancel a request", a.node.Name)
	}
	if err := a.Router.Ledger.Cancel(ctx, who, id); err != nil {
		return nil, err
	}
	if k, _, err = a.Router.Ledger.Row(ctx, id); err != nil {
		return nil, err
	}
	return a.requestInfo(ctx, &k), nil
}

// isAuthor reports whether the principal made a request here. A scoped token never counts as the
// author, so it is limited to what it may see.
func (a *API) isAuthor(who access.Principal, k *router.Kept) bool {
	return who.Link == "" && who.Scope == nil && a.Router.Ledger.IsOf(&k.Ledger, who.Chain.Person.Name)
}

func (a *API) administers(who access.Principal) bool {
	return a.Router.Decide(who, access.Entity{Path: controller.SystemPath, Kind: controller.KindNode}, model.RightAdminister, true).Allowed
}

// maySee reports whether the caller may see a request: as its author, by seeing its target, or as
// an administrator.
func (a *API) maySee(ctx context.Context, k *router.Kept) bool {
	who := auth.CallerOf(ctx).Principal
	if k.ID == [16]byte{} {
		return false
	}
	if a.isAuthor(who, k) || a.administers(who) {
		return true
	}
	path, err := model.ParsePath(k.Path)
	if err != nil || path.IsRoot() {
		return false
	}
	// A request that has ended may be from a former tenant of the same name.
	if k.Fate.Ended() && isolation.InHome(a.node.Tree, path) {
		return false
	}
	entity := access.Entity{Path: path}
	if c, there := a.node.Tree.Lookup(path); there {
		entity.Kind = c.Schema.Kind
	}
	return a.Router.Decide(who, entity, model.RightView, false).Allowed
}

// requestInfo describes a visible request. Only its author and administrators see who made it and
// its error, and only the author sees its results.
func (a *API) requestInfo(ctx context.Context, k *router.Kept) *apiv1.RequestInfo {
	who := auth.CallerOf(ctx).Principal
	info := &apiv1.RequestInfo{
		Id: router.IDText(k.ID), Role: k.Role.String(), Fate: k.Fate.String(), Operation: k.Operation, Path: k.Path, Name: k.Name, Made: k.Made.String(),
		Until: k.Until.String(), Since: k.Since.String(), Attempts: int64(k.Attempts), Via: k.Via,
	}
	problem := router.ProblemOfRow(&k.Ledger)
	if problem == nil {
		problem = k.Waits
	}
	if problem != nil {
		info.Kind = problem.Kind.String()
	}
	own := a.isAuthor(who, k)
	if !own && !a.administers(who) {
		return info
	}
	info.Who = k.Who
	if problem != nil {
		bare := *problem
		bare.Op = ""
		bare.Path = model.Root
		bare.Name = ""
		info.Problem = bare.Error()
	}
	if !own || k.Role != store.RoleMade || k.Fate != model.FateDone {
		return info
	}
	if done, err := a.Router.Ledger.Outcome(ctx, k); err == nil {
		if !done.Revision.IsZero() {
			info.Revision = done.Revision.String()
		}
		info.Results = a.results(who, done.Results, a.functionOf(k))
		info.Command = done.Command
	}
	return info
}

// functionOf returns the function that a request calls, or nil if that no longer exists.
func (a *API) functionOf(k *router.Kept) *model.Function {
	path, err := model.ParsePath(k.Path)
	if err != nil {
		return nil
	}
	c, there := a.node.Tree.Lookup(path)
	if !there {
		return nil
	}
	at := c.Schema.FunctionIndex(k.Name)
	if at < 0 {
		return nil
	}
	return &c.Schema.Functions[at]
}
