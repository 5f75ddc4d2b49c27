package router

import (
	"context"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
)

// auditRows returns the audit rows to commit for a request, or none if it is not audited.
func (r *Router) auditRows(ctx context.Context, who access.Principal, q *Request, outcome string) []store.Change {
	switch {
	case q.unaudited:
		return nil
	case len(q.Edits) == 1 && q.Edits[0].Op == controller.OpMove: // at every node, so that the rows of what moves can be found
	case q.Op != controller.OpApply || outcome != audit.OutcomeDone || q.audited: // only the owner audits each edit of a forwarded batch
		return append(audit.AuditChanges(r.auditRow(ctx, who, q, outcome)), r.tenantRows(ctx, who, q, outcome)...)
	}
	rows := make([]store.Change, len(q.Edits))
	for i := range q.Edits {
		edit := q.Edits[i].request(q.ID)
		rows[i] = r.auditRow(ctx, who, &edit, outcome)
	}
	return rows
}

// tenantRows returns a row for each edit of a forwarded batch that is inside a tenant, because the tenant's
// audit log is read from this node's.
func (r *Router) tenantRows(ctx context.Context, who access.Principal, q *Request, outcome string) (rows []store.Change) {
	if outcome == audit.OutcomeForwarded {
		return nil
	}
	for i := range q.Edits {
		if isolation.InHome(r.tree, q.Edits[i].Path) {
			edit := q.Edits[i].request(q.ID)
			rows = append(rows, r.auditRow(ctx, who, &edit, outcome))
		}
	}
	return rows
}

// request converts an edit to a request, for its audit row.
func (e *Edit) request(id [16]byte) Request {
	return Request{ID: id, Op: e.Op, Path: e.Path, Kind: e.Kind, Arguments: e.Settings, Below: e.Below, edit: e}
}

// runAudited audits an action that is not a commit: as begun or forwarded before it runs, and with
// its outcome afterwards. If the first row cannot be written, the action does not run. A request
// that is relayed for a peer is audited only by its origin and its owner.
func (r *Router) runAudited(ctx context.Context, who access.Principal, q *Request, as string, do func() error) error {
	rows := r.auditRows(ctx, who, q, as)
	if len(rows) == 0 || as == audit.OutcomeForwarded && who.Link != "" {
		return do()
	}

	if _, err := r.Commits.Do(ctx, store.Commit{Changes: rows}); err != nil {
		return err
	}
	q.audited = true
	err := do()
	problem := r.commitDetached(ctx, store.Commit{Changes: r.endingRows(ctx, who, q, err)})
	if problem != nil && err == nil {
		err = &model.Error{Kind: model.KindUnknownFate, Detail: "it was done, but that could not be recorded", Err: problem}
	}
	return err
}

// commitDetached commits the record of something that has happened, even if the caller has disconnected.
func (r *Router) commitDetached(ctx context.Context, c store.Commit) error {
	if len(c.Changes) == 0 && c.Done == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	_, err := r.Commits.Do(ctx, c)
	return err
}

// endText returns the audit outcome for a request that ended with err, which may be nil.
func endText(err error) string {
	if err == nil {
		return audit.OutcomeDone
	}
	return audit.FailedText(err)
}

// auditRefusal audits a denied request. Hidden and missing contexts are both audited, so that the
// response time does not tell them apart.
func (r *Router) auditRefusal(ctx context.Context, who access.Principal, q *Request, err error) {
	kind := model.KindOf(err)
	isRefusal := kind == model.KindDenied || kind == model.KindNotFound
	if q.audited || q.unaudited || !isRefusal {
		return
	}
	r.audit.Refused(ctx, r.auditRow(ctx, who, q, audit.FailedText(err)))
}
