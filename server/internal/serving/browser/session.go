package browser

import (
	"context"
	"crypto/sha256"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
)

// maxSignInBody bounds what an unauthenticated client may send.
const maxSignInBody = 16 << 10

// requestOrigin is what the middleware knows about a request.
type requestOrigin struct {
	api      http.Handler // the API behind the middleware
	byCookie bool
}

type originKey struct{}

func originOf(r *http.Request) requestOrigin {
	o, _ := r.Context().Value(originKey{}).(requestOrigin)
	return o
}

// acceptCookie turns the session cookie into a bearer token, for requests from the console's own
// origin only. SameSite is not enough: another port of the host, or a sibling domain, is the same
// site. Any other request reaches the API unauthenticated, and so changes nothing.
func (b *Browser) acceptCookie(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token := b.cookieToken(r)
		r = r.WithContext(context.WithValue(r.Context(), originKey{}, requestOrigin{api: next, byCookie: token != ""}))
		if token != "" {
			r.Header = r.Header.Clone()
			r.Header.Set("Authorization", "Bearer "+token)
		}
		next.ServeHTTP(w, r)
	})
}

func (b *Browser) cookieToken(r *http.Request) string {
	if r.Header.Get("Authorization") != "" || !sameOrigin(r) {
		return ""
	}
	if cookie, err := r.Cookie(b.cookieName(true)); err == nil {
		return cookie.Value
	}
	// Any page of the domain could have set a cookie without the __Host- prefix.
	if cookie, err := r.Cookie(b.cookieName(false)); err == nil && isLoopback((&url.URL{Host: r.Host}).Hostname()) {
		return cookie.Value
	}
	return ""
}

// sameOrigin reports whether a page of this origin made the request. Sec-Fetch-Site also holds
// behind a reverse proxy that rewrites Host. Origin is the fallback where it is absent.
func sameOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site == "same-origin"
	}
	from, err := url.Parse(r.Header.Get("Origin"))
	return err == nil && from.Host != "" && from.Host == r.Host
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

// cookieName contains the node's ID because cookies ignore ports, and one host may run many nodes.
func (b *Browser) cookieName(secure bool) string {
	name := "banyan-" + b.cfg.ID.String()[:12]
	if secure {
		return "__Host-" + name
	}
	return name
}

// cookieFor returns an empty session cookie for the page that asks, or refuses that page.
func (b *Browser) cookieFor(r *http.Request) (*http.Cookie, error) {
	from, err := url.Parse(r.Header.Get("Origin"))
	if err != nil || !sameOrigin(r) {
		return nil, &model.Error{
			Kind: model.KindDenied, Detail: "the request does not come from this node's console",
			Remedy: "programs sign in with POST /api/v1/session",
		}
	}
	secure := from.Scheme != "http"
	if !secure && !isLoopback(from.Hostname()) {
		return nil, &model.Error{Kind: model.KindDenied, Detail: "the console needs HTTPS", Remedy: "open it with https://"}
	}
	//nolint:gosec // Secure is off on plain-HTTP loopback only, where some browsers would drop the cookie
	return &http.Cookie{Name: b.cookieName(secure), Path: "/", Secure: secure, HttpOnly: true, SameSite: http.SameSiteStrictMode}, nil
}

// signIn opens a session with a password or a provider's response, or takes over a ticket's. The
// page never sees the token. A wall display presents its credential instead.
func (b *Browser) signIn(w http.ResponseWriter, r *http.Request) error {
	cookie, err := b.cookieFor(r)
	if err != nil {
		return err
	}
	var body struct {
		Name     string `json:"name"`
		Password string `json:"password"`
		Code     string `json:"code"`
		Ticket   string `json:"ticket"`
		Flow     string `json:"flow"`
		Response string `json:"response"`
		Display  string `json:"display"`
	}
	if err := jsonBody(w, r, maxSignInBody, &body); err != nil {
		return err
	}
	var session grant
	switch {
	case body.Ticket != "":
		session, err = b.tickets.redeem(body.Ticket, b.cfg.Reached())
	case body.Display != "":
		session, err = b.displayGrant(body.Display, auth.CallerOf(r.Context()).Address)
	case body.Flow != "":
		session, err = grantOf(b.cfg.FinishSSO(r.Context(), &apiv1.FinishSsoRequest{Flow: body.Flow, Response: body.Response}))
	default:
		session, err = grantOf(b.cfg.API.Login(r.Context(), &apiv1.LoginRequest{Name: body.Name, Password: body.Password, Code: body.Code}))
	}
	if err != nil {
		return err
	}
	// Max-Age, unlike Expires, does not depend on the browser's clock.
	cookie.Value = session.token
	cookie.MaxAge = max(1, int(session.ends.Sub(b.cfg.Reached()).Seconds()))
	http.SetCookie(w, cookie)
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// displayCookieLifetime is the most that browsers allow. The page then signs in again by itself.
const displayCookieLifetime = 400 * 24 * time.Hour

func (b *Browser) displayGrant(token, address string) (grant, error) {
	if _, valid := b.cfg.Auth.Displays(sha256.Sum256([]byte(token)), address); !valid {
		return grant{}, &model.Error{Kind: model.KindUnauthenticated, Detail: "this display link is not valid", Remedy: "ask an administrator for a new one"}
	}
	return grant{token: token, ends: b.cfg.Reached().Add(displayCookieLifetime)}, nil
}

func grantOf(opened *apiv1.LoginResponse, err error) (grant, error) {
	if err != nil {
		return grant{}, err
	}
	ends, err := time.Parse(time.RFC3339Nano, opened.GetExpires())
	return grant{token: opened.GetToken(), ends: ends}, err
}

// signOut ends the session, if it has not ended already, and removes the cookie.
func (b *Browser) signOut(w http.ResponseWriter, r *http.Request) error {
	cookie, err := b.cookieFor(r)
	if err != nil {
		return err
	}
	cookie.MaxAge = -1
	http.SetCookie(w, cookie) // also if the end of the session cannot be stored
	if auth.CallerOf(r.Context()).Session != nil {
		if _, err := b.cfg.API.Logout(r.Context(), &apiv1.LogoutRequest{}); err != nil {
			return err
		}
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
