package sso

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/tree"
)

const maxCredentialBytes = 1024 // of a name, and of a password

var _ auth.Directories = (*SSO)(nil)

// HasDirectory implements auth.Directories.
func (s *SSO) HasDirectory() bool { return len(s.enabled(kindLDAP)) > 0 }

// Authenticate implements auth.Directories. It asks each directory until one accepts, and writes to
// the audit log why the others did not.
func (s *SSO) Authenticate(ctx context.Context, name, password string, admit func(*auth.Identity) bool) (*auth.Identity, error) {
	if !sendable(name) || !sendable(password) {
		return nil, nil
	}
	directories := s.enabled(kindLDAP)
	deadline := time.Now().Add(providerTimeout)
	var failure error
	for i := range directories {
		at := &directories[i]
		var id *auth.Identity
		d, err := s.openDirectory(ctx, at, time.Until(deadline)/time.Duration(len(directories)-i))
		if err == nil {
			id, err = s.verify(ctx, d, name, password, admit)
			_ = d.conn.Close()
		}
		if id != nil {
			return id, nil
		}
		if err != nil {
			s.record(ctx, at, "", err)
			failure = err
		}
	}
	return nil, failure
}

// sendable refuses what a server may take for an empty text. A bind with an empty password is
// anonymous, and succeeds for any name (RFC 4513, section 5.1.2).
func sendable(credential string) bool {
	return credential != "" && len(credential) <= maxCredentialBytes && !strings.ContainsRune(credential, 0)
}

// verify returns nil if the directory refuses. Until the password is accepted, it returns only errors
// that any name would get, so that none shows who exists.
func (s *SSO) verify(ctx context.Context, d *directory, name, password string, admit func(*auth.Identity) bool) (*auth.Identity, error) {
	refuseUntried := func(dn string, cause error) (*auth.Identity, error) {
		_ = d.conn.Bind("cn="+rand.Text()+","+d.setting(settingBaseDN), rand.Text()) // the round trip of a wrong password
		s.record(ctx, d.at, dn, cause)
		return nil, nil
	}
	user, err := d.find(name)
	if errors.Is(err, errNoUser) {
		return refuseUntried("", err)
	}
	if err != nil {
		return nil, err
	}

	id := &auth.Identity{
		Provider: d.at, Issuer: kindLDAP, Subject: user.subject, Name: user.name, Label: user.label,
		Lifetime: d.at.SettingNamed(settingLifetime).Duration(), TOTPExempt: d.at.SettingNamed(settingTOTPExempt).Bool(),
	}
	if !admit(id) {
		return refuseUntried(user.dn, errors.New("locked after too many tries"))
	}
	if err := d.conn.Bind(user.dn, password); err != nil {
		s.record(ctx, d.at, user.dn, err)
		return nil, nil
	}

	if err := d.bindReader(); err != nil {
		return nil, err
	}
	groups, err := d.groupsOf(user)
	if err != nil {
		return nil, err
	}
	id.Roles = rolesFor(s.cfg.Tree, d.at, groups)
	return id, nil
}

// testDirectory does all that a sign-in does, except for trying a password. The name is optional.
func (s *SSO) testDirectory(ctx context.Context, at *tree.Context, name string) ([]model.Argument, error) {
	d, err := s.openDirectory(ctx, at, providerTimeout)
	if err != nil {
		return nil, err
	}
	defer d.conn.Close()
	for _, dn := range append([]string{d.setting(settingBaseDN)}, d.mappedGroups()...) {
		there, err := d.matches(dn, "(objectClass=*)")
		if err != nil {
			return nil, err
		}
		if !there {
			return nil, fmt.Errorf("%s does not exist, or bind_dn may not read it", dn)
		}
	}
	results := []model.Argument{{Name: "server", Value: model.String(d.server.String())}}
	if name == "" {
		return results, nil
	}

	user, err := d.find(name)
	if err != nil {
		return nil, err
	}
	groups, err := d.groupsOf(user)
	if err != nil {
		return nil, err
	}
	return append(results,
		model.Argument{Name: "entry", Value: model.String(user.dn)},
		model.Argument{Name: "roles", Value: model.String(strings.Join(rolesFor(s.cfg.Tree, at, groups), ","))},
	), nil
}
