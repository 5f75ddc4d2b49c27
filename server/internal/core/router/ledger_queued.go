package router

import (
	"context"
	"slices"

	"banyan/server/internal/core/controller"
	"banyan/store"
)

// QueueChanged returns a channel that is closed at the next change of a request in the durable
// queue.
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

// QueuedRequest decodes the request of a row that QueuedCalls returned.
func (r *Router) QueuedRequest(ctx context.Context, row *store.Ledger) (Request, error) {
	return r.Ledger.decodeRequest(ctx, row)
}
