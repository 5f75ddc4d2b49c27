package api

import (
	"context"
	"fmt"
	"os"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Login opens a session.
func (a *API) Login(ctx context.Context, q *apiv1.LoginRequest) (*apiv1.LoginResponse, error) {
	token, expires, err := a.node.Auth.Sessions.Login(ctx, q.GetName(), q.GetPassword(), q.GetCode(), auth.CallerOf(ctx).Address)
	if err != nil {
		return nil, err
	}
	if err := a.admitConnection(ctx); err != nil {
		return nil, err
	}
	return &apiv1.LoginResponse{Token: token, Expires: expires.String()}, nil
}

// Logout ends the caller's current session, another one, or all. An API token is revoked by
// removing it instead.
func (a *API) Logout(ctx context.Context, q *apiv1.LogoutRequest) (*apiv1.LogoutResponse, error) {
	caller := auth.CallerOf(ctx)
	name := caller.Principal.Chain.Person.Name
	selected := func(s *auth.Session) bool { return s == caller.Session }
	switch {
	case q.GetAll():
		selected = func(s *auth.Session) bool { return s.Name == name }
	case q.GetSession() != "":
		selected = func(s *auth.Session) bool { return s.Name == name && s.ID == q.GetSession() }
	case caller.Session == nil:
		return nil, model.Errorf(model.KindUnsupported, "this is an API token: remove its context to revoke it")
	}
	if caller.Principal.Scope != nil && caller.Session == nil {
		return nil, model.Errorf(model.KindDenied, "denied by %s: a token with a scope cannot end sessions", a.node.Name)
	}
	ended := a.node.Auth.Sessions.EndWhere(selected)
	if ended == 0 && q.GetSession() != "" {
		return nil, auth.NoSession()
	}
	if err := a.node.Auth.Sessions.Sync(ctx); err != nil {
		return nil, err
	}
	what := "this session"
	if q.GetAll() {
		what = fmt.Sprintf("all %d sessions", ended)
	} else if q.GetSession() != "" {
		what = "session " + q.GetSession()
	}
	// The sessions have ended even if the audit row cannot be written.
	wait, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.AuditWait)
	defer cancel()
	if err := a.node.Audit.Write(wait, store.Audit{Who: audit.Text(name), From: audit.Text(caller.From), Operation: "logout", What: audit.Text(what), Outcome: audit.OutcomeDone}); err != nil {
		a.log.Warn("a logout could not be recorded", "user", name, "error", err)
	}
	return &apiv1.LogoutResponse{Ended: int64(ended)}, nil
}

// Who returns the caller's identity, rights and sessions.
func (a *API) Who(ctx context.Context, q *apiv1.WhoRequest) (*apiv1.WhoResponse, error) {
	caller := auth.CallerOf(ctx)
	person := caller.Principal.Chain.Person
	out := &apiv1.WhoResponse{Name: person.Name, Node: person.Node, Expires: caller.Expires.String(), Sessions: a.sessionsOf(&caller)}
	if caller.Token != nil {
		out.Token = caller.Token.Path.String()
	}
	for _, r := range caller.Principal.Scope.Rules() {
		out.Scope = append(out.Scope, r.Text())
	}
	if !caller.Display.IsRoot() { // it learns nothing of its issuer's rules
		out.Token = caller.Display.String()
		out.Rules = out.Scope
		out.Expires = ""
		return out, nil
	}
	user, enabled := auth.EnabledUser(a.node.Tree, person.Name)
	if !enabled {
		return out, nil
	}
	if q.GetAddress() != "" {
		var err error
		if out.Explanation, err = a.Router.ExplainSelf(ctx, caller.Principal, q.GetAddress(), q.GetRight()); err != nil {
			return nil, err
		}
	}
	rules, err := auth.PolicyRules(a.node.Auth.Policies, &user)
	for _, r := range rules {
		out.Rules = append(out.Rules, r.Text())
	}
	return out, err
}

// sessionsOf lists the caller's sessions and tokens. A scoped token sees only itself.
func (a *API) sessionsOf(caller *auth.Caller) []*apiv1.Session {
	var out []*apiv1.Session
	name := caller.Principal.Chain.Person.Name
	for _, p := range append(a.node.Auth.Sessions.Present(name), a.node.Auth.Tokens.Present(name)...) {
		isOwnSession := caller.Session != nil && p.ID == caller.Session.ID
		isOwnToken := caller.Token != nil && p.ID == caller.Token.Path.Base()
		current := isOwnSession || isOwnToken
		if caller.Principal.Scope != nil && !current {
			continue
		}
		if len(out) == auth.MostTold {
			break
		}
		out = append(out, &apiv1.Session{
			Id: p.ID, User: p.User, From: p.From, Since: p.Since.String(), Used: p.Used.String(), Expires: p.Expires.String(), Kind: p.Kind,
			Streams: p.Streams, Current: current,
		})
	}
	return out
}

// Info identifies the node. Anyone gets its name and ID, to check that they reached the right one;
// the rest needs view on /system.
func (a *API) Info(ctx context.Context, _ *apiv1.InfoRequest) (*apiv1.InfoResponse, error) {
	n := a.node
	out := &apiv1.InfoResponse{Name: a.node.Name, Id: n.ID.String()}
	who := auth.CallerOf(ctx).Principal
	if !a.Router.Decide(who, access.Entity{Path: controller.SystemPath, Kind: controller.KindNode}, model.RightView, false).Allowed {
		return out, nil
	}
	contexts, _ := a.node.Tree.Count()
	out.Version = a.node.Version
	out.Epoch = n.Store.Epoch().String()
	out.Started = model.TimeOf(n.Started).String()
	out.Contexts = int64(contexts)
	out.ProcessId = int64(os.Getpid())
	return out, nil
}
