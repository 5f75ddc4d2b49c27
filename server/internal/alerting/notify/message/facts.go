package message

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/template"
)

// maxDetailed is the number of alerts up to which each has all its facts. Beyond it they have the
// essential ones, so that more of them fit into a chat message.
const maxDetailed = 10

// section is a part of a message. Only a digest has more than one.
type section struct {
	Heading string
	Cards   []card
	Lines   []line
	folded  int // entries that share a line with another
}

// Len is the number of its entries.
func (s section) Len() int { return len(s.Cards) + len(s.Lines) + s.folded }

// alerts returns those of its cards.
func (s section) alerts() (all []*Alert) {
	for _, c := range s.Cards {
		all = append(all, c.alert)
	}
	return all
}

// card is what the text and the HTML say about one alert. Every field is a single line of plain
// text.
type card struct {
	State, Message, Link string
	Facts                []fact
	Open                 bool // somebody should acknowledge it
	alert                *Alert
	event                string
}

type fact struct{ Name, Value string }

// Sections of a digest.
const (
	sectionActive = iota
	sectionEnded
	sectionMissed
)

// sections lays a notification out. A digest has each alert once, in its latest state, however often
// it occurred.
func sections(n *Notification) []section {
	if n.Summary != nil {
		return summarySections(n)
	}
	if n.Event != EventDigest {
		var all section
		for i := range n.Alerts {
			all.Cards = append(all.Cards, cardOf(n, &n.Alerts[i], n.Event, len(n.Alerts) <= maxDetailed))
		}
		return []section{all}
	}

	all := []section{sectionActive: {Heading: "Active now"}, sectionEnded: {Heading: "Ended"}, sectionMissed: {Heading: "Came and went"}}
	latest := map[string]int{}
	occurrences := map[string]map[string]bool{}
	reported := map[string]bool{}
	for i := range n.Alerts {
		a := &n.Alerts[i]
		series := a.Series()
		if occurrences[series] == nil {
			occurrences[series] = map[string]bool{}
			reported[series] = !a.Missed && (a.Event != EventRaised || a.Was != "")
		}
		latest[series], occurrences[series][a.ID] = i, true
	}

	for _, i := range slices.Sorted(maps.Values(latest)) {
		a, at := &n.Alerts[i], sectionActive
		if IsEnd(a.Event) && reported[a.Series()] {
			at = sectionEnded
		} else if IsEnd(a.Event) || a.Restart {
			at = sectionMissed
		}
		c := cardOf(n, a, a.Event, at == sectionActive && len(all[at].Cards) < maxDetailed)
		if times := len(occurrences[a.Series()]); times > 1 {
			c.Facts = append(c.Facts, fact{"Occurrences", fmt.Sprint(times)})
		}
		all[at].Cards = append(all[at].Cards, c)
	}
	return all
}

// cardOf builds the card for an event of an alert.
func cardOf(n *Notification, a *Alert, event string, detailed bool) card {
	what, cause := headline(a)
	if IsEnd(event) {
		cause = withoutHint(cause)
	}

	c := card{State: a.Severity, Message: OneLine(what), Link: a.Link, alert: a, event: event}
	c.Open = !IsEnd(event) && event != EventTest && a.AcknowledgedBy == ""
	if IsEnd(event) || event == EventUnknown || event == EventAcknowledged {
		c.State = event + " (" + a.Severity + ")"
	}
	add := func(name, value string) {
		if value = OneLine(value); value != "" {
			c.Facts = append(c.Facts, fact{name, value})
		}
	}

	add("Assigned", a.Assignment)
	add("State", stateOf(a, event))
	if !IsEnd(event) {
		add("Flapping", flappingOf(a))
	}
	if a.AcknowledgedBy != "" {
		add("Acknowledged", joined(": ", "by "+a.AcknowledgedBy, a.Comment))
	}
	add("Cause", cause)
	where := a.Path
	if n.home.IsRoot() { // which node runs a tenant is the provider's concern
		where += " on " + a.Node
	}
	add("Where", joined(", ", place(a), where))
	if !strings.Contains(cause, a.Address) {
		add("Address", a.Address)
	}
	if valueAdds(a, event) {
		add("Value", valueOf(a, event, n.Attempted))
	}
	if detailed {
		add("Limit", limitOf(a))
	}

	if event == EventResolved {
		ended := a.End()
		if ended.IsZero() {
			ended = n.Time
		}
		add("Lasted", fmt.Sprintf("%s, from %s to %s", formatSpan(a.Start(), ended), formatTime(a.Start()), formatTime(ended)))
	} else {
		add("Since", formatTime(a.Start()))
	}
	for _, change := range a.Changes {
		add("Change", change.String()+" at "+formatTime(change.Time))
	}
	if a.Affected > 0 {
		add("Affected", fmt.Sprint(a.Affected, " devices"))
	}
	add("Labels", labelsOf(a))
	if detailed {
		add("Tags", Clip(model.Tags(a.Tags).String(), MaxValueBytes))
	}
	if detailed && !IsEnd(event) {
		add("Description", a.Description)
		add("Runbook", cmp.Or(a.Runbook, a.Labels["runbook_url"]))
	}
	if a.IsNotice() {
		add("Alert", a.NoticeOf)
	} else if detailed || a.Link == "" {
		add("Alert", a.ID)
	}
	return c
}

