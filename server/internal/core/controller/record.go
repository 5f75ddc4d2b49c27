package controller

import (
	"crypto/rand"
	"strings"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/tree"
)

// A record is a context that the node stores beside one whose past a change or a removal would rewrite.
// It has the same kind, and so the same rights, exports and moves.

// RecordPath returns a new path for a record of the context at a path.
func RecordPath(of model.Path, now time.Time) (model.Path, error) {
	return of.Parent().Child("past-" + now.UTC().Format("20060102-") + strings.ToLower(rand.Text()[:8]))
}

// CreateAlso has a proposal create a record too, without checking it.
func (e *Env) CreateAlso(p *Proposal, path model.Path, kind string, setting func(name string) model.Value) {
	current := e.Kinds[kind].Schema
	create := store.Create{ID: e.Commits.NewID(), Path: path, Schema: current.Hash}
	for _, declared := range current.Settings {
		if value := setting(declared.Name); !value.IsNone() && !value.Equal(declared.Default) {
			create.Settings = append(create.Settings, store.Setting{Name: declared.Name, Value: value})
		}
	}
	p.Also = append(p.Also, store.PutSchema{Schema: current}, create)
}

// IsRecord reports whether a context is a record that reports count. Undo and handovers leave it alone.
func (k Kinds) IsRecord(c *tree.Context) bool {
	isRecord := k[c.Schema.Kind].IsRecord
	return isRecord != nil && isRecord(c)
}
