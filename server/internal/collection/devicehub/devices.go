package devicehub

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/idmap"
	"banyan/model"
	"banyan/server/internal/collection/disks"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/migration"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/core/subjects"
	"banyan/store"
	"banyan/store/mirror"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Hub is the controller of devices. It keeps the running devices in line with their contexts in the
// tree, and gives each device a sink to publish to.
type Hub struct {
	tree     *tree.Tree
	store    *store.Store
	commits  *controller.Commits
	Manager  *devices.Manager
	Alarms   Alarms // set before the hub runs, since it needs modules that are created later
	Disks    *disks.Service
	drivers  []devices.Driver
	events   eventLog // nil if the node stores no events
	alerts   eventLog // the alert log
	senders  *senders.Tracker
	history  history          // nil if it records nothing
	kinds    controller.Kinds // all kinds of the node
	log      hclog.Logger
	router   *router.Router
	profiles *profiles.Registry
	values   *mirror.Checkpoint

	options     devices.Config // of Manager
	profilesIn  func(controller.View) *profiles.Registry
	driversWith func(*profiles.Registry) []devices.Driver

	// Succession is set before the hub runs, and may be nil.
	Succession Succession
	// FolderCalls are the functions of /devices that other modules implement. It is set before the hub runs.
	FolderCalls map[string]controller.SystemCall

	discovery discovery
	tests     atomic.Int32 // calls of test that are running

	notes       notes
	rhythmCount atomic.Int64 // see maxRhythms

	wake   chan struct{}
	wanted atomic.Uint64 // counts changes
	done   atomic.Uint64 // how many of them are reconciled

	creating sync.Mutex // held by createTogether, so that its timeout does not include the wait for others

	running sync.Mutex                       // one reconciliation at a time; guards specs
	specs   map[model.ContextID]devices.Spec // each device's spec at the last reconciliation

	mu              sync.Mutex               // guards the rest
	touched         map[model.ContextID]bool // devices created, changed or removed since then
	replaced        map[model.ContextID]bool // of those, the ones that were removed or moved, and need a new sink
	changedProfiles []string                 // names of the profiles that changed since then
	sinks           idmap.Map[*contextSink]
	deviceSinks     map[model.ContextID]*deviceSink  // of each device's latest run
	pushed          map[model.ContextID]*contextSink // those with rhythms
	pendingByParent idmap.Map[*pendingChildren]
	scraped         map[model.Path]*scrapeTarget
	expected        map[model.Path]expectedKeys
	schemas         map[*model.Schema]*model.Schema // encoded schemas of children, by declaration
}

// Config holds the hub's dependencies.
type Config struct {
	controller.Env
	Router   *router.Router
	Drivers  []devices.Driver
	Profiles *profiles.Registry
	Events   eventLog
	Alerts   eventLog
	History  history
	Senders  *senders.Tracker // may be nil
	// ReadHistory is for the forecasts of disks. If it is nil, there are none.
	ReadHistory disks.Reader
	// Values is notified of the values that are confirmed to their writers.
	Values *mirror.Checkpoint
	// ProfilesIn returns the profiles as a batch would leave them, and DriversWith makes the drivers
	// for those. If DriversWith is nil, devices are checked against Profiles.
	ProfilesIn  func(controller.View) *profiles.Registry
	DriversWith func(*profiles.Registry) []devices.Driver
}

// New returns the module. Devices start when it runs.
func New(cfg Config) (*Hub, error) {
	h := &Hub{
		tree: cfg.Tree, store: cfg.Store, values: cfg.Values, commits: cfg.Commits, kinds: cfg.Kinds, log: cfg.Log.Named("devices"),
		router: cfg.Router, profiles: cfg.Profiles, events: cfg.Events, alerts: cfg.Alerts, history: cfg.History,
		drivers: cfg.Drivers, senders: cfg.Senders, wake: make(chan struct{}, 1),
		specs: map[model.ContextID]devices.Spec{}, touched: map[model.ContextID]bool{}, replaced: map[model.ContextID]bool{},
		schemas: map[*model.Schema]*model.Schema{}, scraped: map[model.Path]*scrapeTarget{}, deviceSinks: map[model.ContextID]*deviceSink{},
		pushed: map[model.ContextID]*contextSink{}, expected: map[model.Path]expectedKeys{},
	}
	if cfg.ReadHistory != nil {
		h.Disks = disks.New(disks.Config{Env: cfg.Env, Router: cfg.Router, Read: cfg.ReadHistory, Checks: h.checksOfRow})
	}
	var err error
	options := devices.Config{Drivers: cfg.Drivers, Sink: h.Sink, Log: h.log}
	if cfg.Cluster != nil {
		options.Elsewhere = cfg.Cluster.Pinned
	}
	h.options = options
	h.profilesIn = cfg.ProfilesIn
	h.driversWith = cfg.DriversWith
	h.Manager, err = devices.New(options)
	if err != nil {
		return nil, err
	}
	return h, nil
}

