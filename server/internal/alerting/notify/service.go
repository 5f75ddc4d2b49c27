package notify

import (
	"context"
	"sync"
	"sync/atomic"

	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/notify/background"
	"banyan/server/internal/alerting/notify/inbound"
	"banyan/server/internal/alerting/notify/pagerduty"
	"banyan/server/internal/alerting/notify/standby"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// Config is what the module needs.
type Config struct {
	controller.Env
	Alerts alerts.Feed
	Router *router.Router
	OnCall *oncall.Service
	// Pulse returns once the alert engine has committed all that it has.
	Pulse func(ctx context.Context) error
	// Address is the API listener's HOST:PORT, for links to the console.
	Address func() string
	// Consult is failover.Term.Consult. It is called only in a cluster.
	Consult func(ctx context.Context, member string, question []byte) ([]byte, error)
	// Members returns where the members of the node's cluster listen, as HOST:PORT. It may be nil.
	Members func() []string
	// Restarting is links.Links.Restarting.
	Restarting func(link string) bool
	// Changes lists the changes before an alert. It may be nil.
	Changes background.ChangeLog
	// CheckNames is checks.Service.Names.
	CheckNames func(below model.Path, sees func(*tree.Context) bool) (names map[string]bool, complete bool)
}

// Service is the module. The routes and the queue belong to the goroutine of Run.
type Service struct {
	cfg            Config
	wake           chan struct{}
	wakeHeartbeats chan struct{}
	requests       chan func(*dispatcher)
	changed        atomic.Bool
	lastRights     lastRights
	standby        standby.Node

	mu       sync.Mutex // guards contexts
	contexts map[model.ContextID]tree.Context

	outcomes *prometheus.CounterVec
	queued   prometheus.Gauge
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("notify")
	s := &Service{
		cfg: cfg, wake: make(chan struct{}, 1), requests: make(chan func(*dispatcher)), contexts: map[model.ContextID]tree.Context{},
		wakeHeartbeats: make(chan struct{}, 1), lastRights: lastRights{stored: map[string][]byte{}},
		outcomes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "banyan_notifications_total", Help: "Notifications that were delivered, or that failed for good.",
		}, []string{"outcome"}),
		queued: prometheus.NewGauge(prometheus.GaugeOpts{Name: "banyan_notifications_queued", Help: "Notifications that are waiting."}),
	}
	s.standby = standby.Node{Env: cfg.Env, Router: cfg.Router, Restarting: cfg.Restarting}
	s.outcomes.WithLabelValues(outcomeDelivered)
	s.outcomes.WithLabelValues(outcomeFailed)
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	channelsPath := model.MustPath("/channels")
	routesPath := model.MustPath("/routes")
	channel := controller.Kind{Controller: channels{service: s}, Folder: channelsPath, Implied: runas.Implied, Shows: map[string]bool{functionPreview: true, functionDeliveries: true}}
	return controller.Module{
		Name: "notify",
		Kinds: []controller.Declaration{
			{Schema: pagerduty.Extend(webhookSchema), Kind: channel}, {Schema: withAuthor(emailSchema), Kind: channel},
			{Schema: withAuthor(alertmanagerSchema), Kind: channel}, {Schema: withAuthor(xmppSchema), Kind: channel},
			{Schema: withAuthor(heartbeatSchema), Kind: controller.Kind{Controller: heartbeats{service: s}, Folder: channelsPath, Implied: runas.Implied}},
			{
				Schema: routeSchema,
				Kind:   controller.Kind{Controller: routes{service: s}, Folder: routesPath, Implied: impliedOfRoute, Shows: map[string]bool{functionCheck: true, functionTest: true}},
			},
		},
		Roots:   []controller.Root{{Path: channelsPath, Label: "Channels"}, {Path: routesPath, Label: "Routes"}},
		Observe: s.observe,
		Checks:  s.checks,
		Tasks: []controller.Task{
			{Name: "notify", Run: s.Run}, {Name: "heartbeats", Run: s.runHeartbeats}, {Name: "delivery by another member", Run: s.runTransfers},
			{Name: "standby routes below", Run: s.standby.Run},
		},
		Metrics: []prometheus.Collector{s.outcomes, s.queued},
		Routes:  []controller.Route{(&inbound.Receiver{Env: s.cfg.Env, Alerts: s.cfg.Alerts, Router: s.cfg.Router}).Route()},
	}
}

