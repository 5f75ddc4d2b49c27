package index

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/isolation"
)

// Reasons why nobody should be notified of an alert.
const (
	SuppressedShelved     = "shelved"
	SuppressedMaintenance = "maintenance"
	SuppressedRootCause   = "root-cause"
)

// Alert is one occurrence of an alert as this node sees it. Paths are in this node's tree. Values
// are shared between readers and must not be modified.
type Alert struct {
	ID         string     // the same on every tier; every occurrence has a new one
	Path       model.Path // the context that the alert is about; it may not be exported to this node
	Removed    bool       // of a closed alert: its device is gone, and Path is where that was last
	Variable   string     // empty for alerts on events
	Definition model.Path
	Context    model.Path // the alert's own context, on which rights are checked
	Node       string     // the owner's name
	Via        []string   // the route to the owner, nearest first; empty for an own alert

	Severity model.Severity
	Message  string // may contain text from devices
	Value    string // the value that raised it
	Labels   map[string]string
	Since    model.Time // when it was raised
	Updated  model.Time // the time of its latest transition
	Count    int        // how many events it stands for; 1 for alerts on variables
	Affected int        // devices behind a link or parent device that is down

	Root                 model.Path // where the owner's tree is
	Label                string     // of the subject, with that of its device
	Unit, Limit          string     // Limit is the condition that raises it
	Description, Runbook string
	Thresholds           lifecycle.Thresholds
	Covers               []model.Path        // the subtrees for which it is the root cause
	Named                []model.Path        // further contexts in its message
	Sources              []model.Path        // other contexts whose values or labels it shows; see For
	Blinded              []lifecycle.Blinded // the limits that it is about, if they can no longer be judged
	Divisible            bool                // see access.Subject.Divisible, and For
	stray                bool                // see subjects.FieldStray
	unwatched            []model.Pattern     // for an alert about a failing definition: the patterns that it watches

	Current   string            // the latest value of a series, at most a minute old
	Missing   bool              // it was raised because no data arrived
	Serial    uint64            // of its latest transition; it grows at the owner
	Worsened  int               // how often it got worse
	Peak      model.Severity    // its severity, or a higher one that it had so recently that a return does not count as worse
	Levels    []lifecycle.Level // the severities that it had before, oldest first
	EndReason string            // why it was withdrawn, or was cleared by anything but its input
	Quiet     bool              // it cleared while it was shelved or in maintenance

	Active    bool // still set in the final state of an alert that was withdrawn
	ClearedAt model.Time
	Flapping  bool
	Escalated bool
	// Unknown is set while the input is stale or bad, or the owner is unreachable. Active is then
	// the last known state.
	Unknown       bool
	UnknownReason string
	Unreachable   bool // the owner is unreachable; this is the mirror's state, which can lag after a restart
	Blind         bool // it has no input because a device or a link is down

	AcknowledgedBy string // "alice@hq"
	AcknowledgedAt model.Time
	Comment        string // of the acknowledgement
	AssignedTo     string
	ShelvedUntil   model.Time

	Suppressed string // one of the Suppressed constants, or empty
	Cause      string // the ID of the root-cause alert, or the path of the maintenance window
	InWindow   bool   // a maintenance window covers it, also if it is shelved or its check notifies nobody

	Pending  []Pending // actions taken on this node that have not reached the owner
	Timeline []Entry   // the latest transitions of this occurrence, oldest first

	record, cause *alertEntry
	masked        bool // see For
}

// End is how an occurrence ended, according to the record in Context.
type End struct {
	lifecycle.End
	Context model.Path
}

// ReasonUnseen is the EndReason of an alert that vanished.
const ReasonUnseen = "it ended, or is no longer exported, and this node did not see how"

// Pending is an action that waits in this node's durable request queue.
type Pending struct {
	Action  string // "acknowledge", "shelve", ...
	By      string
	Time    model.Time
	Request string // its ID in the queue
	Comment string
}

// Entry is one line of an alert's timeline.
type Entry struct {
	Time model.Time
	Kind string   // "raised", "acknowledged", "delivery", ...
	By   string   // the user, empty for what a node did
	Via  []string // the nodes that the action passed, starting where the user acted
	Text string
}

// Silenced reports whether notifications are suppressed, counting a pending request to shelve.
func (a *Alert) Silenced() bool {
	return a.Suppressed != "" || slices.ContainsFunc(a.Pending, func(p Pending) bool { return p.Action == lifecycle.Shelve })
}

// InMaintenance reports whether a real maintenance window covers the alert. Checks that are set not
// to notify also suppress their alerts as maintenance; that does not count.
func (a *Alert) InMaintenance() bool {
	cause, _ := model.ParsePath(a.Cause)
	return a.Suppressed == SuppressedMaintenance && !a.isQuietSwitch(cause)
}

// isQuietSwitch reports whether cause is not a window, but the context whose setting keeps checks
// from notifying.
func (a *Alert) isQuietSwitch(cause model.Path) bool {
	definitions, _ := cause.Parent().Child("alerts")
	return (cause.Base() == "checks" || cause.Base() == "device-checks") && definitions.Contains(a.Definition)
}

// IsCall reports whether the alert pages someone for an incident.
func (a *Alert) IsCall() bool {
	if a.Definition.Base() != builtin.IncidentWaiting {
		return false
	}
	scope, _ := a.Root.Below(a.Definition.Parent().Parent())
	return scope.IsRoot() || scope.Parent() == isolation.Root
}

// IsBlindLimit reports whether the alert says that limits can no longer be judged.
func (a *Alert) IsBlindLimit() bool {
	return len(a.Blinded) > 0 && a.Definition.Base() == builtin.BlindLimit
}

// Fault returns when the fault began and ceased. Each is zero unless a delay has made it differ from
// Since or ClearedAt.
func (a *Alert) Fault() (began, ceased model.Time) {
	if a.record == nil {
		return 0, 0
	}
	if a.record.Began < a.Since {
		began = a.record.Began
	}
	if a.record.Ceased < a.ClearedAt {
		ceased = a.record.Ceased
	}
	return began, ceased
}

// IDAtOwner is the ID that actions must name. It differs from ID only if two nodes use the same ID.
func (a *Alert) IDAtOwner() string { return a.record.ID }

// Annotations returns the annotations of a Prometheus alerting rule. They are read-only.
func (a *Alert) Annotations() map[string]string {
	if a.masked {
		return nil
	}
	return a.record.Annotations
}

// Shows reports whether the owner's record contains an action, or is already in the resulting
// state.
func (a *Alert) Shows(action *lifecycle.Action) bool {
	return a.record.shows(action.Token) || a.record.satisfies(action.Name)
}

// Change is the difference between two states of one occurrence.
type Change struct {
	Before *Alert // nil if the alert is new to the subscriber
	After  *Alert // the final state if Closed is set
	// Closed means that the alert is no longer open: it was cleared and acknowledged, a new
	// occurrence replaced it, or it was withdrawn (After.Active is then still true).
	Closed bool
	// Unseen marks an alert that was raised and cleared while its owner was unreachable. It may be
	// closed too.
	Unseen bool
}

// Subscription delivers changes of open alerts. It is for one goroutine. A slow subscriber gets
// one change per occurrence, from the state it last saw to the latest.
type Subscription interface {
	// Wake is signalled when Next has something to return.
	Wake() <-chan struct{}
	// Next never blocks. The first call returns every open alert.
	Next() []Change
	Close()
}
