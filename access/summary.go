package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// IsSummary reports whether a variable counts or names other contexts: a definition's inputs, or what
// lies below its own context. It is hidden from anyone who may not see all of those.
func IsSummary(kind, variable string) bool { return slices.Contains(Summaries(kind), variable) }

// Summaries lists the summary variables of a kind. They are not flagged in the schema, because older
// providers would not set the flag.
func Summaries(kind string) []string { return summaries[kind] }

var summaries = map[string][]string{
	KindAlert:            {"watched"},
	kindDevices:          {"devices", "devices_ok", "devices_silent", "polls"},
	"mqtt-broker":        {"last_refusal", "last_unreadable", "blocked_client"},
	"mqtt":               {"last_refused_message"},
	"amqp":               {"last_refused_message"},
	"push":               {"last_refused_message"},
	"snmp":               {"problems"},
	"zabbix":             {"problems"},
	"nagios":             {"problems"},
	"sql":                {"unreadable"},
	"http":               {"unreadable"},
	"coap":               {"unreadable"},
	"bacnet":             {"warning"},
	"prometheus-targets": {"detail"},
	"metrics-receiver":   {"detail"},
}

// MayLackParts reports whether the settings of a device of this kind decide if it has contexts below it.
func MayLackParts(kind string) bool {
	return slices.Contains([]string{"amqp", "coap", "http", "mqtt", "push", "sql"}, kind)
}

// HasSummaries reports whether a context with this schema has summaries. A device that cannot have
// child contexts (parts) has none, since those variables then describe the device itself.
// devices.WithParts marks the other devices by setting the variable's Right.
func HasSummaries(s *model.Schema) bool {
	names := Summaries(s.Kind)
	if !MayLackParts(s.Kind) {
		return len(names) > 0
	}
	at := s.VariableIndex(names[0])
	return at >= 0 && s.Variables[at].Right == model.RightView
}

// PartIndex is a Subjects that also knows which devices have no summaries.
type PartIndex interface {
	// LacksParts reports whether there is a device at path for which HasSummaries is false.
	LacksParts(path model.Path) bool
}

func (e *Entity) isSummary() bool {
	return e.Sort == model.EntryVariable && !e.lacksParts && IsSummary(e.Kind, e.Name)
}

// resolveParts records whether the entity is a variable of a device that cannot have parts.
func (e *Entity) resolveParts(subjects Subjects) {
	if !e.isSummary() {
		return
	}
	index, knows := subjects.(PartIndex)
	e.lacksParts = knows && index.LacksParts(e.Path)
}

// summarized returns what the summaries of the entity's context are about.
func (e *Entity) summarized() []model.Pattern {
	switch {
	case e.Kind != KindAlert:
		return []model.Pattern{patternBelow(e.Path)}
	case e.Subject == nil: // it was removed, and may have watched anything
		return []model.Pattern{model.Everything}
	}
	return e.Subject.Patterns
}

// patternBelow matches everything below a path.
func patternBelow(path model.Path) model.Pattern {
	pattern, err := model.ParsePattern(textOf(path) + "/*/**")
	if err != nil { // the path is too deep for the pattern
		return model.Everything
	}
	return pattern
}

// EverythingBelow returns an entity that is visible only if no context below a path can be hidden by
// its path.
func EverythingBelow(path model.Path) Entity {
	return Entity{Kind: KindOpenAlert, Subject: &Subject{Kind: KindOpenAlert, Patterns: []model.Pattern{patternBelow(path)}, whole: true}}
}

// anyChild is a last path segment in Subject.Named that means everything below the parent. An older
// release treats it as an ordinary child, which only a rule with a wildcard matches.
const anyChild = "_all_below"

// NameAllBelow returns the entry of Subject.Named that stands for everything below a path.
func NameAllBelow(path model.Path) model.Path {
	child, err := path.Child(anyChild)
	if err != nil { // nothing can be below it
		return path
	}
	return child
}

// matchNamed returns the rule that decides for an entry of Subject.Named.
func (rules ruleList) matchNamed(path model.Path) *policyRule {
	if path.Base() == anyChild {
		return rules.matchWhole(patternBelow(path.Parent()))
	}
	return rules.match(textOf(path))
}

// matchWhole returns the first rule that covers the whole pattern or denies part of it.
func (rules ruleList) matchWhole(pattern model.Pattern) *policyRule {
	return rules.first(func(r *policyRule) bool {
		return covers(r.pattern, pattern) || r.denies() && overlaps(r.pattern, pattern)
	})
}

// onWhole gives view if nothing that the patterns match is hidden.
func (rules ruleList) onWhole(patterns []model.Pattern) verdict {
	v := verdict{right: model.RightView}
	for _, pattern := range patterns {
		r := rules.matchWhole(pattern)
		v.rule = r.number
		if r.right == model.RightNone {
			return verdict{rule: r.number}
		}
	}
	return v
}

// HidesSummaries reports whether the selection omits the summaries of a context that it selects.
func (s *Selection) HidesSummaries(path model.Path, kind string) bool {
	e := Entity{Path: path, Kind: kind}
	e.resolve(s.subjects)
	return len(Summaries(kind)) > 0 && s.hidesSummaries(&e)
}

func (s *Selection) hidesSummaries(e *Entity) bool {
	return slices.ContainsFunc(s.parts, func(p *part) bool {
		if e.Kind != KindAlert && p.mayOmitBelow(e.Kind) {
			return true
		}
		return !p.whole && p.rules.onWhole(e.summarized()).right == model.RightNone
	})
}

// mayOmitBelow reports whether the export's kinds can leave out what the summaries of a kind are about.
func (p *part) mayOmitBelow(kind string) bool {
	for omitted := range p.except {
		if MayBeBelow(kind, omitted) {
			return true
		}
	}
	return len(p.kinds) > 0
}

// MayBeBelow reports whether the summaries of one kind can be about contexts of another. The kinds of
// parts have a dot, as in snmp.interfaces.
func MayBeBelow(kind, other string) bool {
	switch {
	case other == "folder", strings.Contains(other, "."):
		return true
	case kind == kindDevices:
		return slices.Contains(deviceKinds, other)
	}
	return kind == "prometheus-targets" && other == "prometheus"
}

// kindDevices is the kind of the folder /devices.
const kindDevices = "devices"

// deviceKinds are the kinds that the summaries of /devices count.
var deviceKinds = strings.Fields(`amqp bacnet coap dns exec flows host http kafka logfile modbus mqtt mqtt-broker nagios nats
	opcua ping plant prometheus prometheus-targets push simulator snmp snmptrap sql syslog tcp zabbix`)

// Shows reports whether the selection includes an entity.
func (s *Selection) Shows(e Entity) bool {
	e.resolve(s.subjects)
	return s.rightOn(&e) != model.RightNone
}
