package displays

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// recordSpace holds the credentials, by the ID of their display.
const recordSpace = "displays"

// record is a stored credential. It refers to its display and its issuer by ID, so that a new
// display or user with the same name inherits nothing.
type record struct {
	Hash    []byte          `json:"hash"`
	Path    model.Path      `json:"path"`
	Display model.ContextID `json:"display"`
	Issuer  string          `json:"issuer"`
	Account model.ContextID `json:"account"`
	Restore string          `json:"restore"` // see auth.LastRestore
}

// credential is a record with its state in memory.
type credential struct {
	record
	usage auth.Usage

	mu    sync.Mutex // guards the fields below
	paths string     // the setting that scope was made from
	scope *access.Scope
	used  time.Time // when it was last used
	from  string    // the address that it was last used from
}

type service struct {
	controller.Passive
	env  controller.Env
	auth *auth.Auth
	wake chan struct{} // capacity 1: the variables are outdated

	writing sync.Mutex // held across a commit, so that byHash changes in the same order as the records

	mu     sync.RWMutex // guards byHash
	byHash map[auth.TokenHash]*credential
}

// load reads the credentials, and deletes those of removed displays and from before a restore.
func (s *service) load(ctx context.Context) error {
	var ended []store.Change
	restore := auth.LastRestore(s.env.Store)
	s.mu.Lock()
	err := s.env.Store.Records(ctx, recordSpace, "", func(key string, value []byte) error {
		c := &credential{}
		if json.Unmarshal(value, &c.record) == nil && len(c.Hash) == len(auth.TokenHash{}) && c.Restore == restore {
			if _, exists := s.displayOf(c); exists {
				s.byHash[auth.TokenHash(c.Hash)] = c
				return nil
			}
		}
		ended = append(ended, store.DeleteRecord{Space: recordSpace, Key: key})
		return nil
	})
	s.mu.Unlock()
	if err == nil && len(ended) > 0 {
		// They grant nothing, so any that are not deleted now can wait for the next start.
		_, _ = s.env.Commits.Do(ctx, store.Commit{Changes: ended[:min(len(ended), 1000)]})
	}
	return err
}

func (s *service) displayOf(c *credential) (tree.Context, bool) {
	display, exists := s.env.Tree.Lookup(c.Path)
	return display, exists && controller.Own(&display) && display.ID == c.Display
}

// credentialOf returns a display's credential, or nil.
func (s *service) credentialOf(display model.ContextID) *credential {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, c := range s.byHash {
		if c.Display == display {
			return c
		}
	}
	return nil
}

// issue generates a credential that is limited by the caller's rights, as they are at each request.
func (s *service) issue(ctx context.Context, display *tree.Context, by access.Principal) (string, error) {
	relied := s.auth.Policies.Relied(ctx, by)
	user, enabled := auth.EnabledUser(s.env.Tree, by.Chain.Person.Name)
	if !enabled || by.Link != "" {
		return "", model.Errorf(model.KindDenied, "only a user of this node can issue a display's credential")
	}
	scope, err := scopeOf(display.Path, display.SettingNamed(settingPaths).Text())
	if err == nil && by.Scope != nil { // the credential does not inherit the scope of an API token
		err = s.auth.Policies.Decider().CanGrant(by, scope.Rules())
	}
	if err != nil {
		return "", err
	}
	token, hash := auth.DrawToken(auth.DisplayPrefix)
	issued := record{Hash: hash[:], Path: display.Path, Display: display.ID, Issuer: user.Path.Base(), Account: user.ID, Restore: auth.LastRestore(s.env.Store)}
	return token, s.replace(ctx, display, &credential{record: issued}, append(relied, store.Condition{Target: store.ByID(display.ID), Revision: display.Version})...)
}

// replace stores a display's credential; nil stands for none. If the outcome is unknown, neither
// the old nor the new one is accepted.
func (s *service) replace(ctx context.Context, display *tree.Context, c *credential, conditions ...store.Condition) error {
	var change store.Change = store.DeleteRecord{Space: recordSpace, Key: display.ID.String()}
	if c != nil {
		value, err := json.Marshal(c.record)
		if err != nil {
			return err
		}
		change = store.PutRecord{Space: recordSpace, Key: display.ID.String(), Value: value}
	}

	s.writing.Lock()
	defer s.writing.Unlock()
	_, err := s.env.Commits.Do(ctx, store.Commit{Conditions: conditions, Changes: []store.Change{change}})
	if err != nil && !controller.Unknown(err) {
		return err
	}
	old := s.credentialOf(display.ID)
	s.mu.Lock()
	defer s.mu.Unlock()
	if old != nil {
		delete(s.byHash, auth.TokenHash(old.Hash))
	}
	if c != nil && err == nil {
		s.byHash[auth.TokenHash(c.Hash)] = c
	}
	controller.Signal(s.wake)
	return err
}

// current returns the credential with this hash and its scope. The scope is nil unless the
// credential is valid, and is the same pointer for as long as the display's paths are unchanged.
func (s *service) current(hash auth.TokenHash) (*credential, *access.Scope) {
	s.mu.RLock()
	c := s.byHash[hash]
	s.mu.RUnlock()
	if c == nil {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	display, exists := s.displayOf(c)
	if user, enabled := auth.EnabledUser(s.env.Tree, c.Issuer); !exists || !enabled || user.ID != c.Account {
		return c, nil
	}
	if paths := display.SettingNamed(settingPaths).Text(); paths != c.paths {
		c.paths, c.scope = paths, nil
		if scope, err := scopeOf(c.Path, paths); err == nil {
			c.scope = scope.WithoutAddresses(s.env.Subjects)
		}
	}
	return c, c.scope
}

// caller authenticates a request. Its streams end with the credential, and when the paths change.
func (s *service) caller(hash auth.TokenHash, address string) (auth.Caller, bool) {
	c, scope := s.current(hash)
	if scope == nil {
		return auth.Caller{}, false
	}
	who := auth.Principal(c.Issuer, s.env.Name)
	who.Scope = scope
	caller := auth.Caller{
		Principal: who, Display: c.Path, From: address + ", " + scope.Name, Address: address,
		Alive: func() bool {
			_, now := s.current(hash)
			return now == scope
		},
	}
	caller.CountIn(&c.usage)
	c.mu.Lock()
	defer c.mu.Unlock()
	if s.env.Now().Sub(c.used) >= connectedFor {
		controller.Signal(s.wake)
	}
	c.used, c.from = s.env.Now(), address
	return caller, true
}
