// Package queues provides durable message queues as contexts of the kind queue. Messages are records
// in the store, so they are replicated and backed up like settings. The package has no routes or
// services: everything is a function of the kind. The state machine is in package fifo.
package queues

import (
	"cmp"
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// A waiting take holds one of the 512 concurrent requests of the link that it came over.
const (
	maxWaiting        = 4096
	maxWaitingPerLink = 256
)

// service is the controller of all queues.
type service struct {
	controller.Passive
	env     controller.Env
	decider func() *access.Decider
	wake    chan struct{}

	mu      sync.Mutex // guards the rest
	queues  map[model.ContextID]*queue
	waiting map[string]int // takes, by link; "" for the node's own clients
}

// Module registers the kind and its folder.
func Module(env controller.Env, decider func() *access.Decider) controller.Module {
	env.Log = env.Log.Named("queues")
	s := &service{env: env, decider: decider, wake: make(chan struct{}, 1), queues: map[model.ContextID]*queue{}, waiting: map[string]int{}}
	root := model.MustPath("/queues")
	return controller.Module{
		Name:    "queues",
		Kinds:   []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: s, Folder: root, Shows: unaudited, Implied: runas.Implied}}},
		Roots:   []controller.Root{{Path: root, Label: "Queues"}},
		Observe: s.observe,
		Tasks:   []controller.Task{{Name: "queues", Run: s.run}},
	}
}

// Unaudited tells the router which calls not to record when it forwards them to a mounted queue.
func (*service) Unaudited(function string) bool { return unaudited[function] }

// Atomic tells the router that a put is one commit, so that an interrupted one can be repeated.
func (*service) Atomic(function string) bool { return function == functionPut }

// Check validates settings.
func (s *service) Check(_ context.Context, p *controller.Proposal) error {
	if p.Op == controller.OpRemove {
		return nil
	}
	number := func(name string, low, high int64) error { return checkRange(name, p.After(name).Int64(), low, high) }
	duration := func(name string, low, high time.Duration) error {
		return checkRange(name, p.After(name).Duration(), low, high)
	}
	_, err := newTarget(func(name string) model.Value {
		if _, given := p.Given(name); !given && p.Schema.Settings[p.Schema.SettingIndex(name)].Secret {
			return model.Value{} // it was checked when it was set
		}
		return p.After(name)
	})
	err = cmp.Or(err, runas.RefuseGiven(p),
		duration(settingReserveTimeout, minReservation, maxReservation), duration(settingDedupWindow, time.Second, 7*24*time.Hour),
		duration(settingPushTimeout, 100*time.Millisecond, 5*time.Minute),
		number(settingMaxAttempts, 0, 1_000_000), number(settingMaxMessages, 1, 1_000_000), number(settingMaxBytes, 1, 4<<30))
	if err != nil {
		return err
	}
	return runas.SignDestination(p, &s.env)
}

func (s *service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range removed {
		if s.queues[removed[i].ID] != nil {
			delete(s.queues, removed[i].ID)
			controller.Signal(s.wake)
		}
	}
	for i := range changed {
		if changed[i].Schema.Kind != Kind {
			continue
		}
		c := changed[i]
		if s.queues[c.ID] == nil {
			s.queues[c.ID] = newQueue(s.env, c.ID)
			controller.Signal(s.wake)
		}
		s.queues[c.ID].configure(&c)
	}
}

func (s *service) queue(id model.ContextID) *queue {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.queues[id]
}

// run starts and stops queues as their contexts are created and removed, and deletes the records of
// removed ones.
func (s *service) run(ctx context.Context) error {
	var workers sync.WaitGroup
	defer workers.Wait()
	removed := make(chan struct{}, 1)
	workers.Go(func() { s.sweepLoop(ctx, removed) })
	running := map[model.ContextID]context.CancelFunc{}
	for {
		s.mu.Lock()
		for id, stop := range running {
			if s.queues[id] == nil {
				stop()
				delete(running, id)
				controller.Signal(removed)
			}
		}
		for id, q := range s.queues {
			if running[id] == nil {
				queueCtx, stop := context.WithCancel(ctx)
				running[id] = stop
				workers.Go(func() { q.run(queueCtx) })
				workers.Go(func() { q.push(queueCtx, s.decider) })
			}
		}
		s.mu.Unlock()
		select {
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// admitWaiting counts a waiting take until leave is called.
func (s *service) admitWaiting(link string) (leave func(), err error) {
	limit := maxWaiting
	if link != "" {
		limit = maxWaitingPerLink
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiting[link] >= limit {
		return nil, model.Errorf(model.KindExhausted, "%d takes are already waiting, which is the limit", limit)
	}
	s.waiting[link]++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.waiting[link]--
		if s.waiting[link] == 0 {
			delete(s.waiting, link)
		}
	}, nil
}
