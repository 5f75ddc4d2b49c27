package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// The address of a channel can be all that is needed to read and forge its messages. A scope can
// therefore hide where a node sends things, and every text that may quote that. The rules go by kind
// and name, and by no mark in the schema, because the contexts of older providers would lack it.

// destinationKinds are those whose settings say where, how or to whom a node sends. Of their
// entries, only stateVariables are shown.
var destinationKinds = set(strings.Fields(`
	email webhook xmpp alertmanager heartbeat route desk remote-write kafka-sink nats-sink postgres-sink parquet-sink
	user token foreign-user`))

// stateVariables are the variables of destinations that quote nothing: numbers, times and the state.
var stateVariables = set(strings.Fields(`
	state queued delivered failed last_delivery alerts notifications tickets failing
	lag pending sent last_sent dropped last_drop_time last_error_time left_out set_aside
	series samples rejected complete_until late deletions expired last_loss_time`))

// addressEntries are the entries of other kinds that have an address, or may quote one.
var addressEntries = map[string][]string{
	"queue":               {"push_url", "detail"},
	"fleet-assignment":    {"file", "problem"},
	"table":               {"to", "detail"},
	"alert-report":        {"to", "detail"},
	"availability-report": {"to", "detail"},
	"consumption-report":  {"to", "detail"},
	"query-report":        {"to", "detail"},
}

// quotingEntries may repeat anything of other contexts. The settings are records as they are stored,
// and the functions are answered by their owner, which knows only the rules of a scope.
var quotingEntries = map[string][]string{
	KindOpenAlert:     {"state"},
	KindIncident:      {"record"},
	KindIncidentEntry: {"record"},
	KindAlert:         {"test"},
	KindRule:          {"behind"},
}

// HoldsAddresses reports whether contexts of a kind say where a node sends something.
func HoldsAddresses(kind string) bool { return destinationKinds[kind] || addressEntries[kind] != nil }

// AddressIndex finds the contexts that hold addresses. It is called during walks, so it must not
// call the tree.
type AddressIndex interface {
	// MayHoldAddresses reports whether HoldsAddresses may be true for the context that is or was at path.
	MayHoldAddresses(path model.Path) bool
}

// WithoutAddresses returns a scope that also hides where a node sends things: the settings of
// destinations, their error texts and their events, and the transitions, findings and incidents that
// are about them. Their state and their open alerts stay visible; see HidesTextOf.
//
// A Restriction does not carry this. The node that has the scope applies it to all that it shows.
func (s *Scope) WithoutAddresses(index AddressIndex) *Scope {
	narrowed := *s
	narrowed.addresses = index
	return &narrowed
}

// HidesAddresses reports whether the scope was made by WithoutAddresses.
func (s *Scope) HidesAddresses() bool { return s != nil && s.addresses != nil }

// HidesEntry reports whether the scope hides a setting, variable or function of all contexts of a kind.
func (s *Scope) HidesEntry(kind, name string) bool {
	switch {
	case !s.HidesAddresses() || name == "":
		return false
	case destinationKinds[kind]:
		return !stateVariables[name]
	}
	return slices.Contains(addressEntries[kind], name) || slices.Contains(quotingEntries[kind], name)
}

// HidesTextOf reports whether the message, the value and the labels of an alert may quote what the
// scope hides. Whoever shows the alert must leave them out.
func (s *Scope) HidesTextOf(alert *Entity) bool {
	if !s.HidesAddresses() {
		return false
	}
	about := alert.Subject
	if about == nil || about.every {
		return true
	}
	holds := s.addresses.MayHoldAddresses
	return holds(about.Path) || slices.ContainsFunc(about.Named, holds) || reportsDestination(alert.Path)
}

// destinationAlerts are the built-in definitions that quote the error of a destination. They tell what
// their subject is where it has been removed, or is not exported.
var destinationAlerts = strings.Fields("channel-failing route-failing desk-failing pagerduty-failing report-failing")

func reportsDestination(alert model.Path) bool {
	return slices.ContainsFunc(destinationAlerts, func(name string) bool { return strings.Contains(textOf(alert), alertsFolder+name+"/") })
}

// hidesAsAddress reports whether a scope without addresses hides an entity, whatever its rules say.
func (s *Scope) hidesAsAddress(e *Entity) bool {
	switch {
	case e.Sort == model.EntryEvent && HoldsAddresses(e.Kind):
		return true // it may record a change of a setting, or the answer to a delivery
	case e.Sort == model.EntryEvent && (e.Kind == KindOpenAlert || e.Kind == KindRule):
		return e.Subject != nil && s.HidesTextOf(e) // a search would find a word that was only masked
	case OfIncident(e.Kind) && e.Subject != nil && slices.ContainsFunc(e.Subject.Quotes, s.hidesQuote):
		return true
	}
	return s.HidesEntry(e.Kind, e.Name)
}

// hidesQuote reports whether an incident or an entry may repeat an address with an alert or a command.
func (s *Scope) hidesQuote(quote Entity) bool {
	if quote.Kind == KindOpenAlert {
		return s.HidesTextOf(&quote)
	}
	return HoldsAddresses(quote.Kind)
}
