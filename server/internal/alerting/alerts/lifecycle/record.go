// Package lifecycle is the state machine of one alert, after the alarm model of ISA-18.2: whether
// an alert is active and whether it is acknowledged are independent.
//
// It is pure. Time, IDs and the destination of transitions are handed in, and the caller stores
// the Record. It does not evaluate conditions and knows nothing of links.
package lifecycle

import (
	"cmp"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// Kinds of transitions.
const (
	Raised         = "raised"
	Cleared        = "cleared"
	Acknowledged   = "acknowledged"
	Unacknowledged = "unacknowledged"
	Shelved        = "shelved"
	Unshelved      = "unshelved"
	Assigned       = "assigned"
	Commented      = "commented"
	BecameUnknown  = "unknown"
	BecameKnown    = "known"
	Flapping       = "flapping"
	Stable         = "stable"
	Escalated      = "escalated"
	ActionRun      = subjects.KindAction
	Maintenance    = subjects.KindMaintenance
	Closed         = "closed"
	Worsened       = "worsened"
	Withdrawn      = "withdrawn"
)

// Kinds lists all kinds of transitions.
var Kinds = []string{
	Raised, Cleared, Acknowledged, Unacknowledged, Shelved, Unshelved, Assigned, Commented,
	BecameUnknown, BecameKnown, Flapping, Stable, Escalated, ActionRun, Maintenance, Closed, Worsened, Withdrawn,
}

// Record is the durable state of the latest occurrence of an alert. Its JSON form is stored and
// sent to other nodes, so fields may be added but never renamed. Paths are in the owner's tree.
// A field that can name or count other contexts must be masked by subjects.Sight.
// Slices and maps are replaced rather than modified, so a shallow copy is a snapshot.
//
// The embedded groups have no JSON tags, so the stored form is one flat object in this order.
type Record struct {
	Identification
	Occurrence
	Causality
	Local     bool `json:"local,omitempty"`     // listed only at its owner
	Clearable bool `json:"clearable,omitempty"` // users may clear it
	// SharedDrill overrides Local, which every drill has so that releases without drills ignore it.
	SharedDrill bool `json:"shared_drill,omitempty"`
	Details
	Alarm Alarm `json:"alarm,omitzero"`
	RuleResult

	Status
	Marks
	Predecessors
	SetBack model.Time `json:"set_back,omitempty"` // when the clock was found to be before the record's times
	Handling
	MaintenanceState
	Bookkeeping
}

// Identification says which occurrence of which alert a record is.
type Identification struct {
	ID         string       `json:"id"`
	Definition model.Path   `json:"definition"`
	Path       model.Path   `json:"path"`
	Variable   string       `json:"variable,omitempty"`
	Named      []model.Path `json:"named,omitempty"`     // other contexts in its message or value; package subjects parses only up to Key
	Divisible  bool         `json:"divisible,omitempty"` // see access.Subject.Divisible
	Stray      bool         `json:"stray,omitempty"`     // see subjects.FieldStray
	Key        string       `json:"key"`                 // identifies the alert within its definition

	// Subject is the ID of the context at Path. Identity is the text whose digest is Key, if that
	// text contains the path. Together they let the alert follow a move.
	Subject  model.ContextID `json:"subject,omitzero"`
	Identity string          `json:"identity,omitempty"`
}

// Occurrence is what happened, and when.
type Occurrence struct {
	Severity model.Severity    `json:"severity"`
	Message  string            `json:"message"`
	Value    string            `json:"value,omitempty"`
	Labels   map[string]string `json:"labels,omitempty"`
	Since    model.Time        `json:"since"`
	Began    model.Time        `json:"began,omitempty"` // when the fault did, if a delay made that earlier than Since
	Updated  model.Time        `json:"updated"`
	Count    int               `json:"count,omitempty"`

	// Sources are other contexts whose values, labels or texts the alert shows. A reader who may not
	// see them all gets no texts and values, and only the labels that PlainLabels names.
	Sources     []model.Path `json:"sources,omitempty"`
	PlainLabels []string     `json:"plain_labels,omitempty"`
}

// Causality is an alert's part in an outage, as its root cause or as a consequence.
type Causality struct {
	Affected int          `json:"affected,omitempty"`
	Covers   []model.Path `json:"covers,omitempty"` // it is the root cause for these subtrees
	Behind   model.Path   `json:"behind,omitzero"`  // the device or mount that hides its input
	// Blinded lists the limits that a blind-limit alert is about. Routes that would match their
	// alerts match this one too.
	Blinded []Blinded `json:"blinded,omitempty"`
}

// MaxBlindedPaths is how many contexts Causality.Blinded names at most.
const MaxBlindedPaths = 16

// Blinded is the alert that a limit can no longer raise. Path is the record's own, or one of Named.
type Blinded struct {
	Definition model.Path     `json:"definition"`
	Check      string         `json:"check,omitempty"`
	Path       model.Path     `json:"path"`
	Severity   model.Severity `json:"severity"` // the highest that it can have
}

// Details describe the subject and the condition of an alert.
type Details struct {
	Current     string `json:"current,omitempty"` // of a series, which other tiers cannot read
	Label       string `json:"label,omitempty"`   // of the subject, with that of its device
	Unit        string `json:"unit,omitempty"`
	Limit       string `json:"limit,omitempty"` // the condition that raises it
	Description string `json:"description,omitempty"`
	Runbook     string `json:"runbook,omitempty"`
	Basis       string `json:"basis,omitempty"`  // identifies the conditions under which it last held
	Inputs      int    `json:"inputs,omitempty"` // good variables that fed its query when it was raised

	Thresholds Thresholds `json:"thresholds,omitzero"`
}

// RuleResult is what only the alert of a Prometheus alerting rule has.
type RuleResult struct {
	Series      map[string]string `json:"series,omitzero"` // the labels before those of the rule were added
	Annotations map[string]string `json:"annotations,omitempty"`
}

// Status says whether an occurrence is active, cleared or closed.
type Status struct {
	// Active stays set in an alert that is withdrawn: it is closed without having cleared.
	Active    bool       `json:"active"`
	ClearedAt model.Time `json:"cleared_at,omitempty"`
	Ceased    model.Time `json:"ceased,omitempty"` // when the fault did, if a delay made that earlier than ClearedAt
	ClosedAt  model.Time `json:"closed_at,omitempty"`
	Expires   model.Time `json:"expires,omitempty"`
}

// Marks apply on top of the Status, independently of each other.
type Marks struct {
	Unknown   string     `json:"unknown,omitempty"` // why the input cannot be trusted
	Missing   bool       `json:"missing,omitempty"` // raised because no data arrived
	Flapping  bool       `json:"flapping,omitempty"`
	Escalated bool       `json:"escalated,omitempty"`
	Worsened  int        `json:"worsened,omitempty"` // how often it got worse
	WorseAt   model.Time `json:"worse_at,omitempty"`
	Peak      Peak       `json:"peak,omitzero"`
	Levels    []Level    `json:"levels,omitempty"`    // the severities that it had before, oldest first
	Quiet     bool       `json:"quiet,omitempty"`     // it cleared while shelved or in maintenance
	Recovered string     `json:"recovered,omitempty"` // the clearing event, while flapping holds it active
}

// Predecessors says how earlier occurrences ended.
type Predecessors struct {
	Previous End        `json:"previous,omitzero"` // for a tier that missed the end of the last occurrence
	Earlier  Recoveries `json:"earlier,omitzero"`  // for one that missed several
	// Interrupted are the latest runs before Earlier, each ended by an occurrence that was withdrawn.
	Interrupted []Recoveries `json:"interrupted,omitempty"`
}

// Handling is what users have done about an alert.
type Handling struct {
	AcknowledgedBy string     `json:"acknowledged_by,omitempty"`
	AcknowledgedAt model.Time `json:"acknowledged_at,omitempty"`
	AssignedTo     string     `json:"assigned_to,omitempty"`
	ShelvedAt      model.Time `json:"shelved_at,omitempty"`
	ShelvedUntil   model.Time `json:"shelved_until,omitempty"` // 0 while it is worse than the Shelf
	Shelf          Shelf      `json:"shelf,omitzero"`
}

// MaintenanceState says which maintenance window covers an alert.
type MaintenanceState struct {
	Maintenance    model.Path `json:"maintenance,omitzero"`
	MaintenanceEnd model.Time `json:"maintenance_end,omitempty"` // for a tier that cannot reach the owner then
	QuietInWindow  bool       `json:"quiet_in_window,omitempty"` // a real window covers it, though Maintenance names the context that silences its check

	// For a momentary alert: when its event last happened, and the window that covered it then.
	Happened   model.Time `json:"happened,omitempty"`
	ExpectedIn model.Path `json:"expected_in,omitzero"`
}

// Bookkeeping is what each occurrence takes over from the one before it.
type Bookkeeping struct {
	Raises   []model.Time   `json:"raises,omitempty"` // within the flap window
	Event    model.EventKey `json:"event,omitempty"`  // the last event applied, so that a replay is harmless
	Log      model.Log      `json:"log,omitempty"`    // of that event
	Due      []Due          `json:"due,omitempty"`
	Timeline []Entry        `json:"timeline"`
}

// Thresholds are the levels that apply to the value of an alert's variable itself, for its chart.
// They are numbers as text, and empty for a level that has none.
type Thresholds struct {
	Warning  string `json:"warning,omitempty"`
	Critical string `json:"critical,omitempty"`
}

// Open reports whether there is an occurrence that is not closed.
func (r *Record) Open() bool { return r != nil && r.ID != "" && r.ClosedAt == 0 }

// unattended reports whether the alert is neither acknowledged, shelved nor in maintenance.
func (r *Record) unattended() bool {
	return r.AcknowledgedBy == "" && r.ShelvedUntil == 0 && r.Maintenance.IsRoot()
}

// End is how an occurrence ended.
type End struct {
	ID        string     `json:"id"`
	At        model.Time `json:"at"`
	Withdrawn bool       `json:"withdrawn,omitempty"` // it is not known to have recovered
	Reason    string     `json:"reason,omitempty"`    // empty if its input recovered
}

// End returns how the occurrence ended, or the zero value while it is active and open.
func (r *Record) End() End {
	if r.Active && r.Open() {
		return End{}
	}
	end := End{ID: r.ID, At: cmp.Or(r.ClearedAt, r.ClosedAt), Withdrawn: r.Active}
	e := r.Latest(Cleared, Withdrawn)
	switch end.Reason = e.Text; {
	case e.By != "" && e.Text != "":
		end.Reason = "cleared by " + e.By + ": " + e.Text
	case e.By != "":
		end.Reason = "cleared by " + e.By
	case r.Basis == "" && r.ClosedAt == r.ClearedAt && slices.Contains(legacyWithdrawals, e.Text):
		end.Withdrawn = true
	}
	return end
}

// Latest returns the last entry of this occurrence that is of one of the kinds, or the zero entry.
func (r *Record) Latest(kinds ...string) Entry {
	for _, e := range slices.Backward(r.Timeline) {
		if e.Alert == r.ID && slices.Contains(kinds, e.Kind) {
			return e
		}
	}
	return Entry{}
}

// Due is a corrective action whose outcome is not recorded yet.
type Due struct {
	Alert   string `json:"alert"`
	Trigger string `json:"trigger"` // a kind of transition
}

// Entry is one transition.
type Entry struct {
	Serial uint64     `json:"n"` // counts all transitions of the owner
	Alert  string     `json:"alert"`
	Time   model.Time `json:"time"`
	Kind   string     `json:"kind"`
	By     string     `json:"by,omitempty"`
	Via    []string   `json:"via,omitempty"`
	Text   string     `json:"text,omitempty"`
	Token  string     `json:"token,omitempty"` // of the action, so that a repeated request is ignored
}

// Policy is the timing that a definition prescribes. Zero turns a feature off, except that a zero
// CloseAfter closes an alert as soon as it clears.
type Policy struct {
	Delay, ClearDelay time.Duration
	ClearAfter        time.Duration
	CloseAfter        time.Duration
	EscalateAfter     time.Duration
	FlapWindow        time.Duration
	FlapCount         int
	// Sampled means that Delay and ClearDelay end only with an observation, as in Prometheus.
	Sampled bool
}

// Host is the environment of a Machine.
type Host interface {
	// Describe fills in the ID, the subject, the severity and the message of a new occurrence.
	Describe(r *Record)
	// Transition is called for each transition, after the record was changed. It returns the serial
	// number of the transition, and the highest one that is safely in the event log.
	Transition(r *Record, e Entry) (serial, logged uint64)
}

// Step is the context of one input.
type Step struct {
	Now model.Time
	// Observed is the evaluation time of a verdict, if that is earlier than Now.
	Observed model.Time
	Policy   *Policy
	Host     Host
}

// Limits of the timeline within a record. The event log has the whole history.
const (
	timelineLength = 20
	maxUnlogged    = 200
)

// Note adds a transition to the timeline. Entries that are not in the event log yet stay in the
// record, even those of an earlier occurrence, so that they can be logged after a crash.
func (r *Record) Note(s Step, e Entry) {
	if e.Alert == "" {
		e.Alert = r.ID
	}
	e.Time = s.Now
	r.Updated = s.Now

	var logged uint64
	e.Serial, logged = s.Host.Transition(r, e)

	timeline := make([]Entry, 0, len(r.Timeline)+1)
	for i, old := range r.Timeline {
		newer := len(r.Timeline) - i
		recent := old.Alert == r.ID && newer < timelineLength
		awaitsLog := old.Serial > logged && newer < maxUnlogged
		if recent || awaitsLog {
			timeline = append(timeline, old)
		}
	}
	timeline = append(timeline, e)
	r.Timeline = timeline
}

func after(t model.Time, d time.Duration) model.Time {
	return model.TimeOf(t.Std().Add(d))
}

// Related returns the paths besides its own by which a maintenance window covers the alert: what it
// is the root cause of, and the device whose outage explains it.
func (r *Record) Related() []model.Path {
	if r.Behind.IsRoot() {
		return r.Covers
	}
	return append([]model.Path{r.Behind}, r.Covers...)
}
