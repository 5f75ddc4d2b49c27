// Package fleet lists the nodes below this one, and keeps settings files and device profiles applied
// at the sites they are assigned to. It has no protocol of its own: it compares with the mirrors of
// the sites, and sends ordinary batches of edits, which each site authorizes by its export.
// A staged assignment goes to the sites in rings, as DESIGN.md describes.
package fleet

import (
	"context"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/pki"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Router  *router.Router
	Sealer  *pki.Sealer
	Drivers []devices.Driver
	// CheckApproved fails for a path of a probe that no person has approved.
	CheckApproved func(model.Path) error
	// Status fills in the worst status at and below each entry.
	Status func(who access.Principal, entries []*apiv1.Entry)
}

// Fleet is the module.
type Fleet struct {
	cfg         Config
	wake        chan struct{} // wakes the reconciler
	describeNow chan struct{} // /system has changed
	replays     atomic.Int32  // running calls of the function try
	resumptions chan resumption
	// siteKinds returns the kinds that all plans share and none modifies. They are cached because
	// each link that joins changes the rights, which causes every site to be planned again.
	siteKinds func() map[string]*settingsfile.Kind

	mu       sync.Mutex                     // guards the fields below
	reports  map[model.ContextID][]*outcome // the latest of each assignment; they are immutable
	forced   map[target]bool                // by the function sync
	dropped  map[model.ContextID]bool       // assignments whose replaced secrets are to be deleted
	exempt   map[model.ContextID][]string   // see exemptSites; they are immutable
	passDone controller.Bell                // rings after each pass of the reconciler
}

// target is one assignment at one site.
type target struct {
	assignment model.ContextID
	node       model.NodeID
}

// New makes the module.
func New(cfg Config) *Fleet {
	cfg.Log = cfg.Log.Named("fleet")
	f := &Fleet{
		cfg: cfg, wake: make(chan struct{}, 1), describeNow: make(chan struct{}, 1), resumptions: make(chan resumption), forced: map[target]bool{},
		dropped: map[model.ContextID]bool{},
	}
	f.siteKinds = sync.OnceValue(func() map[string]*settingsfile.Kind { return f.kinds(notLocal) })
	return f
}

// Module registers the fleet with a node.
func (f *Fleet) Module() controller.Module {
	kind := controller.Kind{Controller: assignments{fleet: f}, Implied: implied, Folder: folder, Shows: map[string]bool{functionStatus: true, functionLeftovers: true, functionTry: true}}
	kind.Foreign = &controller.ForeignPaths{Setting: settingFile, Means: model.HoldsPaths, Roots: f.managedRoots}
	return controller.Module{
		Name: "fleet", Kinds: []controller.Declaration{{Schema: schema, Kind: kind}}, Checks: f.checkOwnTags,
		Observe: func(changed []tree.Context, _ []tree.Tombstone) {
			for i := range changed {
				switch changed[i].Schema.Kind {
				case controller.KindNode:
					controller.Signal(f.describeNow)
				case controller.KindLink:
					f.retryApproved(&changed[i])
				case kindAssignment:
					controller.Signal(f.wake)
				}
			}
		},
		Tasks: []controller.Task{
			{Name: "fleet assignments", Run: func(ctx context.Context) error { return (&reconciler{Fleet: f}).run(ctx) }},
			{Name: "fleet description", Run: f.describeSelf},
		},
	}
}

func implied(c *tree.Context, setting string) bool {
	return runas.Implied(c, setting) || setting == settingRenewed || setting == settingFileRevision
}

func (f *Fleet) sees(who access.Principal, c *tree.Context, sort model.EntrySort, name string) bool {
	entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Sort: sort, Name: name}
	return f.cfg.Router.Decider().Decide(access.Question{Principal: who, Entity: entity, Need: model.RightView}).Allowed
}

// variable returns no value for a variable that the principal may not see.
func (f *Fleet) variable(who access.Principal, c *tree.Context, name string) model.Sample {
	if c.Schema == nil || c.Schema.VariableIndex(name) < 0 || !f.sees(who, c, model.EntryVariable, name) {
		return model.Sample{Quality: model.QualityNotRead}
	}
	r, _ := f.cfg.Tree.Read(model.Address{Path: c.Path, Name: name})
	return r.Sample
}

// offlineSince returns when the route to a context's owner went down, or zero while it is up.
func (f *Fleet) offlineSince(path model.Path) model.Time {
	if overlay, stale := f.cfg.Tree.Staleness(path); stale && overlay.Before == 0 {
		return max(overlay.Since, 1)
	}
	return 0
}

func columns(t model.Type, names ...string) (all []model.Column) {
	for _, name := range names {
		all = append(all, model.Column{Name: name, Type: t})
	}
	return all
}
