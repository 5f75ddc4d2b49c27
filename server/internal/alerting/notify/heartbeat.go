package notify

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// Settings of heartbeats, apart from those that channels and routes have too.
const (
	settingInterval = "interval"
	settingRoute    = "route"
)

// heartbeatKey is the record that each heartbeat commits.
const heartbeatKey = "h/"

var heartbeatSchema = model.Schema{
	Kind: KindHeartbeat, Description: "Calls an outside service regularly while this node can raise and deliver alerts. That service alarms when the calls stop.",
	Traits: model.Traits{
		Status: model.ByServiceState, Sends: model.SendsNotifications, Stops: stopsNotifications,
		Tenants: model.Allowed, Displays: model.ShowsState, Undo: model.Allowed, Watches: true, Addressed: true,
	},
	Form: heartbeatForm,
	Settings: []model.Setting{
		address(transport.SettingURL, "", "The http:// or https:// address to post to. Everyone who may view the heartbeat can read it, apart from what looks like a key."),
		secret(transport.SettingSecretURL, "Instead of url, for an address that is a credential."),
		secret(transport.SettingHeaders, "Further headers, one Name: value a line."),
		address(transport.SettingCA, "", "Certificates to trust instead of the system's, as PEM."),
		model.TextOption(settingChannel, model.Plain, "Channels that must be able to deliver, separated by commas."),
		model.TextOption(settingRoute, model.Plain, "Routes that must work, along with their channels, separated by commas."),
		model.Option(settingInterval, model.Plain, model.Duration(time.Minute), "The time between calls, 1s to 24h."),
		model.Option(settingTimeout, model.Plain, model.Duration(10*time.Second), "How long the node's checks and the call may each take, 100ms to 5m."),
		model.Option(settingEnabled, model.Plain, model.Bool(true), "If false, no calls are made."),
	},
	Variables: []model.Variable{
		{Name: "state", Type: model.TypeString, Description: "idle (not yet tried), ok, failing or disabled."},
		{Name: "detail", Type: model.TypeString, Description: "Why the latest call was left out or failed."},
		{Name: "delivered", Type: model.TypeInt64, Description: "Calls that were accepted since the node started or the settings changed."},
		{Name: "last_delivery", Type: model.TypeTime, Description: "When a call was last accepted."},
	},
}

// heartbeat is the validated settings of a heartbeat.
type heartbeat struct {
	*transport.Endpoint
	path             model.Path
	limits           channel // its timeout, secrets and allow-list
	interval         time.Duration
	channels, routes []string
}

func newHeartbeat(get settings) (h *heartbeat, err error) {
	h = &heartbeat{
		limits: channel{timeout: get(settingTimeout).Duration(), secrets: secretsOf(get)}, interval: get(settingInterval).Duration(),
		channels: controller.SplitList(get(settingChannel).Text()), routes: controller.SplitList(get(settingRoute).Text()),
	}
	if h.interval < time.Second || h.interval > 24*time.Hour {
		return nil, invalid.Setting(settingInterval, "use 1s to 24h", "%s is out of range", h.interval)
	}
	if err := checkTimeout(h.limits.timeout); err != nil {
		return nil, err
	}
	h.Endpoint, err = transport.NewEndpoint(get, "https://watchdog.example.com/ping/ID")
	return h, err
}

// heartbeats is the controller of heartbeats.
type heartbeats struct {
	controller.Passive
	service *Service
}

// Check refuses a heartbeat that is malformed, or names what its author may not use.
func (c heartbeats) Check(ctx context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	if err := runas.RefuseGiven(p); err != nil {
		return err
	}
	get, err := c.service.proposed(ctx, p)
	if err != nil {
		return err
	}
	h, err := newHeartbeat(get)
	if err != nil {
		return err
	}
	if err := c.service.admitHeartbeat(p, h); err != nil {
		return err
	}
	if _, given := p.Given(settingChannel); given {
		for _, path := range h.channels {
			if err := c.service.checkChannel(p, targetRef{settingChannel, path}, isChannel); err != nil {
				return err
			}
		}
	}
	if _, given := p.Given(settingRoute); given {
		for _, text := range h.routes {
			path, _ := model.ParsePath(text) // the root if it is none
			r, there := p.Tree.Lookup(path)
			isOwnRoute := there && r.Schema.Kind == KindRoute && controller.Own(&r)
			question := access.Question{Principal: p.By, Entity: access.Entity{Path: path, Kind: KindRoute}, Need: model.RightView}
			if !isOwnRoute || !p.Rights.Decide(question).Visible {
				return invalid.Setting(settingRoute, "write the full path of a route of this node, like /routes/all", "there is no route %.80s", text)
			}
		}
	}
	return runas.SignDestination(p, &c.service.cfg.Env)
}

