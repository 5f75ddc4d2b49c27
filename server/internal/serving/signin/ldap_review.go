package signin

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"banyan/server/internal/core/auth"

	"github.com/go-ldap/ldap/v3"
)

const reasonLeft = "the user has left the directory"

// minMassDeparture is the number of users whose simultaneous departure is not believed if nobody stays.
const minMassDeparture = 3

// reviewUsers makes the users of a directory follow it. It changes nothing until it has asked about all.
func (s *SSO) reviewUsers(ctx context.Context, d *directory, unreadable []string) error {
	users, err := s.cfg.Auth.External.ToReview(ctx, d.provider, auth.IssuerLDAP)
	if err != nil {
		return err
	}

	var answers []answer
	var failure error
	for i := range users {
		d.beginStep(providerTimeout)
		a, err := s.askDirectory(d, &users[i], unreadable)
		if err != nil {
			failure = err
			continue
		}
		answers = append(answers, a)
	}

	unknown := allUnknown(answers)
	if unknown >= minMassDeparture || unknown > 0 && !d.hasUsers() {
		return errKnowsNobody
	}
	for i := range answers {
		failure = cmp.Or(s.follow(ctx, d.provider, &answers[i]), failure)
	}
	return failure
}

// askDirectory returns the directory's answer about a user. A group that cannot be read neither takes a
// role away nor gives one.
func (s *SSO) askDirectory(d *directory, who *auth.Reviewed, unreadable []string) (answer, error) {
	user, err := d.findSubject(who.Subject, who.Name)
	switch {
	case isAbsent(err):
		return answer{who: who, unknown: true, reason: reasonLeft}, nil
	case err != nil:
		return answer{}, err
	}
	if cause := user.disabledCause(s.cfg.Reached()); cause != "" {
		return answer{who: who, reason: cause}, nil
	}

	groups, err := d.groupsOf(user)
	if err != nil {
		return answer{}, err
	}
	certain := rolesFor(s.cfg.Tree, d.provider, groups)
	roles := slices.DeleteFunc(rolesFor(s.cfg.Tree, d.provider, slices.Concat(groups, unreadable)), func(role string) bool {
		return !slices.Contains(certain, role) && (who.Disabled || !slices.Contains(who.Roles, role))
	})
	if len(roles) == 0 {
		return answer{who: who, unknown: true, reason: auth.ReasonNoRole}, nil
	}
	return answer{who: who, roles: roles}, nil
}

// hasUsers reports whether bind_dn sees any user but itself. Where a server refuses so wide a search, it
// is assumed to.
func (d *directory) hasUsers() bool {
	d.beginStep(providerTimeout)
	found, err := d.searchUsers(anyName(d.setting(settingUserFilter)))
	if err != nil {
		return !d.timedOut() && !ldap.IsErrorAnyOf(err, ldap.ErrorNetwork, ldap.LDAPResultNoSuchObject)
	}
	reader := d.setting(settingBindDN)
	return slices.ContainsFunc(found.Entries, func(e *ldap.Entry) bool { return !strings.EqualFold(e.DN, reader) })
}
