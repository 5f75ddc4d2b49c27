package auth

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// Limits of sessions.
const (
	SessionIdle        = 12 * time.Hour
	SessionLifetime    = 7 * 24 * time.Hour
	maxSessions        = 10_000
	maxSessionsPerUser = 100 // per user
)

// Prefixes of session, API and display tokens, so that a token found in a file can be recognized.
const (
	SessionPrefix = "bsn_"
	TokenPrefix   = "btk_"
	DisplayPrefix = "bds_"
)

// TokenHash is the SHA-256 of a token. Only the hash is stored.
type TokenHash [sha256.Size]byte

// DrawToken generates a token with 256 random bits, and returns it with its hash.
func DrawToken(prefix string) (token string, hash TokenHash) {
	var secret [32]byte
	_, _ = rand.Read(secret[:]) // never fails
	token = prefix + base64.RawURLEncoding.EncodeToString(secret[:])
	return token, sha256.Sum256([]byte(token))
}

// ID returns a short identifier for showing a session to users. It is a truncated hash of the hash,
// and reveals nothing about the token.
func (h TokenHash) ID() string {
	sum := sha256.Sum256(h[:])
	return hex.EncodeToString(sum[:6])
}

// Session is one login. It survives restarts and failovers, but not a restore from a backup.
type Session struct {
	ID      string
	User    model.ContextID
	Name    string
	Hash    TokenHash
	began   time.Time
	Expires time.Time
	Used    time.Time
	from    string // address of the last request
	streams atomic.Int64
	Allowed Allowance

	password []byte // digest of the password hash that it was opened with

	enrolling string // the TOTP secret that awaits confirmation; factors.mu guards it
	// compliantAt is one more than factors.removals was when the user last met require_totp.
	compliantAt atomic.Uint64
}

// sessions holds the node's open sessions.
type sessions struct {
	node      string
	now       func() time.Time // see controller.Env.Reached
	tree      *tree.Tree
	store     *store.Store
	audit     *audit.Log
	passwords *passwords
	Lockout   lockout
	factors   *factors
	held      holds
	external  *External // nil without UseDirectories

	mu     sync.Mutex // guards ByHash and the mutable fields of sessions
	ByHash map[TokenHash]*Session

	stored storedSessions
}

// NewSessions returns an empty set of sessions.
func NewSessions(node string, now func() time.Time, t *tree.Tree, s *store.Store, audit *audit.Log) *sessions {
	return &sessions{
		node: node, now: now, tree: t, store: s, audit: audit, passwords: NewPasswords(),
		Lockout: lockout{now: now}, ByHash: map[TokenHash]*Session{}, stored: storedSessions{wake: make(chan struct{}, 1)},
	}
}

// Login verifies credentials and opens a session. Neither the error nor the timing reveals whether
// the name or the password was wrong, or the user is disabled. The login is in the audit log on
// disk before the token is returned. Local users come first, so they never wait for a directory.
func (s *sessions) Login(ctx context.Context, name, password, code, address string) (token string, expires model.Time, err error) {
	var try *attempt // nil without a directory
	if s.hasDirectory() {
		try, err = s.Lockout.beginAttempt(typedKey(name), address)
	} else {
		err = s.Lockout.Begin(name, address)
	}
	if err != nil {
		s.audit.Refused(ctx, s.loginRow(name, address, audit.OutcomeRefused+": locked after too many tries"))
		return "", 0, err
	}

	user, hash, err := s.find(ctx, name)
	if err != nil {
		return "", 0, err
	}
	good := false
	if try == nil || try.locked == nil {
		good, err = s.passwords.verify(ctx, hash, password)
	}
	if err != nil {
		return "", 0, err
	}

	if !good && try != nil {
		return s.external.login(ctx, try, name, password, hash != "")
	}
	if !good {
		s.audit.Refused(ctx, s.loginRow(name, address, audit.OutcomeRefused+": name or password is wrong"))
		return "", 0, wrongPassword()
	}

	how, err := s.secondFactor(ctx, user, name, code, address)
	if err != nil {
		return "", 0, err
	}
	s.Lockout.succeeded(name, address)
	return s.begin(ctx, proof{user: user, name: name, hash: hash, how: how, lifetime: SessionLifetime}, address)
}

func wrongPassword() *model.Error {
	return &model.Error{
		Kind: model.KindUnauthenticated, Op: "login", Detail: "name or password is wrong", Remedy: "five failed attempts lock a name for 15 minutes",
	}
}

// proof is a user who has been authenticated.
type proof struct {
	user     model.ContextID
	name     string
	hash     string // of the user's password at that moment; empty if there is none
	how      string // for the audit log; empty for a password alone
	lifetime time.Duration
}

