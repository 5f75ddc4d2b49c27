package signin

import (
	"context"
	"errors"
	"slices"

	"banyan/server/internal/core/auth"
	"banyan/tree"
)

// errKnowsNobody means that a provider denies all of its users at once. That is far more likely to be a
// fault of the provider than a departure of them all.
var errKnowsNobody = errors.New("none of the provider's users is known to it, so none was suspended")

// answer is what a provider says about one of its users.
type answer struct {
	who *auth.Reviewed
	// unknown means that the provider does not find the user, or any group of theirs.
	unknown bool
	// reason is why the user has no access; empty if they have.
	reason string
	roles  []string // that a sign-in would give
}

// Reviews implements auth.Directories.
func (s *SSO) Reviews(name, issuer string) bool {
	provider, there := s.named(name)
	return there && isReviewed(&provider) && issuerOf(&provider) == issuer
}

func isReviewed(provider *tree.Context) bool {
	return provider.SettingNamed(settingEnabled).Bool() && provider.SettingNamed(settingOffline).Text() != offlineNone
}

func issuerOf(provider *tree.Context) string {
	if provider.Schema.Kind == kindLDAP {
		return auth.IssuerLDAP
	}
	return provider.SettingNamed(settingIssuer).Text()
}

// allUnknown returns how many users in good standing there are, if the provider knows none of them.
// Otherwise it returns 0.
func allUnknown(answers []answer) (count int) {
	for _, a := range answers {
		switch {
		case !a.unknown && !a.who.Disabled:
			return 0
		case !a.who.Disabled && !a.who.Doubted:
			count++
		}
	}
	return count
}

// follow makes a user follow a definite answer. Only a sign-in adds a role, except for a user who returns
// or who loses another: without the new role, a user who moves to another group would no longer be paged.
// A role that no group gives, and that the provider never gave, is an administrator's and stays.
func (s *SSO) follow(ctx context.Context, provider *tree.Context, a *answer) error {
	external := s.cfg.Auth.External
	switch {
	case a.reason != "":
		return external.Disable(ctx, a.who, a.reason)
	case a.who.Disabled:
		return external.Confirm(ctx, a.who, a.roles, a.roles)
	}

	mapped := rolesFor(s.cfg.Tree, provider, mappedGroups(provider))
	kept := slices.DeleteFunc(slices.Clone(a.who.Roles), func(role string) bool {
		isProviders := slices.Contains(mapped, role) || slices.Contains(a.who.Given, role)
		return isProviders && !slices.Contains(a.roles, role)
	})
	if len(kept) < len(a.who.Roles) {
		kept = slices.Concat(a.roles, slices.DeleteFunc(kept, func(role string) bool { return slices.Contains(a.roles, role) }))
	}
	return external.Confirm(ctx, a.who, a.roles, kept)
}

func mappedGroups(provider *tree.Context) (groups []string) {
	mappings, _ := mappingsOf(provider.SettingNamed(settingGroups)) // checked when it was set
	for _, m := range mappings {
		groups = append(groups, m.group)
	}
	return groups
}
