package reports

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/internal/units"
	"banyan/model"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/tally"
)

// doubtTexts pairs each word of a status with its explanation.
var doubtTexts = [][2]string{
	{"no data", "No readings in the period"}, {"partial", "Readings cover only a part of the period"},
	{"estimated", "Readings are missing, frozen or ignored, or do not line up with the period"},
	{"reset", "The counter was reset, and what it counted just before may be missing"},
	{"dip", "Readings that were too low were ignored"}, {"spike", "Readings that were too high were ignored"},
	{"jump", "The reading jumped; if the meter was replaced, record a meter change, and to have real use counted, set meter_type=rising"},
	{"frozen", "The reading has stood still for far longer than ever before; check the meter and its gateway"},
	{"falling", "The value keeps falling, so the amount is the end reading less the start reading; set meter_type to net, interval-end, interval-start or power"},
	{"undeclared", "It does not look like a rising counter; set meter_type to " + typeNames},
}

var readingColumns = []document.Column{textColumn("start time"), numberColumn("start reading", ""), textColumn("end time"), numberColumn("end reading", "")}

func isCounter(t model.Type) bool { return t == model.TypeInt64 || t == model.TypeFloat64 }

func amount(u *tally.Usage) any {
	if u.Covered == 0 {
		return nil
	}
	return u.Amount
}

// readingCells returns the cells under readingColumns. They are empty for an interpolated reading.
func readingCells(u *tally.Usage) []any {
	cells := make([]any, len(readingColumns))
	for i, reading := range []tally.Reading{u.Start, u.End} {
		if !reading.At.IsZero() {
			cells[2*i], cells[2*i+1] = reading.At, reading.Value
		}
	}
	return cells
}

// consumption fills the document of a consumption report.
func (r *run) consumption(ctx context.Context) error {
	all, err := r.seriesOf(ctx, func(s *model.Schema) []string { return r.variablesOf(s, isCounter) })
	if err != nil {
		return err
	}
	if len(all)*(len(r.steps)+1) > document.MaxRows {
		return model.Errorf(model.KindExhausted, "the report has more than %d rows: select fewer counters or a longer step", document.MaxRows)
	}
	changes := r.meterChanges(all)
	meterings, err := r.meterings(ctx, all)
	if err != nil {
		return err
	}
	measure := func(ctx context.Context) ([][]tally.Usage, error) {
		usage := make([][]tally.Usage, len(all))
		err := inParallel(ctx, len(all), func(ctx context.Context, i int) (err error) {
			usage[i], err = r.meter(ctx, all[i], meterings[i], changes[all[i]])
			if gone := all[i].removed; err == nil && !gone.IsZero() {
				if after := slices.IndexFunc(r.steps, func(step tally.Period) bool { return !step.From.Before(gone) }); after >= 0 {
					usage[i] = usage[i][:after]
				}
			}
			return err
		})
		return usage, err
	}
	usage, err := measure(ctx)
	if err != nil {
		return err
	}

	r.markOmissions()
	perCounter := r.listUsage(all, usage)
	r.explainGaps(all)
	perStep := r.totals(all, usage)
	if len(all) > 1 && len(r.steps) > 1 {
		r.doc.Tables = slices.Insert(r.doc.Tables, 1, perCounter, perStep)
	}
	r.listChanges(all, changes)
	r.addFigure("Counters", int64(len(all)))
	r.doc.Title = "Consumption"
	if r.bill != nil {
		if err := r.chargeConsumption(ctx, all, measure); err != nil {
			return err
		}
	}
	if !slices.ContainsFunc(meterings, func(eras []metering) bool { return !eras[0].Type.IsFlow() }) {
		return nil
	}
	r.doc.Notes = append(r.doc.Notes, "Consumption is the difference between a counter's readings at the start and the end of a period. "+
		"Where none is within a few minutes, the reading is interpolated and left empty, and the amount is estimated.")
	return nil
}

