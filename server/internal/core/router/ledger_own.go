package router

import (
	"context"
	"crypto/subtle"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// detachedTimeout limits a request that keeps running after its sender has disconnected.
const detachedTimeout = 10 * time.Minute

// Own runs a request that this node owns at most once, or reports its outcome. A request from a
// link runs only if it names the current epoch; otherwise the response is pending, with the
// revision to name.
func (l *requestQueue) Own(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	if l.isRunning(q.ID) {
		return Response{Fate: model.FateStarted}, nil
	}
	idempotent := l.idempotent(q)
	if response, err, known := l.earlierOutcome(ctx, who, q, idempotent); known {
		return response, err
	}

	local := who.Link == ""
	switch {
	case !q.Owner.IsZero() && l.wentBackSince(q.Owner):
		return Response{Fate: model.FateUnknown}, &model.Error{
			Kind: model.KindUnknownFate, Detail: l.router.node + " was put back to an earlier state after the request had been sent, and does not know what became of it",
			Remedy: "check the outcome before retrying",
		}
	case q.Until <= model.TimeOf(l.now()):
		return Response{Fate: model.FateExpired}, endError(model.FateExpired)
	case !local && (q.Look || q.Owner.Epoch != l.store.Epoch()):
		if err := l.checkVisible(who, q); err != nil {
			return Response{Fate: model.FateFailed}, err
		}
		return Response{Fate: model.FatePending, Owner: l.store.Revision()}, nil
	case local:
		if err := l.checkUntil(q); err != nil {
			return Response{}, err
		}
	}
	return l.Do(ctx, who, q)
}

// wentBackSince reports whether this node may have forgotten what it did after a revision. A backup can
// end at that very revision.
func (l *requestQueue) wentBackSince(at model.Position) bool {
	restored := slices.ContainsFunc(l.store.Restores(), func(r store.Restore) bool { return r.After.Ordinal >= at.Epoch.Ordinal })
	return restored || !l.store.RevisionChain().Holds(at)
}

// Do runs a request. One that came over a link continues if the peer disconnects.
func (l *requestQueue) Do(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	row := l.RowOf(who, q, store.RoleOwner, model.FateStarted)
	known, there, err := l.Row(ctx, q.ID)
	if err != nil {
		return Response{Fate: model.FatePending}, err
	}
	if there {
		row.Made, row.Attempts = known.Made, known.Attempts
	}
	row.Attempts = max(row.Attempts, q.Attempt) + 1
	if who.Link == "" {
		if row.Account, err = l.AccountOf(ctx, who); err != nil {
			return Response{}, err
		}
	}
	if err := l.checkCapacity(&row); err != nil && !there {
		return Response{Fate: model.FatePending}, err
	}

	if !l.claim(q.ID) {
		return Response{Fate: model.FateStarted}, nil
	}
	defer l.release(q.ID)
	if response, err, known := l.earlierOutcome(ctx, who, q, l.idempotent(q)); known { // a duplicate started and finished since the first check
		return response, err
	}

	if who.Link != "" {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), detachedTimeout)
		defer cancel()
	}
	q.queueRow = &row
	response, err := l.router.executeWithRetry(ctx, who, q)
	response.Kept, response.Fate = q.ID, fateOf(err)
	if err != nil && !q.audited { // the request did not start
		l.router.auditRefusal(ctx, who, q, err)
		response.Fate = l.outcomeOfUnstarted(ctx, &row, err)
	}
	if q.repeatable && interrupted(err) && response.Fate != model.FatePending {
		response.Fate = model.FateStarted // the originating node asks again, and then learns whether it was done
	}
	l.Reached("recorded")
	return response, err
}

// outcomeOfUnstarted returns the outcome of a request that did not start: failed, unless the error is
// temporary. A refusal is stored only for requests from links, since a local caller gets it
// directly.
func (l *requestQueue) outcomeOfUnstarted(ctx context.Context, row *store.Ledger, err error) model.Fate {
	switch model.KindOf(err) {
	case model.KindUnavailable, model.KindTimeout, model.KindCanceled, model.KindInternal:
		return model.FatePending
	case model.KindUnknownFate:
		return model.FateUnknown
	}
	if row.Link != "" {
		row.Fate = model.FateFailed
		row.Problem = problemBytes(err)
		if problem := l.Put(ctx, *row); problem != nil {
			l.log.Warn("the refusal of a request could not be stored", "request", IDText(row.ID), "error", problem)
		}
	}
	return model.FateFailed
}

