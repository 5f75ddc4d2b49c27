package catalog

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/serving/api"
	"banyan/tree"
)

// Kinds lists the kinds of the node that owns a path. Links carry only the schemas that are in
// use, so for another node this node's own kinds fill in the rest.
func (c *Catalog) Kinds(ctx context.Context, q *apiv1.KindsRequest) (*apiv1.KindsResponse, error) {
	path, err := pathOrRoot(q.GetPath())
	if err != nil {
		return nil, err
	}
	schemas := c.ownersSchemas(auth.CallerOf(ctx).Principal, path)
	for name, kind := range c.cfg.Kinds {
		if schemas[name] == nil {
			schemas[name] = kind.Schema
		}
	}
	out := &apiv1.KindsResponse{}
	for _, name := range slices.Sorted(maps.Keys(schemas)) {
		out.Kinds = append(out.Kinds, c.describe(schemas[name]))
	}
	c.forTenant(auth.CallerOf(ctx).Principal, path, out.Kinds)
	return out, nil
}

// ownersSchemas returns, by kind, the schemas of the visible contexts that have the same remote
// owner as the path. Parts of devices are left out.
func (c *Catalog) ownersSchemas(who access.Principal, path model.Path) map[string]*model.Schema {
	schemas := map[string]*model.Schema{}
	decider := c.cfg.Router.Decider()
	point, mounted := c.cfg.Router.Forward.MountPoint(path)
	if !mounted {
		return schemas
	}
	owner, known := c.ownerOf(who, path, point)
	if !known {
		return schemas
	}
	c.cfg.Tree.Walk(point, func(at model.Path) bool { return decider.MayMatchBelow(who, at) }, func(at *tree.Context) bool {
		if kind := at.Schema.Kind; at.ID.Node == owner && schemas[kind] == nil {
			if _, own := c.cfg.Kinds[kind]; (own || c.isDevice(at.Schema)) && controller.Sees(decider, who, at) {
				schemas[kind] = at.Schema
			}
		}
		return true
	})
	return schemas
}

// ownerOf finds the node that owns a mounted path, which need not exist. It walks up from the path
// to the first visible context or visible /system, and returns the owner of that.
func (c *Catalog) ownerOf(who access.Principal, path, point model.Path) (model.NodeID, bool) {
	for at := path; point.Contains(at) && !at.IsRoot(); at = at.Parent() {
		system, _ := at.Join(controller.SystemPath) // too long a path gives the root, which is no context
		for _, candidate := range []model.Path{at, system} {
			if found, err := c.cfg.Router.Look(who, "list kinds", model.Address{Path: candidate}); err == nil {
				return found.ID.Node, true
			}
		}
	}
	return model.NodeID{}, false
}

func (c *Catalog) describe(schema *model.Schema) *apiv1.KindInfo {
	kind, own := c.cfg.Kinds[schema.Kind]
	if !own { // a driver that only the owner has
		kind = controller.Kind{Schema: schema, Folder: controller.DevicesPath, Movable: true}
	}
	info := &apiv1.KindInfo{
		Name: schema.Kind, Description: kind.Schema.Description, Creatable: api.Creatable(&kind), Device: c.isDevice(schema), Movable: kind.Movable,
		Form: formOf(kind.Schema), Traits: traitsOf(&c.cfg.Kinds.Declared(schema.Kind).Traits, kind.Fixed),
	}
	if !kind.Folder.IsRoot() {
		info.Folder = kind.Folder.String()
	}
	for i := range schema.Settings {
		info.Settings = append(info.Settings, api.DeclaredSetting(&schema.Settings[i]))
	}
	// Secrets that an export hides stay on the list: sending one gets a refusal that says what to do.
	for i, setting := range kind.Schema.Settings {
		if setting.Secret && schema.SettingIndex(setting.Name) < 0 {
			info.Settings = append(info.Settings, api.DeclaredSetting(&kind.Schema.Settings[i]))
		}
	}
	return info
}

func traitsOf(t *model.Traits, fixed bool) *apiv1.KindTraits {
	traits := &apiv1.KindTraits{
		Status: string(t.Status), Sends: string(t.Sends), Stops: t.Stops.Warning(), Tenants: isolation.Admitted(t), Displays: string(t.Displays),
		Fixed: fixed, Testable: t.Testable, OverLinks: t.OverLinks,
	}
	if t.Undo != model.Allowed {
		traits.CannotUndo = string(t.Undo)
	}
	return traits
}
