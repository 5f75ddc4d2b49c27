package tally

import (
	"math"
	"strings"
	"time"
)

// Doubts are the reasons why an amount is not exact.
type Doubts uint16

// The doubts, in the order of doubtWords.
const (
	Partial    Doubts = 1 << iota // readings cover only a part of the time
	Estimated                     // a part of the amount is interpolated
	Reset                         // the counter started again, and what it counted just before may be lost
	Dip                           // readings that were too low were ignored
	Spike                         // readings that were too high were ignored
	Jump                          // the reading jumped and stayed there, as after a meter change
	Falling                       // it is no counter, and the amount is the difference of its readings
	Undeclared                    // it does not look like a rising counter, and no declaration says what it is
	Frozen                        // it stood still for far longer than ever before
)

var doubtWords = []string{"partial", "estimated", "reset", "dip", "spike", "jump", "falling", "undeclared", "frozen"}

// Complete is the status of an exact amount.
const Complete = "complete"

// Usage is the consumption of one step.
type Usage struct {
	Amount float64
	Doubts Doubts
	// Start and End are the readings that the amount lies between. Each is zero if it is interpolated.
	Start, End Reading
	// Covered is the time that the amount accounts for, of Length. In a sum over many meters they may
	// overflow, and only tell whether there is any data.
	Covered, Length time.Duration

	guessed bool // it is Estimated for another reason than its start or its end
}

// Sum returns the consumption of one meter in consecutive steps. Interpolation at a boundary between
// two steps does not affect the sum, so it does not make the sum an estimate.
func Sum(steps []Usage) (total Usage) {
	for _, u := range steps {
		total.Add(u)
	}
	if !total.guessed && !total.Start.At.IsZero() && !total.End.At.IsZero() {
		total.Doubts &^= Estimated
	}
	total.Amount = rounded(total.Amount, total.Start.Value, total.End.Value)
	return total
}

// Mark adds doubts to the usage of each step that overlaps a period.
func Mark(usage []Usage, steps []Period, period Period, doubts Doubts) {
	for i := range overlaps(steps, period) {
		usage[i].Doubts |= doubts
		usage[i].guessed = usage[i].guessed || doubts&Estimated != 0
	}
}

// rounded drops the digits of an amount that come only from subtracting binary fractions.
func rounded(amount float64, readings ...float64) float64 {
	const digits = 14
	size := math.Abs(amount)
	for _, r := range readings {
		size = max(size, math.Abs(r))
	}
	decimals := digits - math.Ceil(math.Log10(size))
	if decimals <= 0 || decimals > 22 { // beyond that, powers of ten are not exact
		return amount
	}
	scale := math.Pow10(int(decimals))
	return math.Round(amount*scale) / scale
}

// Add includes the next step, or another meter.
func (u *Usage) Add(other Usage) {
	if u.Covered == 0 {
		u.Start = other.Start
	}
	if other.Covered != 0 {
		u.End = other.End
	}
	u.Amount = u.Amount + other.Amount
	u.Covered = u.Covered + other.Covered
	u.Length = u.Length + other.Length
	u.Doubts = u.Doubts | other.Doubts
	u.guessed = u.guessed || other.guessed
}

// Status is "complete", or says why the amount is not exact.
func (u *Usage) Status() string {
	if u.Covered == 0 {
		return "no data"
	} else if u.Doubts == 0 {
		return Complete
	}
	var words []string
	for i, word := range doubtWords {
		if u.Doubts&(1<<i) != 0 {
			words = append(words, word)
		}
	}
	return strings.Join(words, ", ")
}