// Run runs devices until ctx ends.
func (h *Hub) Run(ctx context.Context) error {
	ended := make(chan error, 1)
	go func() { ended <- h.Manager.Run(ctx) }()
	h.wanted.Add(1)
	h.publish(variableDiscoveryState, model.String(discoveryIdle), model.Instant(model.TimeOf(time.Now())), model.Int64(0), model.Int64(0), model.Int64(0))
	measuring, stop := context.WithCancel(ctx)
	var measured sync.WaitGroup
	measured.Go(func() { h.measure(measuring) })
	measured.Go(func() { h.watchFreshness(measuring) })
	measured.Go(func() { h.keepNotes(measuring) })
	defer h.saveLast(ctx)
	defer measured.Wait()
	defer stop()
	for {
		h.Reconcile(ctx)
		select {
		case <-h.wake:
		case err := <-ended:
			return err
		}
	}
}

// observe is called after each commit, with the node's own contexts that changed.
func (h *Hub) observe(changed []tree.Context, removed []tree.Tombstone) {
	confined := h.devicesOfTenants(changed)
	h.mu.Lock()
	defer h.mu.Unlock()
	before := len(h.touched)
	for _, id := range confined {
		h.touched[id] = true
	}
	for i := range removed {
		id := removed[i].ID
		if p := h.sinks.Get(id); p != nil {
			p.slots.Store(nil)
			h.sinks.Delete(id)
			delete(h.pushed, id)
			if b := h.pendingByParent.Get(id); b != nil {
				b.forget(nil)
				h.pendingByParent.Delete(id)
			}
		}
		if h.kinds.IsDevice(removed[i].Kind) {
			h.touched[id], h.replaced[id] = true, true
			delete(h.deviceSinks, id)
			h.Alarms.Forget(id)
			delete(h.scraped, removed[i].Path)
		}
	}
	for i := range changed {
		if p := h.sinks.Get(changed[i].ID); p != nil {
			p.created(&changed[i])
		}
		if h.kinds.IsDevice(changed[i].Schema.Kind) {
			h.touched[changed[i].ID] = true
			h.adoptRowKeys(&changed[i])
		}
	}
	if len(h.touched) == before && before == 0 {
		return
	}
	h.requestReconcile()
}

