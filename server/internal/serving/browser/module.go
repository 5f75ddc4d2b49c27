// Package browser is what a node adds to its API for web browsers: the console's files, sessions
// in a cookie, one-time sign-in tickets, and many event streams over one connection. It decides no
// rights. Every request that it passes on is authorized by the API as if it carried a bearer token.
package browser

import (
	"context"
	"encoding/json"
	"mime"
	"net/http"
	"time"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

// maxBody bounds a request to this module. It leaves room for a watch of 1,000 long addresses.
const maxBody = 512 << 10

// API is what the module needs of the node's API.
type API interface {
	Login(context.Context, *apiv1.LoginRequest) (*apiv1.LoginResponse, error)
	Logout(context.Context, *apiv1.LogoutRequest) (*apiv1.LogoutResponse, error)
	// EnterStream counts a stream against the caller's limit. The context ends with the session.
	EnterStream(context.Context) (within context.Context, leave func(), err error)
}

// Config holds the module's dependencies.
type Config struct {
	ID  model.NodeID
	Now func() time.Time
	// Reached is the time by which credentials expire, as in controller.Env.
	Reached func() time.Time
	Log     hclog.Logger
	API     API
	Auth    *auth.Auth
	// FinishSSO completes a sign-in through an identity provider.
	FinishSSO func(context.Context, *apiv1.FinishSsoRequest) (*apiv1.LoginResponse, error)
	// Console serves the console's files and the manual. Without it the module adds nothing to the node.
	Console http.Handler
}

// Browser serves the routes below /console and /help.
type Browser struct {
	cfg         Config
	tickets     tickets
	connections connections
}

// New makes the module.
func New(cfg Config) *Browser { return &Browser{cfg: cfg} }

// Module registers the routes and the cookie middleware with a node.
func (b *Browser) Module() controller.Module {
	if b.cfg.Console == nil {
		return controller.Module{Name: "browser"}
	}
	public := access.Requirement{Who: access.Public}
	signedIn := access.Requirement{Who: access.Authenticated}
	return controller.Module{
		Name: "browser",
		Wrap: b.acceptCookie,
		Routes: []controller.Route{
			{Pattern: "GET /{$}", Requirement: public, Handler: b.cfg.Console},
			{Pattern: "GET /console/assets/{file}", Requirement: public, Handler: b.cfg.Console},
			{Pattern: "GET /help", Requirement: public, Handler: b.cfg.Console},
			{Pattern: "GET /help/{address...}", Requirement: public, Handler: b.cfg.Console},
			{Pattern: "POST /console/session", Requirement: public, Handler: handler(b.signIn)},
			{Pattern: "DELETE /console/session", Requirement: public, Handler: handler(b.signOut)},
			{Pattern: "POST /console/tickets", Requirement: signedIn, Handler: handler(b.issueTicket)},
			{Pattern: "GET /console/live", Requirement: signedIn, Handler: handler(b.serveLive)},
			{Pattern: "POST /console/live/{id}", Requirement: signedIn, Handler: handler(b.changeLive)},
		},
	}
}

// handler answers an error as the REST API does, with a problem document.
type handler func(http.ResponseWriter, *http.Request) error

// ServeHTTP implements http.Handler.
func (h handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if err := h(w, r); err != nil {
		rest.Refuse(w, rest.Interrupted(r.Context(), err))
	}
}

// jsonBody decodes a JSON request body of at most limit bytes. Unknown fields are an error.
func jsonBody(w http.ResponseWriter, r *http.Request, limit int64, into any) error {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind != "application/json" {
		return model.Errorf(model.KindInvalid, "the body must be application/json")
	}
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, limit))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(into); err != nil {
		return model.Errorf(model.KindInvalid, "the body cannot be read: %.200s", err.Error())
	}
	return nil
}
