// Package maintenance defines maintenance windows: their settings, who may create them, and what they
// cover, with records of when they were in effect. It does not change alerts: package alerts asks it which window covers each of them.
package maintenance

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
)

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Decider func() *access.Decider

	// Folder is the usual place for windows, which they share with alert definitions.
	Folder model.Path
	// CheckPlace refuses the paths that are also forbidden for alert definitions.
	CheckPlace func(*controller.Proposal) error
	// Definitions lists this node's alert definitions.
	Definitions func() []model.Path
	// AlertPath returns where a definition would put its alert about a subject.
	AlertPath func(definition, subject model.Path, key string) model.Path
}

// windows is the controller of maintenance windows.
type windows struct {
	controller.Passive
	cfg     Config
	authors *runas.Monitor
}

// Module is what maintenance windows add to a node.
func Module(cfg Config) controller.Module {
	s := &windows{cfg: cfg}
	s.authors = runas.NewMonitor(cfg.Env, func(kind string) bool { return kind == Kind }, s.authorProblem)
	kind := controller.Kind{
		Controller: s, Implied: implied, IsRecord: isLiveRecord, Folder: cfg.Folder,
		Supplies: map[string]controller.Supplier{
			"from": s.start, "timezone": controller.NodeZone("at"), schedule.SettingEndedEarly: controller.ByOthers,
		},
	}
	return controller.Module{
		Name:    "maintenance",
		Kinds:   []controller.Declaration{{Schema: schema, Kind: kind}},
		Observe: s.authors.Observe,
		Checks:  s.findings,
		Tasks:   []controller.Task{{Name: "authors of maintenance windows", Run: s.authors.Run}, {Name: "reach of maintenance windows", Run: s.followReach}},
	}
}

// start supplies the start of a window that has none, which would otherwise cover all of the past in
// reports. A window that is over already covers no time.
func (s *windows) start(p *controller.Proposal) model.Value {
	start := model.TimeOf(s.cfg.Now().Truncate(time.Second))
	if until := p.After("until").Time(); until != 0 {
		start = min(start, until-1)
	}
	return model.Instant(start)
}

// followEnd moves the start of a window that has begun, if the proposal ends it even earlier. Its author
// may never have named a start, or have a slower clock. The window then covers no time.
func (s *windows) followEnd(p *controller.Proposal) {
	if _, given := p.Given("from"); given || p.At == nil {
		return
	}
	from, until := p.After("from").Time(), p.After("until").Time()
	if until != 0 && until <= from && from <= model.TimeOf(s.cfg.Now()) {
		p.Settings = append(p.Settings, model.Argument{Name: "from", Value: model.Instant(until - 1)})
	}
}

// Check refuses a window that has no clear schedule, and records its author and its past.
func (s *windows) Check(_ context.Context, p *controller.Proposal) error {
	switch {
	case p.At != nil && isRecord(p.At):
		return s.checkRecord(p)
	case p.Op == controller.OpRemove:
		return s.recordRemoved(p)
	}

	p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { // a copy of another window has them
		return isWritten(a.Name) && (a.Name != schedule.SettingSince || p.At != nil)
	})
	if err := cmp.Or(s.cfg.CheckPlace(p), runas.RefuseGiven(p)); err != nil {
		return err
	}
	s.followEnd(p)
	w, err := Parse(p.Path, p.After)
	if err != nil {
		return err
	}
	if err := w.narrowToRights(p); err != nil {
		return err
	}

	// A user who only ends one occurrence does not become the author, whose rights apply to all
	// later ones.
	endsThisTime := p.At != nil && len(p.Settings) == 1 && p.Settings[0].Name == schedule.SettingEndedEarly
	if !endsThisTime {
		if err := runas.Sign(p); err != nil {
			return err
		}
	}
	return s.recordChanged(p)
}
