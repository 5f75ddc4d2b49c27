package tenants

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/fleet"
	"banyan/tree"
)

// fleetFunctions are those of /system, for users who are confined to a tenant and so cannot see it.
var fleetFunctions = func() []model.Function {
	functions := slices.Clone(fleet.SystemFunctions)
	for i := range functions {
		functions[i].Description = "Is the function of /system with this name, limited to the tenant. Trying an assignment needs configure on the tenant's sites."
	}
	return functions
}()

// callFleet runs one of fleetFunctions, with the caller's rights within the tenant.
func (s *Service) callFleet(ctx context.Context, tenant *tree.Context, function string, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	inside, _ := tenant.Path.Child("sites") // three segments always fit
	sites, _ := homeOf(tenant).Child("sites")
	return s.Fleet.CallsWithin(sites)[function](ctx, isolation.Confine(s.Tree, by, inside), given)
}
