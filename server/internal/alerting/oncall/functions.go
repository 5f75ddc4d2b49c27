package oncall

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

const (
	maxOverrides = 200
	maxPeriod    = 366 * day // of an override, and of a schedule
	maxShifts    = 5000      // in one answer
	lookahead    = 14 * day
	// keepPast is how long an override is kept after its end, and how far back a feed goes.
	keepPast = 30 * day
)

// Call runs a function of a rota.
func (s *Service) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, by access.Principal) ([]model.Argument, error) {
	r, err := s.rotaAt(at)
	if err != nil {
		return nil, err
	}

	given := controller.ArgumentsOf(arguments)
	switch function {
	case functionSchedule:
		return s.schedule(ctx, at.Path, r, given)
	case functionAddOverride:
		return s.addOverride(ctx, at, r.Zone, given, by)
	case functionRemoveOverride:
		return nil, s.removeOverride(ctx, at, given.Text("id", ""))
	}
	return nil, model.Errorf(model.KindUnsupported, "a rota has no function %s", function)
}

// periodOf evaluates the parameters from, until and for. defaultLength applies if neither until nor
// for is given; 0 makes one of them required.
func (s *Service) periodOf(given controller.Arguments, zone *time.Location, defaultLength time.Duration) (from, until time.Time, err error) {
	from = s.cfg.Now().Truncate(time.Second)
	if text := given.Text("from", ""); text != "" {
		if from, err = rota.ParseTime(text, zone); err != nil {
			return from, until, invalid.In("from", err)
		}
	}

	switch end, length := given.Text("until", ""), given["for"]; {
	case end != "" && length.IsNone():
		if until, err = rota.ParseTime(end, zone); err != nil {
			return from, until, invalid.In("until", err)
		}
	case end == "" && !length.IsNone():
		until = from.Add(length.Duration().Truncate(time.Second))
	case end == "" && defaultLength > 0:
		until = from.Add(defaultLength)
	default:
		return from, until, invalid.Setting("until", "", "give either until or for")
	}

	if !until.After(from) || until.Sub(from) > maxPeriod {
		return from, until, invalid.Setting("until", "", "the end must be after the start, by at most 366 days")
	}
	return from, until, nil
}

func instant(at time.Time) model.Value { return model.Instant(model.TimeOf(at)) }

func (s *Service) schedule(ctx context.Context, path model.Path, r *rota.Rota, given controller.Arguments) ([]model.Argument, error) {
	from, until, err := s.periodOf(given, r.Zone, lookahead)
	if err != nil {
		return nil, err
	}
	past, err := s.pastOf(ctx, path)
	if err != nil {
		return nil, err
	}
	shifts := past.Shifts(r, from, until)
	if len(shifts) > maxShifts {
		return nil, invalid.Setting("until", "ask for a shorter period", "the period has %d shifts, at most %d can be listed", len(shifts), maxShifts)
	}

	table := &model.Table{Columns: shiftColumns}
	add := func(shift rota.Shift, problem string) {
		table.Rows = append(table.Rows, []model.Value{
			instant(shift.From), instant(shift.Until), model.String(shift.User),
			model.String(shift.Layer), model.String(shift.Override), model.String(problem),
		})
	}
	if known := past.Known(); from.Before(known) {
		add(rota.Shift{From: from, Until: slices.MinFunc([]time.Time{known, until}, time.Time.Compare)}, "the shifts of this time are not recorded")
	}
	for _, shift := range shifts {
		if isOver := !shift.Until.After(s.cfg.Now()); isOver && shift.User != "" { // the user's account says nothing about then
			add(shift, "")
		} else {
			add(shift, s.directoryAt(path).problemOf(shift.User))
		}
	}
	return []model.Argument{
		{Name: "shifts", Value: model.TableValue(table)},
		{Name: "overrides", Value: overridesValue(endingAfter(r.Overrides, s.cfg.Now()))},
		{Name: settingTimezone, Value: model.String(r.Zone.String())},
	}, nil
}