// String says who did what.
func (c Change) String() string {
	names := strings.Replace(strings.Join(c.Names, ", "), "key_sha256", "the job URL", 1)
	return c.By + " " + c.Action + " " + joined(" of ", names, c.Path)
}

// simpleLimit matches a comparison with one number, and its unit if it has one.
var simpleLimit = regexp.MustCompile(`^(\S+ [<>]=? )(-?[\d.]+)(?: ([^\s&|]+))?$`)

// limitOf returns the condition that raises an alert, with the unit of its threshold.
func limitOf(a *Alert) string {
	parts := simpleLimit.FindStringSubmatch(a.Limit)
	if parts == nil {
		return a.Limit
	}
	if a.Variable != "" && strings.HasPrefix(a.Limit, "value ") {
		parts[3] = a.Unit
	}
	return parts[1] + template.Quantity(parts[2], parts[3])
}

// withoutAddress shortens PATH:VARIABLE in an alert's message, as the default message has it, to the
// variable. The label then says where that is. The path is as the alert's owner has it.
func withoutAddress(a *Alert) string {
	before, after, found := strings.Cut(a.Message, ":"+a.Variable+" ")
	lead, path, isPath := strings.Cut(before, "/")
	isOwn := found && isPath && strings.HasSuffix(a.Path, "/"+path)
	if !isOwn || a.Label == "" {
		return a.Message
	}
	return lead + a.Variable + " " + after
}

// stateOf returns an explanation of the alert's state, if the event's name is not enough.
func stateOf(a *Alert, event string) string {
	switch {
	case event == EventResolved && regraded(a):
		return joined("; ", a.Reason, "it was sent as "+strings.Join(a.Announced, ", then as "))
	case event == EventResolved:
		return a.Reason
	case event == EventWithdrawn && a.Reason == "it is no longer watched":
		return "no longer watched, and not known to have cleared"
	case event == EventWithdrawn:
		return joined(": ", "no longer watched, and not known to have cleared", a.Reason)
	case a.NoticeOf != "" && !a.Active:
		return "it has cleared, and waits to be acknowledged"
	case a.Unknown || event == EventUnknown:
		return joined(": ", "unknown, and active when last seen", a.Reason)
	case event == EventKnown:
		return "data is arriving again, and the alert is still active"
	case event == EventRaised && a.Was == a.Severity:
		return "worse than before"
	case event == EventRaised && a.Was != "":
		return "worse: it was " + a.Was
	case a.Active && a.Current == "ok" && strings.HasSuffix(a.Definition, "/device-down"):
		return "it answers now, but has kept failing, so it does not count as recovered yet"
	}
	return ""
}

// regraded reports whether an alert was sent with another severity than it has.
func regraded(a *Alert) bool {
	return slices.ContainsFunc(a.Announced, func(severity string) bool { return severity != a.Severity })
}

// valueAdds reports whether an alert's value tells a reader anything that its message does not.
func valueAdds(a *Alert, event string) bool {
	ofCheck := a.Labels["check"] != ""
	quoted := mentions(a.Message, a.Value)
	unchanged := a.Current == "" || a.Current == a.Value

	switch {
	case strings.HasSuffix(a.Definition, "link-down"): // "connecting" would read as if it were coming back
		return a.Active && slices.Contains([]string{"refused", "stalled"}, cmp.Or(a.Current, a.Value))
	case ofCheck && (a.Value == "true" || a.Value == "false"): // the message says what that means
		return false
	case ofCheck && isNumber(a.Value) && a.Unit == "": // a code, unless the message counts with it
		return quoted
	case event == EventRaised && !isNumber(a.Value): // a state or a text
		return !quoted || !unchanged
	}
	return true
}

// valueOf describes an alert's current value and the one that raised it. It labels a value as "now"
// only if it has not waited in the queue.
func valueOf(a *Alert, event string, attempted time.Time) string {
	var now, then string
	if a.Current != "" && !a.Unknown && event != EventWithdrawn {
		when := "now"
		if !a.CurrentAt.IsZero() && attempted.Sub(a.CurrentAt) >= time.Minute {
			when = "at " + formatTime(a.CurrentAt)
		}
		now = template.Quantity(a.Current, a.Unit) + " " + when
	}
	if a.Value != "" && (now == "" || a.Value != a.Current) {
		when := "when raised"
		if regraded(a) && a.Limit != "" && a.Affected == 0 { // each level has its own message and value
			when = "when it became " + a.Severity
		}
		then = template.Quantity(a.Value, a.Unit) + " " + when
	}
	both := joined(", ", now, then)
	if a.Derived && both != "" { // or it would read as the figure that the limit is for
		return a.Variable + " " + both
	}
	return both
}