// begin records a login and opens its session.
func (s *sessions) begin(ctx context.Context, p proof, address string) (token string, expires model.Time, err error) {
	user, name, hash := p.user, p.name, p.hash
	if s.held.has(user) {
		s.audit.Refused(ctx, s.loginRow(name, address, audit.OutcomeRefused+": held since a restore"))
		return "", 0, ErrHeld
	}

	token, key := DrawToken(SessionPrefix)
	row := s.loginRow(name, address, audit.OutcomeDone)
	row.What = "session " + key.ID()
	if p.how != "" {
		row.What += ", " + audit.Text(p.how)
	}
	if err := s.audit.Write(ctx, row); err != nil {
		return "", 0, err
	}

	now := s.now()
	opened := &Session{ID: key.ID(), User: user, Name: name, Hash: key, began: now, Expires: now.Add(p.lifetime), Used: now, from: address, password: passwordDigest(hash)}
	if err := s.open(opened); err != nil {
		return "", 0, err
	}

	// A password change ends only the sessions that it finds open. Check again after opening, so
	// that either the change sees this session or this check sees the change.
	currentUser, currentHash, err := s.find(ctx, name)
	changed := err != nil || currentUser != user || currentHash != hash
	if changed || p.how == "" && s.factors.mayExist(ctx, user) {
		s.EndWhere(func(session *Session) bool { return session == opened })
		return "", 0, cmp.Or(err, error(model.Errorf(model.KindConflict, "the user was changed during the login: try again")))
	}
	if err := s.Sync(ctx); err != nil {
		s.EndWhere(func(session *Session) bool { return session == opened })
		return "", 0, err
	}
	return token, model.TimeOf(opened.Expires), nil
}

// loginRow has the path of the user's tenant, if any, whose own audit log then shows it.
func (s *sessions) loginRow(name, address, outcome string) store.Audit {
	who := triedName(name)
	if who == "" {
		who = "invalid name" // it may be a password typed into the wrong field
	}
	return store.Audit{Who: audit.Text(who), From: audit.Text(address), Operation: "login", Path: s.tenantOfUser(name), Outcome: outcome}
}

// open adds a session. A user at the session limit loses their least recently used one. A script
// that logs in repeatedly therefore neither crowds out other users nor locks itself out.
func (s *sessions) open(opened *Session) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sweep(opened.began)
	count, oldest := 0, (*Session)(nil)
	for _, session := range s.ByHash {
		if session.User != opened.User {
			continue
		}
		count++
		if oldest == nil || session.Used.Before(oldest.Used) {
			oldest = session
		}
	}
	if count >= maxSessionsPerUser {
		s.end(oldest)
	}
	if len(s.ByHash) >= maxSessions {
		return model.Errorf(model.KindExhausted, "%d sessions are open, no more are allowed", maxSessions)
	}
	s.ByHash[opened.Hash] = opened
	return nil
}

// find returns a user's ID and password hash. The hash is empty if the user cannot log in with a
// password.
func (s *sessions) find(ctx context.Context, name string) (model.ContextID, string, error) {
	user, enabled := EnabledUser(s.tree, name)
	if !enabled {
		return model.ContextID{}, "", nil
	}
	hash, err := s.store.Secret(ctx, user.ID, SettingPassword)
	if model.KindOf(err) == model.KindNotFound {
		return model.ContextID{}, "", nil // removed meanwhile
	}
	return user.ID, hash.Text(), err
}

// EnabledUser returns the named user, if it exists and is enabled.
func EnabledUser(t *tree.Tree, name string) (tree.Context, bool) {
	path, err := controller.UsersPath.Child(name)
	if err != nil {
		return tree.Context{}, false
	}
	c, there := t.Lookup(path)
	if !there || !isEnabledUser(&c) {
		return tree.Context{}, false
	}
	return c, true
}

func isEnabledUser(c *tree.Context) bool {
	return controller.Own(c) && c.Schema.Kind == controller.KindUser && c.SettingNamed(SettingEnabled).Bool()
}

// Caller returns the caller for a session token. address is empty when an open stream rechecks its
// session.
func (s *sessions) Caller(hash TokenHash, address string) (Caller, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	found := s.ByHash[hash]
	if found == nil {
		return Caller{}, false
	}
	now := s.now()
	user, enabled := EnabledUser(s.tree, found.Name)
	if !enabled || user.ID != found.User || found.expired(now) {
		s.end(found)
		return Caller{}, false
	}
	found.Used = now
	if address != "" {
		found.from = address
	}
	alive := func() bool {
		_, still := s.Caller(hash, "")
		return still
	}
	return Caller{
		Principal: Principal(found.Name, s.node), Expires: model.TimeOf(found.Expires), Alive: alive, Session: found, streams: &found.streams,
		Allowance: &found.Allowed,
		From:      address + ", session " + found.ID, Address: address,
	}, true
}

// expired reports whether the session is past its lifetime or has been idle for too long. A last
// use far in the future counts too: a session opened under a clock that was ahead would outlast its
// lifetime.
func (s *Session) expired(now time.Time) bool {
	return !now.Before(s.Expires) || now.Sub(s.Used).Abs() >= SessionIdle
}

// Principal returns the principal of a local user.
func Principal(name, node string) access.Principal {
	return access.Principal{Chain: access.Chain{Person: access.Person{Name: name, Node: node}}}
}

// endOf ends all sessions of a user and returns their number.
func (s *sessions) endOf(name string) int {
	return s.EndWhere(func(open *Session) bool { return open.Name == name })
}

// EndWhere ends the sessions for which meant returns true, and returns their number.
func (s *sessions) EndWhere(matches func(*Session) bool) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	count := 0
	for _, open := range s.ByHash {
		if matches(open) {
			s.end(open)
			count++
		}
	}
	return count
}

// end ends a session. s.mu must be held.
func (s *sessions) end(open *Session) {
	if open != nil && s.ByHash[open.Hash] == open {
		delete(s.ByHash, open.Hash)
		controller.Signal(s.stored.wake)
	}
}

// sweep ends expired sessions. s.mu must be held.
func (s *sessions) sweep(now time.Time) {
	for _, open := range s.ByHash {
		if open.expired(now) {
			s.end(open)
		}
	}
}

// Count returns the number of open sessions.
func (s *sessions) Count() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ByHash)
}
