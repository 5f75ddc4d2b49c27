package message

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"banyan/internal/text/clip"
	"banyan/model"
)

// Events that a notification reports.
const (
	EventRaised       = "raised"
	EventEscalated    = "escalated"
	EventReminder     = "reminder"
	EventAcknowledged = "acknowledged"
	EventResolved     = "resolved"
	EventWithdrawn    = "withdrawn" // ended or no longer visible on this node, and not known to have cleared
	EventUnknown      = "unknown"   // still open, but its input has been stale or bad for a while
	EventKnown        = "known"     // follows unknown: the input is good again, and the alert is still active
	EventDigest       = "digest"    // a backlog in one message; each alert has its own event
	EventTest         = "test"
)

// Events are in the order in which one group sends them.
var Events = []string{EventRaised, EventEscalated, EventReminder, EventUnknown, EventKnown, EventAcknowledged, EventResolved, EventWithdrawn}

// Longer texts of an alert are clipped.
const (
	MaxMessageBytes = 2000
	MaxValueBytes   = 500
)

// Alert is an alert as receivers and templates see it.
type Alert struct {
	ID             string            `json:"id"`
	Path           string            `json:"path"`
	Variable       string            `json:"variable,omitempty"`
	Definition     string            `json:"definition"`
	Node           string            `json:"node"`
	Severity       string            `json:"severity"`
	Message        string            `json:"message"`
	Value          string            `json:"value,omitempty"`
	Labels         map[string]string `json:"labels,omitempty"`
	Tags           map[string]string `json:"tags,omitempty"` // of the context that it is about
	Affected       int               `json:"affected,omitempty"`
	Since          time.Time         `json:"since"`
	Active         bool              `json:"active"`
	Unknown        bool              `json:"unknown,omitempty"`
	AcknowledgedBy string            `json:"acknowledged_by"`

	// These are set in a notification that was merged from several.
	Event  string `json:"event,omitempty"`
	Missed bool   `json:"missed,omitempty"` // it began and ended before the receiver could be notified

	// These are set for an alert in the summary of an outage, or one that is flapping.
	Restart       bool      `json:"restart,omitempty"`     // it only says that a device has restarted; its end is not sent
	Occurrences   int       `json:"occurrences,omitempty"` // how many occurrences this entry covers
	Flapping      bool      `json:"flapping,omitempty"`
	FlappingSince time.Time `json:"flapping_since,omitzero"`
	Settled       bool      `json:"settled,omitempty"` // it has stopped flapping

	// Key is the same for all occurrences of an alert. Messages with one key must stay in order.
	Key    string `json:"key,omitempty"`
	Site   string `json:"site,omitempty"`   // the label of the site, or the owner's name, after that of its tenant
	Tenant string `json:"tenant,omitempty"` // the name of the tenant whose alert it is
	Label  string `json:"label,omitempty"`  // of the device or other context that it is about

	Current     string    `json:"current,omitempty"`   // the latest good value, when the notification was made
	CurrentAt   time.Time `json:"current_at,omitzero"` // when that was; the queue sets it
	Unit        string    `json:"unit,omitempty"`
	Limit       string    `json:"limit,omitempty"` // the condition that raises it, like value > 80
	Description string    `json:"description,omitempty"`
	Runbook     string    `json:"runbook,omitempty"`

	// Derived means that Limit applies to a figure that a check derives from the variable.
	Derived bool `json:"derived,omitempty"`

	// Began and Ceased are the fault's own times, if a delay has made them earlier than Since and Ended.
	Began  time.Time `json:"began,omitzero"`
	Ceased time.Time `json:"ceased,omitzero"`

	Address string   `json:"address,omitempty"` // of its device, without credentials or query
	Changes []Change `json:"changes,omitempty"` // just before the event, oldest first

	// These are set in the notice to a user that an alert has been assigned to them.
	NoticeOf   string `json:"notice_of,omitempty"`  // that alert's ID
	Assignment string `json:"assignment,omitempty"` // by whom, and their comment

	// Was is the severity that the receiver last heard of, if the alert is raised again because it
	// got worse.
	Was     string    `json:"was,omitempty"`
	Comment string    `json:"comment,omitempty"` // of the acknowledgement
	Reason  string    `json:"reason,omitempty"`  // why it is unknown, was withdrawn, or ended by a user or a timer
	Ended   time.Time `json:"ended,omitzero"`
	// Announced has the severities with which it was raised, oldest first. Each may have opened an
	// incident at the receiver.
	Announced []string `json:"announced,omitempty"`
	// HandedBack is set from when a user takes an acknowledgement back until the reminder that follows.
	HandedBack bool `json:"handed_back,omitempty"`

	Link string `json:"link,omitempty"` // opens it in the console; the channel adds it

	Introduced bool `json:"-"` // this is the route's first message about it to a user
}

// Change is what a user did to an alert's device or definition. It has no values.
type Change struct {
	Time   time.Time `json:"time"`
	By     string    `json:"by"`
	Action string    `json:"action"` // created, changed, set (a variable), called or removed
	Path   string    `json:"path"`
	Names  []string  `json:"names,omitempty"` // of the settings, the variable or the function
	Shared bool      `json:"-"`               // its owner has listed it for the route's author
}

// Start is when the fault began.
func (a Alert) Start() time.Time {
	if a.Began.IsZero() {
		return a.Since
	}
	return a.Began
}

