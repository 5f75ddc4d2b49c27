package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

// Credentials is the request body of a login.
type Credentials struct {
	_        struct{} `additionalProperties:"false"`
	Name     string   `json:"name" maxLength:"255" example:"admin" doc:"The name of the user."`
	Password string   `json:"password" maxLength:"1024" format:"password" doc:"Five failed attempts within 15 minutes lock the name for the rest of that time."`
	Code     string   `json:"code,omitempty" maxLength:"64" doc:"For a user with TOTP: the code from the authenticator app, or a recovery code. If it is missing, the problem's name is code."`
}

type loginRequest struct{ Body Credentials }

// OpenedSession is the response to a login.
type OpenedSession struct {
	Token   string `json:"token" doc:"For the header Authorization: Bearer TOKEN. It is shown only once."`
	Expires string `json:"expires" format:"date-time" doc:"When the session expires at the latest. Restarting a node that is not in a cluster also ends it."`
}

type sessionAnswer struct{ Body OpenedSession }

type whoRequest struct {
	Address string `query:"address" maxLength:"1281" example:"/devices/local:poll_interval" doc:"PATH or PATH:NAME: explain whether the caller may act there."`
	Right   string `query:"right" enum:"view,operate,configure,administer" doc:"The right to explain; by default, the one declared for the address."`
}

// Who describes the caller.
type Who struct {
	Name        string       `json:"name" example:"admin" doc:"The name of the user."`
	Node        string       `json:"node" example:"berlin" doc:"The node that the user belongs to."`
	Rules       []string     `json:"rules" nullable:"false" example:"[\"/** administer\"]" doc:"What the user may do: pattern and right, in order; the first match applies. A right may end in +related."`
	Scope       []string     `json:"scope,omitempty" nullable:"false" doc:"Rules that further restrict the caller: those of an API token, or of a session that must first set up TOTP."`
	Token       string       `json:"token,omitempty" doc:"The path of the caller's API token."`
	Expires     string       `json:"expires,omitempty" format:"date-time" doc:"When the caller's session or token expires."`
	Sessions    []Session    `json:"sessions" nullable:"false" doc:"All sessions of the user, and the tokens that were used since the node's start."`
	Explanation *Explanation `json:"explanation,omitempty" doc:"Present if an address was given."`
}

// Session is an open session, or an API token that has been used.
type Session struct {
	ID      string `json:"id" doc:"Identifies the session. It is not a credential."`
	Kind    string `json:"kind" example:"session" doc:"session or token."`
	From    string `json:"from,omitempty" example:"127.0.0.1:52100" doc:"The address of its last request."`
	Since   string `json:"since,omitempty" format:"date-time" doc:"When the session or token began."`
	Used    string `json:"used,omitempty" format:"date-time" doc:"When the session or token was last used."`
	Expires string `json:"expires,omitempty" format:"date-time" doc:"When the session or token expires."`
	Streams int64  `json:"streams" doc:"The number of open streams."`
	Current bool   `json:"current,omitempty" doc:"This is the caller's own session."`
}

// Explanation says why an action is allowed or denied.
type Explanation struct {
	Allowed bool           `json:"allowed" doc:"Whether it is allowed, as far as this node knows."`
	Text    string         `json:"text" example:"denied by berlin, rule 3: alice has operate, configure is needed" doc:"The explanation, for users."`
	Remedy  string         `json:"remedy,omitempty" doc:"A hint on how to get access."`
	Hops    []ExplainedHop `json:"hops" nullable:"false" doc:"The decision of each node on the route."`
}

// ExplainedHop is one node's decision.
type ExplainedHop struct {
	Node    string    `json:"node" example:"berlin" doc:"The node's name."`
	Allowed bool      `json:"allowed" doc:"Whether this node allows it."`
	Known   bool      `json:"known" doc:"If false, the decision depends on rules that only that node knows."`
	Rule    int32     `json:"rule,omitempty" doc:"The number of the rule that decides."`
	Origin  string    `json:"origin,omitempty" doc:"Where the rule is defined: the user, a role, a token's scope or an export."`
	Has     RightName `json:"has,omitempty" doc:"The right that the caller has."`
	Need    RightName `json:"need,omitempty" doc:"The right that is needed."`
	Text    string    `json:"text,omitempty" doc:"The explanation, for users."`
}

