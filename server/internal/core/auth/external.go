package auth

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

const bindingSpace = "sso"

// IssuerLDAP is the Issuer of the identities in a directory.
const IssuerLDAP = "ldap"

// Identity is a user whom an identity provider has authenticated.
type Identity struct {
	Provider        *tree.Context // as it was when its settings were read
	Issuer, Subject string        // the permanent identifier
	Name, Label     string        // preferred values for a new user; the user may control them
	LatinName       string        // if not empty, names a new user in place of Name
	Roles           []string      // empty means no access
	Lifetime        time.Duration // of the session
	TOTPExempt      bool          // lets a user of a directory sign in despite require_totp
	RefreshToken    string        // with which the provider can be asked again; empty if it gave none
}

// binding ties a user to an identity. It is stored as a record under the user's ID, so changing
// settings cannot create one.
type binding struct {
	Provider string `json:"provider"`
	Issuer   string `json:"issuer"`
	Subject  string `json:"subject"`
	SignOn   string `json:"sign_on,omitempty"` // the ID of a tenant's provider
}

// External manages the users of identity providers. An identity only ever signs in as the user that
// was created for it: names and mail addresses never select a user.
type External struct {
	Tenants Tenants // must be set before the node starts

	env         controller.Env
	sessions    *sessions
	directories Directories
	members     members

	mu sync.Mutex // one sign-in or review at a time changes users
}

// bindingOf returns the zero binding for a local user.
func (e *External) bindingOf(ctx context.Context, user model.ContextID) (b binding, err error) {
	value, found, err := e.env.Store.Record(ctx, bindingSpace, user.String())
	if found {
		err = json.Unmarshal(value, &b)
	}
	return b, err
}

// usersWhere returns the users whose binding is wanted.
func (e *External) usersWhere(ctx context.Context, wanted func(binding) bool) (users []tree.Context, err error) {
	ids := map[string]bool{}
	err = e.env.Store.Records(ctx, bindingSpace, "", func(key string, value []byte) error {
		var b binding
		if json.Unmarshal(value, &b) == nil && wanted(b) {
			ids[key] = true
		}
		return nil
	})
	for _, user := range controller.DirectlyBelow(e.env.Tree, controller.UsersPath) {
		if ids[user.ID.String()] {
			users = append(users, user)
		}
	}
	return users, err
}

// refusePassword denies a password to a provider's user, because it would give access that the
// provider cannot revoke.
func (e *External) refusePassword(ctx context.Context, user *tree.Context) error {
	if user == nil {
		return nil
	}
	b, err := e.bindingOf(ctx, user.ID)
	if b.Provider != "" {
		return &model.Error{Kind: model.KindInvalid, Detail: "the user signs in through " + b.Provider + ", and has no password", Remedy: "add a local user"}
	}
	return err
}

// EndSessions ends the sessions of all users of a provider.
func (e *External) EndSessions(ctx context.Context, provider string) error {
	e.mu.Lock() // a sign-in that is under way opens its session first
	defer e.mu.Unlock()
	users, err := e.usersWhere(ctx, func(b binding) bool { return b.Provider == provider })
	ids := map[model.ContextID]bool{}
	for i := range users {
		ids[users[i].ID] = true
	}
	e.sessions.EndWhere(func(open *Session) bool { return ids[open.User] })
	return cmp.Or(err, e.sessions.Sync(ctx))
}

// SignIn updates the roles of an identity's user and opens a session, creating the user if
// necessary. If the identity has no roles, it removes the user's roles, disables the user and
// returns an error.
func (e *External) SignIn(ctx context.Context, id *Identity, address string) (token string, expires model.Time, err error) {
	tenant, ofTenant := isolation.Above(e.env.Tree, id.Provider.Path)
	token, expires, err = e.signIn(ctx, id, address, !ofTenant)
	if errors.Is(err, errNotAdmitted) { // the tenant's lock is taken before mu
		err = e.Tenants.AdmitUser(ctx, &tenant, func() (err error) {
			token, expires, err = e.signIn(ctx, id, address, true)
			return err
		})
	}
	return token, expires, err
}

func (e *External) signIn(ctx context.Context, id *Identity, address string, mayCreate bool) (token string, expires model.Time, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if now, there := e.env.Tree.Lookup(id.Provider.Path); !there || now.ID != id.Provider.ID || now.Version != id.Provider.Version {
		return "", 0, &model.Error{Kind: model.KindConflict, Detail: "the provider's settings changed during the sign-in", Remedy: "sign in again"}
	}

	b := bindingTo(id.Provider, id.Issuer, id.Subject)
	found, err := e.usersWhere(ctx, func(other binding) bool { return other == b })
	if err != nil {
		return "", 0, err
	}

	p := proof{how: "through " + b.Provider, lifetime: id.Lifetime}
	switch {
	case len(found) > 0:
		p.user, p.name = found[0].ID, found[0].Path.Base()
		err = e.update(ctx, &found[0], b, id, address)
	case len(id.Roles) > 0 && !mayCreate:
		err = errNotAdmitted
	case len(id.Roles) > 0:
		p.user, p.name, err = e.create(ctx, b, id, address)
	}
	if err != nil {
		return "", 0, err
	}

	if len(id.Roles) == 0 {
		e.sessions.endOf(p.name)
		return "", 0, cmp.Or(e.sessions.Sync(ctx), error(&model.Error{
			Kind: model.KindDenied, Detail: "none of your groups has a role at this node", Remedy: "ask an administrator for access",
		}))
	}
	if _, enabled := EnabledUser(e.env.Tree, p.name); !enabled {
		return "", 0, model.Errorf(model.KindDenied, "user %s is disabled at this node", p.name)
	}
	return e.sessions.begin(ctx, p, address)
}

