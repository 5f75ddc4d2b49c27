package pagerduty

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/jsonapi"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

const kindWebhook = "webhook"

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Router *router.Router
	Alerts *alerts.Service
	// Shared returns the further alerts that the incidents of a channel list, by the ID of the first.
	Shared func(ctx context.Context, channel string) (map[string][]string, error)
}

type module struct {
	Config
	wake chan struct{} // capacity 1

	mu      sync.Mutex                        // guards changed
	changed map[model.ContextID]*tree.Context // webhooks; nil for one that was removed
}

// Module polls for each webhook that has the address of the REST API.
func Module(cfg Config) controller.Module {
	m := &module{Config: cfg, wake: make(chan struct{}, 1), changed: map[model.ContextID]*tree.Context{}}
	return controller.Module{Name: "pagerduty", Observe: m.observe, Tasks: []controller.Task{{Name: "pagerduty", Run: m.run}}}
}

func (m *module) observe(changed []tree.Context, removed []tree.Tombstone) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for i := range removed {
		if removed[i].Kind == kindWebhook {
			m.changed[removed[i].ID] = nil
		}
	}
	for i := range changed {
		if changed[i].Schema.Kind == kindWebhook {
			m.changed[changed[i].ID] = new(changed[i])
		}
	}
	if len(m.changed) > 0 {
		controller.Signal(m.wake)
	}
}

func (m *module) run(ctx context.Context) error {
	stops := map[model.ContextID]func(){}
	for {
		select {
		case <-m.wake:
		case <-ctx.Done():
			for _, stop := range stops {
				stop()
			}
			return nil
		}

		m.mu.Lock()
		changed := m.changed
		m.changed = map[model.ContextID]*tree.Context{}
		m.mu.Unlock()

		for id, c := range changed {
			if stop := stops[id]; stop != nil {
				stop()
				delete(stops, id)
			}
			if c != nil {
				stops[id] = m.start(ctx, c)
			}
		}
	}
}

func (m *module) start(ctx context.Context, c *tree.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	m.publish(c, nil)
	if c.SettingNamed(SettingURL).Text() != "" && c.SettingNamed("enabled").Bool() {
		running.Go(func() { m.loop(ctx, c) })
	}

	return func() {
		cancel()
		running.Wait()
	}
}

// loop polls for one webhook, with backoff after failures, until ctx ends.
func (m *module) loop(ctx context.Context, c *tree.Context) {
	interval := max(c.SettingNamed(settingInterval).Duration(), time.Second)
	retries := backoff.Policy{First: interval, Max: max(interval, 2*time.Minute)}
	var from *client
	for failures := 0; ; {
		var err error
		if from == nil {
			from, err = m.clientOf(ctx, c)
		}
		if err == nil {
			err = m.poll(ctx, c, from)
		}
		if ctx.Err() != nil {
			return
		}
		m.publish(c, err)

		failure := jsonapi.Failure(err)
		failures++
		if !failure.General {
			failures = 0
		}
		if !backoff.Sleep(ctx, max(retries.Exact(failures+1), failure.RetryAfter)) {
			return
		}
	}
}

func (m *module) clientOf(ctx context.Context, c *tree.Context) (*client, error) {
	token, err := m.Store.Secret(ctx, c.ID, settingToken)
	if token.Text() == "" {
		return nil, cmp.Or(err, errors.New(settingToken+" is not set"))
	}

	return newClient(func(name string) model.Value {
		if name == settingToken {
			return token
		}
		return c.SettingNamed(name)
	})
}

// poll applies PagerDuty's acknowledgements and their lapses, with the rights of the channel's
// author.
func (m *module) poll(ctx context.Context, c *tree.Context, from *client) error {
	author, err := runas.ParseWatcher(c.SettingNamed(runas.SettingPrincipal).Text())
	if err != nil || !author.Present(m.Tree, m.Router.Decider(), c.Path, kindWebhook) {
		return errors.New(runas.Gone + "; set " + SettingURL + " again to become the author")
	}

	shared, err := m.Shared(ctx, c.Path.String())
	if err != nil {
		return err
	}

	found, err := from.acknowledgements(ctx)
	found = withListed(found, shared)
	if err == nil {
		err = m.takeBackLapsed(ctx, author.Principal, from, found, shared)
	}
	for _, ack := range found {
		err = cmp.Or(err, m.acknowledge(ctx, author.Principal, ack))
	}
	return err
}

// publish sets the channel's variable api_problem.
func (m *module) publish(c *tree.Context, problem error) {
	value := model.String("")
	if problem != nil {
		value = model.String(problem.Error())
	}

	now, there := m.Tree.Lookup(c.Path)
	if !there || now.ID != c.ID {
		return
	}
	if i := now.Schema.VariableIndex(variableProblem); i >= 0 {
		var batch tree.Batch
		batch.Add(now.Slots.First+tree.Slot(i), model.Sample{Value: value, Source: model.TimeOf(m.Now())})
		m.Tree.Publish(&batch)
	}
}
