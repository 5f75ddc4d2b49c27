package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// Knowing a channel's address, such as a webhook URL, can be enough to read and forge its messages.
// A scope can therefore hide a node's destinations, and every text that may quote one. The traits of
// each kind say which those are.

// AddressIndex finds the contexts that hold addresses. It is called during walks, so it must not
// call the tree.
type AddressIndex interface {
	// Declared is a model.Declarations.
	Declared(kind string) *model.Schema
	// MayHoldAddresses reports whether the context that is or was at path may be of a kind that holds addresses.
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
	return s.HidesAddresses() && name != "" && s.addresses.Declared(kind).HidesFromDisplays(name)
}

// HidesEventsOf reports whether the scope hides the events of all contexts of a kind. They may record
// a changed setting, or a delivery's response.
func (s *Scope) HidesEventsOf(kind string) bool {
	return s.HidesAddresses() && s.addresses.Declared(kind).Traits.HoldsAddresses()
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
	case e.Sort == model.EntryEvent && s.HidesEventsOf(e.Kind):
		return true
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
	return s.HidesEventsOf(quote.Kind)
}
