package server

import (
	"encoding/csv"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/reporting/reports/metertest"
)

const declaredDays = 6

// meterSite is a node with a push device for each of some simulated meters.
type meterSite struct {
	*running
	rng    *rand.Rand
	from   time.Time
	meters []*metertest.Meter
}

func meterDevice(i int) string { return fmt.Sprintf("/devices/m%02d", i) }

func meterProfile(numberType string) string {
	return "kind: push\noptions: {time: $.ts}\npoints:\n  e: {path: $.e, type: " + numberType + "}\n"
}

// beforeClockChange returns a midnight in Berlin three days before a change of its clocks, at least
// two months ago.
func beforeClockChange(t *testing.T) time.Time {
	t.Helper()
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	change, _ := time.Now().In(berlin).AddDate(0, -2, 0).ZoneBounds()
	return time.Date(change.Year(), change.Month(), change.Day()-3, 0, 0, 0, 0, berlin)
}

// add creates and declares a meter.
func (s *meterSite) add(meterType string, holes bool) {
	m, i := metertest.New(s.rng, meterType, s.from, s.from.AddDate(0, 0, declaredDays)), len(s.meters)
	if holes {
		m.LoseReadings(s.rng)
	}
	s.meters = append(s.meters, m)

	settings := []string{"paths=" + meterDevice(i), "variables=e", "meter_type=" + meterType, "interval=" + []string{"0s", "15m"}[s.rng.IntN(2)]}
	if meterType == "daily" {
		settings = append(settings, fmt.Sprintf("reset_time=%02d:00", m.ResetHour), "timezone=Europe/Berlin")
	}
	s.must(parsedCreation(fmt.Sprint("/reports/m", i), "meter-type", settings...))
	createFromText(s.t, s.Node, meterDevice(i), "push", "profile=meter", "stale_after=1h")
}

// push sends readings of a meter in several messages, in any order.
func (s *meterSite) push(i int, readings []metertest.Reading) {
	messages := slices.Collect(slices.Chunk(readings, 200))
	for _, k := range s.rng.Perm(len(messages)) {
		var lines []string
		for _, r := range messages[k] {
			lines = append(lines, fmt.Sprintf(`{"ts":%d,"e":%v}`, r.At.Unix(), r.Value))
		}
		s.pushed("/v1/push?path="+meterDevice(i), s.token, strings.Join(lines, "\n"), "204")
	}
}

// pushWithErrors sends some of the readings with a wrong value, and returns their corrections.
func (s *meterSite) pushWithErrors(i int, readings []metertest.Reading) (corrections []metertest.Reading) {
	sent := slices.Clone(readings)
	for k := range sent {
		if s.rng.IntN(20) == 0 {
			corrections = append(corrections, sent[k])
			sent[k].Value += 1000
		}
	}
	s.push(i, sent)
	return corrections
}

func (s *meterSite) changeToFloats() {
	s.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/profiles/meter"), Name: "source", Value: model.String(meterProfile("float64"))})
	for i := range s.meters {
		waittest.Until(s.t, "the meter has floats", func() bool {
			c, _ := s.env().Tree.Lookup(model.MustPath(meterDevice(i)))
			return slices.ContainsFunc(c.Schema.Variables, func(v model.Variable) bool { return v.Name == "e" && v.Type == model.TypeFloat64 })
		})
	}
}

// check compares each day of a zone with what the meters consumed. With exact, a meter without holes
// must not be marked.
func (s *meterSite) check(phase, zoneName string, exact bool) {
	s.t.Helper()
	zone, _ := time.LoadLocation(zoneName)
	day := func(n int) time.Time {
		return time.Date(s.from.Year(), s.from.Month(), s.from.Day()+n, 0, 0, 0, 0, zone)
	}
	period := "period=" + day(0).Format(time.DateOnly) + ".." + day(declaredDays-1).Format(time.DateOnly)

	_, text := s.report(s.token, "type=consumption", "variables=e", "timezone="+zoneName, period)
	rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(rows) < len(s.meters)*declaredDays {
		s.t.Fatalf("%s: %v: %.300s", phase, err, text)
	}

	statuses := map[string]int{}
	for i, row := range rows[:len(s.meters)*declaredDays] {
		m, n := s.meters[i/declaredDays], i%declaredDays
		amount, _ := strconv.ParseFloat(row[3], 64)
		status := row[5]
		if phase == "rollups" && m.Type == "session" && status == "estimated" {
			status = "complete" // rollups hide whether its sessions came to rest, but the amount must still be exact
		}
		if err := m.Check(day(n), day(n+1), amount, status, exact && !m.HasHoles); err != nil {
			s.t.Errorf("%s: %s: %v", phase, row[0], err)
		}
		statuses[row[5]]++
	}
	s.t.Log(phase, statuses)
}

