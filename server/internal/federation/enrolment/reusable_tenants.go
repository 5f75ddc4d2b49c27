package enrolment

import (
	"context"
	"maps"
	"strconv"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

// A tenant's reusable invitation lasts as long as the context that stands for it. Removing that context
// or its tenant revokes it, and so does a move to another worker, where the context has another ID.
//
// Its probes get their mounts at once, and wait for approval behind a disabled link. So they count against
// max_probes, and whatever removes a tenant's probes removes them too.

// maxReusableOfTenant keeps one tenant from using up the invitations of a node.
const maxReusableOfTenant = 10

// nameOfTenants returns the name of the record for a tenant's invitation. No other invitation has a slash.
func nameOfTenants(at *tree.Context) string {
	tenant, _ := isolation.PlaceOf(at.Path)
	return tenant.Base() + "/" + at.Path.Base()
}

// InviteManyInto is InviteMany for the context of a tenant's invitation.
func (l *Enrolment) InviteManyInto(ctx context.Context, at *tree.Context, args controller.Arguments, by string) ([]model.Argument, error) {
	if !l.Config.Releases.AllRun(releases.Format7) {
		return nil, &model.Error{Kind: model.KindConflict, Detail: "reusable invitations of tenants are newer than the cluster version", Remedy: "upgrade all members first"}
	}
	tenant, _ := isolation.PlaceOf(at.Path)
	args = maps.Clone(args)
	args["name"] = model.String(at.Path.Base())
	args["mount"] = model.String(tenant.String() + "/" + isolation.FolderSites + "/{name}")
	wanted, err := termsOf(args)
	if err != nil {
		return nil, err
	}

	wanted.Name = nameOfTenants(at)
	wanted.ContextPath = at.Path.String()
	wanted.ContextID = at.ID.String()
	return l.inviteMany(ctx, &wanted, args, by)
}

// UseOf returns the state of a tenant's invitation, which is empty if it has no token, and its count of probes.
func (l *Enrolment) UseOf(ctx context.Context, at *tree.Context) (state string, used, uses int64, until model.Time, err error) {
	all, err := l.reusables(ctx)
	r := all[nameOfTenants(at)]
	if err != nil || r.ContextID != at.ID.String() {
		return "", 0, 0, 0, err
	}
	return r.state(l.Config.Reached()), r.Used, r.Uses, model.TimeOf(r.Until), nil
}

// isAbandoned reports whether an invitation is a tenant's whose context is gone.
func (l *Enrolment) isAbandoned(r *reusable) bool {
	if r.ContextID == "" {
		return false
	}
	path, _ := model.ParsePath(r.ContextPath) // InviteManyInto has written it
	c, there := l.Tree.Lookup(path)
	return !there || c.ID.String() != r.ContextID
}

// checkTenantsLimit refuses a further invitation of a tenant that has the maximum.
func (l *Enrolment) checkTenantsLimit(all map[string]reusable, folder model.Path) error {
	count := 0
	for name := range all {
		if r := all[name]; r.Folder == folder && !l.isAbandoned(&r) {
			count++
		}
	}
	if count >= maxReusableOfTenant {
		return &model.Error{Kind: model.KindExhausted, Detail: "a tenant has at most " + strconv.Itoa(maxReusableOfTenant) + " reusable invitations", Remedy: "revoke one"}
	}
	return nil
}

// sweepAbandoned deletes the records of abandoned invitations.
func (l *Enrolment) sweepAbandoned(ctx context.Context) error {
	abandoned := func() (changes []store.Change) {
		all, _ := l.reusables(ctx) // none if they cannot be read, which each join reports
		for name := range all {
			if r := all[name]; l.isAbandoned(&r) {
				changes = append(changes, store.DeleteRecord{Space: spaceReusable, Key: name})
			}
		}
		return changes
	}
	if len(abandoned()) == 0 {
		return nil
	}

	defer l.HoldJoins()()
	if changes := abandoned(); len(changes) > 0 {
		return l.commitReusables(ctx, changes)
	}
	return nil
}

// freePointInTenant is freePoint for a tenant, whose probes have stricter names. It looks at nothing
// outside the tenant.
func (l *Enrolment) freePointInTenant(ctx context.Context, folder model.Path, claimed string) (model.Path, error) {
	stem := strings.NewReplacer(".", "-", "_", "-").Replace(strings.ToLower(claimed))
	stem = stem[:min(len(stem), 34)] // which leaves space for a suffix
	points := controller.MountPoints(l.Tree)

	for name, n := stem, 2; ; name, n = stem+"-"+strconv.Itoa(n), n+1 {
		point, err := folder.Child(name)
		if err != nil {
			return model.Root, err
		}
		_, mounted := points[point]
		if mounted || name == controller.SystemPath.Base() || l.hasContexts(isolation.Probe{Point: point}.Context()) {
			continue
		}
		if used, err := l.isOrWasUsed(ctx, point); err != nil || !used {
			return point, err
		}
	}
}
