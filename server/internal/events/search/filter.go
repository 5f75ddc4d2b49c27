package search

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
	"banyan/tree"
)

// Filter selects the events that a user asks for and may see.
type Filter struct {
	Node         *Searcher
	Who          access.Principal
	Least        model.Severity
	Below        model.Path
	Source, Name string
	Words        eventlog.Words
	Where        *condition.Condition // nil for none
	Blind        bool                 // hide the targets of references from the condition
	Seen         map[model.ContextID]Places
}

// Places is where a context is within a filter's subtree.
type Places struct {
	visible []string
	all     []model.Path // visible or not
	kind    string
	removed bool // the paths are the last ones of a context that is gone
}

// ParseFilter parses the part of a filter that does not depend on the caller.
func ParseFilter(q *apiv1.EventFilter) (f *Filter, err error) {
	f = &Filter{Source: q.GetSource(), Name: q.GetName()}
	if q.GetPath() != "" {
		if f.Below, err = model.ParsePath(q.GetPath()); err != nil {
			return nil, err
		}
	}
	if q.GetSeverity() != "" {
		if f.Least, err = model.ParseSeverity(q.GetSeverity()); err != nil {
			return nil, err
		}
	}
	if f.Where, err = condition.Optional(q.GetWhere()); err != nil {
		return nil, err
	}
	f.Words, err = eventlog.ParseWords(q.GetText())
	if q.GetAnywhere() {
		f.Words = f.Words.Anywhere()
	}
	return f, err
}

var _ EventSight = (*Filter)(nil)

// Knows reports whether the caller may see an event.
func (f *Filter) Knows(e *model.KeptEvent) bool { return f.PathOf(e) != "" }

// Wanted reports whether an event matches and is visible. It then masks the event for the caller.
func (f *Filter) Wanted(e *model.KeptEvent) bool {
	if !f.Names(e) || f.PathOf(e) == "" {
		return false
	}
	if subjects.MayBeMasked(e) {
		path, _ := model.ParsePath(f.PathOf(e)) // the root for GoneContext
		subjects.SightOf(f.Node.Tree, f.Node.Router.Decider(), f.Who).MaskEvent(f.Node.Subjects, path, e)
	}
	return true
}

// Names reports whether an event has the requested source and name.
func (f *Filter) Names(e *model.KeptEvent) bool {
	sourceMatches := f.Source == "" || f.Source == e.Source
	return sourceMatches && (f.Name == "" || f.Name == e.Name)
}

// Holds evaluates the condition on a wanted event, using only what the caller may see. If the
// event's context is mounted more than once, a match at any path is enough.
func (f *Filter) Holds(e *model.KeptEvent) bool {
	shown := func(v model.Value) model.Value { return f.Node.Router.Shown(f.Who, v) }
	if f.Blind {
		shown = router.Unreferred
	}
	subject := &condition.Subject{KeptEvent: eventrecorder.WithoutSecrets(e), Shown: shown}
	return slices.ContainsFunc(f.pathsOf(e), func(path string) bool {
		subject.Path = strings.TrimPrefix(path, GoneContext)
		return f.Where.Holds(subject)
	})
}

// Query returns the log query for this filter.
func (f *Filter) Query() eventlog.Query {
	q := eventlog.Query{Least: f.Least, Words: f.Words, Wanted: f.Wanted, Bytes: eventrecorder.MostFetched}
	q.Pushdown = pushdown(f.Source, f.Name, f.Where, f.Blind)
	if f.Where != nil {
		q.Where = f.Holds
	}
	return q
}

// PathOf returns the path of an event that is visible and selected, or "".
func (f *Filter) PathOf(e *model.KeptEvent) string {
	if paths := f.pathsOf(e); len(paths) > 0 {
		return paths[0]
	}
	return ""
}

// pathsOf returns all such paths, since a context can be mounted more than once.
func (f *Filter) pathsOf(e *model.KeptEvent) (found []string) {
	places := f.placesOf(e.Context)
	overLink := f.Who.Link != "" // an export can leave out single events
	hidesAddresses := f.Who.Scope.HidesEventsOf(places.kind)
	byEvent := overLink || subjects.MayHaveSubject(e.Name) || hidesAddresses
	if len(places.all) == 0 || !byEvent {
		return places.visible
	}
	if overLink && e.Name == eventrecorder.EventAct {
		return nil // user actions are not shown to other nodes
	}
	for _, path := range places.all {
		if f.Node.Router.Decide(f.Who, f.Node.Subjects.OfEvent(path, places.kind, e), model.RightView, false).Allowed {
			found = append(found, path.String())
		}
	}
	return found
}

// countedPath returns the path of a context whose events the caller has counted.
func (f *Filter) countedPath(id model.ContextID) string {
	places := f.placesOf(id)
	if len(places.visible) > 0 {
		return places.visible[0]
	}
	if places.kind != access.KindAlert {
		return ""
	}
	for _, path := range places.all {
		if len(places.all) == 1 || f.Node.Router.Decider().MayMatchBelow(f.Who, path) {
			return path.String()
		}
	}
	return ""
}

// IsRemoved reports whether an event's context no longer exists.
func (f *Filter) IsRemoved(e *model.KeptEvent) bool { return f.placesOf(e.Context).removed }

// SeesRemoved reports whether the caller sees a removed device or part in the filter's subtree.
func (f *Filter) SeesRemoved() bool {
	return slices.ContainsFunc(f.Node.Subjects.RemovedBelow(f.Below), func(gone tree.Tombstone) bool { return len(f.placesOf(gone.ID).visible) > 0 })
}

// placesOf finds a context. A removed device is at its last path. Rights on any other removed context can no
// longer be determined, so only administrators of the log see its events.
func (f *Filter) placesOf(id model.ContextID) (found Places) {
	if found, known := f.Seen[id]; known {
		return found
	}
	may := func(path model.Path, kind string, need model.Right) bool {
		return f.Node.Router.Decide(f.Who, access.Entity{Path: path, Kind: kind}, need, false).Allowed
	}
	add := func(path model.Path, kind string) {
		if !f.Below.Contains(path) {
			return
		}
		if may(path, kind, model.RightView) {
			found.visible = append(found.visible, path.String())
		}
		found.all, found.kind = append(found.all, path), kind
	}

	paths := f.Node.Tree.ByID(id)
	for _, path := range paths {
		if c, exists := f.Node.Tree.Lookup(path); exists {
			add(path, c.Schema.Kind)
		}
	}
	if len(paths) == 0 && !f.Node.Withdrawn(id) {
		last, known := f.Node.PlaceOf(id)
		found.removed = last.Removed || !known
		if known {
			add(last.Path, last.Kind)
		} else if f.Below.IsRoot() && may(controller.EventsPath, controller.KindEvents, model.RightAdminister) {
			found.visible = []string{GoneContext}
		}
	}
	if f.Seen == nil {
		f.Seen = map[model.ContextID]Places{}
	}
	f.Seen[id] = found
	return found
}

// GoneContext is shown instead of the path of a removed context.
const GoneContext = "-"
