package statuspages

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/server/internal/reporting/reports/tally"
)

// facts holds the data of a page, without anything that identifies a device.
type facts struct {
	title    string
	hasLogo  bool
	now      time.Time // in the page's zone
	services []serviceFacts
	notices  []notice
}

type serviceFacts struct {
	name   string
	states []tally.State // of its devices
	days   []day         // nil while they are not known
}

// status is a state as a class of the style sheet, and in words.
type status struct{ Class, Words string }

var (
	statusUp          = status{"up", "Operational"}
	statusPartial     = status{"partial", "Partial outage"}
	statusDown        = status{"down", "Down"}
	statusMaintenance = status{"maintenance", "Maintenance"}
	statusUnknown     = status{"unknown", "Unknown"}
)

// view is all that the template gets.
type view struct {
	Title, Updated            string
	HasLogo                   bool
	Summary                   status
	Services                  []serviceView
	Current, Planned, Earlier []noticeView
}

type serviceView struct {
	Name, Uptime string
	Status       status
	Days         []status
}

type noticeView struct{ Class, Label, Title, Text, When, Services string }

const timeLayout = "2 Jan 2006, 15:04 MST"

func viewOf(f *facts) *view {
	v := &view{Title: f.title, HasLogo: f.hasLogo, Updated: f.now.Format(timeLayout)}
	for _, svc := range f.services {
		shown := serviceView{Name: svc.name, Status: statusOf(svc.states, f.hasActive(typeMaintenance, svc.name))}
		shown.Uptime, shown.Days = uptimeView(svc.days)
		v.Services = append(v.Services, shown)
	}
	v.Summary = summaryOf(v.Services, f.hasActive(typeIncident, ""))

	slices.SortStableFunc(f.notices, func(a, b notice) int { return b.from.Compare(a.from) })
	for i := range f.notices {
		switch n := &f.notices[i]; {
		case n.isActive(f.now):
			v.Current = append(v.Current, f.noticeView(n))
		case n.hasEnded(f.now) && n.until.After(f.now.AddDate(0, 0, -daysShown)):
			v.Earlier = append(v.Earlier, f.noticeView(n))
		case n.from.After(f.now) && n.kind == typeMaintenance:
			v.Planned = append(v.Planned, f.noticeView(n))
		}
	}
	slices.Reverse(v.Planned)
	return v
}

// hasActive reports whether a notice of a type concerns a service now, or any if the name is empty.
func (f *facts) hasActive(kind, service string) bool {
	return slices.ContainsFunc(f.notices, func(n notice) bool {
		applies := service == "" || n.concerns(service)
		return n.kind == kind && n.isActive(f.now) && applies
	})
}

// statusOf returns the state of a service. It is operational only if all its devices are known to be up.
func statusOf(states []tally.State, inMaintenance bool) status {
	all := func(wanted tally.State) bool {
		return len(states) > 0 && !slices.ContainsFunc(states, func(s tally.State) bool { return s != wanted })
	}
	switch {
	case !all(tally.Up) && !slices.Contains(states, tally.Down):
		return statusUnknown
	case inMaintenance:
		return statusMaintenance
	case all(tally.Up):
		return statusUp
	case all(tally.Down):
		return statusDown
	}
	return statusPartial
}

func summaryOf(services []serviceView, hasIncident bool) status {
	count := map[status]int{}
	for _, svc := range services {
		count[svc.Status]++
	}
	switch {
	case count[statusUnknown] == len(services):
		return status{statusUnknown.Class, "The current state is unknown"}
	case count[statusDown] == len(services):
		return status{statusDown.Class, "All services are down"}
	case count[statusDown] > 0:
		return status{statusDown.Class, "Some services are down"}
	case count[statusPartial] > 0:
		return status{statusPartial.Class, "Some services are partly down"}
	case hasIncident:
		return status{statusPartial.Class, "There is an ongoing incident"}
	case count[statusUnknown] > 0:
		return status{statusUnknown.Class, "The state of some services is unknown"}
	case count[statusMaintenance] > 0:
		return status{statusMaintenance.Class, "Maintenance is in progress"}
	}
	return status{statusUp.Class, "All services are operational"}
}

