package subscription

import (
	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Summarizing is a Selection that hides the variables which count or name other contexts, unless it
// shows all of those. Its answer for a context may change only when that context does.
type Summarizing interface {
	Selection
	// Declared is a model.Declarations.
	Declared(kind string) *model.Schema
	// HidesSummaries reports whether a context that has summaries lacks them.
	HidesSummaries(path model.Path, kind string) bool
}

func (v *View) hidesSummaries(c *tree.Context) bool {
	s, ok := v.selection.(Summarizing)
	return ok && s.Declared(c.Schema.Kind).HasSummaries(c.Schema) && s.HidesSummaries(c.Path, c.Schema.Kind)
}

// schemaOf returns the visible part of a context's schema. The caller holds View.mu for writing.
func (v *View) schemaOf(c *tree.Context, withoutSummaries bool) (*model.Schema, error) {
	if v.outlines(c) {
		return proto.DeriveSchema(c.Schema, func(model.EntrySort, string) bool { return false })
	}
	shown, err := v.shownSchema(c.Schema)
	if err != nil || !withoutSummaries {
		return shown, err
	}

	if known := v.reduced[c.Schema.Hash]; known != nil {
		return known, nil
	}
	declared := v.selection.(Summarizing).Declared(c.Schema.Kind)
	shown, err = proto.DeriveSchema(shown, func(sort model.EntrySort, name string) bool {
		return sort != model.EntryVariable || !declared.IsSummary(name)
	})
	if err == nil {
		v.reduced[c.Schema.Hash] = shown
	}
	return shown, err
}
