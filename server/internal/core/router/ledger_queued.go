package router

import (
	"context"
	"slices"

	"banyan/server/internal/core/controller"
	"banyan/store"
)

// QueueChanged is closed when a request in the durable queue changes after the call.
func (r *Router) QueueChanged() <-chan struct{} {
	r.Ledger.mu.Lock()
	defer r.Ledger.mu.Unlock()
	return r.Ledger.changed
}

// QueuedCalls returns the calls of the named functions that were made on this node and have not ended.
func (r *Router) QueuedCalls(functions []string) (rows []store.Ledger) {
	r.Ledger.mu.Lock()
	defer r.Ledger.mu.Unlock()
	for _, k := range r.Ledger.rows {
		if k.Role == store.RoleMade && k.Operation == controller.OpCall.String() && slices.Contains(functions, k.Name) {
			rows = append(rows, k.Ledger)
		}
	}
	return rows
}

// QueuedRequest reads what a row of QueuedCalls asks for.
func (r *Router) QueuedRequest(ctx context.Context, row *store.Ledger) (Request, error) {
	return r.Ledger.request(ctx, row)
}
