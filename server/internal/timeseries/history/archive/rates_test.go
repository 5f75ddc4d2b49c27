package archive

import (
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"banyan/devices"
	"banyan/model"
)

func TestRoundingGivesTheNearestShortDecimal(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	values := []float64{0, math.Inf(1), 1000, 999.96, math.Nextafter(1e15, 0), 0.001, -51.846}
	for range 20_000 {
		values = append(values, math.Pow(10, 36*rng.Float64()-18))
	}
	for _, v := range values {
		want, _ := strconv.ParseFloat(strconv.FormatFloat(v, 'e', 3, 64), 64)
		if got := roundTo(v, 4); got != want {
			t.Fatalf("%v became %v, want %v", v, got, want)
		}
	}

	for _, v := range []float64{math.SmallestNonzeroFloat64, 1.23456e-30, math.MaxFloat64, math.NaN()} {
		if got := roundTo(v, 4); math.Float64bits(got) != math.Float64bits(v) {
			t.Errorf("%v became %v", v, got)
		}
	}
}

// declare tells the archive whether the rig's float is a rate.
func (r *rig) declare(rate bool) {
	variables := slices.Clone(r.at.Schema.Variables)
	variables[model.TypeFloat64-1].Rate = rate
	r.DeclareRates(r.at.Schema.Hash, variables)
}

func (r *rig) roundRates(digits int) {
	r.rule.RateDigits = digits
	r.Configure(new(*r.settings.Load()))
}

func TestOnlyDeclaredRatesAreRounded(t *testing.T) {
	r := newRig(t)
	r.roundRates(4)
	r.number(1000, 1.00001)

	r.declare(true) // after the series was bound, as at each start
	r.number(1000, 2.00002)

	r.roundRates(0)
	r.number(1000, 3.00003)

	r.roundRates(4)
	r.number(1000, 0.000400004)

	r.declare(false) // by another profile with the same schema
	r.declare(true)
	r.number(1000, 5.00005)

	r.store()
	r.expect("[1.00001 2 3.00003 0.0004 5.00005]")
}

func TestRatesOfScrapedSeriesNeedNoDeclaration(t *testing.T) {
	var rates rateTable
	scraped := &model.Schema{Kind: devices.KindScraped, Variables: []model.Variable{{Name: "value"}, {Name: "rate"}}}
	reported := &model.Schema{Kind: "mqtt", Variables: scraped.Variables}
	if rates.has(scraped, 0) || !rates.has(scraped, 1) || rates.has(reported, 1) {
		t.Error("only the rate of a scraped series is derived")
	}
}