func (s *Service) addOverride(ctx context.Context, at *tree.Context, zone *time.Location, given controller.Arguments, by access.Principal) ([]model.Argument, error) {
	o := rota.Override{ID: strings.ToLower(rand.Text()[:8]), User: given.Text("user", ""), By: by.Chain.Person.String()}
	if o.User == "" {
		return nil, invalid.Setting("user", "", "an override needs a user")
	}
	if problem := s.directoryAt(at.Path).problemOf(o.User); problem != "" {
		return nil, invalid.Setting("user", "name a user of the rota's own node or tenant who can be notified", "%.200s", problem)
	}

	var err error
	if o.From, o.Until, err = s.periodOf(given, zone, 0); err != nil {
		return nil, err
	}
	if !o.Until.After(s.cfg.Now()) {
		return nil, invalid.Setting("until", "", "the override would already have ended")
	}

	err = s.editOverrides(ctx, at, func(all []rota.Override) ([]rota.Override, error) {
		if all = endingAfter(all, s.cfg.Cutoff(keepPast)); len(all) >= maxOverrides {
			all = endingAfter(all, s.cfg.Now())
		}
		if len(all) >= maxOverrides {
			return nil, model.Errorf(model.KindExhausted, "a rota can have at most %d overrides", maxOverrides)
		}
		return append(all, o), nil
	})
	return []model.Argument{{Name: "id", Value: model.String(o.ID)}}, err
}

func (s *Service) removeOverride(ctx context.Context, at *tree.Context, id string) error {
	return s.editOverrides(ctx, at, func(all []rota.Override) ([]rota.Override, error) {
		i := slices.IndexFunc(all, func(o rota.Override) bool { return o.ID == id })
		if i < 0 {
			return nil, model.Errorf(model.KindNotFound, "the rota has no override %.40q", id)
		}
		return slices.Delete(all, i, i+1), nil
	})
}

// editOverrides commits a change. The variables show its effect when it returns.
func (s *Service) editOverrides(ctx context.Context, at *tree.Context, edit func([]rota.Override) ([]rota.Override, error)) error {
	s.editing.Lock()
	defer s.editing.Unlock()

	latest, there := s.cfg.Tree.Lookup(at.Path)
	if !there || latest.ID != at.ID {
		return model.Errorf(model.KindNotFound, "the rota has been removed")
	}
	all, err := edit(overridesOf(latest.SettingNamed(settingOverrides)))
	if err != nil {
		return err
	}

	past, err := s.closePast(ctx, at.Path, &latest)
	if err != nil {
		return err
	}
	set := store.Set{Target: controller.Target(at), Expected: latest.Version, Settings: []store.Setting{{Name: settingOverrides, Value: overridesValue(all)}}}
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{set, past}}); err != nil {
		return err
	}
	s.publish()
	return nil
}

func endingAfter(all []rota.Override, at time.Time) []rota.Override {
	return slices.DeleteFunc(slices.Clone(all), func(o rota.Override) bool { return !o.Until.After(at) })
}

func overridesOf(v model.Value) (all []rota.Override) {
	table := v.Table()
	if table == nil {
		return nil
	}
	for _, row := range table.Rows {
		cell := cellsOf(table, row)
		all = append(all, rota.Override{
			From: cell["from"].Time().Std(), Until: cell["until"].Time().Std(), User: cell["user"].Text(), ID: cell["id"].Text(), By: cell["by"].Text(),
		})
	}
	return all
}

func overridesValue(all []rota.Override) model.Value {
	table := &model.Table{Columns: overrideColumns}
	for _, o := range all {
		table.Rows = append(table.Rows, []model.Value{instant(o.From), instant(o.Until), model.String(o.User), model.String(o.ID), model.String(o.By)})
	}
	return model.TableValue(table)
}
