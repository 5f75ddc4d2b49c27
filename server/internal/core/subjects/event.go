package subjects

import (
	"strings"

	"banyan/access"
	"banyan/internal/ruleevent"
	"banyan/model"
)

// MayHaveSubject reports whether events with this name can be about something besides their context.
func MayHaveSubject(name string) bool {
	return strings.HasPrefix(name, EventPrefix) || ruleevent.IsFinding(name) || name == bacnetNotification
}

// OfEvent returns what a reader must be allowed to view, to see an event of the context with this
// path and kind. The kind is empty if it is no longer known.
func (x *Index) OfEvent(path model.Path, kind string, e *model.KeptEvent) access.Entity {
	entity := access.Entity{Path: path, Kind: kind}
	switch {
	case (kind == access.KindAlert || kind == "") && strings.HasPrefix(e.Name, EventPrefix):
		entity = x.AlertOf(path, e)
	case (kind == access.KindRule || kind == "") && ruleevent.IsFinding(e.Name):
		entity = x.finding(path, e)
	case (kind == kindBACnet || kind == "") && e.Name == bacnetNotification:
		entity.Subject = notification(path, e)
	}
	entity.Sort = model.EntryEvent
	entity.Name = e.Name
	entity.Severity = e.Severity
	return entity
}

// finding returns the entity for a finding of a correlation rule. An event without fields, as used
// for counting, represents all findings of the rule.
func (x *Index) finding(rule model.Path, e *model.KeptEvent) access.Entity {
	root := model.Root
	if x != nil {
		x.mu.RLock()
		root = x.rootOf(rule, &entry{owner: e.Origin})
		x.mu.RUnlock()
	}
	if len(e.Fields) == 0 {
		return access.EveryFinding(rule, root)
	}
	subject := &access.Subject{Kind: access.KindRule, Root: root, Named: allBelow(root, ruleevent.PathsOf(&e.Event))}
	return access.Entity{Path: rule, Kind: access.KindRule, Subject: subject}
}

// A BACnet device has the notifications of its event enrollments, which have no contexts.
const (
	kindBACnet         = "bacnet"
	bacnetNotification = "notification"
	enrollmentPrefix   = "event-enrollment"
	fieldWatched       = "watched"
)

// notification returns the subject of an enrollment's event. The event is hidden if the watched
// object is, just as a finding is hidden if what it names is. An event without fields represents
// all of them.
func notification(device model.Path, e *model.KeptEvent) *access.Subject {
	if len(e.Fields) > 0 && !strings.HasPrefix(e.Source, enrollmentPrefix) {
		return nil
	}
	var watched string
	for _, f := range e.Fields {
		if f.Name == fieldWatched {
			watched = f.Value.Text()
		}
	}
	return &access.Subject{Kind: access.KindRule, Named: []model.Path{NameChild(device, watched)}}
}

// NameChild returns the entry of access.Subject.Named for a child of a device. An invalid segment
// represents any child.
func NameChild(device model.Path, segment string) model.Path {
	if child, err := device.Child(segment); err == nil {
		return child
	}
	return access.NameAllBelow(device)
}

// allBelow translates paths of the node whose tree is at root.
func allBelow(root model.Path, texts []string) (paths []model.Path) {
	for _, text := range texts {
		paths = append(paths, below(root, text))
	}
	return paths
}