// earlierOutcome returns the outcome of a request that has already started, and whether there is one.
func (l *requestQueue) earlierOutcome(ctx context.Context, who access.Principal, q *Request, idempotent bool) (Response, error, bool) { //nolint:revive // the error is the answer's
	known, err := l.router.stored(ctx, q.ID)
	switch {
	case err != nil:
		return Response{Fate: model.FatePending}, err, true
	case !known.found:
		return Response{}, nil, false
	case subtle.ConstantTimeCompare(known.Digest, l.router.digest(who, q)) != 1:
		return Response{Fate: model.FateUnknown}, model.RequestIDReusedError(), true
	case !known.Done && (idempotent || known.repeatable):
		return Response{}, nil, false
	case !known.Done:
		return Response{Fate: model.FateUnknown}, unknownFate(), true
	}
	response, err := l.outcomeOf(who, q, &known.Request)
	return response, err, true
}

// outcomeOf decodes the recorded outcome of a request that has ended.
func (l *requestQueue) outcomeOf(who access.Principal, q *Request, known *store.Request) (Response, error) {
	response := Response{Fate: model.FateDone, Kept: q.ID, Revision: known.Revision, Mirrored: true}
	var outcome linkv1.ExecuteResponse
	switch {
	case len(known.Result) == 0:
		return response, nil
	case q.Op == controller.OpCreate:
		if l.checkVisible(who, q) == nil {
			response.ID, _ = model.ParseContextID(string(known.Result)) // as createOwn records it
		}
		return response, nil
	}
	if err := proto.Unmarshal(known.Result, &outcome); err != nil {
		return response, nil // the request is done; only its results are lost
	}
	if outcome.GetError() != nil {
		response.Fate = model.FateFailed
		return response, proto.ToError(outcome.GetError())
	}
	if l.checkVisible(who, q) == nil { // a caller who lost access learns only that it was done
		response.Results, _ = proto.ToArguments(outcome.GetResults())
		response.Command = l.router.followUps.latest(q.ID, outcome.GetCommand())
	}
	return response, nil
}

// checkVisible refuses a caller who may not see the request's target.
func (l *requestQueue) checkVisible(who access.Principal, q *Request) error {
	switch q.Op {
	case controller.OpCreate:
		return l.router.mayCreate(who, q)
	case controller.OpApply:
		return nil // each edit is authorized when the batch is sent
	}
	_, err := l.router.Look(who, q.Op.String(), q.address())
	return err
}

// idempotent reports whether a request may run again when its outcome is unknown.
func (l *requestQueue) idempotent(q *Request) bool {
	c, there := l.tree.Lookup(q.Path)
	if !there || q.Op != controller.OpCall {
		return false
	}
	at := c.Schema.FunctionIndex(q.Name)
	return at >= 0 && c.Schema.Functions[at].Idempotent
}

func (l *requestQueue) isRunning(id store.RequestID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.running[id]
}

// claim claims a request, so that only one of several concurrent duplicates runs.
func (l *requestQueue) claim(id store.RequestID) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running[id] {
		return false
	}
	l.running[id] = true
	return true
}

func (l *requestQueue) release(id store.RequestID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.running, id)
}

// rowChanges returns the queue row to commit together with a request's effect; none if it is not queued.
func (l *requestQueue) rowChanges(q *Request, fate model.Fate, err error) []store.Change {
	if q.queueRow == nil {
		return nil
	}
	row := *q.queueRow
	row.Fate = fate
	row.Since = model.TimeOf(l.now())
	row.Problem = problemBytes(err)
	return []store.Change{row}
}

// Wrote updates memory after the changes from rowChanges have been committed.
func (l *requestQueue) Wrote(changes []store.Change) {
	for _, c := range changes {
		if row, is := c.(store.Ledger); is {
			l.cacheRow(&row, nil)
		}
	}
}

// recoverInterrupted settles requests that were running when the node stopped. Those that can run
// again stay open. The others end as unknown, unless their effect is known to be committed.
func (l *requestQueue) recoverInterrupted(ctx context.Context) error {
	l.mu.Lock()
	var begun []store.Ledger
	for _, k := range l.rows {
		if k.Role == store.RoleOwner && k.Fate == model.FateStarted && !l.running[k.ID] {
			begun = append(begun, k.Ledger)
		}
	}
	l.mu.Unlock()
	for i := range begun {
		row := begun[i]
		path, _ := model.ParsePath(row.Path)
		if row.Operation == controller.OpCall.String() && l.idempotent(&Request{Op: controller.OpCall, Path: path, Name: row.Name}) {
			continue
		}
		known, err := l.router.stored(ctx, row.ID)
		if err != nil || known.repeatable {
			continue // Sweep ends the request unless it is sent again
		}
		row.Fate = model.FateUnknown
		row.Since = model.TimeOf(l.now())
		row.Problem = problemBytes(unknownFate())
		if known.succeeded() {
			row.Fate, row.Problem = model.FateDone, nil
		}
		if err := l.Put(ctx, row); err != nil && ctx.Err() == nil {
			return err
		}
	}
	return nil
}

// stopAt lets a test stop the node at a step of a queued request.
func (r *Router) stopAt(q *Request, point string) {
	if q.queueRow != nil {
		r.Ledger.Reached(point)
	}
}
