package signin

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"

	"banyan/model"
	"banyan/tree"

	"github.com/go-ldap/ldap/v3"
)

// randomText returns a name or a password that nobody has.
func randomText() string { return rand.Text() }

// check makes the searches of a sign-in for a user who does not exist. It returns the mapped groups
// that cannot be read: those give no role, but keep nobody else from signing in.
func (d *directory) check() (unreadable []string, err error) {
	base := d.setting(settingBaseDN)
	there, err := d.matches(base, anyEntry)
	if err != nil {
		return nil, err
	}
	if !there {
		return nil, cannotRead(base)
	}

	name := randomText()
	_, err = d.findTyped(name)
	if err != nil && !errors.Is(err, errNoUser) {
		return nil, err
	}
	d.beginStep(providerTimeout)
	_, err = d.groupsOf(&entry{dn: "cn=" + name + "," + base, name: name, attributes: &ldap.Entry{}})
	if err != nil {
		return nil, err
	}

	d.beginStep(providerTimeout)
	for _, group := range mappedGroups(d.provider) {
		there, err := d.matches(group, anyEntry)
		if err != nil {
			return nil, err
		}
		if !there {
			unreadable = append(unreadable, group)
		}
	}
	return unreadable, nil
}

func cannotRead(dn string) error {
	return fmt.Errorf("%s does not exist, or bind_dn may not read it, or it is behind a referral", dn)
}

// testDirectory does all that a sign-in does, except for trying a password. The name is optional.
func (s *SSO) testDirectory(ctx context.Context, provider *tree.Context, name string) ([]model.Argument, error) {
	d, err := s.openDirectory(ctx, provider, providerTimeout)
	if err != nil {
		return nil, err
	}
	defer d.close()
	unreadable, err := d.check()
	if err != nil {
		return nil, err
	}
	if len(unreadable) > 0 {
		return nil, cannotRead(unreadable[0])
	}

	d.beginStep(providerTimeout)
	results := []model.Argument{{Name: "server", Value: model.String(d.server.String())}}
	var warnings []string
	if name == "" {
		warnings, err = d.testAnyUser()
	} else {
		results, warnings, err = s.testUser(d, name, results)
	}
	if err != nil {
		return nil, err
	}

	if len(mappedGroups(d.provider)) == 0 {
		warnings = append(warnings, "groups is empty, so nobody gets a role")
	}
	if s.cfg.Auth.External.NeedsTOTP() && !provider.SettingNamed(settingTOTPExempt).Bool() {
		warnings = append(warnings, "the node requires TOTP, so nobody can sign in without totp_exempt")
	}
	if len(warnings) > 0 {
		results = append(results, model.Argument{Name: "warning", Value: model.String(strings.Join(warnings, "; "))})
	}
	return results, nil
}

// testAnyUser checks that bind_dn sees users and their IDs. A server may refuse so wide a search.
func (d *directory) testAnyUser() (warnings []string, err error) {
	found, err := d.searchUsers(anyName(d.setting(settingUserFilter)))
	if found != nil && len(found.Entries) > 0 {
		_, err = entryOf(found.Entries[0])
		return nil, err
	}
	if err != nil {
		return []string{fmt.Sprintf("users cannot be listed, so test with a name: %.300v", err)}, nil
	}
	return []string{"user_filter finds no user below base_dn; test with a name"}, nil
}

func (s *SSO) testUser(d *directory, name string, results []model.Argument) (_ []model.Argument, warnings []string, err error) {
	user, err := d.findTyped(name)
	if err != nil {
		return nil, nil, err
	}
	groups, err := d.groupsOf(user)
	if err != nil {
		return nil, nil, err
	}

	if cause := user.disabledCause(s.cfg.Reached()); cause != "" {
		warnings = append(warnings, cause)
	}
	return append(results,
		model.Argument{Name: "entry", Value: model.String(user.dn)},
		model.Argument{Name: "roles", Value: model.String(strings.Join(rolesFor(s.cfg.Tree, d.provider, groups), ","))},
	), warnings, nil
}
