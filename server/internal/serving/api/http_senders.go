package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/senders"
)

// withOtherSchemes also accepts an API token by basic authentication, and as InfluxDB's clients send it.
func withOtherSchemes(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if token := tokenInOtherScheme(q); strings.HasPrefix(token, auth.TokenPrefix) {
			q.Header.Set("Authorization", "Bearer "+token)
		}
		next.ServeHTTP(w, q)
	})
}

func tokenInOtherScheme(q *http.Request) string {
	if scheme, token, _ := strings.Cut(q.Header.Get("Authorization"), " "); strings.EqualFold(scheme, "Token") {
		return token[strings.LastIndexByte(token, ':')+1:] // clients of InfluxDB 1.8 put a user name first
	}

	// A browser adds a password that it remembers to the requests of other sites' pages too.
	if site := q.Header.Get("Sec-Fetch-Site"); site == "cross-site" || site == "same-site" {
		return ""
	}
	user, password, _ := q.BasicAuth()
	return cmp.Or(password, user)
}

// hasPasswordInURL reports whether a request is from a client of InfluxDB 1 that has no other credentials
// than the parameter p.
func hasPasswordInURL(q *http.Request) bool {
	isInflux := slices.Contains([]string{"/write", "/api/v2/write", "/query"}, q.URL.Path)
	return isInflux && q.URL.Query().Has("p") && q.Header.Get("Authorization") == ""
}

// refusePasswordInURL responds in the format that InfluxDB 1 clients display. It does not check the
// password.
func refusePasswordInURL(w http.ResponseWriter) {
	const text = "a password in the URL is not accepted, because proxies log URLs: send an API token by basic authentication, " +
		"or set the client to InfluxDB 2 and enter it as the token; in Node-RED, choose version 2.0"
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusUnauthorized)
	_ = json.NewEncoder(w).Encode(map[string]string{"code": "unauthorized", "message": text, "error": text}) // the client has gone
}

// trackSender records the outcome of each request of a sender, which is a client with an API token.
// defaultPath is the destination of a request that names none.
func (a *API) trackSender(defaultPath string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		_, token, _ := strings.Cut(q.Header.Get("Authorization"), " ")
		holder, known := a.node.Auth.Tokens.HolderOf(q.Context(), sha256.Sum256([]byte(token)), q.RemoteAddr)
		if !known {
			next.ServeHTTP(w, q)
			return
		}

		var request senders.Request
		request.To, _ = model.ParsePath(cmp.Or(q.URL.Query().Get("path"), q.Header.Get("Banyan-Path"), defaultPath))
		answer := &refusalWriter{statusWriter: statusWriter{ResponseWriter: w}}
		next.ServeHTTP(answer, q.WithContext(senders.WithRequest(q.Context(), &request)))

		outcome := a.outcomeAt(holder.Principal, request.To)
		switch kind, text := answer.refusal(); {
		case holder.Cause != "":
			outcome = senders.Outcome{To: outcome.To, Cause: holder.Cause, Hint: holder.Hint}
		case kind == model.KindUnavailable: // the sender repeats it, and the node has alerts of its own
			return
		case answer.status == http.StatusSwitchingProtocols: // its messages were noted one by one
			return
		case request.Dropped != "":
			outcome.Cause = request.Dropped
			outcome.Hint = senders.HintFor(model.KindInvalid)
			outcome.Partial = !request.All
		case text != "":
			outcome.Cause = text
			outcome.Hint = senders.HintFor(kind)
		}
		a.node.Auth.Senders.Note(holder.Token, outcome)
	})
}

const hintURL = "Correct the sender's URL. Remote write goes to /prometheus/api/v1/write, OTLP to /v1/metrics and /v1/logs, " +
	"JSON lines to /v1/events, and line protocol to /write."

// trackUnknownRoutes records a problem for each sender that posts data to an unknown URL.
func (a *API) trackUnknownRoutes(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		isRPC := strings.HasPrefix(q.URL.Path, "/banyan.") || strings.HasPrefix(q.URL.Path, "/grpc.")
		if q.Method != http.MethodPost || isRPC {
			next.ServeHTTP(w, q)
			return
		}

		answer := &refusalWriter{statusWriter: statusWriter{ResponseWriter: w}}
		next.ServeHTTP(answer, q)
		if !answer.isUnknownRoute() {
			return
		}

		token := cmp.Or(tokenInOtherScheme(q), strings.TrimPrefix(q.Header.Get("Authorization"), "Bearer "))
		if holder, known := a.node.Auth.Tokens.HolderOf(q.Context(), sha256.Sum256([]byte(token)), q.RemoteAddr); known {
			a.node.Auth.Senders.Note(holder.Token, senders.Outcome{Cause: fmt.Sprintf("the node has no route %q", routeOf(q)), Hint: hintURL})
		}
	})
}

// routeOf returns the start of a request's path. The rest may name a context that an alert's readers may not see.
func routeOf(q *http.Request) string {
	const maxElements = 4
	if elements := strings.SplitAfterN(q.URL.Path, "/", maxElements+1); len(elements) > maxElements {
		return strings.Join(elements[:maxElements], "") + "…"
	}
	return q.URL.Path
}

// outcomeAt returns an empty outcome for a destination. It sets To only if the sender may operate
// that context, because a sender must not cause alerts about other contexts.
func (a *API) outcomeAt(who access.Principal, to model.Path) senders.Outcome {
	c, there := a.node.Tree.Lookup(to)
	switch {
	case !there, to.IsRoot():
		return senders.Outcome{}
	case controller.Own(&c) && a.Router.Decide(who, access.Entity{Path: to, Kind: c.Schema.Kind}, model.RightOperate, false).Allowed:
		return senders.Outcome{To: to}
	default:
		return senders.Outcome{Named: []model.Path{to}}
	}
}
