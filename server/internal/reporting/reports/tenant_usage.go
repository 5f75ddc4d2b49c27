package reports

import (
	"context"
	"slices"
	"time"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/pricing"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/reporting/reports/usage"
)

const (
	kindUsage      = "usage-report"
	settingTenants = "tenants"

	statusProvisional = "provisional"
)

type countedItem struct{ item, unit string }

// counted describes the entries of usage.Counts.
var counted = [...]countedItem{
	usage.Devices: {"Devices", pricing.Device}, usage.Probes: {"Probes", pricing.Probe},
	usage.Users: {"Users", pricing.User}, usage.Storage: {"Storage", "MiB"},
}

// removedTenants stands for all removed tenants in decisions about rights. No tenant can have this
// name, so only a rule for all tenants covers it, and not one for a new tenant of the same name.
var removedTenants = model.MustPath("/tenants/removed.tenants")

func usageSchema() model.Schema {
	s := schema(kindUsage, "The daily counts of each tenant's devices, probes, users and storage.",
		slices.Concat(model.Form{
			{Setting: settingTenants, Basic: true, Example: "acme, harbour"},
			{Setting: settingPrices, Basic: true, Kinds: []string{kindPriceList}},
			{Setting: settingStep, Choices: []string{"day", "week", "month", "none"}},
		}, periodForm),
		model.TextOption(settingTenants, model.Plain, "Names of tenants, separated by commas; * stands for any text. Empty is all that you may see."),
		period("this-month"), model.Option(settingStep, model.Plain, model.String("none"), "day, week or month; none for the whole period."), prices)
	s.Traits.Tenants = model.Refused // a tenant's would be on its worker, which has no counts
	return s
}

// tenantDays are the counts of one tenant, on the days of the period on which it existed.
type tenantDays struct {
	name   string // as shown
	days   []tally.Period
	counts []usage.Counts
}

// tenantUsage fills the document of a usage report.
func (r *run) tenantUsage(ctx context.Context) error {
	if r.step == "hour" {
		return invalid.Setting(settingStep, "use day, week, month or none", "usage is counted by the day")
	}
	r.recorder.Record(ctx)

	// The counts are those of the days in UTC that have the period's dates.
	inUTC := func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day(), 0, 0, 0, 0, time.UTC) }
	dates := tally.Period{From: inUTC(r.period.From), Until: inUTC(r.period.Until.Add(-time.Nanosecond)).AddDate(0, 0, 1)}
	days, err := dates.Split("day")
	if err != nil {
		return err
	}
	steps, err := dates.Split(r.step)
	if err != nil {
		return err
	}
	all, err := r.visibleUsage(ctx, days)
	if err != nil {
		return err
	}

	r.doc.Title = "Usage"
	r.doc.Subtitle = datesOf(dates) + ", UTC"
	r.addFigure("Tenants", int64(len(all)))
	r.doc.Notes = append(r.doc.Notes, "A day's count is the highest that was measured on it. A longer period shows the average of its measured days, "+
		"and is provisional until its last day has ended.")
	if from := r.recorder.KeptFrom(); dates.From.Format(time.DateOnly) < from {
		r.doc.Warn("Counts from before %s are no longer kept.", from)
	}
	r.markOmissions()
	r.listCounts(all, steps)
	if r.bill != nil {
		r.chargeUsage(all)
	}
	return nil
}

// visibleUsage returns the counts of the selected tenants that the user may see.
func (r *run) visibleUsage(ctx context.Context, days []tally.Period) (all []tenantDays, err error) {
	tenants, err := r.recorder.Tenants(ctx)
	if err != nil {
		return nil, err
	}
	unmatched := slices.Clone(r.tenants)
	for _, t := range tenants {
		selects := func(pattern string) bool { return matches(pattern, t.Name) }
		if len(r.tenants) > 0 && !slices.ContainsFunc(r.tenants, selects) {
			continue
		}
		one := tenantDays{name: t.Name}
		path, _ := isolation.Root.Child(t.Name) // it was the base of a path
		if c, there := isolation.At(r.cfg.Tree, path); there && c.ID.String() == t.ID {
			t.Last = r.cfg.Now().UTC().Format(time.DateOnly)
		} else {
			path = removedTenants
			one.name += " (removed " + t.Last + ")"
		}
		devices := sourceEntry{isolation.Kind, "devices", model.EntryVariable}
		storage := sourceEntry{isolation.Kind, "storage", model.EntryVariable}
		if !devices.visible(r.authorizer, r.who, path) || !storage.visible(r.authorizer, r.who, path) {
			continue
		}

		var month []usage.Counts
		for _, day := range days {
			if date := day.From.Format(time.DateOnly); date < t.First || date > t.Last {
				continue
			}
			if month == nil || day.From.Day() == 1 {
				if month, err = r.recorder.Month(ctx, t.ID, day.From); err != nil {
					return nil, err
				}
			}
			one.days = append(one.days, day)
			one.counts = append(one.counts, month[day.From.Day()-1])
		}
		if len(one.days) > 0 {
			all = append(all, one)
			unmatched = slices.DeleteFunc(unmatched, selects)
			r.addSource(path, devices.Kind, devices.Name, devices.Sort)
			r.addSource(path, storage.Kind, storage.Name, storage.Sort)
		}
	}

	if len(unmatched) > 0 {
		r.doc.Warn("No tenant that you may see was counted in the period under these names: %s.", document.Some(unmatched))
	} else if len(all) == 0 {
		r.doc.Warn("No tenant that you may see was counted in the period. Counts are kept at the node where tenants sign in.")
	}
	return all, nil
}