// uptimeView returns a service's uptime in words, and a bar for each day.
func uptimeView(days []day) (uptime string, bars []status) {
	if days == nil {
		return "Uptime unknown", slices.Repeat([]status{{"none", "Unknown"}}, daysShown)
	}
	var sum day
	for _, d := range days {
		bars = append(bars, d.bar())
		sum.up += d.up
		sum.down += d.down
		sum.unknown += d.unknown
	}
	if sum.up+sum.down == 0 {
		return "Uptime unknown", bars
	}

	// Uptime is rounded down and the unknown up, so that neither looks better than it was.
	uptime = percent(math.Floor(sum.share(sum.up)*1e4)) + " uptime"
	if first := slices.IndexFunc(days, day.hasData); first > 0 {
		uptime += " since " + days[first].date.Format("2 Jan")
	}
	if sum.unknown > 0 {
		uptime += ", " + percent(math.Ceil(sum.share(sum.unknown)*1e4)) + " unknown"
	}
	return uptime, bars
}

func percent(hundredths float64) string {
	return strconv.FormatFloat(hundredths/100, 'f', -1, 64) + "%"
}

func (d day) hasData() bool { return d.up+d.down+d.unknown > 0 }

func (d day) share(part time.Duration) float64 { return float64(part) / float64(d.up+d.down+d.unknown) }

// longOutage is the share of a day from which its downtime is drawn red instead of amber.
const longOutage = 0.01

// bar returns the bar of a day. The classes u1 to u9 make so many tenths of it grey, for unknown time.
func (d day) bar() status {
	date := d.date.Format("2 Jan 2006") + ": "
	switch {
	case !d.hasData():
		return status{"none", date + "no data"}
	case d.up+d.down == 0:
		return status{statusUnknown.Class, date + "unknown"}
	}

	class, words := statusUp.Class, "up"
	if d.down > 0 {
		class = statusPartial.Class
		words = "down for " + lengthOf(d.down)
	}
	if d.share(d.down) >= longOutage {
		class = statusDown.Class
	}
	if d.unknown > 0 {
		class += fmt.Sprintf(" u%.0f", min(math.Ceil(d.share(d.unknown)*10), 9))
		words += ", unknown for " + lengthOf(d.unknown)
	}
	return status{class, date + words}
}

func lengthOf(d time.Duration) string {
	minutes := int(d.Round(time.Minute).Minutes())
	switch {
	case d < time.Minute:
		return "under a minute"
	case minutes < 60:
		return fmt.Sprintf("%d min", minutes)
	}
	return fmt.Sprintf("%d h %d min", minutes/60, minutes%60)
}

var noticeLabels = map[string]status{
	typeNotice: {"notice", "Notice"}, typeIncident: {statusPartial.Class, "Incident"}, typeMaintenance: statusMaintenance,
}

func (f *facts) noticeView(n *notice) noticeView {
	from := n.from.In(f.now.Location())
	until := n.until.In(f.now.Location())
	when := from.Format(timeLayout)
	switch {
	case n.until.IsZero():
	case from.Format(time.DateOnly+"MST") == until.Format(time.DateOnly+"MST"):
		when = from.Format("2 Jan 2006, 15:04") + " – " + until.Format("15:04 MST")
	default:
		when += " – " + until.Format(timeLayout)
	}

	var names []string // only those that are still on the page
	for _, svc := range f.services {
		if slices.Contains(n.services, svc.name) {
			names = append(names, svc.name)
		}
	}
	label := noticeLabels[n.kind]
	return noticeView{Class: label.Class, Label: label.Words, Title: n.title, Text: n.text, When: when, Services: strings.Join(names, ", ")}
}
