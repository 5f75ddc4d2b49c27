package reports

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/reports/document"
	"banyan/server/internal/reports/tally"
)

func amount(u *tally.Usage) any {
	if u.Covered == 0 {
		return nil
	}
	return u.Amount
}

func (r *run) consumption(ctx context.Context) error {
	all, err := r.seriesOf(func(s *model.Schema) []string {
		return r.variablesOf(s, func(t model.Type) bool { return t == model.TypeInt64 || t == model.TypeFloat64 })
	})
	if err != nil {
		return err
	}
	if len(all)*len(r.steps) > document.MaxRows {
		return model.Errorf(model.KindExhausted, "the report has more than %d rows: select fewer counters or a longer step", document.MaxRows)
	}
	usage := make([][]tally.Usage, len(all))
	err = inParallel(ctx, len(all), func(ctx context.Context, i int) (err error) {
		usage[i], err = r.meter(ctx, all[i])
		return err
	})
	if err != nil {
		return err
	}
	each := r.addTable("Consumption", words("counter"), words("node"), words("period"), bar("consumption", ""), words("unit"), words("status"))
	perCounter := &document.Table{Title: "Totals by counter", Rows: []document.Row{}, Columns: slices.Delete(slices.Clone(each.Columns), 2, 3)}
	perUnit, doubts := map[string][]tally.Usage{}, map[string][]string{}
	for i, s := range all {
		if perUnit[s.Unit] == nil {
			perUnit[s.Unit] = make([]tally.Usage, len(r.steps))
		}
		var total tally.Usage
		for j, u := range usage[i] {
			each.Add(u.Status() != tally.Complete, s.address().String(), s.owner.Name, r.steps[j].Name(r.step), amount(&u), s.Unit, u.Status())
			total.Add(u)
			perUnit[s.Unit][j].Add(u)
		}
		perCounter.Add(total.Status() != tally.Complete, s.address().String(), s.owner.Name, amount(&total), s.Unit, total.Status())
		for status := range strings.SplitSeq(total.Status(), ", ") {
			doubts[status] = append(doubts[status], s.address().String())
		}
	}
	for _, doubt := range [][2]string{
		{"no data", "No readings in the period"}, {"partial", "Readings cover only a part of the period"},
		{"estimated", "The increase during a gap was spread evenly over it"}, {"reset", "The counter was reset, and counts from 0 again"},
		{"dip", "The counter went back without a reset, and those readings were ignored"},
	} {
		if names := doubts[doubt[0]]; len(names) > 0 {
			r.doc.Warn("%s (%s): %s.", doubt[1], doubt[0], document.Some(names))
		}
	}
	perStep := r.totals(perUnit)
	if len(all) > 1 && len(r.steps) > 1 {
		r.doc.Tables = append(r.doc.Tables, perCounter, perStep)
	}
	r.figure("Counters", int64(len(all)))
	r.doc.Title = "Consumption"
	r.doc.Notes = []string{"Consumption is the difference between a counter's last readings at or before the start and the end of a period."}
	return nil
}

// totals adds a figure for each unit, and returns its sums by step.
func (r *run) totals(perUnit map[string][]tally.Usage) *document.Table {
	t := &document.Table{Title: "Totals by period", Rows: []document.Row{}, Columns: []document.Column{words("period"), bar("consumption", ""), words("unit"), words("status")}}
	for _, unit := range slices.Sorted(maps.Keys(perUnit)) {
		var total tally.Usage
		for j, u := range perUnit[unit] {
			t.Add(u.Status() != tally.Complete, r.steps[j].Name(r.step), amount(&u), unit, u.Status())
			total.Add(u)
		}
		if label := "Total"; total.Covered > 0 {
			if total.Status() != tally.Complete {
				label += " (" + total.Status() + ")"
			}
			r.figure(label, strings.TrimSpace(document.Text(total.Amount)+" "+unit))
		}
	}
	return t
}

func (r *run) meter(ctx context.Context, s *series) ([]tally.Usage, error) {
	m, begun := &tally.Meter{Steps: r.steps, Rollover: r.rollover}, false
	end, err := r.replay(ctx, s, func(p archive.Point) (err error) {
		at := time.UnixMilli(p.Time)
		if !begun {
			begun, err = true, r.meterRollups(ctx, s, m, at)
		}
		if p.Good() {
			m.Reading(at, p.Number(s.Type))
		} else {
			m.Gap(at)
		}
		return err
	})
	if err == nil && !begun && !s.silent {
		err = r.meterRollups(ctx, s, m, r.period.Until)
	}
	m.Gap(end)
	return m.Usage(), err
}

// meterRollups covers the time before the oldest sample with hourly rollups, which outlive samples.
// Nothing is known from the last of them until that sample.
func (r *run) meterRollups(ctx context.Context, s *series, m *tally.Meter, oldest time.Time) error {
	if !oldest.After(r.period.From) {
		return nil
	}
	past, err := r.cfg.History.Read(ctx, r.who, s.address(), r.period.From, oldest, time.Hour)
	if err != nil {
		return err
	}
	if past.Missing != nil {
		r.miss(past.Missing)
	}
	meterBuckets(m, past.Buckets, oldest)
	return nil
}

func meterBuckets(m *tally.Meter, buckets []archive.Bucket, oldest time.Time) {
	var at time.Time
	for _, b := range buckets {
		if b.LastTime >= oldest.UnixMilli() {
			break
		}
		if at = time.UnixMilli(b.LastTime); b.Count > 0 {
			// Their order within the hour is lost, but for a counter only a reset puts the maximum before the last.
			m.Reading(at.Add(-time.Nanosecond), b.Max)
		}
		if b.Holds {
			m.Reading(at, b.Last)
		} else {
			m.Gap(at)
		}
	}
	if !at.IsZero() {
		m.Gap(at)
	}
}