// sumOf adds up one count over a range of a tenant's days. It leaves out those on which it was not measured.
func (r *run) sumOf(t *tenantDays, what, first, end int) (sum, measured float64, status string) {
	for _, counts := range t.counts[first:end] {
		if counts[what] != usage.Unknown {
			sum += float64(counts[what])
			measured++
		}
	}
	if measured == 0 {
		return 0, 0, statusNoData
	}
	var doubts doubtSet
	if int(measured) < end-first {
		doubts.add("partial")
	}
	if t.days[end-1].Until.After(r.cfg.Now()) {
		doubts.add(statusProvisional)
	}
	return sum, measured, doubts.status()
}

// listCounts adds a row for each tenant and step.
func (r *run) listCounts(all []tenantDays, steps []tally.Period) {
	table := r.addTable("Usage", textColumn("tenant"), textColumn("period"), numberColumn("days", ""), numberColumn("unmeasured days", ""),
		numberColumn("devices", ""), numberColumn("probes", ""), numberColumn("users", ""), numberColumn("storage", "MiB"), textColumn("status"))
	var lacking []string
	for _, t := range all {
		end := 0
		for _, step := range steps {
			first, unmeasured := end, int64(0)
			for ; end < len(t.days) && t.days[end].From.Before(step.Until); end++ {
				if slices.Contains(t.counts[end][:], usage.Unknown) {
					unmeasured++
				}
			}
			if first == end {
				continue
			}

			name := datesOf(tally.Period{From: t.days[first].From, Until: t.days[end-1].Until})
			if r.step == "day" {
				name = step.Name(r.step)
			}
			cells := []any{t.name, name, int64(end - first), unmeasured}
			var doubts doubtSet
			for what := range counted {
				sum, measured, status := r.sumOf(&t, what, first, end)
				doubts.add(status)
				if cells = append(cells, nil); measured > 0 {
					cells[len(cells)-1] = sum / measured
				}
			}
			table.Add(unmeasured > 0, append(cells, doubts.status())...)
			if unmeasured > 0 {
				lacking = append(lacking, t.name)
			}
		}
	}
	if len(lacking) > 0 {
		r.doc.Warn("On some days a count could not be measured, and those are left out (partial, no data): %s.", document.Some(slices.Compact(lacking)))
	}
}

// chargeUsage prices the counts that the list has a price for. Each day is charged its share of its month.
func (r *run) chargeUsage(all []tenantDays) {
	b := r.bill
	for _, p := range b.list.Prices {
		if !slices.ContainsFunc(counted[:], func(c countedItem) bool { return pricing.Prices{p}.Has(c.unit) }) {
			r.doc.Notes = append(r.doc.Notes, "Usage is priced per device, probe, user, MiB or GiB. The price per "+p.Unit+" is not used.")
		}
	}
	for _, t := range all {
		var own subtotal
		for what, c := range counted {
			if !b.list.Prices.Has(c.unit) {
				continue
			}
			for _, s := range stretches(t.days, b.list.Prices, c.unit, true) {
				sum, _, status := r.sumOf(&t, what, s.first, s.end)
				b.add(charge{
					names: []any{t.name, c.item}, period: s.Period, quantity: sum / daysInMonth(s.From), unit: c.unit, suffix: "-month", price: s.price, status: status,
				}, &own)
			}
		}
		b.addFees(t.days, []any{t.name, itemFee}, &own)
		b.addSum(&own, t.name, "Subtotal")
	}
	r.listCharges("tenant", "item")
}
