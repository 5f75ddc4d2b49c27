package snmptrap

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"banyan/internal/text/charset"
	"banyan/model"
)

const (
	eventTrap      = "trap"
	eventUndecoded = "undecoded"

	maxVariables = 240  // varbinds of a trap that become event fields
	maxMessage   = 4096 // octets
	ownFields    = 8    // fields of an event besides the varbinds
)

// origin describes how a trap arrived.
type origin struct {
	sender  netip.Addr
	version int64
	user    string // SNMP v3 only
	context string
}

var versionValues = map[int64]model.Value{
	version1: model.String(versionNames[version1]), version2c: model.String(versionNames[version2c]), version3: model.String(versionNames[version3]),
}

// eventOf converts a notification to an event, without the raw bytes. ok is false if one of its
// OIDs is malformed.
func (r *receiver) eventOf(n *notification, from origin) (e model.Event, ok bool) {
	trap, ok := r.names.trap(n.trap, n.translated)
	if !ok {
		return e, false
	}
	e = model.Event{
		Name: eventTrap, Severity: r.severities.of(trap.name, trap.oid), Source: sourceOf(n, from.sender),
		Fields: make([]model.Argument, 0, ownFields+2*min(len(n.varbinds), maxVariables)),
	}
	add := func(name string, v model.Value) { e.Fields = append(e.Fields, model.Argument{Name: name, Value: v}) }
	add("trap_oid", model.String(trap.oid))
	add("trap", model.String(trap.name))
	add("version", versionValues[from.version])
	if ticks, ok := unsigned(n.uptime.octets); ok {
		add("uptime", model.Duration(time.Duration(uint32(ticks))*tick))
	}
	if from.user != "" {
		add("user", model.String(from.user))
	}
	if from.context != "" {
		add("context_name", model.String(from.context))
	}
	sender := from.sender.String()
	if sender != e.Source {
		add("network.peer.address", model.String(sender))
	}
	r.text = append(r.text[:0], trap.name...)
	encoding := r.encodings.Of(e.Source, sender)
	for i := range n.varbinds {
		if ok = r.addVariable(&e, &n.varbinds[i], i, encoding); !ok {
			return e, false
		}
	}
	e.Message = string(r.text)
	return e, true
}

// addBareNames repeats each variable under its name without the index, so that one rule serves all
// ports. If several have the same name, the first gets it. It stops at the limits of an event.
func (r *receiver) addBareNames(e *model.Event, n *notification) {
	count := min(len(n.varbinds), maxVariables)
	first := len(e.Fields) - count
	room := model.MaxEventBytes - e.Size()
	for i := range count {
		l, _ := r.names.label(n.varbinds[i].oid)
		bare := model.Argument{Name: l.name, Value: e.Fields[first+i].Value}
		if len(l.name) > maxLabelBytes || slices.ContainsFunc(e.Fields, func(f model.Argument) bool { return f.Name == l.name }) {
			continue
		}
		room -= (&model.Event{Fields: []model.Argument{bare}}).Size()
		if room < 0 || len(e.Fields) == model.MaxEventFields {
			return
		}
		e.Fields = append(e.Fields, bare)
	}
}

// addVariable adds a variable to an event's fields and to the text of its message.
func (r *receiver) addVariable(e *model.Event, v *varbind, at int, encoding charset.Encoding) bool {
	l, ok := r.names.label(v.oid)
	if !ok || at >= maxVariables {
		return ok
	}
	if v.tag == tagOctets {
		octets, decodable := asText(v.octets, l.object, encoding)
		v = &varbind{oid: v.oid, tag: v.tag, octets: octets}
		if !decodable {
			r.undecodable = e.Source
		}
	}
	field := l.field
	for i := range e.Fields {
		if e.Fields[i].Name == field {
			field += "#" + strconv.Itoa(at+1) // a duplicate name
			break
		}
	}
	e.Fields = append(e.Fields, model.Argument{Name: field, Value: v.value(l.object)})
	if len(r.text) < maxMessage && l.name != "snmpTrapAddress" && l.name != "snmpTrapEnterprise" {
		r.text = append(append(append(r.text, ' '), l.name...), '=')
		r.text = r.names.appendFormatted(r.text, v, l.object)
	}
	return true
}

// sourceOf returns the agent that a trap is about: the address in the trap, which a proxy sets, or
// else the sender's.
func sourceOf(n *notification, sender netip.Addr) string {
	if at, ok := netip.AddrFromSlice(n.address); ok && !at.IsUnspecified() {
		return at.String()
	}
	return sender.String()
}

// undecoded returns the event for a datagram that cannot be decoded, without the raw bytes.
func undecoded(sender netip.Addr, why error) model.Event {
	return model.Event{
		Name: eventUndecoded, Severity: model.SeverityNotice, Source: sender.String(), Message: "a datagram could not be decoded: " + why.Error(),
	}
}
