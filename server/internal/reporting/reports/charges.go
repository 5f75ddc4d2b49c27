package reports

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/reporting/reports/document"
	"banyan/server/internal/reporting/reports/pricing"
	"banyan/server/internal/reporting/reports/tally"

	"github.com/shopspring/decimal"
)

const (
	titleCharges  = "Charges"
	itemFee       = "Fixed fee"
	itemTotal     = "Total"
	statusNoData  = "no data"
	statusNoPrice = "no price"
)

// bill collects the charges of a report that has a price list.
type bill struct {
	list     *pricing.List
	rows     []document.Row
	total    subtotal
	unpriced []string // units
}

// subtotal is a sum of rounded amounts, with every doubt about them.
type subtotal struct {
	amount decimal.Decimal
	doubts doubtSet
}

// doubtSet holds the words of statuses, each once.
type doubtSet []string

func (d *doubtSet) add(status string) {
	for word := range strings.SplitSeq(status, ", ") {
		if word != tally.Complete && !slices.Contains(*d, word) {
			*d = append(*d, word)
		}
	}
}

func (d *doubtSet) status() string { return cmp.Or(strings.Join(*d, ", "), tally.Complete) }

// charge is one line of a bill: a quantity, over a time in which it has one price.
type charge struct {
	names    []any // the first cells of its row
	period   tally.Period
	quantity float64
	unit     string // of quantity
	suffix   string // follows the unit, as in device-month
	price    *pricing.Price
	status   string
}

// add prices a charge, and includes it in the total and in further sums.
func (b *bill) add(c charge, sums ...*subtotal) {
	if math.IsNaN(c.quantity) || math.Abs(c.quantity) > 1e100 { // as a broken meter may report
		c.status = statusNoData
	}
	var doubts doubtSet
	doubts.add(c.status)

	var quantity, price, amount any
	var rounded, value decimal.Decimal
	if c.status != statusNoData {
		rounded = c.price.Quantity(c.quantity, c.unit)
		quantity = document.Decimal(rounded.String())
	}
	if c.price == nil {
		doubts.add(statusNoPrice)
		b.unpriced = append(b.unpriced, c.unit)
	} else {
		c.unit = c.price.Unit
		price = document.Decimal(c.price.Value.StringFixed(max(b.list.Places, -c.price.Value.Exponent())))
	}
	if quantity != nil && price != nil {
		value = b.list.Amount(rounded, c.price)
		amount = b.money(value)
	}

	for _, sum := range append(sums, &b.total) {
		sum.amount = sum.amount.Add(value)
		sum.doubts.add(doubts.status())
	}
	b.addRow(c.names, doubts.status(), datesOf(c.period), quantity, c.unit+c.suffix, price, amount)
}

func (b *bill) money(amount decimal.Decimal) document.Decimal {
	return document.Decimal(amount.StringFixed(b.list.Places))
}

func (b *bill) addRow(names []any, status string, cells ...any) {
	flagged := status != tally.Complete
	b.rows = append(b.rows, document.Row{Cells: slices.Concat(names, cells, []any{b.list.Currency, status}), Flagged: flagged, Inexact: flagged})
}

func (b *bill) addSum(sum *subtotal, names ...any) {
	b.addRow(names, sum.doubts.status(), nil, nil, nil, nil, b.money(sum.amount))
}

// datesOf names a period by its first and last day, if it consists of whole days.
func datesOf(p tally.Period) string {
	last := p.Until.Add(-time.Nanosecond)
	if p.From.Add(-time.Nanosecond).Day() == p.From.Day() || last.Day() == p.Until.Day() {
		return p.String()
	}
	return p.From.Format(time.DateOnly) + " to " + last.Format(time.DateOnly)
}

// stretch is a range of consecutive periods in which something has one price.
type stretch struct {
	tally.Period
	first, end int // indexes of the periods
	price      *pricing.Price
}

// stretches joins consecutive periods in which a unit has the same price. If monthly is set, it does
// not join them across the end of a month.
func stretches(periods []tally.Period, all pricing.Prices, unit string, monthly bool) (joined []stretch) {
	for i, p := range periods {
		price := all.On(p.From, unit)
		newMonth := monthly && p.From.Day() == 1
		if i == 0 || newMonth || joined[len(joined)-1].price != price {
			joined = append(joined, stretch{Period: p, first: i, price: price})
		}
		last := &joined[len(joined)-1]
		last.Until = p.Until
		last.end = i + 1
	}
	return joined
}

