package auth

import (
	"sync/atomic"

	"banyan/model"
)

// UserCaller returns the caller for a user whose identity another module has verified, for example
// by a client certificate. It ends at expires, unless that is zero, and when the user is disabled
// or removed. Proof describes the verification in the audit log.
func (a *Auth) UserCaller(name, address, proof string, expires model.Time) (Caller, bool) {
	t := a.Tokens
	user, enabled := EnabledUser(t.tree, name)
	id := user.ID
	alive := func() bool {
		now, still := EnabledUser(t.tree, name)
		expired := expires != 0 && t.Expired(expires)
		return still && now.ID == id && !expired
	}
	if !enabled || !alive() {
		return Caller{}, false
	}
	return Caller{
		Principal: Principal(name, t.node), Expires: expires, Alive: alive, From: address + ", " + proof, Address: address,
		streams: new(atomic.Int64), Allowance: new(Allowance), credential: id,
	}, true
}
