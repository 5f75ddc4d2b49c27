package controller

import "banyan/model"

// Package server publishes these names through its aliases, so they stay. Modules ask Env.Releases instead.

// Origin is the last release up to 0.4.0 that has run a node: "0.4.0", or "0.3.0" for that and all earlier
// ones. It is empty if a later release created the node.
type Origin string

// SchemaAfter is SchemaFor. A node's kinds already take its origin into account.
func (k Kind) SchemaAfter(stored *model.Schema, _ Origin) *model.Schema { return k.SchemaFor(stored) }
