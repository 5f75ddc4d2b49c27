package alerts

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// moveWithin is how long an alert waits for the other half of a move. A mounted context and the
// definitions that name it do not change in the same instant.
const moveWithin = 10 * time.Second

// followMoves lets alerts follow their subjects, if a change of the tree has moved any. Subjects are
// found by ID, so it makes no difference on which node the move was made, or whether this one was running.
func (e *engine) followMoves(delta *tree.Delta, always bool) {
	mayBeMove := func(t tree.Tombstone) bool { return t.Kind == controller.KindMount || len(e.Tree.ByID(t.ID)) > 0 }
	ofMovingTenant := func(c tree.Context) bool { return isolation.IsMoving(e.Tree, c.Path) }
	if always || slices.ContainsFunc(delta.Tombstones, mayBeMove) || slices.ContainsFunc(delta.Contexts, ofMovingTenant) {
		e.followSubjects()
	}
	if slices.ContainsFunc(delta.Contexts, func(c tree.Context) bool { return c.Schema.Kind == controller.KindMount && controller.Own(&c) }) {
		e.followMounts()
	}
}

// followSubjects relocates each alert whose subject is now at another path.
func (e *engine) followSubjects() {
	for _, in := range slices.Collect(maps.Values(e.records)) {
		if in.Record == nil || in.Record.Subject.IsZero() {
			continue
		}
		if paths := e.pathsOf(in.Record.Subject); len(paths) == 1 && paths[0] != in.path {
			e.relocate(in, paths[0])
		} else if to, moving := isolation.Moving(e.Tree, in.path); moving && len(paths) == 0 {
			e.followTenant(in, to)
		}
	}
}

// followTenant relocates an alert once its subject has appeared at its tenant's new worker, with a new ID.
func (e *engine) followTenant(in *instance, to model.Path) {
	if c, there := e.Tree.Lookup(to); there {
		in.Record.Subject = c.ID
		e.markDirty(in)
		if to != in.path {
			e.relocate(in, to)
		}
	}
}

// awaitsTenant reports whether the subject of an open alert is on its way to another worker.
func (e *engine) awaitsTenant(in *instance) bool {
	if !in.Record.Open() || !in.def.running() {
		return false
	}
	return isolation.IsMoving(e.Tree, in.path) && len(e.Tree.ByID(in.Record.Subject)) == 0
}

// isStandby reports whether a context of a moving site is watched at its other path instead.
func (e *engine) isStandby(c *tree.Context) bool {
	return e.Router.IsStandby(c.Path) && len(e.Tree.ByID(c.ID)) > 1
}

// pathsOf returns where a context is. A site that is moving below a region is at one path at a time.
func (e *engine) pathsOf(id model.ContextID) []model.Path {
	paths := e.Tree.ByID(id)
	if len(paths) > 1 {
		paths = slices.DeleteFunc(slices.Clone(paths), e.Router.IsStandby)
	}
	return paths
}

// relocate gives an instance its subject's new path, and the key that its inputs will have there.
// If the definition does not watch the new path, the instance stays, and ends as it would after a
// removal.
func (e *engine) relocate(in *instance, to model.Path) {
	d := in.def
	r := in.Record
	move := &references.Move{From: in.path, To: to}
	key := move.Rewrite(in.key)
	identity := move.Rewrite(in.identity)
	if identity != in.identity {
		key = lifecycle.Digest(identity)
	}

	watched := !in.onVariable() || in.belongsToCheck() || d.watchesVariable(to, in.variable)
	other := d.instances[key]
	taken := other != nil && other.Record.Open()
	if !watched || key == in.key || taken {
		e.hideWith(in, to) // it stays at the old path, but must be hidden with its subject
		return
	}
	if other != nil {
		e.unbind(other)
	}

	e.unbind(in)
	delete(d.instances, in.key)
	delete(e.records, in.context())

	in.path = to
	in.blindHandle = blind.Handle{}
	in.key = key
	in.identity = identity
	in.labels = relabel(in.labels, move)

	r.Path = to
	r.Key = key
	r.Identity = identity
	r.Named = moveNamed(r.Named, move)
	r.Sources = moveNamed(r.Sources, move)
	r.Labels = relabel(r.Labels, move)
	r.Series = relabel(r.Series, move)

	d.instances[key] = in
	e.records[in.context()] = in
	in.movingSince = e.now
	d.moves++

	if c, there := e.Tree.Lookup(to); there && len(r.Covers) > 0 {
		r.Covers, _ = e.dependents(&c)
	}
	r.Label = cmp.Or(e.labelOf(to), r.Label)
	if in.onVariable() {
		e.unbound = append(e.unbound, in)
	}
	e.markDirty(in)
}

