package statuspages

import (
	"strings"
	"testing"
	"time"

	"banyan/server/internal/reporting/reports/tally"
)

var noon = time.Date(2026, time.November, 10, 12, 0, 0, 0, time.UTC)

func ago(d time.Duration, state tally.State) tally.Transition {
	return tally.Transition{At: noon.Add(-d), State: state}
}

func TestOnlyWhatIsKnownToBeUpIsGreen(t *testing.T) {
	up, down, unknown := tally.Up, tally.Down, tally.Unknown
	for _, c := range []struct {
		states        []tally.State
		inMaintenance bool
		want          status
	}{
		{[]tally.State{up, up}, false, statusUp},
		{[]tally.State{up, unknown}, false, statusUnknown},
		{[]tally.State{up, tally.Disabled}, false, statusUnknown},
		{nil, false, statusUnknown},
		{[]tally.State{up, down}, false, statusPartial},
		{[]tally.State{unknown, down}, false, statusPartial},
		{[]tally.State{down, down}, false, statusDown},
		{[]tally.State{down}, true, statusMaintenance},
		{[]tally.State{unknown}, true, statusUnknown},
	} {
		got := statusOf(c.states, c.inMaintenance)
		if got != c.want {
			t.Errorf("%v, maintenance %t: %v, want %v", c.states, c.inMaintenance, got, c.want)
		}
		summary := summaryOf([]serviceView{{Status: statusUp}, {Status: got}}, false)
		if (summary.Class == "up") != (got == statusUp) {
			t.Errorf("beside a service that is %s, the page says %v", got.Words, summary)
		}
	}
}

func TestUnknownTimeIsNeverUptime(t *testing.T) {
	const h, long = time.Hour, 100 * 24 * time.Hour
	always := tally.Timeline{ago(long, tally.Up)}
	young := func(changes ...tally.Transition) tally.Timeline {
		return append(tally.Timeline{ago(long, tally.Absent), ago(10*h, tally.Up)}, changes...)
	}
	for name, c := range map[string]struct {
		line          tally.Timeline
		uptime, today string
	}{
		"always up":       {always, "100% uptime", "up"},
		"a second down":   {append(always, ago(h, tally.Down), ago(h-time.Second, tally.Up)), "99.99% uptime", "partial"},
		"young":           {young(), "100% uptime since 10 Nov", "up"},
		"an hour down":    {young(ago(2*h, tally.Down), ago(h, tally.Up)), "90% uptime since 10 Nov", "down"},
		"a dead link":     {young(ago(5*h, tally.Unknown)), "50% uptime since 10 Nov, 50% unknown", "up u5"},
		"disabled":        {young(ago(5*h, tally.Disabled)), "50% uptime since 10 Nov, 50% unknown", "up u5"},
		"nothing known":   {nil, "Uptime unknown", "unknown"},
		"one is unknown":  {always.And(nil), "Uptime unknown", "unknown"},
		"one is younger":  {always.And(young()), "100% uptime", "up"},
		"outages overlap": {young(ago(4*h, tally.Down), ago(2*h, tally.Up)).And(young(ago(3*h, tally.Down), ago(h, tally.Up))), "70% uptime since 10 Nov", "down"},
	} {
		uptime, bars := uptimeView(tallyDays(c.line, daysUntil(noon)))
		if today := bars[daysShown-1].Class; uptime != c.uptime || today != c.today {
			t.Errorf("%s: %q and %q, want %q and %q", name, uptime, today, c.uptime, c.today)
		}
	}
}

func TestDaysFollowTheCalendar(t *testing.T) {
	for _, name := range []string{"Europe/Berlin", "America/Santiago"} { // the second skips a midnight
		zone, err := time.LoadLocation(name)
		if err != nil {
			t.Fatal(err)
		}
		for i, d := range tallyDays(nil, daysUntil(noon.In(zone))) {
			if want := noon.AddDate(0, 0, i+1-daysShown).Format(time.DateOnly); d.date.Format(time.DateOnly) != want {
				t.Errorf("%s: day %d is %s, want %s", name, i, d.date, want)
			}
		}
	}
}

func TestNoticesAreShownInTheirTime(t *testing.T) {
	at := func(hours time.Duration) time.Time { return noon.Add(hours * time.Hour) }
	v := viewOf(&facts{
		now:      noon,
		services: []serviceFacts{{name: "Shop", states: []tally.State{tally.Down}}, {name: "Mail", states: []tally.State{tally.Up}}},
		notices: []notice{
			{kind: typeMaintenance, title: "now", from: at(-1), until: at(1), services: []string{"Shop", "Withdrawn"}},
			{kind: typeMaintenance, title: "later", from: at(30), until: at(31)},
			{kind: typeMaintenance, title: "soon", from: at(2), until: at(3)},
			{kind: typeNotice, title: "not yet", from: at(2)},
			{kind: typeIncident, title: "over", from: at(-9), until: at(-8)},
			{kind: typeIncident, title: "long over", from: at(-3001), until: at(-3000)},
		},
	})

	var got []string
	for _, section := range [][]noticeView{v.Current, v.Planned, v.Earlier} {
		for _, n := range section {
			got = append(got, n.Title+n.Services)
		}
		got = append(got, "|")
	}
	if text := strings.Join(got, " "); text != "nowShop | soon later | over |" {
		t.Errorf("the notices are %q", text)
	}
	if v.Services[0].Status != statusMaintenance || v.Services[1].Status != statusUp || v.Summary.Class != "maintenance" {
		t.Errorf("the states are %v, %v and %v", v.Services[0].Status, v.Services[1].Status, v.Summary)
	}
}
