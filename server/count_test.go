package server

import (
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store"
)

// countWays are by what events are counted, each with what that is of an event by hand.
var countWays = map[string]func(p *plumbing, who string, d *dripped) []string{
	"":              func(*plumbing, string, *dripped) []string { return []string{""} },
	"severity":      func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Severity.String()} },
	"source":        func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Source} },
	"name":          func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Name} },
	"node":          func(_ *plumbing, _ string, d *dripped) []string { return []string{d.at.cfg.Name} },
	"fields.liters": func(_ *plumbing, _ string, d *dripped) []string { return []string{d.Fields[0].Value.String()} },
	"fields.none":   func(*plumbing, string, *dripped) []string { return []string{""} },
}

// compareCount counts what a question chooses, in a way of its own each time, and compares with what was appended.
func (p *plumbing) compareCount(q inquiry, away []*linkedNode) {
	p.Helper()
	ways := slices.Sorted(maps.Keys(countWays))
	count := &apiv1.CountRequest{Filter: q.Filter, From: q.From, Until: q.Until, By: ways[p.random.IntN(len(ways))], Limit: 1000}
	every := []time.Duration{0, time.Second, time.Hour}[p.random.IntN(3)]
	if every > 0 {
		count.Every = every.String()
	}
	if p.random.IntN(3) == 0 {
		count.Of = "fields.liters"
	}
	want, total := map[string]uint64{}, uint64(0)
	for _, d := range p.all {
		if !p.found(q, d, away) {
			continue
		}
		total++
		at := ""
		if every > 0 {
			at = model.TimeOf(d.committed.Std().Truncate(every)).String()
		}
		want[countWays[count.GetBy()](p, q.who, d)[0]+" "+at]++
	}
	answer, err := p.hq.api.Count(withCaller(p.Context(), Caller{Principal: principal(q.who, "hq")}), count)
	if err != nil {
		p.Fatal(err)
	}
	got := map[string]uint64{}
	for _, c := range answer.GetCounts() {
		got[c.GetValue()+" "+c.GetTime()] += c.GetCount()
		if s := c.GetSizes(); count.GetOf() != "" && (s.GetLeast() > s.GetMedian() || s.GetMedian() > s.GetMostOfTen() || s.GetMostOfTen() > s.GetMost() || s.GetMost() > 9.1) {
			p.Errorf("%v: %v", count, c)
		}
	}
	if answer.GetTotal() != total || !maps.Equal(got, want) || answer.GetApproximate() {
		p.Fatalf("%s asks %v, %v are missing: %d events, %v, and not %d, %v", q.who, count, answer.GetMissing(), answer.GetTotal(), got, total, want)
	}
}

// TestCountIsAsByHand compares counts over three tiers with what was appended, as TestSearchIsAsByHand does with searches: each event counts once, whichever way it is
// known, and what somebody may not see does not count for them.
func TestCountIsAsByHand(t *testing.T) {
	p, questions := layPipes(t), 30
	if os.Getenv("TRIALS") == "full" {
		questions = 1500
	}
	for range 15 {
		for _, n := range p.nodes() {
			p.drip(n)
		}
	}
	for range questions {
		p.compareCount(p.inquire(), nil)
	}
	p.copied()
	p.munich.stop()
	away := []*linkedNode{p.munich}
	p.missing(AdminName, away)
	for range questions {
		p.compareCount(p.inquire(), away)
	}
	p.north.stop()
	away = append(away, p.north)
	p.missing(AdminName, away)
	for range questions {
		p.compareCount(p.inquire(), away)
	}
}

// TestSizesOfNumbers: a number is told by one that is at most one in a hundred away, whatever its size, and classes are in the order of numbers.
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

// TestSizesAreAsByHand: of numbers of every size as many are not greater than what is told as is said of it, to one in a hundred.
func TestSizesAreAsByHand(t *testing.T) {
	seed := rand.Uint64()
	t.Logf("seed %d", seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for range 300 {
		numbers, of := make([]float64, 1+random.IntN(500)), &alike{sizes: map[int32]uint64{}}
		for i := range numbers {
			numbers[i] = math.Round(math.Exp(random.NormFloat64()*5)) * float64(random.IntN(4)-1)
			class, _ := sizeClass(model.Float64(numbers[i]))
			of.sizes[class]++
			of.count++
		}
		slices.Sort(numbers)
		told := sizesOf(of)
		for inHundred, size := range map[int]float64{0: told.GetLeast(), 50: told.GetMedian(), 90: told.GetMostOfTen(), 99: told.GetMostOfHundred(), 100: told.GetMost()} {
			if is := numbers[max((len(numbers)*inHundred+99)/100, 1)-1]; math.Abs(size-is) > 0.0101*math.Abs(is) {
				t.Errorf("of %d numbers %d in a hundred are said to be at most %g, and are at most %g", len(numbers), inHundred, size, is)
			}
		}
	}
}

// TestTallyIsBounded: with more sorts of events than are counted apart, the others are counted together, and it is said.
func TestTallyIsBounded(t *testing.T) {
	var all tally
	for i := range 3 * mostClasses {
		all.add(model.EventClass{Name: "drip", Value: fmt.Sprint(i)}, 1)
	}
	c := &census{by: "source"}
	if got := c.summary(&all, nil, 10); got.GetTotal() != 3*mostClasses || got.GetValues() != mostClasses || !got.GetApproximate() || len(got.GetCounts()) != 10 || all.cut {
		t.Errorf("%v", got)
	}
	for i := range 3 * mostClasses {
		all.add(model.EventClass{Name: strings.Repeat("x", i%7) + fmt.Sprint(i)}, 1)
	}
	if len(all.counts) > 2*mostClasses || !all.cut {
		t.Errorf("%d classes", len(all.counts))
	}
}

// TestCountIsWholeOrNothing: where the time is over before all events were looked at, those that were are not told as if they were all.
func TestCountIsWholeOrNothing(t *testing.T) {
	n := makeNode(t, "berlin")
	system, _ := n.tree.Lookup(systemPath)
	if _, err := n.logs.all[model.LogEvent].add(t.Context(), system.ID, slices.Repeat([]model.Event{{Name: "drip", Severity: model.SeverityInfo}}, 5000), nil); err != nil {
		t.Fatal(err)
	}
	s, _, _, err := n.api.search(withCaller(t.Context(), Caller{Principal: administrator}), &apiv1.SearchRequest{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	looked := 0
	p := (&census{search: s, by: "source"}).here(ctx, store.EventScan{Numbers: func(model.EventSource) uint64 { return store.AllNumbers }, EventSearch: store.EventSearch{Wanted: func(*model.KeptEvent) bool {
		looked++
		cancel()
		return true
	}}})
	if looked == 0 || looked >= 5000 || p.err == nil || p.looked || len(p.counts) > 0 {
		t.Errorf("%d events were looked at, and counted are %v: %v", looked, p.counts, p.err)
	}
}
