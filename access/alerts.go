package access

import (
	"slices"
	"strings"

	"banyan/model"
)

// An alert is at ROOT/alerts/DEFINITION/SUBJECT/KEY, where ROOT is the root of its owner's tree.
// The path reveals its subject, so a rule that hides ROOT/SUBJECT has to hide the alert too. If the
// Subject is unknown, as for a removed alert, it is parsed from the path.
const (
	alertsFolder   = "/alerts/"
	alertKeyLength = 16 // hexadecimal digits
)

// hidesSubject reports whether text is the path of an alert whose subject is hidden by one of the
// rules before the given index, and returns that rule's number. It tries each /alerts/ in the path,
// since the owner's root is not known.
func (p *Policy) hidesSubject(text string, before int) (rule int, hidden bool) {
	leaf := len(text) - alertKeyLength - 1
	if before == 0 || leaf < 0 {
		return 0, false
	}
	endsInAlertKey := text[leaf] == '/' && strings.Trim(text[leaf+1:], "0123456789abcdef") == ""
	if !endsInAlertKey {
		return 0, false
	}
	for from := 0; ; from++ {
		found := strings.Index(text[from:leaf], alertsFolder)
		if found < 0 {
			return 0, false
		}
		from += found
		_, subject, named := strings.Cut(text[from+len(alertsFolder):leaf], "/")
		subject = text[:from] + "/" + subject
		i := slices.IndexFunc(p.rules[:before], func(r policyRule) bool { return r.matches(subject) })
		if named && i >= 0 && p.rules[i].right == model.RightNone {
			return p.rules[i].number, true
		}
	}
}

// EveryAlert returns an entity that is visible only if no alert of a definition can be hidden. root
// is where the definition's owner has its tree.
func EveryAlert(definition, root model.Path) Entity {
	return Entity{Path: definition, Kind: KindOpenAlert, Subject: &Subject{Kind: KindOpenAlert, Root: root, every: true}}
}

// EveryFinding returns an entity that is visible only if no finding of a rule can be hidden.
func EveryFinding(rule, root model.Path) Entity {
	return Entity{Path: rule, Kind: KindRule, Subject: &Subject{Kind: KindRule, Root: root, every: true}}
}

// SeesAllAlerts reports whether no alert of the definition at path can be hidden from a principal.
func (d *Decider) SeesAllAlerts(who Principal, path model.Path) bool {
	root, definition := model.Root, Entity{Path: path}
	definition.resolve(d.subjects)
	if definition.Subject != nil {
		root = definition.Subject.Root
	}
	return d.Decide(Question{Principal: who, Entity: EveryAlert(path, root), Need: model.RightView}).Allowed
}