func daysInMonth(t time.Time) float64 {
	return float64(time.Date(t.Year(), t.Month()+1, 0, 0, 0, 0, 0, time.UTC).Day())
}

// addFees charges the fixed fee for consecutive days. A day counts the same whatever its length, and
// a part of one by its share of that day.
func (b *bill) addFees(days []tally.Period, names []any, sums ...*subtotal) {
	for _, s := range stretches(days, b.list.Fees, "", true) {
		if s.price == nil { // a fee need not cover all time
			continue
		}
		count := 0.0
		for _, day := range days[s.first:s.end] {
			count += day.ShareOfDay()
		}
		b.add(charge{names: names, period: s.Period, quantity: count / daysInMonth(s.From), suffix: "month", price: s.price, status: tally.Complete}, sums...)
	}
}

// markOmissions marks the total if the report has a problem so far. It is called before the problems
// of single lines are added, so those are omissions that no line shows.
func (r *run) markOmissions() {
	omits := len(r.doc.Warnings)+len(r.missing) > 0 || r.lacksSeries
	if r.bill != nil && omits {
		r.bill.total.doubts.add("incomplete")
	}
}

// listCharges makes the charges the main table, with their total in its last row. names are its first columns.
func (r *run) listCharges(names ...string) {
	b := r.bill
	t := &document.Table{Title: titleCharges}
	for _, name := range names {
		t.Columns = append(t.Columns, textColumn(name))
	}
	t.Columns = append(t.Columns, textColumn("period"), numberColumn("quantity", ""), textColumn("unit"), numberColumn("price", ""),
		document.Column{Name: "amount", Numeric: true, Main: true}, textColumn("currency"), textColumn("status"))

	b.addSum(&b.total, append([]any{itemTotal}, make([]any, len(names)-1)...)...)
	t.Rows = b.rows
	r.doc.Tables = slices.Insert(r.doc.Tables, 0, t)

	label := "Total amount"
	if len(b.total.doubts) > 0 {
		label += " (" + b.total.doubts.status() + ")"
	}
	r.addFigure(label, string(b.money(b.total.amount))+" "+b.list.Currency)
	slices.Sort(b.unpriced)
	if len(b.unpriced) > 0 {
		r.doc.Warn("The price list lacks a price for some days or all, so the total leaves them out (no price): %s.", document.Some(slices.Compact(b.unpriced)))
	}
	r.doc.Notes = append(r.doc.Notes, fmt.Sprintf("Each quantity is rounded to %d decimals and each amount to %d, half away from zero. "+
		"A total is the sum of the rounded amounts. A monthly price is charged by the day.", pricing.QuantityPlaces, b.list.Places))
}

// chargeConsumption prices each counter. measure returns the consumption of all of them in r.steps.
func (r *run) chargeConsumption(ctx context.Context, all []*series, measure func(context.Context) ([][]tally.Usage, error)) error {
	days, err := r.period.Split("day")
	if err != nil {
		return err
	}
	unitOf := func(s *series) string { return cmp.Or(s.Unit, pricing.Plain) }

	// Read the meters again, cut at each change of a price, so that the report's step does not matter.
	changes := map[int]bool{}
	seen := map[string]bool{}
	for _, s := range all {
		if !seen[unitOf(s)] {
			seen[unitOf(s)] = true
			for _, part := range stretches(days, r.bill.list.Prices, unitOf(s), false) {
				changes[part.first] = true
			}
		}
	}
	shown := r.steps
	defer func() { r.steps = shown }()
	r.steps = nil
	for i, day := range days {
		if i == 0 || changes[i] {
			r.steps = append(r.steps, day)
		}
		r.steps[len(r.steps)-1].Until = day.Until
	}
	used, err := measure(ctx)
	if err != nil {
		return err
	}

	for i, s := range all {
		for _, part := range stretches(r.steps[:len(used[i])], r.bill.list.Prices, unitOf(s), false) {
			u := tally.Sum(used[i][part.first:part.end])
			r.bill.add(charge{names: []any{s.address().String()}, period: part.Period, quantity: u.Amount, unit: unitOf(s), price: part.price, status: u.Status()})
		}
	}
	r.bill.addFees(days, []any{itemFee})
	r.listCharges("counter")
	return nil
}
