package isolation

import (
	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// KindSignOn is a tenant's identity provider. It is on the front node, where the tenant's users sign in.
const KindSignOn = "tenant-sign-on"

// SignOnOf returns the path of the named tenant's identity provider, and whether that is a valid name.
func SignOnOf(tenant string) (model.Path, bool) {
	if !ValidName.MatchString(tenant) {
		return model.Root, false
	}
	return model.MustPath(Root.String() + "/" + tenant + "/sign-on"), true
}

// Administers reports whether a principal has all the rights of a tenant's administrator.
func Administers(rights *access.Decider, who access.Principal, tenant *tree.Context) bool {
	return rights.CanGrant(who, append(Rules(tenant.Path, model.RightAdminister), Rules(HomeOf(tenant), model.RightAdminister)...)) == nil
}
