package replay

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

var origin = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)

func mustCondition(t *testing.T, text string) *condition.OnValue {
	c, err := condition.ParseOnValue(text)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func baselineRule(t *testing.T, season time.Duration, tolerance float64) *series.Rule {
	settings := map[string]model.Value{"query": model.String("x"), "every": model.Duration(5 * time.Minute), "baseline": model.Duration(season), "tolerance": model.Float64(tolerance)}
	made, err := series.NewRule(func(name string) model.Value { return settings[name] }, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

// rangeOver answers queries from a function, and refuses long ones as the engine does for many samples.
func rangeOver(valueAt func(time.Time) (float64, bool)) series.Range {
	return func(_ context.Context, start, end time.Time, step time.Duration) (*apiv1.QueryResponse, error) {
		if end.Sub(start) > 48*time.Hour {
			return nil, model.Errorf(model.KindExhausted, "too many samples")
		}
		s := &apiv1.QuerySeries{Labels: map[string]string{"__name__": "x", "path": "/devices/a"}}
		for at := start; !at.After(end); at = at.Add(step) {
			if v, there := valueAt(at); there {
				s.Times, s.Values = append(s.Times, at.UnixMilli()), append(s.Values, v)
			}
		}
		return &apiv1.QueryResponse{Series: []*apiv1.QuerySeries{s}}, nil
	}
}

func outcome(t *testing.T, r *run) string {
	found, err := r.finish(model.TimeOf(r.until))
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, o := range found {
		end := "open"
		if o.cleared != 0 {
			end = o.cleared.Std().Sub(origin).String()
		}
		out = append(out, fmt.Sprintf("%s-%s", o.raised.Std().Sub(origin), end))
	}
	return strings.Join(out, " ")
}

func TestBaselineKnowsTheTimeOfDay(t *testing.T) {
	// Noon's load at midnight is unusual, although it is within the daily range.
	load := rangeOver(func(at time.Time) (float64, bool) {
		hours := at.Sub(origin).Hours()
		if hours >= 240 && hours < 241 {
			return 90, true
		}
		return 50 - 40*math.Cos(hours*math.Pi/12) + math.Sin(hours*977), hours >= 0
	})
	for _, from := range []time.Duration{0, 230 * time.Hour} { // it learns as it goes, or from history
		r := newRun(&Definition{Rule: baselineRule(t, 24*time.Hour, 5), Query: load}, origin.Add(from), origin.Add(300*time.Hour))
		if err := r.query(t.Context()); err != nil {
			t.Fatal(err)
		}
		if got := outcome(t, r); got != "240h0m0s-241h0m0s" || (len(r.notes) > 0) != (from == 0) {
			t.Errorf("from %s: got %q with the notes %v", from, got, r.notes)
		}
	}
}

func TestVariablesAreReplayedWithTimersAndQuality(t *testing.T) {
	past := &history.Past{Type: model.TypeFloat64}
	for _, p := range [][2]float64{{0, 20}, {10, 90}, {12, 20}, {20, 90}, {30, 78}, {40, -1}, {50, 70}, {60, 95}} {
		point := archive.Point{Time: origin.UnixMilli() + int64(p[0])*1000, Bits: math.Float64bits(p[1])}
		if p[1] < 0 {
			point.Code = archive.GapStopped
		}
		past.Points = append(past.Points, point)
	}
	for want, d := range map[string]*Definition{
		"25s-50s 1m5s-open":  {When: mustCondition(t, "value > 80"), Clear: mustCondition(t, "value < 75"), Policy: lifecycle.Policy{Delay: 5 * time.Second}},
		"45s-50s 1m15s-open": {When: mustCondition(t, "false"), MissingFor: 15 * time.Second},
		"12s-20s 30s-1m0s":   {When: mustCondition(t, "value < previous")},
	} {
		d.IsDevice = func(*model.Schema) bool { return true }
		r := newRun(d, origin, origin.Add(2*time.Minute))
		r.play(&watched{past: past, context: tree.Context{Schema: &model.Schema{}}})
		if got := outcome(t, r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestLimitFailsATestAndMakesAComparisonPartial(t *testing.T) {
	past := &history.Past{Type: model.TypeFloat64, Points: []archive.Point{{Time: origin.UnixMilli(), Bits: math.Float64bits(90)}}}
	for _, tolerant := range []bool{false, true} {
		r := newRun(&Definition{When: mustCondition(t, "value > 80"), IsDevice: func(*model.Schema) bool { return true }}, origin, origin.Add(time.Hour))
		r.tolerant = tolerant
		var all []*watched
		for i := range maxVariables + 1 {
			all = append(all, &watched{at: model.Address{Name: fmt.Sprint("v", i)}, past: past, context: tree.Context{Schema: &model.Schema{}}})
		}
		r.hasHistory = r.checkCoverage(past)

		err := r.playAll(t.Context(), all, func(*watched) error { return nil })
		if !tolerant && model.KindOf(err) != model.KindExhausted {
			t.Errorf("a test gave %v", err)
		}
		if tolerant && (err != nil || r.state() != partial || len(r.found) != maxVariables) {
			t.Errorf("a comparison is %s with %d alerts: %v", r.state(), len(r.found), err)
		}
	}
}

func TestChecksLearnAndAreWithdrawn(t *testing.T) {
	past := &history.Past{Type: model.TypeFloat64}
	for i, v := range []float64{0, 100, 0, 1000, 100, 1000} {
		past.Points = append(past.Points, archive.Point{Time: origin.UnixMilli() + int64(i)*1000, Bits: math.Float64bits(v)})
	}
	for want, declared := range map[string]*profiles.DeviceCheck{
		"2s-3s":         {Learn: "value > 0", Warning: profiles.Level{When: "value == 0"}},
		"2s-3s 4s-5s":   {Peak: true, Below: true, Strict: true},
		"1s-2s 4s-5s":   {Where: "value == 100", Warning: profiles.At(50)},
		"3s-4s 5s-open": {Where: "vars.absent == null", Warning: profiles.At(500)},
	} {
		r := newRun(&Definition{IsDevice: func(*model.Schema) bool { return true }}, origin, origin.Add(time.Minute))
		check := Check{Rule: rule.New(new(rule.Compiler).Compile(declared), model.Root, nil)}
		r.play(&watched{past: past, context: tree.Context{Schema: &model.Schema{}}, check: &checkState{Check: check}})
		if got := outcome(t, r); got != want {
			t.Errorf("got %q, want %q; notes: %v", got, want, r.notes)
		}
	}
}

func TestChecksAreJudgedAsByTheEngine(t *testing.T) {
	at := func(second int64) int64 { return origin.UnixMilli() + second*1000 }
	past := &history.Past{Type: model.TypeFloat64, Points: []archive.Point{
		{Time: at(0), Bits: math.Float64bits(10)}, {Time: at(10), Bits: math.Float64bits(90)}, {Time: at(30), Bits: math.Float64bits(10)},
		{Time: at(40), Bits: math.Float64bits(90)}, archive.PointOf(at(50), model.Value{}, model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}),
	}}
	failedAtFirst := []archive.Point{{Time: at(0), Text: "failed"}, {Time: at(20), Text: "ok"}}
	for want, c := range map[string]struct {
		declared profiles.DeviceCheck
		states   []archive.Point
	}{
		"10s-30s 40s-open": {},
		"20s-30s 40s-open": {states: failedAtFirst},
		"20s-open":         {declared: profiles.DeviceCheck{Window: time.Hour}, states: failedAtFirst},
		"10s-30s 40s-50s":  {declared: profiles.DeviceCheck{Transient: "true"}},
	} {
		c.declared.Warning = profiles.At(50)
		r := newRun(&Definition{IsDevice: func(*model.Schema) bool { return true }}, origin, origin.Add(time.Minute))
		check := Check{Rule: rule.New(new(rule.Compiler).Compile(&c.declared), model.Root, nil)}
		r.play(&watched{past: past, context: tree.Context{Schema: &model.Schema{}}, check: &checkState{Check: check, states: history.Past{Points: c.states}}})
		if got := outcome(t, r); got != want {
			t.Errorf("got %q, want %q; notes: %v", got, want, r.notes)
		}
	}
}