// hideWith adds a path to an alert's Named, which hides the alert from users who may not see it.
func (e *engine) hideWith(in *instance, path model.Path) {
	if r := in.Record; !slices.Contains(r.Named, path) {
		r.Named = append(slices.Clip(r.Named), path)
		r.Divisible = false
		e.markDirty(in)
	}
}

// moveNamed returns what else an alert names, after its subject has moved.
func moveNamed(named []model.Path, move *references.Move) (moved []model.Path) {
	for _, path := range named {
		if to, inside := move.NewPath(path); inside {
			path = to
		}
		if path != move.To {
			moved = append(moved, path)
		}
	}
	return moved
}

// isMoving reports whether an alert that has lost its input should wait, because its subject is
// being moved.
func (e *engine) isMoving(in *instance) bool {
	if !in.Record.Open() || !in.def.running() {
		return false
	}

	switch displaced := e.isDisplaced(in); {
	case time.Duration(e.now-in.movingSince).Abs() < moveWithin, e.awaitsTenant(in):
		return true
	case !displaced:
		in.movingSince = 0
	case in.movingSince == 0:
		in.movingSince = e.now
		return true
	}
	return false
}

// isDisplaced reports whether a mounted subject is at another path than its alert, or its mount is.
func (e *engine) isDisplaced(in *instance) bool {
	paths := e.pathsOf(in.Record.Subject)
	if len(paths) != 1 {
		return false
	}
	if c, _ := e.Tree.Lookup(paths[0]); controller.Own(&c) {
		return false
	}

	_, mounted := controller.MountPoints(e.Tree).At(paths[0])
	return paths[0] != in.path || !mounted
}

func relabel(labels map[string]string, move *references.Move) map[string]string {
	labels = maps.Clone(labels)
	if path, has := labels["path"]; has {
		labels["path"] = move.Rewrite(path)
	}
	return labels
}

// followMounts updates the mount points that each active root-cause alert of a link covers.
func (e *engine) followMounts() {
	for _, in := range e.records {
		if !in.Active() || !in.def.rootCause || in.path.Parent() != controller.LinksPath {
			continue
		}
		if points, _ := dependents.MountedOver(e.Tree, in.path.Base()); !slices.Equal(points, in.Record.Covers) {
			in.Record.Covers = points
			e.markDirty(in)
		}
	}
}

// hasLostDevice reports whether the device of an alert is gone. Another one may have its path.
func (e *engine) hasLostDevice(in *instance) bool {
	subject := in.Record.Subject
	if subject.IsZero() || len(e.Tree.ByID(subject)) > 0 {
		return false
	}
	if _, wasDevice := e.Subjects.LastPlace(subject); !wasDevice {
		return false
	}
	device, there := e.deviceOf(in.path)
	return !there || device.Path == in.path || !subjects.IsOlder(device.ID, subject) // otherwise only a part is gone, which may return
}

// isReplaced reports whether another device has the path of the one that an instance's record is about.
func (e *engine) isReplaced(in *instance) bool {
	_, there := e.deviceOf(in.path)
	return there && e.hasLostDevice(in)
}

// checkSubject handles an open alert whose variable is bound in another context than it was raised for.
func (e *engine) checkSubject(in *instance, c *tree.Context) {
	switch r := in.Record; {
	case !r.Open(), r.Subject == c.ID:
	case e.isReplaced(in):
		in.Retire(e.step(in, nil), "its device was removed")
	case len(e.Tree.ByID(r.Subject)) == 0: // a part has returned with a new ID
		r.Subject = c.ID
		e.markDirtyDeferred(in)
	}
}
