package reports

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/tree"
)

// Limits of the occurrences of windows in a report: of one node, whose devices can each have them all, and
// of all nodes together.
const maxSpansEach, maxSpans = 20_000, 1_000_000

// window is a maintenance window, or a record of one, with its occurrences in the report's period.
type window struct {
	*maintenance.Window
	context tree.Context
	home    model.Path
	spans   []tally.Period
}

// selectsWindow reports whether the setting maintenance names a window: by its path here, at its own node
// or in its tenant's home.
func (r *run) selectsWindow(c *tree.Context, root, home model.Path) bool {
	origin := maintenance.Origin(c.Path, c.SettingNamed)
	bases := []model.Path{model.Root}
	if r.siteMaintenance {
		bases = append(bases, root, home)
	}
	return slices.ContainsFunc(bases, func(base model.Path) bool {
		path, _ := base.Below(origin)
		return slices.ContainsFunc(r.maintenance, func(p model.Pattern) bool { return p.Matches(path) })
	})
}

// selectedWindows returns the windows of all tiers that the report names and its user may read, and apart
// from them those of which only their own node knows what they have covered.
func (r *run) selectedWindows() (known, unclear []window) {
	for _, path := range slices.SortedFunc(slices.Values(r.cfg.Subjects.Windows()), model.Path.Compare) {
		c, there := r.cfg.Tree.Lookup(path)
		subject := r.cfg.Subjects.Of(path)
		if !there || subject == nil {
			continue
		}
		home := maintenance.Home(subject.Root, path)
		if !r.selectsWindow(&c, subject.Root, home) || !controller.Sees(r.authorizer, r.who, &c) || !r.mayRead(&c, settingPaths) {
			continue
		}

		switch parsed, err := maintenance.ParsePast(&c, subject); {
		case errors.Is(err, maintenance.ErrOnlyOwnerKnows):
			unclear = append(unclear, window{Window: parsed, context: c, home: home})
		case err != nil:
			r.doc.Warn("The maintenance window %s is not valid, and is not left out.", path)
		case parsed != nil:
			known = append(known, window{Window: parsed, context: c, home: home})
		}
	}
	return known, unclear
}

// windows returns the selected windows that were in effect during the period for some of the series.
func (r *run) windows(ctx context.Context, all []*series) ([]window, error) {
	if len(r.maintenance) == 0 {
		return nil, nil
	}
	known, unclear := r.selectedWindows()
	if len(known)+len(unclear) == 0 {
		r.doc.Warn("No maintenance window matches the setting %s, so no time is left out.", settingMaintenance)
		return nil, nil
	}
	if err := r.locate(ctx, all); err != nil {
		return nil, err
	}
	concernsReport := func(w *window) bool {
		return w.occursIn(r.period) && slices.ContainsFunc(all, func(s *series) bool { return slices.ContainsFunc(r.covered(w, s), w.occursIn) })
	}
	known = slices.DeleteFunc(known, func(w window) bool { return !concernsReport(&w) })

	var uncounted []string
	for _, w := range unclear {
		hasTwin := slices.ContainsFunc(known, func(other window) bool { return other.Origin.Base() == w.Origin.Base() }) // of another tier
		if !hasTwin && concernsReport(&w) {
			uncounted = append(uncounted, w.Path.String())
		}
	}
	if len(uncounted) > 0 {
		r.doc.Warn("Only their own nodes know what these maintenance windows have covered, so they are not left out: %s.", document.Some(uncounted))
	}

	total, each := 0, map[model.Path]int{}
	for i := range known {
		w := &known[i]
		for start, end := range w.Spans(r.period.From, r.period.Until) {
			total++
			each[w.home]++
			if total > maxSpans || each[w.home] > maxSpansEach {
				return nil, model.Errorf(model.KindExhausted, "the maintenance windows occur more than %d times at one node, or %d in all: select fewer, or a shorter period", maxSpansEach, maxSpans)
			}
			w.spans = append(w.spans, tally.Period{From: start, Until: end})
		}
	}
	return known, nil
}

func (w *window) occursIn(p tally.Period) bool {
	for range w.Spans(p.From, p.Until) {
		return true
	}
	return false
}

// covered returns the parts of the period for which a series had a path that a window covers. An excuse
// names the paths of the time when it was made.
func (r *run) covered(w *window, s *series) (parts []tally.Period) {
	for _, stay := range s.stays {
		judged := s.stays.At(max(stay.From, w.Excused))
		isAtHome := w.home.Contains(s.Path) || judged.IsWithin(w.home)
		if part := cut(r.period, stay.From, stay.Until); part.Length() > 0 && isAtHome && w.Covered(r.authorizer, &s.Context, judged) {
			parts = append(parts, part)
		}
	}
	return parts
}

// exclude leaves out the times when a series was in maintenance. It returns how much of that counts only
// because it was excused afterwards.
func (r *run) exclude(windows []window, u *observer) (excused time.Duration) {
	var all, inEffect []tally.Period
	for i := range windows {
		w, first := &windows[i], len(all)
		for _, part := range r.covered(w, u.series) {
			for _, span := range w.spans {
				if span = cut(span, model.TimeOf(part.From), model.TimeOf(part.Until)); span.Length() > 0 {
					all = append(all, span)
				}
			}
		}
		if w.Excused == 0 {
			inEffect = append(inEffect, all[first:]...)
		}
	}
	u.Exclude(all)
	return u.Excluded() - r.lengthOf(inEffect)
}

// lengthOf returns how much of the period some parts of it cover, which may overlap. It reuses the slice.
func (r *run) lengthOf(parts []tally.Period) time.Duration {
	u := tally.Uptime{Period: r.period}
	u.Exclude(parts)
	return u.Excluded()
}

// listWindows adds the table that says whose windows were left out, and notes the time that was excused.
func (r *run) listWindows(windows []window) {
	if len(windows) == 0 {
		return
	}
	t := r.addTable("Maintenance", textColumn("window"), textColumn("node"), textColumn("author"), numberColumn("maintenance", ""), textColumn("excused at"), textColumn("comment"))
	var nodes, excuses []string
	for i := range windows {
		w := &windows[i]
		text := func(setting string) string {
			if !r.mayRead(&w.context, setting) {
				return ""
			}
			r.addSource(w.Path, maintenance.Kind, setting, model.EntrySetting)
			return w.context.SettingNamed(setting).Text()
		}

		var excused any
		if w.Excused != 0 {
			excused = w.Excused.Std().In(r.at.Location())
			excuses = append(excuses, w.Path.String())
		}
		node := r.cfg.History.Owner(&w.context).Name
		nodes = append(nodes, node)
		t.Add(w.Excused != 0, w.Path.String(), node, text(runas.SettingAuthor), r.lengthOf(w.spans), excused, text("comment"))
	}

	slices.Sort(nodes)
	r.doc.Notes = append(r.doc.Notes, "The time in the maintenance windows of these nodes is left out too: "+document.Some(slices.Compact(nodes))+".")
	if len(excuses) > 0 {
		r.doc.Notes = append(r.doc.Notes, "Some of that time was excused afterwards: "+document.Some(excuses)+".")
	}
}
