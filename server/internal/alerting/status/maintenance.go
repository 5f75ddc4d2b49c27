package status

import (
	"cmp"
	"slices"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// window is a maintenance window that is in effect.
type window struct {
	context  tree.Context
	until    model.Time
	patterns []model.Pattern     // in this node's tree
	own      *maintenance.Window // nil for that of another node, which alone knows its author's rights
}

// openWindows returns the windows of all tiers that the user sees, the one that ends last first.
// Those of other nodes are judged by their settings, so they also end while a site is unreachable.
func (v *view) openWindows() (open []window) {
	now := model.TimeOf(v.cfg.Now())
	for _, path := range v.cfg.Subjects.Windows() {
		c, there := v.cfg.Tree.Lookup(path)
		subject := v.cfg.Subjects.Of(path)
		if !there || subject == nil {
			continue
		}
		times, err := schedule.New(c.SettingNamed)
		if err != nil || !times.Open(now) || !controller.Sees(v.decider, v.who, &c) {
			continue
		}

		w := window{context: c, until: times.End(now), patterns: subject.Patterns}
		if c.SettingNamed("at").Text() == "" { // End looks only a year ahead
			w.until = c.SettingNamed("until").Time()
		}
		if controller.Own(&c) {
			if w.own, err = maintenance.Parse(c.Path, c.SettingNamed); err != nil {
				continue
			}
		} else if problem, _ := v.cfg.Tree.Read(model.Address{Path: path, Name: runas.Variable.Name}); problem.Sample.Value.Text() != "" {
			continue // its owner says that it does not work
		}
		open = append(open, w)
	}
	slices.SortFunc(open, func(a, b window) int {
		return cmp.Or(cmp.Compare(b.until, a.until), a.context.Path.Compare(b.context.Path))
	})
	return open
}

// maintenanceOf returns the first window that covers a path, or nil.
func (v *view) maintenanceOf(path model.Path, open []window) *apiv1.Maintenance {
	for i := range open {
		w := &open[i]
		if !w.selects(path) {
			continue
		}
		if c, there := v.cfg.Tree.Lookup(path); there && w.own != nil && !w.own.Covers(v.decider, &c) {
			continue
		}
		return &apiv1.Maintenance{Window: w.context.Path.String(), Until: w.until.String(), Comment: w.context.SettingNamed("comment").Text()}
	}
	return nil
}

// selects reports whether a pattern matches the path or one of its ancestors.
func (w *window) selects(path model.Path) bool {
	for !slices.ContainsFunc(w.patterns, func(p model.Pattern) bool { return p.Matches(path) }) {
		if path.IsRoot() {
			return false
		}
		path = path.Parent()
	}
	return true
}