// listUsage adds the tables of the steps and of the readings, with their warnings. It returns the
// totals by counter.
func (r *run) listUsage(all []*series, usage [][]tally.Usage) *document.Table {
	counter := []document.Column{textColumn("counter"), textColumn("node")}
	result := []document.Column{barColumn("consumption", ""), textColumn("unit"), textColumn("status")}
	each := r.addTable("Consumption", slices.Concat(counter, []document.Column{textColumn("period")}, result)...)
	if r.readings {
		each.Columns = append(each.Columns, readingColumns...)
	}
	readings := r.addTable("Meter readings", slices.Concat(counter, readingColumns, []document.Column{numberColumn("consumption", "")}, result[1:])...)
	perCounter := &document.Table{Title: "Totals by counter", Rows: []document.Row{}, Columns: slices.Concat(counter, result)}
	doubts := map[string][]string{}
	var removed []string
	for i, s := range all {
		total, steps := tally.Sum(usage[i]), tally.Usage{}
		name := s.address().String()
		for j, u := range usage[i] {
			cells := []any{name, s.owner.Name, r.steps[j].Name(r.step), amount(&u), s.Unit, u.Status()}
			if r.readings {
				cells = append(cells, readingCells(&u)...)
			}
			each.Add(u.Status() != tally.Complete, cells...)
			steps.Add(u)
		}
		flagged := total.Status() != tally.Complete
		identity := []any{name, s.owner.Name}
		totals := []any{amount(&total), s.Unit, total.Status()}
		perCounter.Add(flagged, slices.Concat(identity, totals)...)
		readings.Add(flagged, slices.Concat(identity, readingCells(&total), totals)...)
		for status := range strings.SplitSeq(steps.Status(), ", ") {
			doubts[status] = append(doubts[status], name)
		}
		if !s.removed.IsZero() {
			removed = append(removed, name)
		}
	}

	for _, doubt := range doubtTexts {
		if names := doubts[doubt[0]]; len(names) > 0 {
			r.doc.Warn("%s (%s): %s.", doubt[1], doubt[0], document.Some(names))
		}
	}
	if len(removed) > 0 {
		r.doc.Notes = append(r.doc.Notes, "Removed since, and counted until then: "+document.Some(removed)+".")
	}
	return perCounter
}

// totals adds a figure for each quantity, in the largest of its units, and returns its sums by step.
func (r *run) totals(all []*series, usage [][]tally.Usage) *document.Table {
	var names []string
	for _, s := range all {
		names = append(names, s.Unit)
	}
	common := units.Common(names...)
	perUnit := map[string][]tally.Usage{}
	periodTotals := map[string]*tally.Usage{}
	for i, s := range all {
		unit := common[s.Unit]
		if perUnit[unit] == nil {
			perUnit[unit] = make([]tally.Usage, len(r.steps))
			periodTotals[unit] = &tally.Usage{}
		}
		counterTotal := tally.Sum(usage[i])
		counterTotal.Amount, _ = units.Convert(counterTotal.Amount, s.Unit, unit) // Common has chosen one that fits
		periodTotals[unit].Add(counterTotal)
		for j, u := range usage[i] {
			u.Amount, _ = units.Convert(u.Amount, s.Unit, unit)
			perUnit[unit][j].Add(u)
		}
	}

	t := &document.Table{Title: "Totals by period", Rows: []document.Row{}, Columns: []document.Column{textColumn("period"), barColumn("consumption", ""), textColumn("unit"), textColumn("status")}}
	for _, unit := range slices.Sorted(maps.Keys(perUnit)) {
		total := periodTotals[unit]
		if r.lacksSeries {
			total.Doubts |= tally.Partial
		}
		for j, u := range perUnit[unit] {
			if u.Length == 0 {
				continue // all its counters had been removed
			}
			if r.lacksSeries {
				u.Doubts |= tally.Partial
			}
			t.Add(u.Status() != tally.Complete, r.steps[j].Name(r.step), amount(&u), unit, u.Status())
		}
		if label := "Total"; total.Covered != 0 {
			if total.Status() != tally.Complete {
				label += " (" + total.Status() + ")"
			}
			r.addFigure(label, strings.TrimSpace(document.Text(total.Amount)+" "+unit))
		}
	}
	return t
}
