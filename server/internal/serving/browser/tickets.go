package browser

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
)

// ticketLifetime is how long a sign-in link works.
const ticketLifetime = 15 * time.Minute

// grant is a session that a browser may take.
type grant struct {
	token string
	ends  time.Time
}

type ticket struct {
	grant
	expires time.Time
}

// tickets hand a session to a browser, once. A session has at most one, which bounds their number.
type tickets struct {
	mu     sync.Mutex // guards byHash
	byHash map[[sha256.Size]byte]ticket
}

func (t *tickets) issue(session grant, now time.Time) (secret string, expires time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byHash == nil {
		t.byHash = map[[sha256.Size]byte]ticket{}
	}
	maps.DeleteFunc(t.byHash, func(_ [sha256.Size]byte, old ticket) bool {
		return old.token == session.token || !now.Before(old.expires)
	})
	secret, expires = rand.Text(), now.Add(ticketLifetime)
	t.byHash[sha256.Sum256([]byte(secret))] = ticket{session, expires}
	return secret, expires
}

func (t *tickets) redeem(secret string, now time.Time) (grant, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	hash := sha256.Sum256([]byte(secret))
	found, known := t.byHash[hash]
	delete(t.byHash, hash)
	if !known || !now.Before(found.expires) {
		return grant{}, &model.Error{
			Kind: model.KindUnauthenticated, Detail: "this sign-in link was already used or has expired",
			Remedy: "sign in with a name and a password",
		}
	}
	return found.grant, nil
}

// issueTicket makes a ticket for the caller's session. A page cannot ask for one: a script could
// otherwise carry away the session that HttpOnly hides from it.
func (b *Browser) issueTicket(w http.ResponseWriter, r *http.Request) error {
	caller := auth.CallerOf(r.Context())
	if caller.Session == nil || originOf(r).byCookie {
		return &model.Error{
			Kind: model.KindDenied, Detail: "a ticket needs a session's bearer token",
			Remedy: "sign in with POST /api/v1/session, and send its token",
		}
	}
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	secret, expires := b.tickets.issue(grant{token: token, ends: caller.Expires.Std()}, b.cfg.Reached())
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(http.StatusCreated)
	_ = json.NewEncoder(w).Encode(map[string]any{"ticket": secret, "expires": expires.UTC()}) // the caller has gone
	return nil
}
