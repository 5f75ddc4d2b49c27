package auth

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"sync"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
)

// maxLoginGuesses limits the wrong passwords for one device login within lockoutWindow, from all
// sources together. Each source has MostTries.
const maxLoginGuesses = 100

// anySource is the key under which the wrong passwords of all sources are counted together.
const anySource = "*"

// deviceLogin checks the password of one login. Many devices may share a login, so neither a device
// with an old password nor an attacker may lock out the others.
type deviceLogin struct {
	key  loginKey
	hash string

	mu       sync.Mutex // held during a check, so that parallel guesses gain nothing
	failures tries
	proven   map[string]bool // the sources that have given the right password
	verified []byte          // a salted digest of the right password; saves a slow hash per reconnection
}

func newDeviceLogin(key loginKey, hash string) *deviceLogin {
	return &deviceLogin{key: key, hash: hash, failures: tries{}, proven: map[string]bool{}}
}

func errWrongLogin() error {
	return model.Errorf(model.KindUnauthenticated, "the password is not a valid API token, nor that of a login at this broker")
}

// LoginCaller returns the caller for a device's user name and password at a broker.
func (t *Tokens) LoginCaller(ctx context.Context, broker model.ContextID, name, password, address string) (Caller, error) {
	token := t.findLogin(ctx, loginKey{broker: broker.String(), name: name})
	if token == nil || !within(token.from, address) {
		return Caller{}, errWrongLogin()
	}
	if err := token.login.check(ctx, t.passwords, password, connlimit.SourceOf(address), t.now()); err != nil {
		return Caller{}, err
	}

	caller, valid := t.Caller(ctx, token.hash, address)
	if !valid {
		return Caller{}, &EndedLogin{model.Errorf(model.KindUnauthenticated, "the login has expired or is paused, or its user is disabled"), token.hash}
	}
	return caller, nil
}

// check verifies a password, unless its source is locked out. The limit on all sources together
// does not apply to a source that has given the right password before.
func (l *deviceLogin) check(ctx context.Context, hasher *passwords, password, source string, now time.Time) (err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	until := l.failures.locked(source, now, MostTries)
	if all := l.failures.locked(anySource, now, maxLoginGuesses); all.After(until) && !l.proven[source] {
		until = all
	}
	if !until.IsZero() {
		return model.Errorf(model.KindUnauthenticated, "too many attempts with a wrong password; try again in %s", until.Sub(now).Round(time.Second))
	}

	digest := sha256.Sum256([]byte(typedSalt + password))
	right := subtle.ConstantTimeCompare(digest[:], l.verified) == 1
	if l.verified == nil {
		if right, err = hasher.verify(ctx, l.hash, password); err != nil {
			return err
		}
	}
	if !right {
		l.failures.add(source, now)
		l.failures.add(anySource, now)
		return errWrongLogin()
	}

	l.verified = digest[:]
	if len(l.proven) < maxTracked {
		l.proven[source] = true
	}
	return nil
}
