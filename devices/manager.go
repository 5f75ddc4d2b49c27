package devices

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"banyan/internal/net/egress"
	"banyan/model"
)

// Config configures a Manager.
type Config struct {
	// Drivers are the available drivers, one per kind.
	Drivers []Driver

	// Sink returns where the device with this context ID publishes. It is called once each time a
	// device starts, and cannot fail: what is published to a removed context is dropped. Required.
	Sink func(id model.ContextID) Sink

	// Elsewhere returns why a device with this value of SettingMember does not run on this machine,
	// or nil if it does. Such a device is shown as disabled, with stale values. It is called when a
	// device that has the setting starts. Optional.
	Elsewhere func(member string) error

	// Log receives device errors. By default they are discarded.
	Log hclog.Logger

	// Concurrency is the maximum number of concurrent polls, 1024 by default. A poll mostly waits
	// for an answer and costs little: about 10 KiB and one connection. If it is too low, slow or
	// unresponsive devices delay the others. Devices whose last poll failed can use only half of
	// it.
	Concurrency int

	// FirstWithin is the period over which first polls are spread: 2 s by default, or a device's
	// poll_interval if that is shorter. If it is too short, a node starts with a burst of polls; if
	// too long, the tree stays empty for that time.
	FirstWithin time.Duration

	// StopWithin limits how long Run waits for devices after ctx ends, 3 s by default. With less
	// than the 2.5 s that a stream has to record what it has collected, some of that can be lost.
	StopWithin time.Duration

	// Random returns a number in [0, 1), and must be safe for concurrent use. The default is
	// math/rand/v2.
	Random func() float64
}

func (c *Config) validate() error {
	if c.Sink == nil {
		return model.Errorf(model.KindInternal, "devices: Config.Sink is missing")
	}
	if c.Concurrency < 0 || c.FirstWithin < 0 || c.StopWithin < 0 {
		return model.Errorf(model.KindInvalid, "devices: a limit is negative")
	}
	c.Concurrency = cmp.Or(c.Concurrency, 1024)
	c.FirstWithin = cmp.Or(c.FirstWithin, 2*time.Second)
	c.StopWithin = cmp.Or(c.StopWithin, 3*time.Second)
	if c.Log == nil {
		c.Log = hclog.NewNullLogger()
	}
	if c.Random == nil {
		c.Random = rand.Float64
	}
	return nil
}

// Spec is the desired state of one device.
type Spec struct {
	ID       model.ContextID
	Path     model.Path // used in messages
	Kind     string
	Settings Settings // settings that have a value; the others use their defaults
	// Generation restarts the device with a new Sink when it changes, even if all else is the same.
	Generation uint64
	// Egress restricts where the device connects; nil does not. Change Generation with it.
	Egress *egress.List
}

// Manager runs the devices of one node. All methods may be called at any time from any goroutine.
type Manager struct {
	config  Config
	kinds   map[string]kind
	polling polling
	wake    chan struct{} // capacity 1: waiting is not empty

	mu        sync.Mutex // guards the rest
	running   bool       // Run was called
	stopped   bool       // Run has ended
	instances map[model.ContextID]*instance
	leaving   map[model.ContextID]*instance // stopped but not yet ended, and without a successor
	waiting   []*instance                   // instances that Run has yet to start
	started   map[*instance]context.CancelFunc
	parents   map[model.ContextID]model.ContextID // each device's parent, if it has one
}

// kind is a registered driver.
type kind struct {
	name   string
	driver Driver
	schema *model.Schema // the driver's schema, completed with the common entries

	elsewhere func(member string) error // see Config
}

// New creates a manager without devices. It rejects drivers whose schema is invalid.
func New(config Config) (*Manager, error) {
	if err := config.validate(); err != nil {
		return nil, err
	}
	m := &Manager{
		config: config,
		kinds:  map[string]kind{},
		polling: polling{
			slots:        NewSlots(config.Concurrency),
			openLimiter:  newOpenLimiter(),
			spread:       spread{random: config.Random, firstWithin: config.FirstWithin},
			dependencies: &dependencies{},
			onTime:       &lateness{}, suspects: &lateness{},
		},
		wake:      make(chan struct{}, 1),
		instances: map[model.ContextID]*instance{},
		leaving:   map[model.ContextID]*instance{},
		started:   map[*instance]context.CancelFunc{},
	}
	for _, d := range config.Drivers {
		own := d.Schema()
		schema := Complete(own)
		if err := schema.Validate(); err != nil {
			return nil, fmt.Errorf("driver %s: %w", own.Kind, err)
		}
		if _, twice := m.kinds[own.Kind]; twice {
			return nil, model.Errorf(model.KindInternal, "there are two drivers of the kind %s", own.Kind)
		}
		m.kinds[own.Kind] = kind{name: own.Kind, driver: d, schema: schema, elsewhere: config.Elsewhere}
	}
	return m, nil
}

