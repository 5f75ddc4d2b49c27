package message

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"banyan/model"
)

// Summary marks a digest that sums up an outage. Only channels that people read get one.
type Summary struct {
	Back []Return `json:"back,omitempty"` // the longest outage first
}

// Return is the recovery of one link or device from an outage, or the end of its flapping.
type Return struct {
	Alert string    `json:"alert"` // the ID of its latest occurrence
	Name  string    `json:"name"`
	Site  string    `json:"site,omitempty"`
	Link  bool      `json:"link,omitempty"`
	Since time.Time `json:"since"`
	Ended time.Time `json:"ended"`
	// Earlier counts the outages between Since and the latest, and Between is the time up between them.
	Earlier int           `json:"earlier,omitempty"`
	Between time.Duration `json:"between,omitempty"`
	Drops   int           `json:"drops,omitempty"`  // if it was flapping
	Down    bool          `json:"down,omitempty"`   // it has stopped flapping and stays down, or is down again
	Again   time.Time     `json:"again,omitzero"`   // since when it is down again
	Behind  int           `json:"behind,omitempty"` // how many devices are reached through a device
	Nested  bool          `json:"nested,omitempty"` // it is one of those, of another Return
	// Uncounted means that there may have been more drops, and that the last was before Ended.
	Uncounted bool `json:"uncounted,omitempty"`
}

// maxReturns is how many links or devices a summary's first lines name. Its lists have them all.
const maxReturns = 10

// Sections of a summary, in their order: a chat cuts the end off.
const (
	summaryNew = iota
	summaryKnown
	summaryMissed
	summaryEnded
	summaryRestarted
)

func summarySection(a *Alert) int {
	switch {
	case a.Restart:
		return summaryRestarted
	case a.Missed:
		return summaryMissed
	case IsEnd(a.Event):
		return summaryEnded
	case a.Event == EventRaised:
		return summaryNew
	}
	return summaryKnown
}

// CompareInSummary orders what needs attention first, and then like Compare.
func CompareInSummary(a, b *Alert) int {
	if a.Restart && b.Restart {
		return cmp.Or(cmp.Compare(a.Path, b.Path), Compare(a, b))
	}
	return cmp.Or(cmp.Compare(summarySection(a), summarySection(b)), cmp.Compare(summaryRank(b), summaryRank(a)), Compare(a, b))
}

// summaryRank orders alerts within a section, highest first. It puts a root cause before the alerts
// that are unknown because of it.
func summaryRank(a *Alert) int {
	switch {
	case a.Settled:
		return 2
	case a.Unknown:
		return 0
	}
	return 1
}

// line is a short entry of a list, for what needs no attention.
type line struct{ Text, Link string }

// summarySections gives what is still active in full, and the rest as one line each.
func summarySections(n *Notification) []section {
	intro := section{}
	for _, r := range n.Summary.Back[:min(len(n.Summary.Back), maxReturns)] {
		intro.Lines = append(intro.Lines, line{Text: OneLine(r.describe(n.Time.Location()))})
	}
	if more := len(n.Summary.Back) - maxReturns; more > 0 {
		intro.Lines = append(intro.Lines, line{Text: fmt.Sprintf("And %d more.", more)})
	}

	all := []section{
		summaryNew: {Heading: "New"}, summaryKnown: {Heading: "Still active"},
		summaryMissed: {Heading: "Came and went"}, summaryEnded: {Heading: "Ended"}, summaryRestarted: {Heading: "Restarted"},
	}
	for i, a := range reportableAlerts(n) {
		if at := summarySection(a); at <= summaryKnown {
			event := a.Event
			if event == EventKnown { // the heading says that
				event = EventReminder
			}
			all[at].Cards = append(all[at].Cards, cardOf(n, a, event, i < maxDetailed))
		} else {
			all[at].Lines = append(all[at].Lines, lineOf(a))
		}
	}
	all[summaryRestarted].foldLines()
	return append([]section{intro}, all...)
}

// foldLines puts a long list of names into one line.
func (s *section) foldLines() {
	if len(s.Lines) <= maxDetailed {
		return
	}

	var names []string
	site := ""
	for _, l := range s.Lines {
		at, name, hasSite := strings.Cut(l.Text, " / ")
		if !hasSite || at != site {
			name = l.Text
		}
		site = at
		names = append(names, name)
	}
	s.folded = len(s.Lines) - 1
	s.Lines = []line{{Text: strings.Join(names, ", ")}}
}