type whoAnswer struct{ Body Who }

type closeRequest struct {
	Session string `query:"session" maxLength:"64" doc:"The ID of another of the caller's sessions, from getSession. By default, the current session is ended."`
	All     bool   `query:"all" doc:"End all of the caller's sessions."`
}

// Closed is the number of sessions that were ended.
type Closed struct {
	Ended int64 `json:"ended" doc:"The number of sessions ended."`
}

type closedAnswer struct{ Body Closed }

// addSession registers the session operations.
func (h *Handler) addSession() {
	register(h, operation{
		id: "openSession", tag: "session", method: http.MethodPost, path: "/session", summary: "Log in", status: http.StatusCreated,
		description: "Takes a name and a password, and returns a session token. Programs should use an API token instead, from a user's create_token function.",
		problems:    []problemCase{badRequest, {http.StatusUnauthorized, "The name or the password is wrong. The response does not say which."}, tooLarge, wrongType},
	}, func(ctx context.Context, in *loginRequest) (*sessionAnswer, error) {
		opened, err := h.cfg.Core.Login(ctx, &apiv1.LoginRequest{Name: in.Body.Name, Password: in.Body.Password, Code: in.Body.Code})
		if err != nil {
			return nil, err
		}
		return &sessionAnswer{OpenedSession{Token: opened.GetToken(), Expires: opened.GetExpires()}}, nil
	})
	register(h, operation{
		id: "getSession", tag: "session", method: http.MethodGet, path: "/session", summary: "Get the current user",
		description: "Returns the caller's identity, access rules and sessions.", problems: []problemCase{badRequest, notFound},
	}, h.who)
	register(h, operation{
		id: "closeSession", tag: "session", method: http.MethodDelete, path: "/session", summary: "Log out",
		description: "Ends one of the caller's sessions and closes its streams. To revoke an API token, remove its context.",
		problems:    []problemCase{badRequest, denied, notFound, unsupported},
	}, func(ctx context.Context, in *closeRequest) (*closedAnswer, error) {
		done, err := h.cfg.Core.Logout(ctx, &apiv1.LogoutRequest{Session: in.Session, All: in.All})
		if err != nil {
			return nil, err
		}
		return &closedAnswer{Closed{Ended: done.GetEnded()}}, nil
	})
}

func (h *Handler) who(ctx context.Context, in *whoRequest) (*whoAnswer, error) {
	request := &apiv1.WhoRequest{Right: in.Right}
	if in.Address != "" {
		request.Address = rooted(in.Address)
	}
	who, err := h.cfg.Core.Who(ctx, request)
	if err != nil {
		return nil, err
	}
	out := Who{
		Name: who.GetName(), Node: who.GetNode(), Rules: append([]string{}, who.GetRules()...), Scope: who.GetScope(), Token: who.GetToken(),
		Expires: who.GetExpires(), Sessions: []Session{},
	}
	for _, s := range who.GetSessions() {
		out.Sessions = append(out.Sessions, Session{
			ID: s.GetId(), Kind: s.GetKind(), From: s.GetFrom(), Since: s.GetSince(), Used: s.GetUsed(), Expires: s.GetExpires(),
			Streams: s.GetStreams(), Current: s.GetCurrent(),
		})
	}
	if e := who.GetExplanation(); e != nil {
		out.Explanation = &Explanation{Allowed: e.GetAllowed(), Text: e.GetText(), Remedy: e.GetRemedy(), Hops: []ExplainedHop{}}
		for _, hop := range e.GetHops() {
			out.Explanation.Hops = append(out.Explanation.Hops, ExplainedHop{
				Node: hop.GetNode(), Allowed: hop.GetAllowed(), Known: hop.GetKnown(), Rule: hop.GetRule(), Origin: hop.GetOrigin(),
				Has: RightName(hop.GetHas()), Need: RightName(hop.GetNeed()), Text: hop.GetText(),
			})
		}
	}
	return &whoAnswer{out}, nil
}
