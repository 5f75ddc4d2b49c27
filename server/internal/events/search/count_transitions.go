package search

import (
	"context"
	"maps"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/store/eventlog"
)

// A transition is visible if its alert is, but a count does not say which alert it belongs to. Unless
// the caller sees all alerts of a definition, its transitions are therefore read one by one to be
// counted. The same applies to the findings of a correlation rule.

// partlyVisible returns a test for whether a context's events of some name must be read one by one.
func (c *Census) partlyVisible(sight EventSight) func(model.ContextID, string) bool {
	type named struct {
		id   model.ContextID
		name string
	}
	known := map[named]bool{}
	return func(id model.ContextID, name string) bool {
		if !subjects.MayHaveSubject(name) || c.Name != "" && c.Name != name {
			return false
		}
		partly, asked := known[named{id, name}]
		if !asked {
			all := &model.KeptEvent{Event: model.Event{Context: id, Name: name, Severity: model.SeverityCritical}}
			one := *all
			one.Fields = make([]model.Argument, 1) // a finding that names nothing
			partly = !sight.Knows(all) && (c.maySeeAlerts(id) || sight.Knows(&one))
			known[named{id, name}] = partly
		}
		return partly
	}
}

// maySeeAlerts reports whether a context is an alert definition on a node that the caller sees at
// least in part.
func (c *Census) maySeeAlerts(id model.ContextID) bool {
	for _, path := range c.Node.Tree.ByID(id) {
		s := c.Node.Subjects.Of(path)
		isDefinition := s != nil && s.Kind == access.KindAlert
		if isDefinition && c.Below.Contains(path) && c.Reaches(s.Root) {
			return true
		}
	}
	return false
}

// scan scans this node's log in bulk. If it meets partly visible events, a second scan reads those
// one by one.
func (c *Census) scan(ctx context.Context, q eventlog.Scan, sight EventSight, do func(*model.KeptEvent, uint64)) error {
	if !q.Alike {
		return c.Log.Kept.Scan(ctx, q, do)
	}
	partly := c.partlyVisible(sight)
	wanted := q.Wanted
	met := false
	q.Wanted = func(e *model.KeptEvent) bool {
		if partly(e.Context, e.Name) {
			met = true
			return false
		}
		return wanted(e)
	}
	if err := c.Log.Kept.Scan(ctx, q, do); err != nil || !met {
		return err
	}

	test := q.Pushdown.Test
	q.Alike = false
	q.Wanted = func(e *model.KeptEvent) bool { return partly(e.Context, e.Name) && wanted(e) }
	q.Pushdown.Test = func(e *model.KeptEvent) bool {
		return subjects.MayHaveSubject(e.Name) && (test == nil || test(e))
	}
	return c.Log.Kept.Scan(ctx, q, do)
}

// visibleCounts returns the part of a peer's counts that the caller may see here.
func (m *Mount) visibleCounts(ctx context.Context, c *Census, counts map[model.EventClass]uint64) (map[model.EventClass]uint64, error) {
	partly := c.partlyVisible(m.sight)
	names := map[string]bool{}
	maps.DeleteFunc(counts, func(class model.EventClass, _ uint64) bool {
		otherName := c.Name != "" && c.Name != class.Name
		if m.ownerOf(class.Context).IsZero() || class.Severity < c.Least || otherName {
			return true
		}
		if partly(class.Context, class.Name) {
			names[class.Name] = true
		}
		return !m.sight.Knows(&model.KeptEvent{Event: model.Event{Context: class.Context, Name: class.Name, Severity: class.Severity}})
	})

	defer func() { m.onlyName = "" }()
	for m.onlyName = range names {
		read, err := m.recount(ctx, c)
		if err != nil {
			return nil, err
		}
		for class, count := range read {
			if partly(class.Context, class.Name) {
				counts[class] = count
			}
		}
	}
	return counts, nil
}