// Schemas returns the completed schemas of all kinds, sorted by kind.
func (m *Manager) Schemas() []*model.Schema {
	var all []*model.Schema
	for _, name := range slices.Sorted(maps.Keys(m.kinds)) {
		all = append(all, m.kinds[name].schema)
	}
	return all
}

// Check reports whether a device of a kind could be opened with these settings, without starting
// it. Its error names the setting. It does not check that the parent exists, because that may be
// created later.
func (m *Manager) Check(kind string, given Settings) error {
	k, known := m.kinds[kind]
	if !known {
		return unknownKind(kind)
	}
	settings, _, err := k.resolve(given)
	if err != nil {
		return err
	}
	device, err := k.driver.Open(settings)
	if err != nil {
		return err
	}
	_, err = k.shapeOf(device, settings)
	return errors.Join(err, device.Close())
}

func unknownKind(kind string) error {
	return model.Errorf(model.KindUnsupported, "no driver for devices of the kind %q", kind)
}

func (k kind) resolve(given Settings) (Settings, timing, error) {
	settings, err := Resolve(k.schema, given)
	if err != nil {
		return nil, timing{}, err
	}
	t, err := timingOf(settings)
	return settings, t, err
}

// Run runs devices until ctx ends, and then stops them. It returns within StopWithin after that,
// with an error that lists any devices that hang. Call it only once.
func (m *Manager) Run(ctx context.Context) error {
	m.mu.Lock()
	again := m.running
	m.running = true
	m.mu.Unlock()
	if again {
		return model.Errorf(model.KindInternal, "devices: Run was called twice")
	}
	for {
		m.start(ctx)
		select {
		case <-m.wake:
		case <-ctx.Done():
			return m.stop()
		}
	}
}

func (m *Manager) start(ctx context.Context) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, l := range m.waiting {
		instanceCtx, cancel := context.WithCancel(ctx)
		m.started[l] = cancel
		go func() { // stop waits for it, through l.done
			defer cancel()
			l.run(instanceCtx)
			m.mu.Lock()
			defer m.mu.Unlock()
			delete(m.started, l)
			if m.leaving[l.id] == l {
				delete(m.leaving, l.id)
			}
		}()
	}
	m.waiting = nil
}

// stop waits for all instances, which are ending because ctx has ended.
func (m *Manager) stop() error {
	m.mu.Lock()
	m.stopped = true
	for _, l := range m.waiting {
		close(l.done)
	}
	m.waiting = nil
	instances := slices.Collect(maps.Keys(m.started))
	m.mu.Unlock()

	timer := time.NewTimer(m.config.StopWithin)
	defer timer.Stop()
	late := false
	var hang []string
	for _, l := range instances {
		if !late {
			select {
			case <-l.done:
			case <-timer.C:
				late = true
			}
		}
		select {
		case <-l.done:
		default:
			hang = append(hang, strings.TrimSpace(l.pathText()+" "+strings.Join(l.hanging(), ", ")))
		}
	}
	if len(hang) == 0 {
		return nil
	}
	slices.Sort(hang)
	return model.Errorf(model.KindTimeout, "%d devices hang and were abandoned: %s", len(hang), strings.Join(slices.Compact(hang), "; "))
}

// Stats are figures for metrics.
type Stats struct {
	Devices int   // configured devices
	Polls   int64 // polls by the instances that are running now
	Hanging int   // abandoned driver calls that have not returned
	States  map[string]int

	// Late covers devices whose previous poll succeeded. LateSuspects covers those whose previous
	// poll failed, which can use only half of the poll slots.
	Late, LateSuspects Lateness
}

// Stats returns the current figures.
func (m *Manager) Stats() Stats {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := Stats{Devices: len(m.instances), States: map[string]int{}, Late: m.polling.onTime.read(), LateSuspects: m.polling.suspects.read()}
	for l := range m.started {
		s.Hanging += len(l.hanging())
	}
	for _, l := range m.instances {
		l.mu.Lock()
		state, _ := l.report.current()
		s.States[state]++
		s.Polls += l.report.polls
		l.mu.Unlock()
	}
	return s
}
