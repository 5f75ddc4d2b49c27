// Package pricing reads price lists, and computes amounts in decimal arithmetic. It does no I/O, and
// knows nothing of taxes, invoices or tariffs by time of day.
package pricing

import (
	"slices"
	"time"

	"banyan/internal/units"

	"github.com/shopspring/decimal"
)

// QuantityPlaces is the number of decimals to which a quantity is rounded before it is priced.
const QuantityPlaces = 6

// List is a price list.
type List struct {
	Currency string
	Places   int32 // decimals of an amount in the currency
	Fees     Prices
	Prices   Prices
}

// Price is the price of one unit, or a monthly fee.
type Price struct {
	Value decimal.Decimal
	Unit  string // empty for a fee
	// From and Until are the first and the last day of its validity, like 2027-01-31. Empty is no bound.
	From, Until string
}

// Prices are the entries of a list.
type Prices []Price

func sameQuantity(a, b string) bool { return a == b || units.Proportional(a, b) }

// Has reports whether a unit has a price on any day.
func (all Prices) Has(unit string) bool {
	return slices.ContainsFunc(all, func(p Price) bool { return sameQuantity(p.Unit, unit) })
}

// On returns the price of a unit on the day of a time, or nil. Of several that are valid, it is the
// one that began last.
func (all Prices) On(at time.Time, unit string) (found *Price) {
	day := at.Format(time.DateOnly)
	for i := range all {
		p := &all[i]
		valid := p.From <= day && (p.Until == "" || day <= p.Until)
		if valid && sameQuantity(p.Unit, unit) && (found == nil || p.From > found.From) {
			found = p
		}
	}
	return found
}

// Quantity converts a finite measurement to the unit of the price, and rounds it.
func (p *Price) Quantity(value float64, unit string) decimal.Decimal {
	if p != nil && unit != p.Unit {
		value, _ = units.Convert(value, unit, p.Unit) // On has chosen a price whose unit fits
	}
	return decimal.NewFromFloat(value).Round(QuantityPlaces)
}

// Amount is a quantity times a price, rounded half away from zero to the currency's decimals.
func (l *List) Amount(quantity decimal.Decimal, p *Price) decimal.Decimal {
	return quantity.Mul(p.Value).Round(l.Places)
}