// TestHeavyDeclaredMetersAreExactOrMarked has all types of meters in one report, with and without
// holes, with corrections, and across a change of the clocks and of the numeric type.
func TestHeavyDeclaredMetersAreExactOrMarked(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	s := &meterSite{running: startNode(t), rng: seedtest.Rand(t), from: beforeClockChange(t)}
	createFromText(t, s.Node, "/profiles/meter", "device-profile", "source="+meterProfile("int64"))
	s.must(parsedCreation("/history/long", "history-policy", "retention=9000h"))
	for _, meterType := range metertest.Types {
		for _, holes := range []bool{false, true, true} {
			s.add(meterType, holes)
		}
	}

	corrections := make([][]metertest.Reading, len(s.meters))
	for i, m := range s.meters {
		corrections[i] = s.pushWithErrors(i, m.Readings[:len(m.Readings)/2])
	}
	s.changeToFloats()
	for i, m := range s.meters {
		s.push(i, slices.Concat(corrections[i], s.pushWithErrors(i, m.Readings[len(m.Readings)/2:])))
	}
	s.check("samples", "Europe/Berlin", true)
	s.check("samples, in another zone", "Asia/Kolkata", true)

	s.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/history/long")})
	s.must(parsedCreation("/history/short", "history-policy", "retention=120h"))
	for i := range s.meters {
		s.expireSamples(meterDevice(i)+":e", s.from.AddDate(0, 0, 2))
	}
	s.check("rollups", "Europe/Berlin", true)
	s.check("rollups that midnight divides", "Asia/Kolkata", false)
}

func TestHeavyMeterTypesOfASite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	start := time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC)
	for name, unit := range map[string]string{"a": "kW", "b": "l/min"} {
		createFromText(t, site.Node, "/models/"+name, "model", "formulas=p ["+unit+"] = 2")
	}
	invitation := (&linkedNode{Node: hq.Node, t: t}).call("/links", "invite", textArgument("name", "site"), textArgument("role", "consumer"), textArgument("mount", "/site"))
	site.call("/links", "join", textArgument("token", invitation["token"].Text()), textArgument("paths", "/**"))
	hq.reportHas("^all,2,", "type=table", "variables=p", "group_by=all")
	for _, name := range []string{"a", "b"} {
		importValues(t, site.history, "/models/"+name+":p", "", hourlyValues(start, 30, func(int) any { return 2 })...)
	}

	has := func(want string, more ...string) {
		t.Helper()
		hq.reportHas(want, append(more, "type=consumption", "variables=p", "period=2025-11-03")...)
	}
	const integrated = ",48,kWh,complete\n/site/models/b:p,site,2025-11-03,2880,l,complete\n$"
	has(",0,kW,undeclared\n")
	has("set meter_type")
	has(integrated, "meter_type=power")

	createFromText(t, site.Node, "/devices/all", "meter-type", "paths=/models/*", "variables=p", "meter_type=power")
	has(integrated, "meter_type=net")
	exception := creation("/reports/b", "meter-type", "paths=/site/models/b", "variables=p", "meter_type=interval-end")
	hq.must(exception)
	has(",48,kWh,complete\n/site/models/b:p,site,2025-11-03,48,l/min,complete\n$")
	hq.must(creation("/reports/rival", "meter-type", "paths=/site/models/b", "variables=p", "meter_type=net"))
	has("l/min,undeclared\n")

	bob := hq.user("bob", rule("/reports/**", model.RightConfigure), rule("/site/models/a", model.RightConfigure), rule("/site/**", model.RightView))
	for _, c := range []struct {
		router.Request
		want string
	}{
		{router.Request{Op: controller.OpRemove, Path: exception.Path}, "the right to configure"},
		{creation("/reports/x", "meter-type", "paths=/site/models/*", "variables=p"), "the right to configure"},
		{creation("/reports/x", "meter-type", "paths=/site/models/a"), "at least one"},
		{creation("/reports/x", "meter-type", "paths=/site/models/a", "variables=p", "meter_type=daily"), "time zone"},
		{creation("/reports/x", "meter-type", "paths=/site/models/a", "variables=p"), "<nil>"},
	} {
		if _, err := hq.execute(bob, c.Request); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%v: got %v, want %s", c.Arguments, err, c.want)
		}
	}
}