// End is when the fault ceased, or zero.
func (a Alert) End() time.Time {
	if a.Ceased.IsZero() {
		return a.Ended
	}
	return a.Ceased
}

// Notification is one message about one event of a group of alerts. It is the data of templates
// and the body of a plain webhook.
type Notification struct {
	ID       string    `json:"id"` // the same in every attempt, so receivers can drop duplicates
	Event    string    `json:"event"`
	Time     time.Time `json:"time"`
	Sender   string    `json:"sender"` // the node that sends it
	Route    string    `json:"route"`
	Severity string    `json:"severity"` // the highest of its alerts
	Title    string    `json:"title,omitempty"`
	Text     string    `json:"text,omitempty"`
	Link     string    `json:"link,omitempty"` // opens its alert in the console, or the list if it has several
	Alerts   []Alert   `json:"alerts"`         // most severe first, never empty
	Summary  *Summary  `json:"summary,omitempty"`

	Recipients []string  `json:"-"` // the channel's recipients who get this attempt; nil for all
	Attempted  time.Time `json:"-"` // the time of this attempt

	zone   *time.Location // of the times in its texts; nil is UTC
	home   model.Path     // of the tenant whose channel sends it, or the root
	custom bool           // its text is from a template
}

// Alert is the first alert, or in a digest the first that has not ended, if there is one. A real
// alert comes before a drill.
func (n *Notification) Alert() Alert {
	calls := func(a Alert) bool { return !IsEnd(a.Event) && !a.Restart }
	at := slices.IndexFunc(n.Alerts, func(a Alert) bool { return calls(a) && !a.Drill() })
	if at < 0 {
		at = slices.IndexFunc(n.Alerts, calls)
	}
	return n.Alerts[max(at, 0)]
}

// Urgent reports whether it asks somebody to act.
func (n *Notification) Urgent() bool {
	a := n.Alert()
	return AsksToAct(cmp.Or(a.Event, n.Event)) && !a.Restart
}

// AsksToAct reports whether an event calls for attention.
func AsksToAct(event string) bool {
	switch event {
	case EventRaised, EventEscalated, EventReminder, EventTest:
		return true
	}
	return false
}

// More is the number of alerts after the first, for templates.
func (n *Notification) More() int { return len(n.Alerts) - 1 }

// Over reports whether this is the last notification about its alerts. Only EventResolved is a recovery.
func (n *Notification) Over() bool { return IsEnd(n.Event) }

// IsEnd reports whether an event is the last about its alert.
func IsEnd(event string) bool { return event == EventResolved || event == EventWithdrawn }

// Series identifies the alerts whose messages must stay in order.
func (a *Alert) Series() string { return cmp.Or(a.Key, a.ID) }

// Level is the severity as a number.
func (a *Alert) Level() model.Severity {
	level, _ := model.ParseSeverity(a.Severity) // an unknown one sorts last
	return level
}

// Compare orders the most severe first, then the oldest.
func Compare(a, b *Alert) int {
	return cmp.Or(cmp.Compare(b.Level(), a.Level()), a.Since.Compare(b.Since), strings.Compare(a.ID, b.ID))
}

// Sample is the notification of a test or a preview.
func Sample(id, node, event, severity, message string, now time.Time) *Notification {
	now = now.UTC().Truncate(time.Second)
	n := &Notification{ID: id, Event: event, Time: now, Sender: node, Route: "/routes/example", Severity: severity}
	a := Alert{
		ID: id, Path: "/devices/example", Variable: "temperature", Definition: "/alerts/example", Node: node,
		Severity: severity, Message: message, Value: "91", Since: now, Active: !n.Over(),
	}
	if event == EventAcknowledged {
		a.AcknowledgedBy = "admin@" + node
	}
	n.Alerts = []Alert{a}
	return n
}

// Example is a Sample with every fact that a real alert can have. That of a digest has three alerts.
func Example(id, node, event, severity, message string, now time.Time) *Notification {
	n := Sample(id, node, event, severity, message, now)
	a := &n.Alerts[0]
	a.Site = node
	a.Label = "Example device"
	a.Address = "192.0.2.7:161"
	a.Current = "93"
	a.Unit = "°C"
	a.Limit = "value > 80"
	a.Description = "The definition's description."
	a.Runbook = "https://wiki.example.com/runbook"
	a.Since = a.Since.Add(-12 * time.Minute)
	switch event {
	case EventAcknowledged:
		a.Comment = "On my way"
	case EventResolved:
		a.Current, a.Ended = "72", n.Time
	case EventWithdrawn:
		a.Active = true
		a.Current = ""
		a.Reason = "the definition was removed"
	case EventUnknown:
		a.Unknown = true
		a.Current = ""
		a.Reason = "the device does not respond"
	case EventDigest:
		ended := Example(id+"2", node, EventResolved, severity, message, now).Alerts[0]
		a.Event, ended.Event = EventRaised, EventResolved
		n.Alerts = append(n.Alerts, ended, ended)
		n.Alerts[2].ID, n.Alerts[2].Missed = id+"3", true
	}
	return n
}

// Clip shortens text to at most limit bytes and marks the cut with an ellipsis.
func Clip(text string, limit int) string { return clip.Marked(text, limit, "…") }

// OneLine replaces line breaks, other control characters and direction overrides by spaces.
func OneLine(text string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control) {
			return ' '
		}
		return r
	}, text))
}