// observe keeps the list of own channels and routes.
func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.mu.Lock()
	defer s.mu.Unlock()
	touched := false
	for i := range removed {
		if _, ours := s.contexts[removed[i].ID]; ours {
			delete(s.contexts, removed[i].ID)
			touched = true
		}
	}
	for i := range changed {
		if c := &changed[i]; isChannel(c.Schema.Kind) || c.Schema.Kind == KindRoute || c.Schema.Kind == KindHeartbeat {
			s.contexts[c.ID], touched = *c, true
		} else if c.Schema.Kind == controller.KindUser || c.Schema.Kind == controller.KindRole {
			controller.Signal(s.wake) // these may be an author's last rights
		}
	}
	if touched {
		s.changed.Store(true)
		controller.Signal(s.wake)
		controller.Signal(s.wakeHeartbeats)
	}
}

// settingsOf reads the settings of a stored context, including its secrets.
func (s *Service) settingsOf(ctx context.Context, c *tree.Context) (settings, error) {
	values := map[string]model.Value{}
	for i, definition := range c.Schema.Settings {
		values[definition.Name] = c.Setting(i)
		if definition.Secret {
			var err error
			if values[definition.Name], err = s.cfg.Store.Secret(ctx, c.ID, definition.Name); err != nil {
				return nil, err
			}
		}
	}
	return func(name string) model.Value { return values[name] }, nil
}

func (s *Service) channelOf(ctx context.Context, c *tree.Context) (*channel, error) {
	remote, err := s.readerOf(c)
	if err != nil {
		return nil, err
	}
	get, err := s.settingsOf(ctx, c)
	if err != nil {
		return nil, err
	}
	ch, err := newChannel(c.Schema.Kind, get)
	if err == nil {
		ch.wording.OwnConsole = s.ConsoleURL
		if remote != nil {
			ch.allowed = s.otherHosts
			ch.wording.OwnConsole = func() string { return ifReachable(s.ConsoleURL()) }
		}
		users := s.cfg.OnCall.DirectoryOf(c.Path.String())
		ch.addressOf = func(user string) string { return users.Address(user, ch.medium) }
		ch.zoneOf = users.Zone
	}
	if path := c.Path; err == nil && s.inTenant(path) {
		ch.allowed = func() *egress.List { return isolation.Egress(s.cfg.Tree, path) }
		ch.wording.OwnConsole = func() string { return s.ConsoleOf(path) }
		ch.wording.Home, _ = isolation.PlaceOf(path)
	}
	return ch, err
}

// inTenant reports whether a channel or a route belongs to a tenant. One that has just been removed
// counts as such, since its tenant may have been removed with it.
func (s *Service) inTenant(path model.Path) bool {
	if !isolation.Root.Contains(path) {
		return false
	}
	_, inside := isolation.Above(s.cfg.Tree, path)
	_, there := s.cfg.Tree.Lookup(path)
	return inside || !there
}

// inLoop runs f in the goroutine of Run and waits for it.
func (s *Service) inLoop(ctx context.Context, f func(*dispatcher)) error {
	done := make(chan struct{})
	select {
	case s.requests <- func(d *dispatcher) { f(d); close(done) }:
		<-done
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// SharedIncidents returns the further alerts that the incidents at a pager list, by the ID of each
// one's first alert.
func (s *Service) SharedIncidents(ctx context.Context, channel string) (map[string][]string, error) {
	listed := map[string][]string{}
	err := s.inLoop(ctx, func(d *dispatcher) {
		for _, r := range d.routes {
			if r.tracker != nil {
				r.tracker.AddListed(listed, channel)
			}
		}
	})
	return listed, err
}
