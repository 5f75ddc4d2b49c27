package subjects

import (
	"cmp"
	"strings"

	"banyan/access"
	"banyan/model"
)

// EventPrefix begins the names of the events of a definition that are transitions of its alerts.
const EventPrefix = "alert_"

// Fields of a transition that say what it is about, as paths of its owner.
const (
	FieldSubject = "subject"
	FieldSites   = "sites" // of link-down: the mount points, separated by commas
	FieldNamed   = "named" // further contexts in its message, separated by commas
)

// anyKey stands for the last segment of an alert's path, which transitions do not record.
const anyKey = "/0000000000000000"

// AlertOf returns the alert that a transition belongs to. Whoever may see that, and nobody else,
// may see the event. An event without fields, as counting makes them, stands for all alerts of the
// definition.
func (x *Index) AlertOf(definition model.Path, e *model.KeptEvent) access.Entity {
	if x == nil {
		return access.EveryAlert(definition, model.Root)
	}
	var subject string
	var sites, named []string
	for _, f := range e.Fields {
		switch f.Name {
		case FieldSubject:
			subject = f.Value.Text()
		case FieldSites:
			sites = strings.Split(f.Value.Text(), ",")
		case FieldNamed:
			named = strings.Split(f.Value.Text(), ",")
		}
	}

	x.mu.RLock()
	defer x.mu.RUnlock()
	root := x.rootOf(definition, cmp.Or(x.entries[definition], &entry{owner: e.Origin}))
	if subject == "" {
		return access.EveryAlert(definition, root)
	}
	return entityOf(definition, x.alert(root, definition, subject, sites, named))
}

func entityOf(definition model.Path, s access.Subject) access.Entity {
	subject, _ := s.Root.Below(s.Path)
	return access.Entity{Path: below(below(definition, subject.String()), anyKey), Kind: access.KindOpenAlert, Subject: &s}
}
