package sinks

import (
	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/search"
)

// source holds the facts that decide who may see a dead letter. They are stored with it, because the
// event or sample itself may expire. Rights are checked at each use, since they and the author change.
type source struct {
	Context model.ContextID `json:"context,omitzero"`

	// Of an event: the fields that refer to contexts, or that may name its subject.
	Origin   model.NodeID   `json:"origin,omitzero"`
	Event    string         `json:"event,omitzero"`
	Severity model.Severity `json:"severity,omitzero"`
	Fields   []field        `json:"fields,omitzero"`

	// Of a sample.
	Path     model.Path `json:"path,omitzero"`
	Kind     string     `json:"kind,omitzero"`
	Variable string     `json:"variable,omitzero"`
}

type field struct {
	Name  string      `json:"name"`
	Value model.Typed `json:"value"`
}

func (r *runner) eventSource(e *model.KeptEvent) source {
	s := source{Context: e.Context, Origin: e.Origin, Event: e.Name, Severity: e.Severity}
	for _, f := range e.Fields {
		mayRefer := f.Value.Type() == model.TypeRef || f.Value.Type() == model.TypeTable
		if mayRefer || subjects.MayHaveSubject(e.Name) {
			s.Fields = append(s.Fields, field{f.Name, model.Typed{Value: r.Router.Shown(r.author.Principal, f.Value)}})
		}
	}
	return s
}

func (r *runner) sampleSource(at model.Address) source {
	s := source{Path: at.Path, Variable: at.Name}
	if c, exists := r.Tree.Lookup(at.Path); exists {
		s.Context = c.ID
		s.Kind = c.Schema.Kind
	}
	return s
}

// sees reports whether a principal may see all of a record.
func (r *runner) sees(who access.Principal, s *source) bool {
	e := model.KeptEvent{Origin: s.Origin, Event: model.Event{Context: s.Context, Name: s.Event, Severity: s.Severity}}
	for _, f := range s.Fields {
		if !r.Router.Shown(who, f.Value.Value).Equal(f.Value.Value) {
			return false
		}
		e.Fields = append(e.Fields, model.Argument{Name: f.Name, Value: f.Value.Value})
	}

	filter := search.Filter{Node: r.Searcher, Who: who}
	path := filter.PathOf(&e)
	if path == "" || s.Variable == "" {
		return path != ""
	}

	variable := access.Entity{Path: s.Path, Kind: s.Kind, Name: s.Variable, Sort: model.EntryVariable}
	if c := r.contextAt(path); c != nil { // it may have moved
		variable.Path = c.Path
	}
	return r.Router.Decide(who, variable, model.RightView, false).Allowed
}