// providerRow is the audit row of something that a provider's answer has done to a user.
func providerRow(provider *tree.Context, operation string, user model.Path, address, what string) store.Audit {
	return store.Audit{
		Who: audit.Text(provider.Path.String()), From: audit.Text(address), Operation: operation, Path: user.String(),
		What: audit.Text(what), Outcome: audit.OutcomeDone,
	}
}

// commit commits changes to a user, after which its records are as in m. It fails if the provider's
// settings have changed meanwhile.
func (e *External) commit(ctx context.Context, provider *tree.Context, user model.ContextID, m member, changes []store.Change) error {
	_, err := e.env.Commits.Do(ctx, store.Commit{
		Conditions: []store.Condition{{Target: controller.Target(provider), Revision: provider.Version}},
		Changes:    changes,
	})
	if err == nil {
		e.members.put(user, m)
		controller.Signal(e.sessions.factors.changed)
	}
	return err
}

// signedIn returns a user's records after a sign-in. An earlier refresh token stays if there is no new one.
func (e *External) signedIn(user model.ContextID, b binding, id *Identity) member {
	m, _ := e.members.get(user)
	m.binding = b
	m.Confirmed = e.env.Reached()
	m.Roles = id.Roles
	m.refused = ""
	m.signIns++
	if id.RefreshToken != "" {
		m.Refresh = e.sessions.factors.sealer.Seal([]byte(id.RefreshToken), user, standingSpace)
		m.Doubted = false
	}
	return m
}

func (e *External) update(ctx context.Context, user *tree.Context, b binding, id *Identity, address string) error {
	reason := ""
	if len(id.Roles) == 0 {
		reason = ReasonNoRole
	} else if _, beyond := e.rolesOf(id.Provider, user); beyond {
		return errBeyondTenant
	}
	changes, err := e.userChanges(ctx, id.Provider, user, id.Roles, reason, address)
	if err != nil {
		return err
	}

	m := e.signedIn(user.ID, b, id)
	changes = append(changes, m.record(user.ID), store.DeleteRecord{Space: refusedSpace, Key: user.ID.String()})
	return e.commit(ctx, id.Provider, user.ID, m, changes)
}

func (e *External) create(ctx context.Context, b binding, id *Identity, address string) (model.ContextID, string, error) {
	for _, name := range namesFor(b, cmp.Or(id.LatinName, id.Name)) {
		path, err := controller.UsersPath.Child(name)
		if _, taken := e.env.Tree.Lookup(path); err != nil || taken {
			continue
		}
		user := e.env.Commits.NewID()
		schema := e.env.Kinds[controller.KindUser].Schema
		record, _ := json.Marshal(b) // plain fields
		m := e.signedIn(user, b, id)
		row := providerRow(id.Provider, controller.OpCreate.String(), path, address, fmt.Sprintf("roles=%s for subject %s", strings.Join(id.Roles, ","), id.Subject))
		return user, name, e.commit(ctx, id.Provider, user, m, append(audit.AuditChanges(row),
			store.PutSchema{Schema: schema},
			store.Create{ID: user, Path: path, Label: id.Label, Schema: schema.Hash, Settings: e.rolesSettings(id.Provider, id.Roles)},
			store.PutRecord{Space: bindingSpace, Key: user.String(), Value: record}, m.record(user)))
	}
	return model.ContextID{}, "", &model.Error{Kind: model.KindExists, Detail: "no user name is free for you", Remedy: "ask an administrator"}
}

var notInName = regexp.MustCompile(`[^A-Za-z0-9_.-]+`)

// namesFor lists the names that a new user may get, best first.
func namesFor(b binding, preferred string) []string {
	preferred = strings.Trim(notInName.ReplaceAllString(strings.ToLower(preferred), "_"), "_.-")
	preferred = cmp.Or(preferred[:min(len(preferred), 64)], "user")
	digest := sha256.Sum256([]byte(b.Issuer + " " + b.Subject))
	if tenant, ofTenant := strings.CutPrefix(b.Provider, TenantPrefix); ofTenant {
		preferred = tenant + "." + preferred[:min(len(preferred), 55)] // the digest must fit in 64 bytes too
		return []string{preferred, preferred + ".sso", fmt.Sprintf("%s.%x", preferred, digest[:4])}
	}
	return []string{preferred, preferred + "." + b.Provider, fmt.Sprintf("%s.%x", preferred, digest[:4])}
}
