// Package oncall provides rotas, their calendar feeds, and users' access to their own addresses. It
// says who is on call and how to reach them, from this node's own tree alone. It does not send
// notifications.
package oncall

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/auth/contact"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/tree"
)

// Config is what the module needs.
type Config struct {
	controller.Env
	Router   *router.Router
	Policies *auth.Policies
	// Belongs reports whether a user is a tenant's.
	Belongs func(user, tenant *tree.Context) bool
}

// Service is the module, and the controller of rotas.
type Service struct {
	controller.Passive
	cfg     Config
	wake    chan struct{}
	changed atomic.Bool // a rota, user or channel has changed since the variables were computed

	rotas  cache[*rota.Rota]
	cards  cache[*contact.Card]
	copies cache[map[string]member] // by tenant

	mu       sync.Mutex // guards paths and channels
	paths    map[model.ContextID]model.Path
	channels map[model.ContextID]personalChannel

	editing sync.Mutex // held while overrides are read, changed and committed

	publishing sync.Mutex // guards statuses
	statuses   map[model.ContextID]status
}

// personalChannel is an enabled channel that delivers to users' addresses.
type personalChannel struct {
	path   model.Path
	medium contact.Medium
}

// New makes the module.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, wake: make(chan struct{}, 1), paths: map[model.ContextID]model.Path{}, channels: map[model.ContextID]personalChannel{}}
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	kind := controller.Kind{
		Controller: s, Folder: Folder, Shows: map[string]bool{functionSchedule: true},
		Implied:  func(_ *tree.Context, setting string) bool { return setting == settingOverrides },
		Supplies: map[string]controller.Supplier{settingTimezone: controller.NodeZone("")},
	}
	return controller.Module{
		Name:    "oncall",
		Kinds:   []controller.Declaration{{Schema: schema, Kind: kind}},
		Roots:   []controller.Root{{Path: Folder, Label: "Rotas"}},
		Observe: s.observe,
		Tasks:   []controller.Task{{Name: "rotas", Run: s.run}},
		Routes:  s.routes(),
	}
}

// observe keeps the lists of rotas and of personal channels.
func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.mu.Lock()
	defer s.mu.Unlock()

	touched := false
	for i := range removed {
		id, parent := removed[i].ID, removed[i].Path.Parent()
		hasUsers := parent == controller.UsersPath || parent == isolation.Root
		if _, carried := s.channels[id]; carried || hasUsers || isIn(Folder, removed[i].Path) {
			delete(s.paths, id)
			delete(s.channels, id)
			s.rotas.entries.Delete(id)
			s.cards.entries.Delete(id)
			s.copies.entries.Delete(id)
			touched = true
		}
	}
	for i := range changed {
		switch c := &changed[i]; {
		case c.Schema.Kind == Kind:
			s.paths[c.ID] = c.Path
		case c.Schema.SettingIndex(contact.SettingPersonal) >= 0:
			s.noteChannel(c)
		case c.Schema.Kind != controller.KindUser && c.Schema.Kind != isolation.Kind:
			continue
		}
		touched = true
	}

	if touched {
		s.changed.Store(true)
		controller.Signal(s.wake)
	}
}

func (s *Service) noteChannel(c *tree.Context) {
	delete(s.channels, c.ID)
	if channel, is := asPersonal(c); is {
		s.channels[c.ID] = channel
	}
}

func asPersonal(c *tree.Context) (personalChannel, bool) {
	medium := contact.MediumOf(c.Schema.Kind, c.SettingNamed("preset").Text())
	return personalChannel{c.Path, medium}, medium != "" && c.SettingNamed(contact.SettingPersonal).Bool() && c.SettingNamed("enabled").Bool()
}

// ownRotas returns the rotas of this node.
func (s *Service) ownRotas() (all []tree.Context) {
	s.mu.Lock()
	paths := slices.Collect(maps.Values(s.paths))
	s.mu.Unlock()

	for _, path := range paths {
		if c, there := s.cfg.Tree.Lookup(path); there && c.Schema.Kind == Kind {
			all = append(all, c)
		}
	}
	return all
}

// personalChannels returns those of the directory. For a tenant on a worker, the front node finds them in
// its mirror.
func (d Directory) personalChannels() (all []personalChannel) {
	if tenant, there := isolation.At(d.cfg.Tree, d.home); there && isolation.Elsewhere(&tenant) != nil {
		folder, _ := isolation.Home(d.home, tenant.SettingNamed(isolation.SettingWorker).Text()).Child("channels") // five short segments always fit
		d.cfg.Tree.Walk(folder, nil, func(c *tree.Context) bool {
			if channel, is := asPersonal(c); is {
				all = append(all, channel)
			}
			return true
		})
		return all
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(d.channels)), func(c personalChannel) bool { return d.directoryAt(c.path) != d })
}

func (s *Service) rotaAt(c *tree.Context) (*rota.Rota, error) {
	return s.rotas.get(c, func() (*rota.Rota, error) { return rotaOf(c.SettingNamed) })
}

// cache holds what was derived from a context, until that changes.
type cache[T any] struct{ entries sync.Map }

type cached[T any] struct {
	change uint64
	value  T
}

func (c *cache[T]) get(source *tree.Context, derive func() (T, error)) (T, error) {
	stored, _ := c.entries.Load(source.ID)
	if entry, known := stored.(cached[T]); known && entry.change == source.Change {
		return entry.value, nil
	}

	value, err := derive()
	if err == nil {
		c.entries.Store(source.ID, cached[T]{source.Change, value})
	}
	return value, err
}