// unshownLabels are for programs, or have a place of their own in a message.
var unshownLabels = []string{"node_id", "severity", "runbook_url", "generator_url"}

func labelsOf(a *Alert) string {
	var all []string
	for _, name := range slices.Sorted(maps.Keys(a.Labels)) {
		ofCall := name == "call" && strings.HasSuffix(a.Definition, "/incident-waiting")
		if !ofCall && !slices.Contains(unshownLabels, name) {
			all = append(all, name+"="+a.Labels[name])
		}
	}
	return Clip(strings.Join(all, ", "), MaxValueBytes)
}

// place names the site and the device by their labels.
func place(a *Alert) string { return joined(" / ", Clip(a.Site, 60), Clip(a.Label, 60)) }

func joined(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), separator)
}

func formatTime(t time.Time) string { return t.Format("2006-01-02 15:04:05 MST") }

// formatDuration gives the two largest units. Clocks differ, so d may be negative.
func formatDuration(d time.Duration) string {
	s := int64(max(d, 0).Round(time.Second) / time.Second)
	switch {
	case s < 60:
		return fmt.Sprintf("%d s", s)
	case s < 3600:
		return strings.TrimSuffix(fmt.Sprintf("%d min %d s", s/60, s%60), " 0 s")
	case s < 86400:
		return strings.TrimSuffix(fmt.Sprintf("%d h %d min", s/3600, s%3600/60), " 0 min")
	}
	return strings.TrimSuffix(fmt.Sprintf("%d d %d h", s/86400, s%86400/3600), " 0 h")
}

// defaultTitle returns the title for a notification without a template. Unless the message changes,
// the titles of one alert's events differ only in their tag, which mail programs ignore when they
// group by subject.
func defaultTitle(n *Notification) string {
	if n.Summary != nil {
		return summaryTitle(n)
	}
	if n.Event == EventDigest {
		return digestTitle(n)
	}

	a := worstOf(sections(n)[0].alerts())
	tag, count := n.Event, ""
	if n.More() > 0 {
		count = fmt.Sprint(len(n.Alerts), " alerts")
	}
	switch {
	case a.Assignment != "":
		tag = n.Severity + ", assigned to you"
	case a.Flapping && (n.Event == EventRaised || n.Event == EventReminder):
		tag = n.Severity + ", flapping"
	case n.Event == EventRaised:
		tag = n.Severity
	case n.Event == EventKnown:
		tag = "still active"
	}
	return tagged(tag, joined(": ", count, subject(a)))
}

// digestTitle begins with the worst that is still open. If nothing is, it begins with the counts.
func digestTitle(n *Notification) string {
	all := sections(n)
	var counts []string
	for i, s := range all {
		if len(s.Cards) > 0 {
			counts = append(counts, fmt.Sprint(len(s.Cards), []string{" active", " ended", " came and went"}[i]))
		}
	}

	if open := all[sectionActive].alerts(); len(open) > 0 {
		return tagged(tagOf(open), subject(worstOf(open))+"; "+strings.Join(counts, ", "))
	}
	return tagged(EventDigest, strings.Join(counts, ", ")+": "+subject(&n.Alerts[0]))
}

func tagged(tag, title string) string { return "[" + strings.ToUpper(tag) + "] " + title }

func defaultText(n *Notification) string {
	var out strings.Builder
	if n.More() > 0 && n.Link != "" { // first, because chats cut the end off
		fmt.Fprintf(&out, "All alerts: %s\n\n", n.Link)
	}
	for _, s := range sections(n) {
		if s.Heading != "" && s.Len() > 0 {
			fmt.Fprintf(&out, "%s (%d)\n\n", s.Heading, s.Len())
		}
		for _, l := range s.Lines {
			fmt.Fprintln(&out, joined("\n  ", l.Text, l.Link))
		}
		if len(s.Lines) > 0 {
			out.WriteByte('\n')
		}
		for _, c := range s.Cards {
			fmt.Fprintf(&out, "%s: %s\n", c.State, c.Message)
			if c.Link != "" {
				fmt.Fprintf(&out, "  %s\n", c.Link)
			}
			for _, f := range c.Facts {
				fmt.Fprintf(&out, "  %s: %s\n", f.Name, f.Value)
			}
			out.WriteByte('\n')
		}
	}
	return out.String()
}

// Brief is a worded notification for a medium that charges by length: the title, the value and the
// link. A text from a template is kept as it is.
func Brief(n *Notification) string {
	if n.custom {
		return joined("\n", n.Title, n.Text)
	}
	lines := []string{n.Title}
	if local := n.local(); n.More() == 0 && n.Summary == nil {
		for _, f := range cardOf(local, &local.Alerts[0], cmp.Or(n.Alerts[0].Event, n.Event), true).Facts {
			if slices.Contains([]string{"Assigned", "State", "Flapping", "Acknowledged", "Cause", "Value", "Limit", "Lasted"}, f.Name) {
				lines = append(lines, Clip(f.Name+": "+f.Value, 160))
			}
		}
	}
	return joined("\n", append(lines, n.Link)...)
}