// requestReconcile counts a change, and wakes Run.
func (h *Hub) requestReconcile() {
	h.wanted.Add(1)
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// Reconcile brings the running devices in line with the tree. Every call to a device runs it first,
// so that a device that was just created exists. It rereads only the devices that changed, so
// creating many devices one by one does not take quadratic time.
func (h *Hub) Reconcile(ctx context.Context) {
	if h.done.Load() == h.wanted.Load() {
		return
	}
	h.running.Lock()
	defer h.running.Unlock()
	changes := h.wanted.Load()
	if h.done.Load() == changes {
		return
	}
	defer h.done.Store(changes)
	h.mu.Lock()
	touched, replaced := h.touched, h.replaced
	h.touched = map[model.ContextID]bool{}
	h.replaced = map[model.ContextID]bool{}
	changedProfiles := h.changedProfiles
	h.changedProfiles = nil
	h.mu.Unlock()

	// Devices that start below are not in specs yet, and get the new version anyway.
	outdated := h.devicesNaming(changedProfiles)
	if len(outdated) > 0 {
		h.log.Info("profiles were changed", "profiles", changedProfiles, "devices", len(outdated))
	}
	maps.Copy(touched, outdated)
	maps.Copy(replaced, outdated) // restarts them

	differs := false
	for id := range touched {
		before, ran := h.specs[id]
		spec, exists := h.specOf(ctx, id)
		if ran && !spec.Egress.Equal(before.Egress) {
			replaced[id] = true // the restart closes connections that the old allow-list let through
		}
		spec.Generation = before.Generation
		if replaced[id] {
			spec.Generation++ // a device that moved needs a new sink
		}
		if exists {
			h.specs[id] = spec
		} else {
			delete(h.specs, id)
		}
		if exists != ran {
			differs = true
		} else if exists && !differs {
			differs = replaced[id] || spec.Path != before.Path || !maps.EqualFunc(spec.Settings, before.Settings, model.Value.Equal)
		}
	}
	if !differs {
		return
	}
	if err := h.Manager.Reconcile(slices.Collect(maps.Values(h.specs))); err != nil && ctx.Err() == nil {
		h.log.Error("some devices cannot be run", "error", err)
	}
}

// specOf returns a device's desired state, or false if the device no longer exists.
func (h *Hub) specOf(ctx context.Context, id model.ContextID) (devices.Spec, bool) {
	c, exists := h.Device(id)
	if !exists {
		return devices.Spec{}, false
	}
	spec := devices.Spec{ID: id, Path: c.Path, Kind: c.Schema.Kind, Settings: settingsOf(&c)}
	for name := range migration.Held(c.Schema) { // a driver knows only today's defaults
		spec.Settings[name] = c.SettingNamed(name)
	}
	if isolation.Root.Contains(c.Path) {
		spec.Egress = isolation.Egress(h.tree, c.Path)
	}
	// The caller's ctx may be about to expire, but the device needs its secrets regardless.
	if err := h.decryptSecrets(context.WithoutCancel(ctx), &spec); err != nil {
		h.log.Error("a device's secrets cannot be opened", "path", spec.Path, "error", err)
	}
	return spec, true
}

// Device returns the context of one of this node's devices.
func (h *Hub) Device(id model.ContextID) (tree.Context, bool) {
	for _, path := range h.tree.ByID(id) {
		c, exists := h.tree.Lookup(path)
		own := exists && controller.Own(&c) && c.ID == id
		if own && h.kinds.IsDevice(c.Schema.Kind) && folderOf(h.tree, path).Contains(path) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// settingsOf returns the settings that are set on a context.
func settingsOf(c *tree.Context) devices.Settings {
	settings := devices.Settings{}
	for i, v := range c.Settings {
		if !v.IsNone() {
			settings[c.Schema.Settings[i].Name] = v
		}
	}
	return settings
}

// decryptSecrets adds the device's stored secrets to its spec.
func (h *Hub) decryptSecrets(ctx context.Context, spec *devices.Spec) error {
	c, exists := h.tree.Lookup(spec.Path)
	if !exists {
		return nil
	}
	for i := range c.Schema.Settings {
		if !c.Schema.Settings[i].Secret {
			continue
		}
		value, err := h.store.Secret(ctx, spec.ID, c.Schema.Settings[i].Name)
		if err != nil {
			return err
		}
		if !value.IsNone() {
			spec.Settings[c.Schema.Settings[i].Name] = value
		}
	}
	return nil
}

// Check rejects invalid settings by opening a device with the proposed ones, without starting it.
func (h *Hub) Check(ctx context.Context, p *controller.Proposal) error {
	if err := h.checkHandedOver(ctx, p); err != nil {
		return err
	}
	if p.Op == controller.OpRemove {
		if err := h.checkHiddenChildren(p); err != nil {
			return err
		}
		return h.checkObligations(ctx, p)
	}
	if folder := folderOf(p.Tree, p.Path); p.Op == controller.OpCreate && !folder.Contains(p.Path.Parent()) {
		return model.Errorf(model.KindInvalid, "a device must be below %s", folder)
	}
	if err := h.checkLock(p); err != nil {
		return err
	}
	if h.Succession != nil {
		if err := h.Succession.CheckSuccession(ctx, p); err != nil {
			return err
		}
	}
	spec := devices.Spec{Path: p.Path, Settings: devices.Settings{}}
	if p.At != nil {
		spec.ID, spec.Settings = p.At.ID, settingsOf(p.At)
		if err := h.decryptSecrets(ctx, &spec); err != nil {
			return err
		}
		if err := checkMapping(p); err != nil {
			return err
		}
		if err := h.checkPermits(p); err != nil {
			return err
		}
		if err := h.checkSecretsRedirect(p, spec.Settings); err != nil {
			return err
		}
	}
	if err := checkNewAddresses(p, spec.Settings); err != nil {
		return err
	}
	for _, s := range p.Settings {
		if s.Value.IsNone() {
			delete(spec.Settings, s.Name)
		} else {
			maps.Copy(spec.Settings, devices.Settings{s.Name: s.Value})
		}
	}
	if err := h.checkSettings(p.Tree, p.Schema.Kind, spec.Settings); err != nil {
		return err
	}
	if err := h.checkParent(p, spec.Settings[devices.SettingParent]); err != nil {
		return err
	}
	return h.checkObligations(ctx, p)
}

// checkNewAddresses checks the addresses that a proposal brings in. A stored one hinders no other
// change, nor the undo of a removal.
func checkNewAddresses(p *controller.Proposal, stored devices.Settings) error {
	for _, s := range p.Settings {
		isNew := p.Restores.IsZero() && s.Value.Text() != stored[s.Name].Text()
		if !isNew || !slices.Contains(devices.AddressSettings, s.Name) {
			continue
		}
		if err := devices.CheckNewAddress(s.Name, s.Value.Text()); err != nil {
			return err
		}
	}
	return nil
}

// checkParent rejects a parent that is not a device of this node, or that would form a cycle. A
// parent that does not exist is allowed, because the same batch may create it; until then the
// device is misconfigured.
func (h *Hub) checkParent(p *controller.Proposal, parent model.Value) error {
	if err := checkParentShown(p); err != nil {
		return err
	}
	for generation := range maxParents {
		to, named := parent.Ref()
		if parent.IsNone() || !named {
			return nil
		}
		if to.Path == p.Path {
			return devices.BadSetting(devices.SettingParent, "the device would depend on itself")
		}
		c, exists := p.Tree.Lookup(to.Path)
		if !exists {
			return nil
		}
		switch isDevice := controller.Own(&c) && h.kinds.IsDevice(c.Schema.Kind); {
		case !isDevice && generation == 0:
			return devices.BadSetting(devices.SettingParent, "%s is not a device of this node", to.Path)
		case !isDevice: // the caller may not see it
			return devices.BadSetting(devices.SettingParent, "the chain of parents leads to something that is not a device of this node")
		}
		parent = c.SettingNamed(devices.SettingParent)
	}
	return devices.BadSetting(devices.SettingParent, "the chain of parents has more than %d devices", maxParents)
}

// checkHiddenChildren refuses to remove the parent of a device that the caller may not view. That device
// would stop as misconfigured, and the caller could neither know nor repair it.
func (h *Hub) checkHiddenChildren(p *controller.Proposal) error {
	folder := folderOf(p.Tree, p.Path)
	sight := subjects.SightOf(p.Tree, p.Rights, p.By)
	if sight.Sees(access.EverythingBelow(folder)) {
		return nil
	}

	hasHidden := false
	p.Tree.Walk(folder, nil, func(c *tree.Context) bool {
		if h.kinds.IsDevice(c.Schema.Kind) {
			parent, _ := c.SettingNamed(devices.SettingParent).Ref()
			hasHidden = parent.Path == p.Path && !sight.Sees(access.Entity{Path: c.Path, Kind: c.Schema.Kind})
		}
		return !hasHidden
	})
	if hasHidden {
		return controller.HiddenChild(p.Path)
	}
	return nil
}

// checkParentShown rejects a parent that the caller may not view, whether or not it exists, because
// the device's state would reveal the parent's.
func checkParentShown(p *controller.Proposal) error {
	for _, s := range p.Settings {
		to, named := s.Value.Ref()
		if s.Name != devices.SettingParent || !named {
			continue
		}
		seen := access.Question{Principal: p.By, Entity: access.Entity{Path: to.Path}, Need: model.RightView}
		if c, exists := p.Tree.Lookup(to.Path); exists {
			seen.Entity.Kind = c.Schema.Kind
		}
		if !p.Rights.Decide(seen).Allowed {
			return devices.BadSetting(devices.SettingParent, "you may not view %s", to.Path)
		}
	}
	return nil
}

// maxParents is the maximum length of a chain of parents.
const maxParents = 32

// Call runs a function of the device.
func (h *Hub) Call(
	ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal,
) ([]model.Argument, error) {
	if err := h.checkParts(at, function, by); err != nil {
		return nil, err
	}
	h.Reconcile(ctx)
	return h.Manager.Call(ctx, at.ID, function, arguments)
}

// Write sets a variable of the device.
func (h *Hub) Write(ctx context.Context, at *tree.Context, variable string, value model.Value) error {
	h.Reconcile(ctx)
	defer h.values.SaveSoon(at.ID)
	return h.Manager.Write(ctx, at.ID, variable, value)
}
