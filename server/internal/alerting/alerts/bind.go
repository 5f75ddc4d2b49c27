package alerts

import (
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// maxWatched limits the pairs of definition and variable on a node. Each takes about 400 bytes.
const maxWatched = 1_000_000

// maxCachedSchemas keeps schemas that come and go from filling the cache of candidates.
const maxCachedSchemas = 10_000

// bindings maps variables to the instances that watch them. Patterns and rights are evaluated when
// a context or a definition changes, never for a sample.
type bindings struct {
	cursor   tree.Cursor // how far the tree's changes have been applied
	overlays uint64      // the generation of staleness markers

	bySlot     []*instance // heads of lists linked by input.sibling
	byPath     map[model.Path][]*instance
	candidates map[model.SchemaHash][]candidate
	unbound    []*instance         // instances that lost their variable during this pass
	watched    int                 // number of bound instances
	parents    dependents.Children // nil after the tree changed
}

// candidate is a watch that names variables of a schema.
type candidate struct {
	def   *definition
	watch *watch
}

// sync catches up with changes of contexts, rights and staleness.
func (e *engine) sync() {
	all := false
	if d := e.Router.Decider(); d != e.decider {
		e.decider = d
		all = true
	}
	if e.Tree.ChangeHead() != e.cursor.Seen || all {
		e.applyChanges(all)
	}
	if generation := e.Tree.OverlayGeneration(); generation != e.overlays {
		e.overlays = generation
		for _, list := range e.byPath {
			for _, in := range list {
				if in.mounted {
					e.read(in)
				}
			}
		}
	}
}

// applyChanges applies the tree's changes since the last call: it reloads the changed definitions
// and windows, and rebinds the affected variables.
func (e *engine) applyChanges(rightsChanged bool) {
	delta, missed := e.cursor.Next(e.Tree,
		func(c *tree.Context) bool { return c.Schema.Kind != KindOpen }, func(t *tree.Tombstone) bool { return t.Kind != KindOpen })
	if len(delta.Contexts)+len(delta.Tombstones) == 0 && !missed && !rightsChanged {
		return
	}
	e.parents = nil
	for i := range delta.Tombstones {
		e.forget(delta.Tombstones[i].Path)
	}

	redo := map[*definition]bool{}
	for i := range delta.Contexts {
		if d := e.configure(&delta.Contexts[i]); d != nil {
			redo[d] = true
		}
	}
	e.followMoves(&delta, missed || len(redo) > 0)
	for _, d := range e.definitions {
		if missed || rightsChanged && d.author != nil {
			redo[d] = true
		}
	}
	if missed {
		e.forgetMissing()
	}

	e.syncChecks(&delta, missed, redo)
	e.updateWindows(rightsChanged) // before anything is raised
	for d := range redo {
		e.checkRunnable(d)
		for _, in := range d.instances {
			e.applyDefinitionChange(in)
		}
		e.candidates = nil
	}
	for i := range delta.Contexts {
		e.rebindContext(&delta.Contexts[i], redo)
	}
	for d := range redo {
		e.rebindDefinition(d)
	}
	for d := range redo { // last, since checks can have instances in other definitions
		if d.builtin == builtinChecks {
			e.bindAllChecks(d.path)
		}
	}

	e.refreshDelayOverrides()
	e.releaseUnbound()
	e.publish()
	controller.Signal(e.reschedule)
}

// forgetMissing handles removals whose tombstones have already left the tree.
func (e *engine) forgetMissing() {
	for path := range e.definitions {
		e.forget(path)
	}
	for path := range e.windows {
		e.forget(path)
	}
}

// forget drops the bindings, window or definition at a path, unless its context still exists.
func (e *engine) forget(path model.Path) {
	c, there := e.Tree.Lookup(path)
	if !there {
		e.unbindPath(path, nil)
	}
	if !there || c.Schema.Kind != KindMaintenance {
		delete(e.windows, path)
		delete(e.phases, path)
	}
	if d := e.definitions[path]; d != nil && (!there || c.ID != d.id) {
		e.remove(d)
	}
}

// remove deletes a definition and withdraws its alerts.
func (e *engine) remove(d *definition) {
	d.removed = true
	e.candidates = nil
	delete(e.definitions, d.path)
	for _, in := range d.instances {
		e.unbind(in)
		in.Retire(e.step(in, nil), "its definition was removed")
		if in.Record != nil {
			delete(e.records, in.context())
		}
	}
	clear(d.instances)
}

// configure loads a definition or maintenance window that this node owns. It returns the
// definition, or nil for any other context.
func (e *engine) configure(c *tree.Context) *definition {
	if !controller.Own(c) {
		return nil
	}
	if c.Schema.Kind == KindMaintenance {
		delete(e.windows, c.Path)
		delete(e.phases, c.Path)
		if w, err := maintenance.Parse(c.Path, c.SettingNamed); err != nil {
			e.Log.Error("a maintenance window cannot be used", "path", c.Path, "error", err)
		} else {
			e.windows[c.Path] = w
		}
	}

	if c.Schema.Kind != KindDefinition {
		return nil
	}
	d := e.definitions[c.Path]
	if d != nil && d.id != c.ID {
		e.remove(d)
		d = nil
	}
	if d == nil {
		d = &definition{id: c.ID, path: c.Path, instances: map[string]*instance{}, loaded: e.started == 0}
		e.definitions[c.Path] = d
	}

	var err error
	d.invalid = ""
	d.failure = ""
	d.reported = nil
	d.selected, d.sameTime = 0, false
	d.unmodified = changedInBuiltin(c.SettingNamed) == ""
	if d.spec, err = parseSpec(c.SettingNamed); err != nil { // another version may have accepted it
		d.spec = &spec{enabled: c.SettingNamed(settingEnabled).Bool(), builtin: c.SettingNamed(settingBuiltin).Text()}
		d.invalid = err.Error()
	} else if d.rule != nil {
		d.selected = -1
	}
	return d
}

// checkRunnable sets d.broken to the reason why a definition cannot run, if any.
func (e *engine) checkRunnable(d *definition) {
	d.broken = d.invalid
	d.failing = nil
	d.limited = false
	if !d.author.present(e.Tree, e.decider, d.path, KindDefinition) {
		d.broken = "its author no longer has access; set its condition again to take it over"
	}
}

// rebindContext binds the variables of a context anew, for all definitions but those to skip.
func (e *engine) rebindContext(c *tree.Context, skip map[*definition]bool) {
	e.unbindPath(c.Path, skip)
	if e.candidates == nil || len(e.candidates) > maxCachedSchemas {
		e.candidates = map[model.SchemaHash][]candidate{}
	}
	list, known := e.candidates[c.Schema.Hash]
	if !known {
		for _, d := range e.definitions {
			for i := range d.watches {
				w := &d.watches[i]
				if d.running() && slices.ContainsFunc(c.Schema.Variables, func(v model.Variable) bool { return w.names(v.Name) }) {
					list = append(list, candidate{d, w})
				}
			}
		}
		e.candidates[c.Schema.Hash] = list
	}
	for _, candidate := range list {
		if !skip[candidate.def] && candidate.watch.pattern.Matches(c.Path) {
			e.bind(candidate.def, candidate.watch, c)
		}
	}
	if !skip[e.checksDefinition(c.Path)] {
		e.bindChecks(c)
	}
}

// rebindDefinition unbinds all instances of a definition, and binds the variables it now selects.
func (e *engine) rebindDefinition(d *definition) {
	if d.poll != nil && d.poll.spec == d.spec && d.running() {
		return // its next query applies the new rights
	}
	for _, in := range d.instances {
		e.unbind(in)
		if in.Record != nil || in.describe != nil {
			e.unbound = append(e.unbound, in)
		}
	}
	for i := 0; i < len(d.watches) && d.running(); i++ {
		w := &d.watches[i]
		watched := func(v model.Variable) bool { return w.names(v.Name) }
		var found []tree.Context
		e.Tree.Walk(w.pattern.Prefix(), w.pattern.MayMatchBelow, func(c *tree.Context) bool {
			if d.covers(c) && w.pattern.Matches(c.Path) && slices.ContainsFunc(c.Schema.Variables, watched) {
				found = append(found, *c)
			}
			return true
		})
		for j := range found {
			e.bind(d, w, &found[j])
		}
	}
}

// covers reports whether a definition applies to contexts of this owner and kind.
func (d *definition) covers(c *tree.Context) bool {
	rightKind := len(d.kinds) == 0 || slices.Contains(d.kinds, c.Schema.Kind)
	return rightKind && (d.mounted || controller.Own(c))
}

// bind attaches the variables of a context that a watch names, and evaluates their latest samples.
func (e *engine) bind(d *definition, w *watch, c *tree.Context) {
	if !d.covers(c) || e.leftToTenant(d, c) || e.isStandby(c) {
		return
	}
	for i := range c.Schema.Variables {
		v := &c.Schema.Variables[i]
		at := model.Address{Path: c.Path, Name: v.Name}
		selected := w.names(v.Name) && !d.leavesOut(at)
		if selected && d.author.sees(e.decider, c.Path, c.Schema.Kind, model.EntryVariable, v.Name) && !e.leftToCheck(d, c, v.Name) {
			e.attach(d, at.String(), c, i, nil)
		}
	}
}

// attach binds the instance with a key to the variable with index i, unless it is bound already.
func (e *engine) attach(d *definition, key string, c *tree.Context, i int, check *checkState) {
	v, in := &c.Schema.Variables[i], d.instances[key]
	switch {
	case in != nil && in.bound, endsAtGateway[c.Schema.Kind] != "":
		return
	case e.watched >= maxWatched:
		d.limited = true
		return
	case in == nil:
		in = &instance{def: d, key: key, path: c.Path, variable: v.Name}
		d.instances[key] = in
	}

	e.checkSubject(in, c)
	if check != nil && in.check != nil && check.Check == in.check.Check {
		check.reading = in.check.reading // keep the last reading in case the device is down
		check.applied = in.check.applied
		check.lastCount = in.check.lastCount
	}

	in.bound = true
	in.slot = c.Slots.First + tree.Slot(i)
	in.typ = v.Type
	in.kind = c.Schema.Kind
	in.traits = &e.Kinds.Declared(in.kind).Traits
	in.check = check
	in.mounted = !controller.Own(c)
	in.device = subjects.IsDevice(c.Schema) || in.kind == devices.KindAvailability && d.path.Base() == builtin.DeviceDown

	e.applyDelayOverride(in)

	if grow := int(in.slot) + 1 - len(e.bySlot); grow > 0 {
		e.bySlot = append(e.bySlot, make([]*instance, grow)...)
	}
	in.sibling = e.bySlot[in.slot]
	e.bySlot[in.slot] = in
	in.index = len(e.byPath[c.Path])
	e.byPath[c.Path] = append(e.byPath[c.Path], in)
	e.watched++
	d.watched++

	if why := d.mismatchOn(c.Schema, v.Name); why != "" {
		in.typeMismatch = true
		d.mismatchCount++
		d.mismatch = why
	}
	if in.storedPrevious != "" {
		in.previous, _ = model.ParseText(in.typ, in.storedPrevious) // if its type has changed, the delay begins anew
		in.storedPrevious = ""
	}

	if check != nil && in.Active() && in.Record.Labels[labelCheck] == "" { // it takes over from a built-in definition
		in.Record.Labels = map[string]string{labelCheck: check.Name}
		e.markDirty(in)
	}
	if check != nil && in.Record.Open() && !in.Record.Maintenance.IsRoot() {
		e.windowsApplied = false // it is known now whether the check is a new one
	}
	e.read(in)
	e.schedule(in) // the delays may have changed
}

// mismatchOn says why the conditions of a user's definition make no sense for a variable, or is empty.
func (s *spec) mismatchOn(schema *model.Schema, variable string) string {
	if s.author == nil || s.when == nil {
		return ""
	}
	if why := s.when.Mismatch(schema, variable); why != "" {
		return "its condition " + why
	}
	if s.clear != nil && s.clear.Mismatch(schema, variable) != "" {
		return "its clear condition " + s.clear.Mismatch(schema, variable)
	}
	return ""
}

func (e *engine) unbindPath(path model.Path, skip map[*definition]bool) {
	for _, in := range slices.Clone(e.byPath[path]) {
		if !skip[in.def] {
			e.unbind(in)
		}
	}
}

func (e *engine) unbind(in *instance) {
	if !in.bound {
		return
	}

	link := &e.bySlot[in.slot]
	for *link != in {
		link = &(*link).sibling
	}
	*link = in.sibling
	in.sibling = nil
	in.bound = false

	list := e.byPath[in.path]
	last := len(list) - 1
	list[in.index], list[last].index = list[last], in.index
	e.byPath[in.path] = slices.Delete(list, last, last+1)
	if last == 0 {
		delete(e.byPath, in.path)
	}

	e.watched--
	in.def.watched--
	if in.typeMismatch {
		in.typeMismatch = false
		in.def.mismatchCount--
	}
	e.unbound = append(e.unbound, in)
}

// releaseUnbound deals with the instances that were not bound again.
func (e *engine) releaseUnbound() {
	for _, in := range e.unbound {
		if !in.bound && !in.def.removed {
			e.release(in)
		}
	}
	e.unbound = nil
}

// release closes the alert of an instance that has lost its variable. If the variable may be only
// temporarily unavailable, the alert becomes unknown instead.
func (e *engine) release(in *instance) {
	d, step := in.def, e.step(in, nil)
	if d.failing == in {
		d.failing = nil
	}
	if in.onVariable() && e.awaitsTenant(in) {
		in.Observe(step, lifecycle.Unknown, isolation.ReasonMoving)
		return
	}
	if in.onVariable() && e.isMoving(in) {
		return // the next sweep checks it again
	}
	if in.belongsToCheck() && e.releaseCheck(in) {
		return
	}

	_, stale := e.Tree.Staleness(in.path)
	switch {
	// The alert is pending. Pause its delay until the variable is back.
	case in.Record == nil && in.activeOrPending() && e.awaitsVariable(in):
		in.Observe(step, lifecycle.Unknown, "")
	case in.Record == nil:
		delete(d.instances, in.key)
		return

	case !d.enabled:
		in.Retire(step, "its definition was disabled")
	case d.broken != "":
		in.Observe(step, lifecycle.Unknown, "its definition cannot be evaluated")

	// The alert is on a query, whose next run decides.
	case !in.onVariable() && d.rule != nil:

	// The alert is on events.
	case !in.onVariable() && len(d.watches) == 0:
		e.updateEventReachability(in)

	// The definition still selects the variable, which may come back.
	case stale && in.onVariable() && d.selects(in):
		in.Observe(step, lifecycle.Unknown, "its variable is behind a link that is down")
		e.setCause(in, in.path)
	case e.endAtGateway(in.path) != "":
		in.Retire(step, e.endAtGateway(in.path))
	case in.onVariable() && d.selects(in) && e.mayReappear(in):
		in.Observe(step, lifecycle.Unknown, "its variable has not reappeared since a restart")

	default:
		in.Retire(step, "it is no longer watched")
	}
	e.schedule(in)
}

// awaitsVariable reports whether a running definition selects a variable that may reappear.
func (e *engine) awaitsVariable(in *instance) bool {
	return in.def.running() && in.def.selects(in) && e.mayReappear(in)
}

func (d *definition) selects(in *instance) bool { return d.watchesVariable(in.path, in.variable) }

func (d *definition) watchesVariable(path model.Path, variable string) bool {
	named := slices.ContainsFunc(d.watches, func(w watch) bool { return w.pattern.Matches(path) && w.names(variable) })
	return named && !d.leavesOut(model.Address{Path: path, Name: variable})
}