// runHeartbeats runs each heartbeat in a goroutine, which it replaces when the settings change.
func (s *Service) runHeartbeats(ctx context.Context) error {
	type running struct {
		change uint64
		stop   func()
	}
	all := map[model.ContextID]running{}
	for {
		wanted := map[model.ContextID]tree.Context{}
		s.mu.Lock()
		for id, c := range s.contexts {
			if c.Schema.Kind == KindHeartbeat && ctx.Err() == nil {
				wanted[id] = c
			}
		}
		s.mu.Unlock()
		for id, r := range all {
			if c, there := wanted[id]; !there || c.Change != r.change {
				r.stop()
				delete(all, id)
			}
		}
		if len(all) == 0 && ctx.Err() != nil {
			return nil
		}
		for id, c := range wanted {
			if _, runs := all[id]; !runs {
				own, cancel := context.WithCancel(ctx)
				var work sync.WaitGroup
				work.Go(func() { s.runHeartbeat(own, &c) })
				all[id] = running{c.Change, func() { cancel(); work.Wait() }}
			}
		}
		select {
		case <-s.wakeHeartbeats:
		case <-ctx.Done():
		}
	}
}

// runHeartbeat calls the outside service at the heartbeat's interval, until ctx ends.
func (s *Service) runHeartbeat(ctx context.Context, c *tree.Context) {
	shown := &boundContext{context: *c}
	delivered := int64(0)
	last := model.Value{}
	show := func(state, detail string) {
		s.publishValues(shown, s.cfg.Now(), model.String(state), model.String(detail), model.Int64(delivered), last)
	}
	if !c.SettingNamed(settingEnabled).Bool() {
		show(stateDisabled, "")
		return
	}
	show(stateIdle, "")
	interval := c.SettingNamed(settingInterval).Duration()
	retry := backoff.Policy{First: min(5*time.Second, interval), Max: interval}
	for failures := 0; ; {
		next := time.Now().Add(interval)
		switch err := s.sendHeartbeat(ctx, c); {
		case ctx.Err() != nil:
			return
		case err != nil: // one lost request should not alarm the outside service
			failures++
			next = time.Now().Add(retry.Exact(failures))
			show(stateFailing, err.Error())
		default:
			failures = 0
			delivered++
			last = model.Instant(model.TimeOf(s.cfg.Now()))
			show(stateOK, "")
		}
		if !backoff.Sleep(ctx, time.Until(next)) {
			return
		}
	}
}

// sendHeartbeat calls the outside service if every stage of the alerting pipeline works.
func (s *Service) sendHeartbeat(ctx context.Context, c *tree.Context) error {
	if err := runas.Dismissal(s.cfg.Router.Decider(), c); err != nil {
		return err
	}
	get, err := s.settingsOf(ctx, c)
	if err != nil {
		return err
	}
	h, err := newHeartbeat(get)
	if err != nil {
		return err
	}
	h.path = c.Path
	if s.inTenant(c.Path) {
		h.limits.allowed = func() *egress.List { return isolation.EgressSparingNodes(s.cfg.Tree, c.Path) }
	}
	needed, err := s.checkAlarmPath(ctx, h)
	if err == nil {
		err = needed.probe(ctx)
	}
	if err != nil {
		return fmt.Errorf("stopped: %w", err)
	}

	ctx, cancel := h.limits.attemptContext(ctx)
	defer cancel()
	body := marshal(map[string]any{"event": "heartbeat", "sender": s.cfg.Name, "time": s.cfg.Now().UTC()})
	answer, err := h.Post(ctx, body, http.Header{"Content-Type": {transport.MediaJSON}})
	if _, refused := h.limits.outcome(ctx, answer, err); refused != nil {
		return refused
	}
	return nil
}

// checkAlarmPath exercises the alert engine, the dispatcher's loop and a commit of the queue. It
// returns the receivers that the heartbeat depends on, if none is known to fail.
func (s *Service) checkAlarmPath(ctx context.Context, h *heartbeat) (receivers, error) {
	ctx, cancel := h.limits.attemptContext(ctx)
	defer cancel()
	if err := s.cfg.Pulse(ctx); err != nil {
		return nil, fmt.Errorf("the node cannot store alerts: %w", err)
	}
	var needed receivers
	var problem error
	err := s.inLoop(ctx, func(d *dispatcher) {
		if d.saveAt.IsZero() {
			d.queue.journal[heartbeatKey] = marshal(s.cfg.Now())
			d.save(ctx, s.cfg.Now())
		}
		if !d.saveAt.IsZero() {
			problem = errors.New("the node cannot commit")
			return
		}
		needed, problem = d.receiversOf(h, s.cfg.Now())
	})
	if err != nil {
		return nil, fmt.Errorf("the node does not process notifications: %w", err)
	}
	return needed, problem
}
