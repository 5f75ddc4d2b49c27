package server

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/condition"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store"
)

// eventFilter is what somebody wants to have of the log, and may see.
type eventFilter struct {
	node         *Searcher
	who          access.Principal
	least        model.Severity
	below        model.Path
	source, name string
	words        store.Words
	where        *condition.Condition         // nil where there is none
	blind        bool                         // the condition knows nothing of what events refer to
	seen         map[model.ContextID][]string // paths by context; none for those that may not be seen, or are not meant
}

// parseFilter reads what is wanted, whoever asks.
func parseFilter(q *apiv1.EventFilter) (f *eventFilter, err error) {
	f = &eventFilter{source: q.GetSource(), name: q.GetName()}
	if q.GetPath() != "" {
		if f.below, err = model.ParsePath(q.GetPath()); err != nil {
			return nil, err
		}
	}
	if q.GetSeverity() != "" {
		if f.least, err = model.ParseSeverity(q.GetSeverity()); err != nil {
			return nil, err
		}
	}
	if f.where, err = condition.Optional(q.GetWhere()); err != nil {
		return nil, err
	}
	f.words, err = store.ParseWords(q.GetText())
	return f, err
}

var _ eventSight = (*eventFilter)(nil)

// knows reports whether the caller may see an event.
func (f *eventFilter) knows(e *model.KeptEvent) bool { return f.pathOf(e.Context) != "" }

// wanted reports whether an event is meant and may be seen.
func (f *eventFilter) wanted(e *model.KeptEvent) bool { return f.names(e) && f.pathOf(e.Context) != "" }

// names reports whether an event has the source and the name that are meant.
func (f *eventFilter) names(e *model.KeptEvent) bool {
	return (f.source == "" || f.source == e.Source) && (f.name == "" || f.name == e.Name)
}

// holds reports whether the condition holds for a wanted event, by what the caller may know of it. Where its context is mounted more than once, one of its paths is enough.
func (f *eventFilter) holds(e *model.KeptEvent) bool {
	shown := func(v model.Value) model.Value { return f.node.router.shown(f.who, v) }
	if f.blind {
		shown = unreferred
	}
	subject := &condition.Subject{KeptEvent: e, Shown: shown}
	return slices.ContainsFunc(f.pathsOf(e.Context), func(path string) bool {
		subject.Path = strings.TrimPrefix(path, goneContext)
		return f.where.Holds(subject)
	})
}

// query is how the log is asked for what is meant.
func (f *eventFilter) query() store.EventQuery {
	q := store.EventQuery{Least: f.least, Words: f.words, Wanted: f.wanted, Bytes: mostFetched}
	if f.where != nil {
		q.Where = f.holds
	}
	return q
}

// pathOf is where a context is that the caller may see, and that is meant; empty for others.
func (f *eventFilter) pathOf(id model.ContextID) string {
	if paths := f.pathsOf(id); len(paths) > 0 {
		return paths[0]
	}
	return ""
}

// pathsOf is all of that: a context can be mounted more than once. Of one that is gone nobody can tell any more who might have seen it:
// its events are for who may administer the log.
func (f *eventFilter) pathsOf(id model.ContextID) (found []string) {
	if found, known := f.seen[id]; known {
		return found
	}
	tree, decider := f.node.Tree, f.node.router.Decider()
	paths := tree.ByID(id)
	for _, path := range paths {
		if c, there := tree.Lookup(path); there && f.below.Contains(path) && sees(decider, f.who, &c) {
			found = append(found, path.String())
		}
	}
	if len(paths) == 0 && f.below.IsRoot() {
		entity := access.Entity{Path: eventsPath, Kind: KindEvents}
		if decider.Decide(access.Question{Principal: f.who, Entity: entity, Need: model.RightAdminister}).Allowed {
			found = []string{goneContext}
		}
	}
	if f.seen == nil {
		f.seen = map[model.ContextID][]string{}
	}
	f.seen[id] = found
	return found
}

// goneContext stands in the place of the path of a context that is gone.
const goneContext = "-"
