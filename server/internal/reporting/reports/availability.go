package reports

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
)

func share(part, whole time.Duration) any {
	if whole == 0 {
		return nil
	}
	return document.Percent(float64(part) / float64(whole) * 100)
}

// availability fills the document of an availability report.
func (r *run) availability(ctx context.Context) error {
	all, err := r.seriesOf(ctx, func(s *model.Schema) []string {
		// Of a removed device, only the variables that have history are known.
		usesDeviceState := r.condition == nil && (subjects.IsDevice(s) || r.cfg.Kinds.IsDevice(s.Kind))
		if usesDeviceState && s.VariableIndex(devices.VariableState) >= 0 {
			return []string{devices.VariableState}
		}
		return r.variablesOf(s, archive.Recordable)
	})
	if err != nil {
		return err
	}

	windows, err := r.windows(ctx, all)
	if err != nil {
		return err
	}
	uptimes, excused := make([]observer, len(all)), make([]time.Duration, len(all))
	err = inParallel(ctx, len(all), func(ctx context.Context, i int) error {
		uptimes[i] = observer{Uptime: tally.Uptime{Period: r.period, Keep: r.outagesEach(len(all))}, series: all[i], condition: r.condition}
		excused[i] = r.exclude(windows, &uptimes[i])
		return r.observe(ctx, &uptimes[i])
	})
	if err != nil {
		return err
	}

	t := r.addTable("Availability", textColumn("path"), textColumn("node"), numberColumn("availability", "%"), numberColumn("observed", "%"),
		barColumn("down", ""), numberColumn("unknown", ""), numberColumn("outages", ""), numberColumn("longest", ""), textColumn("target"))
	if len(r.maintenance) > 0 {
		t.Columns = append(t.Columns, numberColumn("maintenance", ""))
	}
	if r.outages {
		t.Columns = append(t.Columns, numberColumn("up", ""))
		r.listOutages(uptimes)
	}
	t.Columns = append(t.Columns, textColumn("from"), textColumn("until"))
	anyExcused := slices.ContainsFunc(excused, func(d time.Duration) bool { return d > 0 })
	if anyExcused {
		t.Columns = append(t.Columns, numberColumn("excused", ""))
	}
	var up, down, unknown float64 // in seconds: the nanoseconds of many devices overflow
	var gaps, estimated, skipped []string
	verdicts := map[string]int64{}
	for i, s := range all {
		u, name := &uptimes[i], uptimes[i].name()
		observed := u.Spent(tally.Up) + u.Spent(tally.Down)
		verdict := u.Verdict(r.target)
		cells := []any{name, s.owner.Name, nil, share(observed, observed+u.Spent(tally.Unknown)), nil, u.Spent(tally.Unknown), nil, nil, verdict}
		if observed > 0 {
			cells[2] = share(u.Spent(tally.Up), observed+u.Spent(tally.Unknown))
			cells[4] = u.Spent(tally.Down)
			cells[6] = u.Outages
			cells[7] = u.Longest
		}
		if len(r.maintenance) > 0 {
			cells = append(cells, u.Excluded())
		}
		if r.outages {
			cells = append(cells, u.Spent(tally.Up))
		}
		cells = append(cells, u.lifetimeCells()...)
		if anyExcused {
			cells = append(cells, excused[i])
		}
		t.Add(verdict == "missed" || verdict == "unknown" || u.estimated, cells...)
		t.Rows[i].Inexact = u.estimated
		if u.estimated {
			estimated = append(estimated, name)
		}
		if u.skip.until > r.period.From.UnixMilli() && u.skip.from < r.period.Until.UnixMilli() {
			skipped = append(skipped, name)
		}
		if u.Spent(tally.Unknown) > 0 {
			gaps = append(gaps, name)
		}
		up += u.Spent(tally.Up).Seconds()
		down += u.Spent(tally.Down).Seconds()
		unknown += u.Spent(tally.Unknown).Seconds()
		verdicts[verdict]++
	}

	slices.SortStableFunc(t.Rows, func(a, b document.Row) int { return compareCells(a.Cells[2], b.Cells[2], false) })
	if len(gaps) > 0 {
		r.doc.Warn("Some of the time was not observed, and does not count as available: %s.", document.Some(gaps))
	}
	if len(estimated) > 0 {
		r.doc.Warn("Estimated from rollups, since samples have expired; outages may be miscounted: %s.", document.Some(estimated))
	}
	if len(skipped) > 0 {
		r.doc.Warn("The first samples are from a clock that was then set forward, and the time that it skipped is left out: %s.", document.Some(skipped))
	}

	r.explainGaps(all)
	if up+down > 0 {
		r.addFigure("Availability", document.Text(document.Percent(up/(up+down+unknown)*100))+" %")
		r.addFigure("Observed", document.Text(document.Percent((up+down)/(up+down+unknown)*100))+" %")
	}
	r.addFigure(fmt.Sprintf("Met %v %%", r.target), verdicts["met"])
	r.addFigure("Missed", verdicts["missed"])
	r.addFigure("Unknown", verdicts["unknown"])
	r.doc.Title = "Availability"
	r.doc.Notes = []string{"Availability is the time known to be up, as a share of the period without the time a device was disabled. " +
		"The target is met or missed only if that holds whatever happened during the unknown time."}
	if slices.ContainsFunc(uptimes, func(u observer) bool { return u.Spent(tally.Absent) > 0 }) {
		r.doc.Notes = append(r.doc.Notes, "A device counts only from its first recorded state, and until it was removed.")
	}
	r.listWindows(windows)
	return nil
}

// name returns the path of the device, or the address of the variable that the condition tests.
func (o *observer) name() string {
	if o.condition != nil {
		return o.series.address().String()
	}
	return o.series.Path.String()
}

// lifetimeCells returns the cells for when the series began and ended. Each is nil unless it lies
// within the period.
func (o *observer) lifetimeCells() []any {
	cells := make([]any, 2)
	if o.added != 0 {
		cells[0] = time.UnixMilli(o.added).In(o.Period.From.Location())
	}
	if gone := o.series.removed; !gone.IsZero() && gone.Before(o.Period.Until) {
		cells[1] = gone
	}
	return cells
}
