package maintenance

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/maintenance/schedule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/tree"
)

// The record of a window is an ended window, so every tier can report from it. See controller.RecordPath.

const (
	// endSlack is how far a change may reach back without a record. A client that ends a window "now"
	// names a time that has passed when the node gets it.
	endSlack = model.Time(5 * time.Second)
	// maxRecords bounds the records of one window.
	maxRecords = 1000
)

type settings = func(name string) model.Value

// with returns the settings with one of them replaced.
func with(get settings, name string, value model.Value) settings {
	return func(asked string) model.Value {
		if asked == name {
			return value
		}
		return get(asked)
	}
}

// Origin returns the path of the window of which the one at a path is a record, or else that path.
func Origin(path model.Path, get func(string) model.Value) model.Path {
	if origin, err := path.Parent().Child(get(settingRecordOf).Text()); err == nil {
		return origin
	}
	return path
}

func isRecord(c *tree.Context) bool { return c.SettingNamed(settingRecordOf).Text() != "" }

// isLiveRecord reports whether a context is a record of past maintenance that reports count. Settings
// files and undo leave it alone.
func isLiveRecord(c *tree.Context) bool {
	return c.Schema.Kind == Kind && isRecord(c) && c.SettingNamed(settingEnabled).Bool()
}

func isWritten(setting string) bool {
	return slices.Contains([]string{schedule.SettingSince, settingReach, settingRecordOf, settingExcused}, setting)
}

func implied(c *tree.Context, setting string) bool {
	return runas.Implied(c, setting) || isWritten(setting) || isLiveRecord(c)
}

// pastOf returns the starts and the ends of the times for which a window counts, up to a time.
func pastOf(get settings, until model.Time) (edges []model.Time) {
	times, err := schedule.New(get)
	if err != nil || get(settingReach).Text() == reachNone {
		return nil
	}
	for start, end := range times.Spans(time.Unix(0, 0), until.Std()) {
		if end.Sub(start) >= time.Millisecond { // see windows.start
			edges = append(edges, model.TimeOf(start), model.TimeOf(end))
		}
	}
	return edges
}

func samePast(a, b settings, until model.Time) bool {
	past := pastOf(a, until)
	sameCover := a("paths").Equal(b("paths")) && a(settingReach).Equal(b(settingReach))
	return slices.Equal(past, pastOf(b, until)) && (sameCover || len(past) == 0)
}

func (s *windows) keepsRecords() bool { return s.cfg.Releases.CanStore(Kind, settingRecordOf) }

func (s *windows) now() model.Time { return model.TimeOf(s.cfg.Now().Truncate(time.Millisecond)) }

// recordChanged makes a proposal count only from now on, if it would change the window's past.
func (s *windows) recordChanged(p *controller.Proposal) error {
	if !s.keepsRecords() {
		return nil
	}
	reach := s.reachOf(p.Tree, p.Rights, p.Path, p.After)
	p.Settings = append(p.Settings, model.Argument{Name: settingReach, Value: reach})

	now := s.now()
	if err := s.recordExcused(p, now); err != nil {
		return err
	}
	before := func(string) model.Value { return model.Value{} }
	if p.At != nil {
		before = s.stored(p.At)
	}
	if samePast(before, p.After, now-endSlack) {
		return nil
	}

	p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return a.Name == schedule.SettingSince })
	p.Settings = append(p.Settings, model.Argument{Name: schedule.SettingSince, Value: model.Instant(now)})
	return s.record(p, before, now)
}

// recordExcused records the past time that a proposal adds to a window by naming an earlier start.
func (s *windows) recordExcused(p *controller.Proposal, now model.Time) error {
	after, until := p.After, now
	if p.At != nil {
		until = min(now, p.At.SettingNamed("from").Time())
		after = with(after, schedule.SettingSince, model.Value{})
	}
	if len(pastOf(after, min(until, now-endSlack))) == 0 || p.At == nil && s.isRestored(p) {
		return nil
	}
	return s.record(p, with(after, settingExcused, model.Instant(now)), until)
}

// isRestored reports whether a new window is a removed one that comes back, as in an undo.
func (s *windows) isRestored(p *controller.Proposal) bool {
	return slices.ContainsFunc(recordsOf(p), func(c tree.Context) bool {
		same := func(name string) bool { return c.SettingNamed(name).Equal(p.After(name)) }
		return same("from") && (same("paths") || p.After("at").Text() != "")
	})
}

func recordsOf(p *controller.Proposal) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(p.Tree, p.Path.Parent()), func(c tree.Context) bool {
		return !isLiveRecord(&c) || Origin(c.Path, c.SettingNamed) != p.Path
	})
}

// recordRemoved records the past of a window that is being removed.
func (s *windows) recordRemoved(p *controller.Proposal) error {
	before, now := s.stored(p.At), s.now()
	if !s.keepsRecords() || len(pastOf(before, now-endSlack)) == 0 {
		return nil
	}
	return s.record(p, before, now)
}

// record adds a record of what some settings of a window cover before a time, if that is anything.
func (s *windows) record(p *controller.Proposal, get settings, until model.Time) error {
	if len(pastOf(get, until)) == 0 {
		return nil
	}
	if p.Op != controller.OpRemove && len(recordsOf(p)) >= maxRecords {
		return &model.Error{Kind: model.KindExhausted, Detail: "the window has 1,000 records of its past", Remedy: "end it, and create one with another name"}
	}
	if end := get("until").Time(); end == 0 || end > until {
		get = with(get, "until", model.Instant(until))
	}

	if get(settingReach).Text() == reachAll { // it no longer depends on its author's account
		get = with(get, runas.SettingPrincipal, model.Value{})
	}

	path, err := controller.RecordPath(p.Path, s.cfg.Now())
	if err != nil {
		return err
	}
	s.cfg.CreateAlso(p, path, Kind, with(get, settingRecordOf, model.String(p.Path.Base())))
	return nil
}

// checkRecord lets a record only be switched off or on, and removed once it is off. It outlasts its folder.
func (s *windows) checkRecord(p *controller.Proposal) error {
	isRemoval := p.Op == controller.OpRemove
	changesMore := slices.ContainsFunc(p.Settings, func(a model.Argument) bool { return a.Name != settingEnabled })
	switch {
	case p.Along && isLiveRecord(p.At):
		s.cfg.CreateAlso(p, p.Path, Kind, p.At.SettingNamed)
	case changesMore, isRemoval && isLiveRecord(p.At):
		return &model.Error{
			Kind: model.KindConflict, Detail: "it is a record of past maintenance, which availability reports count",
			Remedy: "to count its time as downtime again, set enabled=false; you can then remove it",
		}
	}
	return nil
}