// reportableAlerts returns a summary's alerts, without the outages of devices that were only
// restarting.
func reportableAlerts(n *Notification) (news []*Alert) {
	restarted := map[string]bool{}
	for i := range n.Alerts {
		if a := &n.Alerts[i]; a.Restart {
			restarted[a.Path] = true
		}
	}
	for i := range n.Alerts {
		a := &n.Alerts[i]
		if booting := a.Missed && a.Variable == "state" && restarted[a.Path]; !booting {
			news = append(news, a)
		}
	}
	return variedFirst(news)
}

func lineOf(a *Alert) line {
	if a.Restart {
		return line{Text: OneLine(cmp.Or(place(a), a.Path))}
	}

	text := a.Event + " (" + a.Severity + "): " + subject(a)
	if a.Missed {
		text = a.Severity + ": " + subject(a)
	}
	switch {
	case a.Event == EventWithdrawn:
		text += "; " + stateOf(a, a.Event)
		if n := len(a.Changes); n > 0 {
			text += "; " + a.Changes[n-1].String()
		}
	case a.Occurrences > 1:
		text += fmt.Sprintf("; %d times or more, until %s", a.Occurrences, formatTime(a.Ended))
	default:
		text += joined("; ", "; lasted "+formatSpan(a.Start(), a.End())+" from "+formatTime(a.Start()), a.Reason)
	}

	if a.Missed { // it may be waiting to be acknowledged
		return line{OneLine(text), a.Link}
	}
	return line{Text: OneLine(text)}
}

func formatSpan(from, to time.Time) string {
	return formatDuration(to.Truncate(time.Second).Sub(from.Truncate(time.Second)))
}

func (r Return) subject() string {
	if r.Link {
		return "the link to " + Clip(r.Name, 60)
	}
	return joined(" / ", Clip(r.Site, 60), Clip(r.Name, 60))
}

// describe returns one sentence about the outage.
func (r Return) describe(zone *time.Location) string {
	since := formatTime(r.Since.In(zone))
	ended := formatTime(r.Ended.In(zone))
	name := r.subject()
	if r.Link {
		name = "T" + name[1:]
	}

	state := "up"
	if r.Down {
		state = "down"
	}

	switch {
	case !r.Again.IsZero():
		back := formatSpan(r.Ended, r.Again)
		return fmt.Sprintf("%s went down at %s, was back for %s, and is down again since %s.", name, since, back, formatTime(r.Again.In(zone)))
	case r.Earlier > 0:
		return fmt.Sprintf("%s was down %d times between %s and %s, for %s in all.", name, r.Earlier+1, since, ended, formatDuration(r.downtime()))
	case r.Drops == 0:
		return fmt.Sprintf("%s was down for %s, from %s to %s.", name, formatDuration(r.downtime()), since, ended)
	case r.Uncounted:
		return fmt.Sprintf("%s went down at least %d times since %s, and now stays %s.", name, r.Drops, since, state)
	}
	return fmt.Sprintf("%s went down %d times since %s, and has stayed %s since %s.", name, r.Drops, since, state, ended)
}

// summaryTitle begins with what has changed, because a phone shows little more: what is new, and what
// has recovered. It continues with what is still active, and with what came and went.
func summaryTitle(n *Notification) string {
	back := n.Summary.Back
	fresh := inSection(n, summaryNew)
	known := inSection(n, summaryKnown)
	missed := inSection(n, summaryMissed)
	open := slices.Concat(fresh, known)

	tag := "summary"
	switch {
	case len(fresh) > 0:
		tag = tagOf(fresh)
	case len(open) > 0:
		tag = tagOf(open)
	case len(back) > 0 && !slices.ContainsFunc(back, func(r Return) bool { return r.Down }):
		tag = "recovered"
	}

	if len(back) == 1 && back[0].Down { // recoveryTitle says that
		itself := func(a *Alert) bool { return a.Occurrences > 1 && cmp.Or(a.Label, path.Base(a.Path)) == back[0].Name }
		fresh = slices.DeleteFunc(fresh, itself)
		known = slices.DeleteFunc(known, itself)
	}
	if len(fresh)+len(known) > 0 {
		missed = slices.DeleteFunc(missed, func(a *Alert) bool { return a.Level() < model.SeverityCritical })
	}

	lead := recoveryTitle(back)
	if settled := slices.DeleteFunc(reportableAlerts(n), func(a *Alert) bool { return !a.Settled }); lead == "" && len(settled) > 0 {
		named, state := worstOf(settled), "active"
		if IsEnd(named.Event) {
			state = named.Event
		}
		lead = firstOf(settled, "stopped flapping, and "+state)
		known = slices.DeleteFunc(known, func(a *Alert) bool { return a == named })
	}
	if lead == "" && len(fresh)+len(missed) == 0 { // the title must have some news
		lead = cmp.Or(firstOf(inSection(n, summaryEnded), "ended"), firstOf(inSection(n, summaryRestarted), "restarted"))
	}

	total := outageTitle(fresh, known)
	if total != "" {
		known = slices.DeleteFunc(known, (*Alert).isDeviceDown)
	}
	return tagged(tag, joined("; ", total, firstOf(fresh, "new"), lead, firstOf(known, "still active"), firstOf(missed, "came and went")))
}

