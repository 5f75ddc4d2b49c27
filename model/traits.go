package model

import (
	"slices"
	"strings"
)

// Traits are what a kind declares for the features that cut across kinds, so that none of those keeps
// a list of kinds. They are not part of a schema's bytes: a node looks them up by the kind's name, also
// for stored and mounted contexts.
type Traits struct {
	// Each kind must decide these six.

	Status   StatusRole
	Sends    Sending
	Stops    Effect // of removing or disabling a context
	Tenants  Use    // whether a tenant may create it; see package isolation for what that requires
	Displays Exposure
	Undo     Use // whether changes to it can be undone

	// These describe particular variables and functions.

	// Summaries are the variables that count or name other contexts: a definition's inputs, or what
	// lies below their own context. They are hidden from anyone who may not see all of those.
	Summaries []string
	// OptionalParts means that a device's settings decide whether it has contexts below it. Without
	// them its summaries describe the device itself; see Schema.HasSummaries.
	OptionalParts bool
	// Counts reports whether the summaries may be about contexts of a kind, other than folders and
	// parts of devices. It may be nil.
	Counts func(kind *Schema) bool
	// Quoting are the entries whose text may quote an address, such as an error. Displays do not see them.
	Quoting []string

	// These are off unless a kind takes part in the feature.

	Addressed bool // its author is the user who has last set its destination; only a dismissal stops it
	Alerting  bool // it is on the way from a fault to a user, and covers everything unless it names paths
	Carried   bool // a handover copies it to the new node if it is about the device alone
	OverLinks bool // the node above may create this channel; it must connect only through package egress
	Testable  bool // one poll tells whether the device's settings work, and only reads
	Pushed    bool // its values are sent to it, and so stay unchanged while nothing arrives
	Watches   bool // it has an author, and goes on with kept rights when they leave; see package runas
	Lossy     bool // its senders do not repeat what it misses, as during a failover
}

// StatusRole says how the status of a context is determined.
type StatusRole string

// The roles in a status. All but ByQuality read the variable state.
const (
	ByQuality      StatusRole = "quality" // of its variables
	ByDeviceState  StatusRole = "device"
	ByLinkState    StatusRole = "link"
	ByServiceState StatusRole = "service" // a part of the node, such as a rule, a channel or a sink
)

// Sending says what a context sends out of the node.
type Sending string

// What contexts send.
const (
	SendsNothing       Sending = "nothing"
	SendsNotifications Sending = "notifications" // it is a channel
	SendsReports       Sending = "reports"
	SendsData          Sending = "data"
)

// Effect says what stops when a context is removed or disabled, as a clause like "its alerts are no
// longer raised". An undo warns with it.
type Effect string

// The effects that need no warning.
const (
	StopsNothing   Effect = "nothing"
	StopsSilencing Effect = "silencing" // it keeps alerts or events from users while it exists
)

// Warning returns the effect as a text, or "" if it needs no warning.
func (e Effect) Warning() string {
	if e == StopsNothing || e == StopsSilencing {
		return ""
	}
	return string(e)
}

// Exposure says how much of a context a wall display may see.
type Exposure string

// The exposures to displays.
const (
	ShowsAll   Exposure = "all"   // but for addresses, and the entries that may quote one
	ShowsState Exposure = "state" // and the other variables that cannot hold text
)

// Use says whether a feature may use a kind. Any value but Allowed refuses it, and is the reason.
type Use string

// The usual values of a Use.
const (
	Allowed Use = "allowed"
	Refused Use = "it is not available for this kind"
)

// VariableState is the variable in which devices, links and services say how they are.
const VariableState = "state"

// CheckTraits returns an error if a kind leaves a trait or a setting's meaning undecided, or if they
// contradict its entries.
func (s *Schema) CheckTraits() error {
	t, c := &s.Traits, entryCheck{schema: s.Kind}
	decided := []string{string(t.Status), string(t.Sends), string(t.Stops), string(t.Tenants), string(t.Displays), string(t.Undo)}
	if i := slices.Index(decided, ""); i >= 0 {
		c.fail("the trait %s is undecided", []string{"Status", "Sends", "Stops", "Tenants", "Displays", "Undo"}[i])
	}
	if hasState := s.VariableIndex(VariableState) >= 0; hasState == (t.Status == ByQuality) {
		c.fail("its status must follow the variable state if it has one, and only then")
	}
	if t.Sends != SendsNothing && t.Stops == StopsNothing {
		c.fail("it sends, so something stops when it is removed")
	}

	for i := range s.Settings {
		switch e := &s.Settings[i]; {
		case e.Means == 0 && !e.Secret:
			c.fail("the meaning of the setting %s is undecided", e.Name)
		case e.Means.Has(HoldsAddress) && !t.HoldsAddresses():
			c.fail("the setting %s holds an address, but the kind sends nothing", e.Name)
		}
	}
	for _, name := range slices.Concat(t.Summaries, t.Quoting) {
		if max(s.SettingIndex(name), s.VariableIndex(name), s.FunctionIndex(name)) < 0 {
			c.fail("its traits name %s, which it does not have", name)
		}
	}
	return c.err
}

