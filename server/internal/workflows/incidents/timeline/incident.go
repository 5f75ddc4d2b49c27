package timeline

import (
	"cmp"
	"slices"
	"strconv"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
)

// States of an incident.
const (
	Open         = "open"
	Acknowledged = "acknowledged"
	Mitigated    = "mitigated"
	Resolved     = "resolved"
)

// states lists the states in the order of an incident's progress.
var states = []string{Open, Acknowledged, Mitigated, Resolved}

// Before reports whether state a comes before state b.
func Before(a, b string) bool { return slices.Index(states, a) < slices.Index(states, b) }

// Record is the result of all entries. It is stored beside them, because a reader may see only some.
// Its JSON form is sent to other nodes, so fields may be added but never renamed.
type Record struct {
	Title    string         `json:"title"`
	Severity model.Severity `json:"severity"`
	State    string         `json:"state"`
	Round    uint32         `json:"round,omitempty"` // how often it was reopened
	Owner    string         `json:"owner,omitempty"`
	Includes []string       `json:"includes,omitempty"`
	Ticket   *Ticket        `json:"ticket,omitempty"`

	Policy model.Path `json:"policy,omitzero"` // the one that opened it
	Group  string     `json:"group,omitempty"` // a digest of that policy and what it grouped by

	// Called is the time of the last call: when a user last opened the incident, reopened it or raised
	// its severity. It is zero if a policy or an alert has opened it, and in an older release's record.
	Called model.Time `json:"called,omitempty"`
	// Raised means that nobody has responded since a user raised its severity.
	Raised bool `json:"raised,omitempty"`
	// Unpaged means that none of its alerts was paging at its severity when the user called.
	Unpaged    bool       `json:"unpaged,omitempty"`
	Escalation Escalation `json:"escalation,omitzero"`

	OpenedBy       string     `json:"opened_by"`
	OpenedAt       model.Time `json:"opened_at"`
	AcknowledgedAt model.Time `json:"acknowledged_at,omitempty"`
	MitigatedAt    model.Time `json:"mitigated_at,omitempty"`
	ResolvedAt     model.Time `json:"resolved_at,omitempty"`
	// Updated is the arrival time of the latest entry. It grows with each entry, whatever the clock
	// does. Unlike a count, it does not reveal how many entries are hidden.
	Updated model.Time `json:"updated"`

	// About is stored in a setting of its own.
	About subjects.About `json:"-"`
}

// Escalation is a call for help that is not answered yet.
type Escalation struct {
	Tier    int        `json:"tier"` // how many links above the incident's node
	By      string     `json:"by"`
	Arrived model.Time `json:"arrived"`
}

// Member is an alert of an incident, as its entries describe it.
type Member struct {
	Alert
	Added          *Entry
	Latest         *Entry // the one by which it joined or last got worse
	End            *Entry // nil until it is known to have cleared or been withdrawn
	AcknowledgedBy string
}

// Step is one line of a checklist.
type Step struct {
	Procedure, Text string
	Offer, Done     *Entry // either may be nil
}

// Incident is a record with its entries. One that is shared must be cloned before Add.
type Incident struct {
	Record
	Entries []*Entry // in the order of arrival
	Members []*Member
	Steps   []Step
	// Added are the entries that came since New or Clone.
	Added []*Entry

	byID    map[string]*Entry
	byAlert map[string]*Member
}

// New returns the incident with this record and these entries, which may be any part of its timeline.
func New(record Record, entries []*Entry) *Incident {
	in := &Incident{Record: record, byID: make(map[string]*Entry, len(entries)), byAlert: map[string]*Member{}}
	for _, e := range slices.SortedFunc(slices.Values(entries), func(a, b *Entry) int { return cmp.Compare(a.Arrived, b.Arrived) }) {
		in.remember(e)
	}
	return in
}

// Clone returns a copy to which entries can be added.
func (in *Incident) Clone() *Incident { return New(in.Record, in.Entries) }

// Entry returns the entry with an ID, or nil.
func (in *Incident) Entry(id string) *Entry { return in.byID[id] }

// Member returns the alert with an ID, or nil.
func (in *Incident) Member(id string) *Member { return in.byAlert[id] }

// IsFull reports whether no further alert can join.
func (in *Incident) IsFull() bool {
	return len(in.Members) >= MaxAlerts || len(in.Entries) >= MaxEntries
}

// Step returns the step with a number, counted from 1.
func (in *Incident) Step(number string) (*Step, error) {
	n, err := strconv.Atoi(number)
	inRange := err == nil && n >= 1 && n <= len(in.Steps)
	if !inRange || number != strconv.Itoa(n) {
		return nil, invalid.Input("`banyan incidents show` lists them", "there is no step %.32q: the incident has %d", number, len(in.Steps))
	}
	return &in.Steps[n-1], nil
}

// Last returns the latest arrival that took effect and for which wanted is true, or nil.
func (in *Incident) Last(wanted func(*Entry) bool) *Entry {
	for _, e := range slices.Backward(in.Entries) {
		if e.Overruled == "" && wanted(e) {
			return e
		}
	}
	return nil
}

// AboutEntry returns what a reader must be allowed to see, to see an entry that is added now.
func (in *Incident) AboutEntry(e *Entry) subjects.About {
	switch m := in.Member(e.Of); {
	case e.Alert != nil:
		return in.About.With(e.Alert.Quote)
	case m != nil:
		return in.About.With(m.Quote.OfTransition(e.Value, e.Text))
	}
	return in.About.With(e.Targets...)
}

// remember appends an entry, and derives the alerts and steps from it.
func (in *Incident) remember(e *Entry) {
	in.Entries = append(in.Entries, e)
	in.byID[e.ID] = e
	if e.Overruled != "" {
		return
	}

	switch e.Kind {
	case KindAlert:
		if e.Alert != nil {
			m := &Member{Alert: *e.Alert, Added: e, Latest: e}
			in.Members = append(in.Members, m)
			in.byAlert[m.ID] = m
		}
	case KindAlertChange:
		if m := in.Member(e.Of); m != nil {
			m.change(e)
		}
	case KindProcedure:
		for _, text := range e.Steps {
			in.Steps = append(in.Steps, Step{Procedure: e.Value, Text: text})
		}
	case KindOffer:
		if step, err := in.Step(e.Of); err == nil {
			step.Offer = e
		}
	case KindDone:
		if step, err := in.Step(e.Value); err == nil {
			step.Done = cmp.Or(step.Done, e)
		}
	case KindUndone:
		if step, err := in.Step(e.Value); err == nil {
			step.Done = nil
		}
	}
}

func (m *Member) change(e *Entry) {
	switch e.Value {
	case lifecycle.Cleared, lifecycle.Withdrawn:
		m.End = e
		m.Active = false
	case lifecycle.Acknowledged:
		m.AcknowledgedBy = e.By
	case lifecycle.Unacknowledged:
		m.AcknowledgedBy = ""
	case lifecycle.Worsened:
		m.Latest = e
		m.AcknowledgedBy = ""
		if e.Alert != nil {
			m.Severity, m.Message = e.Alert.Severity, e.Alert.Message
		}
	}
}
