package search

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

// TestSizesOfNumbers checks that a number of any magnitude is represented within 1 %, and that the
// buckets are in numeric order.
func TestSizesOfNumbers(t *testing.T) {
	before := int32(math.MinInt32)
	for _, x := range []float64{-math.MaxFloat64, -7, -1e-300, 0, math.SmallestNonzeroFloat64, 1e-9, 0.99, 1, 3, 1234.5, math.MaxFloat64} {
		class, is := sizeClass(model.Float64(x))
		back := sizeOfClass(class)
		if !is || class <= before || math.Abs(back-x) > 0.0101*math.Abs(x) && math.Abs(x) > 1e-300 {
			t.Errorf("%g is told as %g, class %d behind %d", x, back, class, before)
		}
		before = class
	}
	for _, v := range []model.Value{{}, model.String("7"), model.Float64(math.NaN()), model.Float64(math.Inf(1))} {
		if _, is := sizeClass(v); is {
			t.Errorf("%s has a size", v)
		}
	}
	if a, b := sizeOfClass(math.MaxInt32), sizeOfClass(math.MinInt32); math.IsInf(a, 0) || math.IsInf(b, 0) || math.IsNaN(b) {
		t.Errorf("classes that there are not are %g and %g", a, b)
	}
}

// TestSizesAreAsByHand checks that percentiles are accurate to 1 % for numbers of every magnitude.
func TestSizesAreAsByHand(t *testing.T) {
	random := seedtest.Rand(t)
	for range 300 {
		numbers, of := make([]float64, 1+random.IntN(500)), &group{sizes: map[int32]uint64{}}
		for i := range numbers {
			numbers[i] = math.Round(math.Exp(random.NormFloat64()*5)) * float64(random.IntN(4)-1)
			class, _ := sizeClass(model.Float64(numbers[i]))
			of.sizes[class]++
			of.count++
		}
		slices.Sort(numbers)
		told := percentilesOf(of)
		for inHundred, size := range map[int]float64{0: told.GetLeast(), 50: told.GetMedian(), 90: told.GetMostOfTen(), 99: told.GetMostOfHundred(), 100: told.GetMost()} {
			if is := numbers[max((len(numbers)*inHundred+99)/100, 1)-1]; math.Abs(size-is) > 0.0101*math.Abs(is) {
				t.Errorf("of %d numbers %d in a hundred are said to be at most %g, and are at most %g", len(numbers), inHundred, size, is)
			}
		}
	}
}

// TestTallyIsBounded checks that groups beyond the limit are counted together, and that the result
// says so.
func TestTallyIsBounded(t *testing.T) {
	var all Tally
	for i := range 3 * maxClasses {
		all.add(model.EventClass{Name: "drip", Value: fmt.Sprint(i)}, 1)
	}
	c := &Census{By: "source"}
	if got := c.Summary(&all, nil, 10); got.GetTotal() != 3*maxClasses || got.GetValues() != maxClasses || !got.GetApproximate() || len(got.GetCounts()) != 10 || all.Cut {
		t.Errorf("%v", got)
	}
	for i := range 3 * maxClasses {
		all.add(model.EventClass{Name: strings.Repeat("x", i%7) + fmt.Sprint(i)}, 1)
	}
	if len(all.Counts) > 2*maxClasses || !all.Cut {
		t.Errorf("%d classes", len(all.Counts))
	}
}