// Declarations returns the schema that this program declares for a kind, with its traits and the
// meanings of its settings, or else Undeclared. The result is never nil, and must not be changed.
type Declarations func(kind string) *Schema

var (
	// part stands for the contexts that a device or a receiver makes below itself.
	part = &Schema{Traits: Traits{Status: ByQuality, Sends: SendsNothing, Stops: StopsNothing, Tenants: Refused, Displays: ShowsAll, Undo: Allowed}}
	// unknown stands for the kinds of a later release. Each answer is the one that is safe if it is wrong.
	unknown = &Schema{Traits: Traits{
		Status: ByServiceState, Sends: SendsData, Stops: "whatever it does stops", Tenants: Refused, Displays: ShowsState,
		Undo: "this version does not know its kind", Counts: mayLieAnywhere,
	}}
)

// mayLieAnywhere reports whether contexts of a kind can lie below one of any other kind. Devices can, and
// so may those of an undeclared kind, whose stand-in has no name. The rest have their own folders.
func mayLieAnywhere(kind *Schema) bool { return kind.Kind == "" || kind.Traits.Status == ByDeviceState }

// IsPart reports whether a kind is that of a part, such as snmp.interfaces. Only those have a dot.
func IsPart(kind string) bool { return strings.Contains(kind, ".") }

// Undeclared returns the stand-in for a kind that this program does not declare. The empty kind is
// that of a path without a context.
func Undeclared(kind string) *Schema {
	if kind == "" || IsPart(kind) {
		return part
	}
	return unknown
}

// The methods below are for the results of Declarations.

// Declared returns the declaration of a setting. One that the kind lacks, such as a parameter of a
// profile, is plain. Any setting of an unknown kind may hold paths or an address.
func (s *Schema) Declared(setting string) *Setting {
	if i := s.SettingIndex(setting); i >= 0 {
		return &s.Settings[i]
	}
	if s == unknown {
		return &Setting{Name: setting, Means: HoldsPaths | HoldsAddress}
	}
	return &Setting{Name: setting, Means: Plain}
}

// Means reports whether one of the kind's settings may have a meaning.
func (s *Schema) Means(m Meaning) bool {
	return s.Declared("").Means.Has(m) || slices.ContainsFunc(s.Settings, func(e Setting) bool { return e.Means.Has(m) })
}

// SettingsThat returns the names of the kind's settings that have a meaning.
func (s *Schema) SettingsThat(m Meaning) (names []string) {
	for i := range s.Settings {
		if s.Settings[i].Means.Has(m) {
			names = append(names, s.Settings[i].Name)
		}
	}
	return names
}

// IsSummary reports whether a variable is one of Traits.Summaries. Of an unknown kind, any but the
// state may be.
func (s *Schema) IsSummary(variable string) bool {
	return slices.Contains(s.Traits.Summaries, variable) || s == unknown && variable != VariableState
}

// HasSummaries reports whether a context of the kind, which has the given schema, has summaries. A
// device with optional parts shows that it has some by the right view on its summary, which is read-only.
func (s *Schema) HasSummaries(actual *Schema) bool {
	if !s.Traits.OptionalParts {
		return len(s.Traits.Summaries) > 0 || s == unknown
	}
	at := actual.VariableIndex(s.Traits.Summaries[0])
	return at >= 0 && actual.Variables[at].Right == RightView
}

// HoldsAddresses reports whether contexts of the kind say where or to whom the node sends. Their
// events and the texts of their alerts may quote that.
func (t *Traits) HoldsAddresses() bool { return t.Sends != SendsNothing || t.Displays == ShowsState }

// HidesFromDisplays reports whether a setting, variable or function may reveal an address. Of a kind
// that holds addresses, that includes each entry which only a later release declares.
func (s *Schema) HidesFromDisplays(entry string) bool {
	t, variable := &s.Traits, s.VariableIndex(entry)
	switch {
	case slices.Contains(t.Quoting, entry):
		return true
	case !t.HoldsAddresses(), entry == VariableState:
		return false
	case variable >= 0:
		return t.Displays == ShowsState && holdsText(s.Variables[variable].Type)
	case t.Displays == ShowsState:
		return true
	}
	return s.Declared(entry).Means.Has(HoldsAddress) || s.SettingIndex(entry) < 0 && s.FunctionIndex(entry) < 0
}

func holdsText(t Type) bool {
	return !slices.Contains([]Type{TypeBool, TypeInt64, TypeFloat64, TypeTime, TypeDuration}, t)
}
