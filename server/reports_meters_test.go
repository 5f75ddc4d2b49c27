package server

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history"

	"google.golang.org/protobuf/types/known/structpb"
)

// pastValue is a sample to import.
type pastValue struct {
	at    time.Time
	value any
}

func importValues(t *testing.T, h *history.History, address, hold string, values ...pastValue) {
	t.Helper()
	q := &apiv1.ImportHistoryRequest{Address: address, Hold: hold}
	for _, v := range values {
		value, _ := structpb.NewValue(v.value)
		q.Samples = append(q.Samples, &apiv1.HistorySample{Time: v.at.Format(time.RFC3339), Value: value})
	}
	if _, err := h.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil {
		t.Fatal(err)
	}
}

func hourlyValues(start time.Time, hours int, value func(hour int) any) (all []pastValue) {
	for h := range hours + 1 {
		all = append(all, pastValue{start.Add(time.Duration(h) * time.Hour), value(h)})
	}
	return all
}

// parsedCreation is creation with the types that the settings of simulators, policies and meter changes have.
func parsedCreation(path, kind string, settings ...string) router.Request {
	types := map[string]model.Type{
		"poll_interval": model.TypeDuration, "retention": model.TypeDuration, "interval": model.TypeDuration,
		"time": model.TypeTime, "old_reading": model.TypeFloat64, "new_reading": model.TypeFloat64,
	}
	q := creation(path, kind, settings...)
	for i, a := range q.Arguments {
		q.Arguments[i].Value, _ = model.ParseText(cmp.Or(types[a.Name], model.TypeString), a.Value.Text())
	}
	return q
}

// reportHas waits until a report in UTC contains a text.
func (r *running) reportHas(want string, settings ...string) {
	r.t.Helper()
	got := ""
	for deadline := time.Now().Add(time.Minute); !strings.Contains("^"+got+"$", want); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			r.t.Fatalf("%v:\ngot  %q\nwant %q", settings, got, want)
		}
		_, got = r.report(r.token, append(settings, "timezone=UTC")...)
	}
}

// expireSamples waits until the samples of a variable at a time are gone.
func (r *running) expireSamples(address string, at time.Time) {
	r.t.Helper()
	variable, _ := model.ParseAddress(address)
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(50 * time.Millisecond) {
		got, err := r.history.Fetch(r.t.Context(), administrator, &history.Request{
			Addresses: []model.Address{variable}, From: []int64{at.UnixMilli()}, Until: at.UnixMilli() + 1, Limit: 1,
		})
		if err == nil && got[0].SamplesFrom > at.UnixMilli() {
			return
		} else if time.Now().After(deadline) {
			r.t.Fatalf("the samples of %s have not expired: %v", address, err)
		}
	}
}