// outageTitle counts the devices of one site that are down, if some are new and some were reported before.
func outageTitle(fresh, known []*Alert) string {
	if !slices.ContainsFunc(fresh, (*Alert).isDeviceDown) || !slices.ContainsFunc(known, (*Alert).isDeviceDown) {
		return ""
	}

	down := slices.DeleteFunc(slices.Concat(fresh, known), func(a *Alert) bool { return !a.isDeviceDown() })
	if slices.ContainsFunc(down, func(a *Alert) bool { return a.Site != down[0].Site }) {
		return ""
	}
	return fmt.Sprintf("%d devices at %s are down", len(down), Clip(down[0].Site, 60))
}

func (a *Alert) isDeviceDown() bool { return a.builtinName() == "device-down" }

func inSection(n *Notification, wanted int) []*Alert {
	return slices.DeleteFunc(reportableAlerts(n), func(a *Alert) bool { return summarySection(a) != wanted })
}

// firstOf returns "WHAT: " followed by the worst of the alerts and the number of others, or "".
func firstOf(alerts []*Alert, what string) string {
	switch len(alerts) {
	case 0:
		return ""
	case 1:
		return what + ": " + subject(alerts[0])
	}
	return fmt.Sprintf("%s: %s (+%d)", what, subject(worstOf(alerts)), len(alerts)-1)
}

// recoveryTitle returns the part of a title about the links and devices that have recovered.
func recoveryTitle(back []Return) string {
	if len(back) == 0 {
		return ""
	}
	if up := slices.DeleteFunc(slices.Clone(back), func(r Return) bool { return !r.Again.IsZero() }); len(up) > 0 {
		back = up // the others are listed as new
	}
	if outer := slices.DeleteFunc(slices.Clone(back), func(r Return) bool { return r.Nested }); len(outer) > 0 {
		back = outer
	}
	first, behind := back[0], ""
	if count := countBehind(back); count > 0 {
		behind = fmt.Sprintf(", and had cut off %d devices", count)
		if count == 1 {
			behind = ", and had cut off 1 device"
		}
	}
	settled := slices.ContainsFunc(back, func(r Return) bool { return r.Drops > 0 })
	many := fmt.Sprintf("%d devices at %s", len(back), Clip(first.Site, 60))
	if first.Link {
		many = fmt.Sprint(len(back), " links")
	}

	switch {
	case len(back) > 1 && !first.Again.IsZero():
		return many + " are down again"
	case !first.Again.IsZero():
		return first.subject() + " is down again"
	case len(back) > 1 && settled:
		return many + " have stopped flapping"
	case len(back) > 1:
		return many + " are back after up to " + formatDuration(slices.MaxFunc(back, downLonger).downtime()) + behind
	case first.Down:
		return first.subject() + " has stopped flapping, and is down"
	case settled:
		return first.subject() + " has stopped flapping, and is up"
	case first.Earlier > 0:
		return fmt.Sprintf("%s is back after %d outages", first.subject(), first.Earlier+1)
	}
	return first.subject() + " is back after " + formatDuration(first.downtime()) + behind
}

func countBehind(back []Return) (devices int) {
	for _, r := range back {
		devices += r.Behind
	}
	return devices
}

func (r Return) downtime() time.Duration {
	return r.Ended.Truncate(time.Second).Sub(r.Since.Truncate(time.Second)) - r.Between
}

func downLonger(a, b Return) int { return cmp.Compare(a.downtime(), b.downtime()) }

// flappingOf explains an alert that is flapping or has been, or is empty.
func flappingOf(a *Alert) string {
	switch {
	case a.Settled:
		return fmt.Sprintf("it has stopped, after %d occurrences or more", a.Occurrences)
	case !a.Flapping && !a.FlappingSince.IsZero():
		return "this is the second time since " + formatTime(a.FlappingSince) + "; if it goes on, a message follows when it has settled"
	case !a.Flapping:
		return ""
	case a.Occurrences == 0:
		return "it stays active until its input is steady"
	}

	text := fmt.Sprintf("%d times or more since %s", a.Occurrences, formatTime(a.FlappingSince))
	if !a.Active {
		text += ", and not active at the moment"
	}
	return text + "; a message follows when it has settled"
}
