package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// Knowing a channel's address, such as a webhook URL, can be enough to read and forge its messages.
// A scope can therefore hide a node's destinations, and every text that may quote one. The rules
// use kinds and names rather than a flag in the schema, because older providers would not set it.

// destinationKinds are the kinds whose settings say where, how or to whom a node sends. Of their
// entries, only stateVariables are shown.
var destinationKinds = set(strings.Fields(`
	email webhook xmpp alertmanager heartbeat route desk remote-write kafka-sink nats-sink postgres-sink parquet-sink
	user token foreign-user`))

// stateVariables are the variables of destinations that cannot contain an address: numbers, times
// and the state.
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

// quotingEntries may contain any text from other contexts. The settings are raw stored records. The
// functions are answered by their owner, which receives only a scope's rules, not its address filter.
var quotingEntries = map[string][]string{
	KindOpenAlert:     {"state"},
	KindIncident:      {"record"},
	KindIncidentEntry: {"record"},
	KindAlert:         {"test"},
	KindRule:          {"behind"},
}

// HoldsAddresses reports whether contexts of a kind contain a destination address.
func HoldsAddresses(kind string) bool { return destinationKinds[kind] || addressEntries[kind] != nil }

// AddressIndex finds the contexts that hold addresses. It is called during walks, so it must not
// call the tree.
type AddressIndex interface {
	// MayHoldAddresses reports whether HoldsAddresses may be true for the context that is or was at path.
	MayHoldAddresses(path model.Path) bool
}

// WithoutAddresses returns a scope that also hides destinations: their settings, error texts and
// events, and the transitions, findings and incidents about them. Their state and their open alerts
// stay visible; see HidesTextOf.
//
// This filter is not forwarded in a Restriction. The node that has the scope applies it to
// everything that it shows.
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
// scope hides. If so, the caller must omit them.
func (s *Scope) HidesTextOf(alert *Entity) bool {
	if !s.HidesAddresses() {
		return false
	}
	subject := alert.Subject
	if subject == nil || subject.every {
		return true
	}
	holds := s.addresses.MayHoldAddresses
	return holds(subject.Path) || slices.ContainsFunc(subject.Named, holds) || reportsDestination(alert.Path)
}

// destinationAlerts are the built-in alert definitions that quote a destination's error. Their names
// identify such alerts even if the destination has been removed or is not exported.
var destinationAlerts = strings.Fields("channel-failing route-failing desk-failing pagerduty-failing report-failing")

func reportsDestination(alert model.Path) bool {
	return slices.ContainsFunc(destinationAlerts, func(name string) bool { return strings.Contains(textOf(alert), alertsFolder+name+"/") })
}

// hidesAsAddress reports whether a scope without addresses hides an entity, whatever its rules say.
func (s *Scope) hidesAsAddress(e *Entity) bool {
	switch {
	case e.Sort == model.EntryEvent && HoldsAddresses(e.Kind):
		return true // it may record a changed setting, or a delivery's response
	case e.Sort == model.EntryEvent && (e.Kind == KindOpenAlert || e.Kind == KindRule):
		return e.Subject != nil && s.HidesTextOf(e) // masking is not enough, since a search would still match the text
	case OfIncident(e.Kind) && e.Subject != nil && slices.ContainsFunc(e.Subject.Quotes, s.hidesQuote):
		return true
	}
	return s.HidesEntry(e.Kind, e.Name)
}

// hidesQuote reports whether an alert or command quoted by an incident may contain an address.
func (s *Scope) hidesQuote(quote Entity) bool {
	if quote.Kind == KindOpenAlert {
		return s.HidesTextOf(&quote)
	}
	return HoldsAddresses(quote.Kind)
}