func TestHeavyConsumptionOfASitesMeters(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	start := time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC)
	for _, name := range []string{"a", "b", "gas", "plug"} {
		if _, err := site.execute(parsedCreation("/devices/"+name, "simulator", "poll_interval=1h")); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"a", "b"} {
		importValues(t, site.history, "/devices/"+name+":setpoint", "", hourlyValues(start, 48, func(h int) any { return 50_000 + h - h/30*2500 })...)
	}
	for i, reading := range []int{1000, 1100, 1400, 2300} {
		importValues(t, site.history, "/devices/gas:setpoint", "768h", pastValue{time.Date(2025, time.August+time.Month(i), 1, 9, 0, 0, 0, time.UTC), reading})
	}
	importValues(t, site.history, "/devices/plug:setpoint", "24h", pastValue{start, 20}, pastValue{start.Add(12 * time.Hour), 2000},
		pastValue{start.Add(750 * time.Minute), 2000}, pastValue{start.Add(13 * time.Hour), 20})
	importValues(t, site.history, "/devices/plug:state", "24h", pastValue{start.Add(12 * time.Hour), "ok"}, pastValue{start.Add(21 * time.Hour), "failed"})
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/**"))

	meters := []string{"type=consumption", "variables=setpoint", "paths=/site/devices/a,/site/devices/b", "period=2025-11-04"}
	hq.reportHas("^/site/devices/a:setpoint,site,2025-11-04,24,,\"estimated, jump\"\n/site/devices/b:setpoint,site,2025-11-04,24,,\"estimated, jump\"\n", meters...)
	change := []string{"time=2025-11-04T05:30:00Z", "old_reading=50029.5", "new_reading=47529.75"}
	if _, err := site.execute(parsedCreation("/devices/a-change", "meter-change", append(change, "meter=/devices/a:setpoint")...)); err != nil {
		t.Fatal(err)
	}
	bob := hq.user("bob", rule("/reports/**", model.RightConfigure), rule("/site/**", model.RightView))
	ofB := parsedCreation("/reports/b", "meter-change", append(change, "meter=/site/devices/b:setpoint")...)
	if _, err := hq.execute(bob, ofB); model.KindOf(err) != model.KindInvalid {
		t.Errorf("a change of a meter that the user may only view: %v", err)
	}
	for _, wrong := range [][]string{append(change, "meter=/site/devices/b:state"), append(change, "meter=/site/devices/b"), {"meter=/site/devices/b:setpoint", change[0]}} {
		if _, err := hq.execute(hq.admin(), parsedCreation("/reports/b", "meter-change", wrong...)); model.KindOf(err) != model.KindInvalid {
			t.Errorf("%v: %v", wrong, err)
		}
	}
	hq.must(ofB)
	const exact = "^/site/devices/a:setpoint,site,2025-11-04,23.75,,complete\n/site/devices/b:setpoint,site,2025-11-04,23.75,,complete\n$"
	hq.reportHas(exact, meters...)
	hq.reportHas(",complete,2025-11-04T00:00:00Z,50024,2025-11-05T00:00:00Z,47548\n$", append(meters, "readings=true")...)
	hq.reportHas("^/site/devices/gas:setpoint,site,2025-09,297.45", "type=consumption", "variables=setpoint", "paths=/site/devices/gas", "period=2025-09", "step=month")
	hq.reportHas(",2025-11-03,102.5\n$", "type=query", `query=avg_over_time(setpoint{path="/site/devices/plug"}[$__interval])`, "period=2025-11-03")
	available := []string{"type=availability", "paths=/site/devices/plug", "period=2025-11-03"}
	const sinceNoon = "^/site/devices/plug,site,75,100,10800,0,1,10800,missed,2025-11-03T12:00:00Z,\n$"
	hq.reportHas(sinceNoon, available...)

	for _, name := range []string{"b", "plug"} {
		path := model.MustPath("/devices/" + name)
		if _, err := site.execute(router.Request{Op: controller.OpRemove, Path: path}); err != nil {
			t.Fatal(err)
		}
		waittest.Until(t, "the removal has arrived", func() bool { _, there := hq.env().Tree.Lookup(model.MustPath("/site" + path.String())); return !there })
	}
	hq.reportHas(exact, meters...)
	hq.reportHas(sinceNoon, available...)
}

func TestHeavyAvailabilityOutlastsItsSamples(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	start := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -60)
	n.must(parsedCreation("/devices/fridge", "simulator", "poll_interval=1h"))
	importValues(t, n.history, "/devices/fridge:setpoint", "2h", hourlyValues(start, 50*24, func(h int) any { return 4 + h%24/18*8 })...)
	importValues(t, n.history, "/devices/fridge:state", "2h", hourlyValues(start, 50*24, func(h int) any { return []string{"ok", "failed"}[h%24/18] })...)
	n.must(parsedCreation("/history/short", "history-policy", "retention=120h"))
	n.expireSamples("/devices/fridge:setpoint", start.AddDate(0, 0, 2))
	day := "period=" + start.AddDate(0, 0, 1).Format(time.DateOnly)
	const want = ",75,100,21600,0,1,21600,missed,,\n$"
	n.reportHas(want, "type=availability", "variables=setpoint", "up=value < 8", day)
	n.reportHas(want, "type=availability", day)
	n.reportHas(",6\n$", "type=query", "query=avg_over_time(setpoint[$__interval])", day)
}

func TestHeavySumsConvertUnits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for name, formulas := range map[string]string{
		"in/a": "e [Wh] = 800", "in/b": "e [kWh] = 12", "gas": "e [m³] = 3",
		"sum":   `total [kWh] = sum(values("/models/in/*:e"))` + "\n" + `small = value("/models/in/a:e")` + "\nconverted [kWh] = small",
		"wrong": `total [kWh] = sum(values("/models/**:e"))`,
	} {
		n.must(parsedCreation("/models/"+name, "model", "formulas="+formulas, "interval=100ms"))
	}
	n.reportHas(",12.8,0.8,good\n$", "type=table", "paths=/models/sum", "variables=total,converted")
	n.reportHas("which cannot be converted", "type=table", "paths=/models/wrong", "variables=total,problem")
	n.reportHas("^all,3,3,12.8,good\n# Incomplete: Values whose units", "type=table", "variables=e", "group_by=all", "aggregate=sum")
	start := time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC)
	for name, perHour := range map[string]int{"in/a": 500, "in/b": 1, "gas": 2} {
		importValues(t, n.history, "/models/"+name+":e", "", hourlyValues(start, 24, func(h int) any { return h * perHour })...)
	}
	got := n.rest(n.token, http.MethodGet, "/report?type=consumption&variables=e&period=2025-11-03&timezone=UTC", "")
	if want := `{"label":"Total","value":"36 kWh"},{"label":"Total","value":"48 m³"}`; !strings.Contains(string(got.raw), want) {
		t.Errorf("got %s, want %s", got.raw, want)
	}
}

const meterDays, meterSlots = 30, 144 // a reading every ten minutes at most

// randomMeter is what a meter really counted, and the readings that arrive of it.
type randomMeter struct {
	counted  []float64 // by the start of each slot
	readings []pastValue
	change   []string // the settings of its meter change, if it has one
	faulty   bool
}

// newRandomMeter wraps at 65,536 and may be replaced. A faulty one also has wrong readings, lacks
// others, and is reset or replaced without a record.
func newRandomMeter(rng *rand.Rand, start time.Time, faulty bool) *randomMeter {
	m := &randomMeter{faulty: faulty}
	total, shown, replaced := 0.0, float64(30_000+rng.IntN(35_000)), 1+rng.IntN(2*meterDays*meterSlots)
	for slot, silentUntil := 0, 0; slot <= meterDays*meterSlots; slot++ {
		at, used := start.Add(time.Duration(slot)*10*time.Minute), float64(rng.IntN(40))/4
		total, shown = total+used, math.Mod(shown+used, 65_536)
		if slot == replaced {
			first := float64(rng.IntN(2) * rng.IntN(20_000))
			for faulty && math.Abs(math.Remainder(first-shown, 65_536)) < 5000 { // nobody could tell that from consumption
				first = float64(rng.IntN(65_536))
			}
			if !faulty {
				m.change = []string{"time=" + at.Format(time.RFC3339), fmt.Sprint("old_reading=", shown), fmt.Sprint("new_reading=", first)}
			}
			shown = first
		}
		m.counted = append(m.counted, total)
		switch chance := rng.IntN(1000); {
		case slot < silentUntil, slot%meterSlots != 0 && chance >= 500:
		case faulty && chance == 0:
			silentUntil = slot + rng.IntN(2*meterSlots)
		case faulty && chance < 4:
			m.readings = append(m.readings, pastValue{at, []float64{0, 4294967.295, shown + 5000}[chance-1]})
		default:
			m.readings = append(m.readings, pastValue{at, shown})
		}
	}
	return m
}

// TestHeavyConsumptionIsExactOrMarked sends readings late, twice and in any order, with restarts in
// between, and compares each day with what the meter counted, before and after the samples expire.
func TestHeavyConsumptionIsExactOrMarked(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, rng := startNode(t), seedtest.Rand(t)
	start := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -60)
	meters := map[string]*randomMeter{}
	var sendings, tooLate []func()
	for i := range 12 {
		path, m := fmt.Sprint("/devices/m", i), newRandomMeter(rng, start, i%2 == 1)
		n.must(parsedCreation(path, "simulator", "poll_interval=1h"))
		if meters[path+":setpoint"] = m; m.change != nil {
			n.must(parsedCreation(fmt.Sprint("/reports/m", i), "meter-change", append(m.change, "meter="+path+":setpoint")...))
		}
		shuffled := slices.Clone(m.readings)
		rng.Shuffle(len(shuffled), func(a, b int) { shuffled[a], shuffled[b] = shuffled[b], shuffled[a] })
		for k, part := range slices.Collect(slices.Chunk(shuffled, 600)) {
			send := func() { importValues(t, n.history, path+":setpoint", "", part...) }
			if m.faulty && rng.IntN(4) == 0 && k > 0 {
				tooLate = append(tooLate, send)
			} else {
				sendings = append(sendings, slices.Repeat([]func(){send}, 1+rng.IntN(2))...)
			}
		}
	}
	restart := func() {
		if err := n.stop(); err != nil {
			t.Fatal(err)
		}
		n = runNode(t, n.dir, n.password)
	}
	rng.Shuffle(len(sendings), func(a, b int) { sendings[a], sendings[b] = sendings[b], sendings[a] })
	for i, send := range sendings {
		send()
		if i == len(sendings)/2 {
			restart()
		}
	}
	checkConsumption(t, n, "with samples", start, meters)
	n.must(parsedCreation("/history/short", "history-policy", "retention=960h"))
	for address := range meters {
		n.expireSamples(address, start.AddDate(0, 0, 1))
	}
	checkConsumption(t, n, "with rollups", start, meters)
	for _, send := range tooLate {
		send()
	}
	restart()
	checkConsumption(t, n, "with readings that came after their rollups", start, meters)
}

func checkConsumption(t *testing.T, n *running, phase string, start time.Time, meters map[string]*randomMeter) {
	t.Helper()
	period := "period=" + start.Format(time.DateOnly) + ".." + start.AddDate(0, 0, meterDays-1).Format(time.DateOnly)
	_, text := n.report(n.token, "type=consumption", "variables=setpoint", "timezone=UTC", "rollover=65536", "readings=true", period)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) < len(meters)*meterDays {
		t.Fatalf("%s: %v: %.300s", phase, err, text)
	}
	statuses := map[string]int{}
	for i, row := range rows[:len(meters)*meterDays] {
		m, day, status := meters[row[0]], i%meterDays, row[5]
		want := m.counted[(day+1)*meterSlots] - m.counted[day*meterSlots]
		got, _ := strconv.ParseFloat(row[3], 64)
		onlyDropped := slices.Contains([]string{"dip", "spike", "dip, spike"}, strings.TrimPrefix(status, "estimated, "))
		betweenSamples := phase == "with samples" && row[7] != "" && row[9] != ""
		exact := status == "complete" || onlyDropped && betweenSamples
		statuses[status]++
		if exact && got != want || !m.faulty && status != "complete" {
			t.Errorf("%s: %v, want %v", phase, row, want)
		}
	}
	t.Log(phase, statuses)
}
