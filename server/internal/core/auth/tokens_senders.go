package auth

import (
	"context"
	"net"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

const (
	settingLifetime = "lifetime"

	// maxNotice is the maximum time before its expiry at which a token is reported as expiring.
	maxNotice = 14 * 24 * time.Hour
)

// Cause and hint for operators when a sender's token has expired.
const (
	CauseExpired = "its token has expired"
	HintRenew    = "Create a new token with `banyan tokens add`, give it to the sender, and remove the old one."
)

// Holder is a client that has presented a token of this node, which may no longer be accepted.
type Holder struct {
	Token     model.ContextID
	Principal access.Principal
	// Cause and Hint say why the token is not accepted. They are for operators, not for the client.
	Cause, Hint string
}

// HolderOf identifies the client with a token, and grants it nothing.
func (t *Tokens) HolderOf(ctx context.Context, hash TokenHash, address string) (_ Holder, known bool) {
	found := t.find(ctx, hash)
	if found == nil {
		return Holder{}, false
	}

	h := Holder{Token: found.ID, Principal: Principal(found.User, t.node)}
	h.Principal.Scope = found.Scope
	switch _, enabled := EnabledUser(t.tree, found.User); {
	case t.Expired(found.Expires):
		h.Cause, h.Hint = CauseExpired, HintRenew
	case !enabled:
		h.Cause = "the user of its token is disabled"
		h.Hint = "Enable the user, or give the sender a token of another user."
	case t.Paused(found) != "":
		h.Cause, h.Hint = "its token is paused", hintPaused
	case !within(found.from, address):
		host, _, _ := net.SplitHostPort(address)
		h.Cause = "its token may not be used from " + host
		h.Hint = "If the sender has moved, give it a token for its new address. Otherwise the token has leaked."
	}
	return h, true
}

// Expiry returns when the token of a context expires, and how long before that its use should be
// reported. An older release did not store lifetimes, so its tokens are taken to have the default.
func Expiry(token *tree.Context) (at time.Time, notice time.Duration) {
	lifetime := defaultTokenLifetime
	if stored := token.SettingNamed(settingLifetime); !stored.IsNone() {
		lifetime = stored.Duration()
	}
	return token.SettingNamed(settingExpires).Time().Std(), min(lifetime/6, maxNotice)
}

// EndedLogin is the error for the right password of a device login that is no longer accepted.
type EndedLogin struct {
	error
	Hash TokenHash // of the login's token
}

// Unwrap returns the error that the client gets.
func (e *EndedLogin) Unwrap() error { return e.error }
