// Package desks provides the kind desk: a service desk that gets a ticket for each incident. It does
// not decide what is sent (package ticketsync), and has no client for a desk (package preset).
package desks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/desks/ticketsync"
	"banyan/server/internal/workflows/incidents/ticket"
	"banyan/tree"
)

// The limits on desks. Those of tenants do not count against the node's.
const (
	maxDesks         = 32
	maxDesksInTenant = 4
)

var root = model.MustPath("/desks")

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Decider   func() *access.Decider
	Incidents ticket.Incidents
	// Console returns the address of the console for the node's users or a tenant's, or "".
	Console func(scope model.Path) string
}

type desks struct {
	controller.Passive
	Config
	changed chan struct{}   // signals that a desk has changed; capacity 1
	taken   controller.Bell // rings when an incident was handed over
}

// Module registers desks with a node.
func Module(cfg Config) controller.Module {
	cfg.Log = cfg.Log.Named("desks")
	m := &desks{Config: cfg, changed: make(chan struct{}, 1)}
	return controller.Module{
		Name:    "desks",
		Kinds:   []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: m, Implied: runas.Implied, Folder: root}}},
		Roots:   []controller.Root{{Path: root, Label: "Service desks"}},
		Observe: m.observe,
		Tasks:   []controller.Task{{Name: "desks", Run: m.run}},
	}
}

func isDesk(c tree.Context) bool { return c.Schema.Kind == kindDesk }

func desksIn(t controller.View, folder model.Path) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(t, folder), func(c tree.Context) bool { return !isDesk(c) })
}

// all returns the desks of the node and of its tenants.
func (m *desks) all() []tree.Context {
	found := desksIn(m.Tree, root)
	for _, tenant := range controller.DirectlyBelow(m.Tree, isolation.Root) {
		if folder, _ := tenant.Path.Join(root); tenant.Schema.Kind == isolation.Kind {
			found = append(found, desksIn(m.Tree, folder)...)
		}
	}
	return found
}

func (m *desks) observe(changed []tree.Context, removed []tree.Tombstone) {
	if slices.ContainsFunc(changed, isDesk) || slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return t.Kind == kindDesk }) {
		controller.Signal(m.changed)
	}
}

// Check validates a desk, and makes whoever changes it its author.
func (m *desks) Check(ctx context.Context, p *controller.Proposal) error {
	onlySwitched := p.At != nil && !slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name != "enabled" })
	setsAddress := slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return slices.Contains(addressSettings, a.Name) })
	switch ofNode := p.Path.Parent() == root; {
	case p.Op == controller.OpRemove, onlySwitched:
		return nil
	case ofNode && setsAddress && p.Rights.IsFromLink(p.By):
		return model.Errorf(model.KindDenied, "only a user who was created at this node can set the address and the credentials of its desks")
	case ofNode && p.Op == controller.OpCreate && len(desksIn(p.Tree, root)) >= maxDesks:
		return model.Errorf(model.KindExhausted, "a node has at most %d desks", maxDesks)
	case !ofNode && !m.Releases.AllRun(releases.Format7):
		return &model.Error{Kind: model.KindConflict, Detail: "an older release would not run a tenant's desk", Remedy: "finish the upgrade first"}
	}
	if err := cmp.Or(isolation.AdmitInFolder(p, root, maxDesksInTenant), runas.RefuseGiven(p)); err != nil {
		return err
	}

	values := settings{}
	for _, s := range schema.Settings {
		values[s.Name] = p.After(s.Name)
		if _, given := p.Given(s.Name); s.Secret && !given && p.At != nil {
			values[s.Name], _ = m.Store.Secret(ctx, p.At.ID, s.Name) // if it cannot be read, the user has to give it again
		}
	}
	if _, err := values.config(nil); err != nil {
		return err
	}
	return runas.Sign(p)
}

// open returns a stored desk, ready to run.
func (m *desks) open(ctx context.Context, c *tree.Context) (*ticketsync.Config, *runas.Author, error) {
	author, err := runas.ParseWatcher(c.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil {
		return nil, nil, fmt.Errorf("reading the author: %w", err)
	}

	values := settings{}
	for _, s := range schema.Settings {
		values[s.Name] = c.SettingNamed(s.Name)
		if s.Secret {
			if values[s.Name], err = m.Store.Secret(ctx, c.ID, s.Name); err != nil {
				return nil, nil, err
			}
		}
	}

	scope := c.Path.Parent().Parent()
	cfg, err := values.config(m.allowListOf(scope))
	if err != nil {
		return nil, nil, err
	}

	if cfg.Console == nil && m.Console != nil {
		cfg.Console = func() string { return m.Console(scope) }
	}
	cfg.Incidents = m.Incidents
	cfg.Author = author.Principal
	cfg.Store = records{env: &m.Env, prefix: c.ID.String() + " "}
	cfg.Now = m.Now
	cfg.Name = c.Path.Base()
	cfg.Node = m.Name
	cfg.Holder = m.ID.String() + "/" + cfg.Name // by name, so that a desk that is created again keeps its tickets
	cfg.Below = scope
	if scope.IsRoot() {
		cfg.CustomerOf = m.customerOf
	} else {
		cfg.Holder = subjects.TenantHolder + scope.Base() + "/" + cfg.Name
	}
	return cfg, author, nil
}

// Call runs test or take.
func (m *desks) Call(ctx context.Context, desk *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	cfg, author, err := m.open(ctx, desk)
	switch {
	case err != nil:
		return nil, err
	case function == functionTest:
		return test(ctx, cfg)
	case !desk.SettingNamed("enabled").Bool():
		return nil, &model.Error{Kind: model.KindConflict, Detail: "the desk is disabled", Remedy: "set enabled to true"}
	case !author.Present(m.Tree, m.Decider(), desk.Path, kindDesk):
		return nil, model.Errorf(model.KindConflict, "the desk does not work: %s", detailOrphan)
	}

	defer m.taken.Ring()
	return nil, take(ctx, cfg, controller.ArgumentsOf(arguments).Text("incident", ""), by)
}

func test(ctx context.Context, cfg *ticketsync.Config) ([]model.Argument, error) {
	found, err := cfg.Check(ctx)
	if err != nil {
		return nil, &model.Error{Kind: model.KindUnavailable, Detail: "the test failed: " + err.Error(), Remedy: "check the desk's address, credentials and project"}
	}
	if len(found.Problems) > 0 {
		return nil, model.Errorf(model.KindUnavailable, "the test failed: %s", strings.Join(found.Problems, "; "))
	}

	outcome := cfg.Product + " answers, and accepts the credentials. The settings fit what it tells. Only a ticket can test: " + strings.Join(found.Unchecked, "; ")
	return []model.Argument{{Name: "outcome", Value: model.String(outcome)}}, nil
}

// take hands an incident over to a desk. It needs the caller's right as well as the author's, or the
// caller could act with the author's rights.
func take(ctx context.Context, cfg *ticketsync.Config, id string, by access.Principal) error {
	detail, err := cfg.Incidents.Detail(by, id)
	if err != nil {
		return err
	}
	in := detail.GetIncident()
	if !in.GetMayAct() {
		return model.Errorf(model.KindDenied, "handing an incident over needs the right operate on it")
	}

	if detail, err = cfg.Incidents.Detail(cfg.Author, in.GetId()); err != nil || !detail.GetIncident().GetMayAct() {
		return model.Errorf(model.KindDenied, "the desk's author %s may not operate this incident", cfg.Author.Chain)
	}
	return cfg.Take(ctx, in)
}
