package alerts

import (
	"cmp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// window is a parsed maintenance window. It is immutable.
type window struct {
	*schedule.Schedule
	path     model.Path
	author   *author
	patterns []model.Pattern
}

func parseWindow(path model.Path, get func(string) model.Value) (w *window, err error) {
	w = &window{path: path}
	for i, text := range controller.SplitList(get("paths").Text()) {
		pattern, err := model.ParsePattern(text)
		if err != nil {
			return nil, invalid.Setting("paths", "write it like /devices/hall-a or /sites/*/devices/ups", "item %d: %v", i+1, err)
		}
		w.patterns = append(w.patterns, pattern)
	}
	if w.author, err = parseAuthor(get(settingPrincipal).Text()); err != nil {
		return nil, err
	}
	if len(w.patterns) == 0 {
		return nil, invalid.Setting("paths", "set it like paths=/devices/hall-a", "the window covers nothing")
	}
	w.Schedule, err = schedule.New(get)
	return w, err
}

// Maintenance returns the schedule of an own window, and a test of whether it covers a context. As
// with alerts, it covers only what its author may operate.
func Maintenance(c *tree.Context, d *access.Decider) (*schedule.Schedule, func(*tree.Context) bool, error) {
	w, err := parseWindow(c.Path, c.SettingNamed)
	if err != nil {
		return nil, nil, err
	}
	return w.Schedule, func(of *tree.Context) bool {
		return w.selects(of.Path) && w.author.may(d, access.Entity{Path: of.Path, Kind: of.Schema.Kind}, model.RightOperate)
	}, nil
}

// InMaintenance returns a window of this node that who may see, and that covers a path at a time.
func InMaintenance(t *tree.Tree, d *access.Decider, who access.Principal, path model.Path, at model.Time) (model.Path, bool) {
	for _, c := range controller.OwnWhere(t, func(c *tree.Context) bool { return c.Schema.Kind == KindMaintenance }) {
		w, err := parseWindow(c.Path, c.SettingNamed)
		if err != nil || !w.Open(at) {
			continue
		}
		if controller.Sees(d, who, &c) && !(&windowSet{w}).Covering(d, path, path, nil).IsRoot() {
			return c.Path, true
		}
	}
	return model.Root, false
}

// selects reports whether a pattern matches the path or one of its ancestors.
func (w *window) selects(path model.Path) bool {
	for ; ; path = path.Parent() {
		if slices.ContainsFunc(w.patterns, func(p model.Pattern) bool { return p.Matches(path) }) {
			return true
		}
		if path.IsRoot() {
			return false
		}
	}
}

// windowSet is the windows that are in effect.
type windowSet []*window

// Covering returns the first window that covers an alert whose context is at, or the root
// path. related has what the alert is the cause of, and the device that is its cause. A window
// silences only what its author could shelve.
func (open *windowSet) Covering(d *access.Decider, at, subject model.Path, related []model.Path) model.Path {
	for _, w := range *open {
		selected := w.selects(subject) || w.selects(at) || slices.ContainsFunc(related, w.selects)
		if selected && w.author.may(d, alertAt(at, subject, related), model.RightOperate) {
			return w.path
		}
	}
	return model.Root
}

// alertAt describes an alert, whose context may not exist yet.
func alertAt(at, subject model.Path, related []model.Path) access.Entity {
	s := &access.Subject{Kind: KindOpen, Path: subject}
	if strings.Contains(at.String(), subjects.LinkDown+"/links/") {
		s.Sites = related
	}
	return access.Entity{Path: at, Kind: KindOpen, Subject: s}
}

// authorPresent reports whether a window still has an author. One who no longer sees a part of what
// it covers keeps the rest.
func (e *engine) authorPresent(w *window) bool {
	return w.author.present(e.Tree, e.decider, w.path, KindMaintenance) || w.author.present(e.Tree, e.decider, w.path, controller.KindFolder)
}

// windowOf returns the window that covers an alert. Checks that notify nobody name their switch as
// one, because nodes of every release leave an alert in maintenance alone; hidden says whether that
// hides a real one.
func (e *engine) windowOf(in *instance, open *windowSet) (window model.Path, hidden bool) {
	if in.def.builtin == builtin.IncidentWaiting { // maintenance is for equipment, and this is a user's call
		return model.Root, false
	}

	window = cmp.Or(open.Covering(e.decider, in.context(), in.path, in.Record.Related()), in.Record.ExpectedIn)
	if in.def.builtin != builtinChecks {
		return window, false
	}
	added := in.Record.Maintenance == e.Checks.QuietFor(in.def.path, true) // until its check is known again
	if in.check != nil {
		added = in.check.Added
	}
	if quiet := e.Checks.QuietFor(in.def.path, added); !quiet.IsRoot() {
		return quiet, !window.IsRoot()
	}
	return window, false
}

func (e *engine) endOfWindow(path model.Path) model.Time {
	if w := e.windows[path]; w != nil {
		return w.End(e.now)
	}
	return 0
}

// updateWindows finds the windows that are in effect, and applies them to the own alerts.
func (e *engine) updateWindows(rightsChanged bool) {
	open := *e.findWindows(e.now)
	e.publishWindows(open)
	switch {
	// The first pass also ends the windows that stored alerts name, and that closed while the node was down.
	case !e.windowsApplied:

	// A window covers only what its author may operate.
	case rightsChanged && len(open) > 0:
	case slices.Equal(open, *e.openWindows.Load()):
		return
	}

	e.openWindows.Store(&open)
	e.windowsApplied = true
	for _, in := range e.records {
		if in.Record.Open() {
			e.applyWindows(in)
		}
	}
	e.changed()
}

// phase is where a window stands in its schedule.
type phase struct {
	inEffect   bool
	nextChange model.Time // zero for none
}

// publishWindows sets the variables of the windows whose phase has changed.
func (e *engine) publishWindows(open windowSet) {
	for path, w := range e.windows {
		now := phase{inEffect: slices.Contains(open, w)}
		was, published := e.phases[path]
		overdue := was.nextChange != 0 && was.nextChange <= e.now
		if published && was.inEffect == now.inEffect && !overdue {
			continue
		}
		c, there := e.Tree.Lookup(path)
		if !there || c.Schema.VariableIndex(variableNextChange) < 0 {
			continue
		}

		if now.inEffect {
			now.nextChange = w.End(e.now)
		} else if !w.Open(e.now) { // otherwise it has lost its author
			now.nextChange = w.NextStart(e.now)
		}
		e.phases[path] = now

		var batch tree.Batch
		slot := func(name string) tree.Slot { return c.Slots.First + tree.Slot(c.Schema.VariableIndex(name)) }
		batch.Add(slot(variableInEffect), model.Sample{Value: model.Bool(now.inEffect), Source: e.now})
		batch.Add(slot(variableNextChange), model.Sample{Value: controller.InstantOrNone(now.nextChange), Source: e.now})
		e.Tree.Publish(&batch)
	}
}

func (e *engine) applyWindows(in *instance) {
	r := in.Record
	by, hidden := e.windowOf(in, e.openWindows.Load())
	end := e.endOfWindow(by)
	if !r.ExpectedIn.IsRoot() { // it stays in maintenance, also at a tier that is cut off
		end = 0
	}
	if end != r.MaintenanceEnd || hidden != r.QuietInWindow {
		r.MaintenanceEnd = end
		r.QuietInWindow = hidden
		e.touch(in)
	}
	if by != r.Maintenance {
		e.setMaintenance(in, by)
	}
}
