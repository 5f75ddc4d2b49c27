package router

import (
	"context"
	"crypto/subtle"
	"errors"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"

	protobuf "google.golang.org/protobuf/proto"
)

// enqueue queues a local user's request, and waits briefly for its outcome. It first authorizes the
// request as if it were sent now.
func (l *requestQueue) enqueue(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	known, there, err := l.Row(ctx, q.ID)
	if err != nil {
		return Response{}, err
	}
	if there {
		if known.Role != store.RoleMade || subtle.ConstantTimeCompare(known.Digest, l.router.digest(who, q)) != 1 {
			return Response{}, model.RequestIDReusedError()
		}
		return l.awaitOutcome(ctx, q)
	}

	if err := l.checkUntil(q); err != nil {
		return Response{}, err
	}
	if err := l.validate(ctx, who, q); err != nil {
		l.router.auditRefusal(ctx, who, q, err)
		return Response{}, err
	}

	row := l.RowOf(who, q, store.RoleMade, model.FatePending)
	if row.Account, err = l.AccountOf(ctx, who); err != nil {
		return Response{}, err
	}
	if row.Body, err = l.encodeBody(q); err != nil {
		return Response{}, err
	}
	if err := l.checkCapacity(&row); err != nil {
		return Response{}, err
	}
	if err := l.Put(ctx, row, l.router.auditRows(ctx, who, q, audit.OutcomeQueued+": sent until "+q.Until.String())...); err != nil {
		return Response{}, err
	}
	l.Reached("made")

	l.mu.Lock()
	startSending := l.startSending
	l.mu.Unlock()
	if startSending != nil {
		startSending(q.ID)
	}
	return l.awaitOutcome(ctx, q)
}

// checkUntil refuses a deadline that is in the past or more than MostUntil away.
func (l *requestQueue) checkUntil(q *Request) error {
	now := model.TimeOf(l.now())
	switch {
	case q.Until <= now:
		return model.Errorf(model.KindInvalid, "until is in the past: it is %s now", now)
	case q.Until > now+model.Time(MostUntil):
		return model.Errorf(model.KindInvalid, "a request is kept for %s at most", MostUntil)
	}
	return nil
}

// validate runs this node's checks on a request without forwarding it.
func (l *requestQueue) validate(ctx context.Context, who access.Principal, q *Request) error {
	trial := *q
	trial.validateOnly = true
	_, err := l.router.executeWithRetry(ctx, who, &trial)
	if errors.Is(err, errNotForwarded) {
		q.Path = trial.Path // for a batch, the mount point
		return nil
	}
	if err == nil {
		err = model.Errorf(model.KindInternal, "a request was executed while it was being validated")
	}
	return err
}

// encodeBody encodes and encrypts a request.
func (l *requestQueue) encodeBody(q *Request) ([]byte, error) {
	wire, err := RequestWire(q, model.Root, sameValue)
	if err != nil {
		return nil, err
	}
	if c, there := l.tree.Lookup(q.Path); there && q.Op != controller.OpCreate && q.Op != controller.OpApply {
		wire.Target = proto.FromContextID(c.ID)
	}
	plain, err := protobuf.Marshal(wire)
	if err != nil {
		return nil, err
	}
	if len(plain) > store.MaxLedgerBytes {
		return nil, &model.Error{
			Kind: model.KindExhausted, Detail: "it is too large to be kept", Err: model.Errorf(model.KindExhausted, "%d bytes, at most %d are allowed", len(plain), store.MaxLedgerBytes),
			Remedy: "send it in several, or without until",
		}
	}
	return l.store.SealContent(q.ID, "body", plain)
}

// decodeRequest decodes a row's request for the next send.
func (l *requestQueue) decodeRequest(ctx context.Context, row *store.Ledger) (Request, error) {
	encrypted, _, _, err := l.store.LedgerContent(ctx, row.ID)
	if err != nil {
		return Request{}, err
	}
	plain, err := l.store.OpenContent(row.ID, "body", encrypted)
	if err != nil {
		return Request{}, model.Errorf(model.KindCorrupt, "the stored request cannot be read: %w", err)
	}
	var wire linkv1.ExecuteRequest
	if err := proto.Unmarshal(plain, &wire); err != nil {
		return Request{}, err
	}
	q, err := ReadRequest(&wire, model.Root, sameValue)
	if err == nil && wire.GetTarget() != nil {
		err = l.checkSameTarget(&q, wire.GetTarget())
	}
	q.ID = row.ID
	q.Until = row.Until
	q.Owner = row.Owner
	q.Attempt = row.Attempts
	return q, err
}

// checkSameTarget refuses a request if a different context is now at its path, for example because
// another node was mounted there.
func (l *requestQueue) checkSameTarget(q *Request, target *modelv1.ContextId) error {
	id, err := proto.ToContextID(target)
	if err != nil {
		return err
	}
	if c, there := l.tree.Lookup(q.Path); there && c.ID != id {
		return &model.Error{
			Kind: model.KindConflict, Op: q.Op.String(), Path: q.Path, Name: q.Name, Detail: "the context was replaced after the request was made",
			Remedy: "check the new context, and repeat the request",
		}
	}
	return nil
}

func sameValue(v model.Value) model.Value { return v }

// awaitOutcome waits briefly for a request's outcome, or not at all with Async.
func (l *requestQueue) awaitOutcome(ctx context.Context, q *Request) (Response, error) {
	wait := outcomeWait
	if q.Async {
		wait = 0
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	l.Await(ctx, q.ID)

	k, _, err := l.Row(ctx, q.ID)
	if err != nil {
		return Response{Kept: q.ID}, &model.Error{
			Kind: model.KindUnknownFate, Detail: "it has ended, but its outcome cannot be read", Err: err, Remedy: "look again: banyan requests show " + IDText(q.ID),
		}
	}
	if !k.Fate.Ended() {
		return Response{Fate: k.Fate, Kept: q.ID}, nil
	}

	response, err := l.Outcome(context.WithoutCancel(ctx), &k)
	if err == nil && !response.Revision.IsZero() {
		mirrored, cancel := context.WithTimeout(context.WithoutCancel(ctx), mirrorWait)
		defer cancel()
		response.Mirrored = l.router.pulse.Until(mirrored, func() bool { return l.router.reached(q.Path, response.Revision) })
	}
	return response, err
}

// Outcome returns the response of a finished request.
func (l *requestQueue) Outcome(ctx context.Context, k *Kept) (Response, error) {
	response := Response{Fate: k.Fate, Kept: k.ID, Via: k.Via, Mirrored: true}
	if k.Fate != model.FateDone {
		if problem := ProblemOfRow(&k.Ledger); problem != nil {
			return response, problem
		}
		return response, endError(k.Fate)
	}

	_, encrypted, _, err := l.store.LedgerContent(ctx, k.ID)
	if err != nil || len(encrypted) == 0 {
		return response, err
	}
	plain, err := l.store.OpenContent(k.ID, "result", encrypted)
	if err != nil {
		return response, err
	}
	var wire linkv1.ExecuteResponse
	if err := proto.Unmarshal(plain, &wire); err != nil {
		return response, err
	}
	response.Revision = proto.ToPosition(wire.GetRevision())
	response.Command = wire.GetCommand()
	if response.ID, err = ToCreated(wire.GetCreated()); err != nil {
		return response, err
	}
	response.Results, err = proto.ToArguments(wire.GetResults())
	return response, err
}

// endError is the default error for an outcome other than done.
func endError(fate model.Fate) error {
	switch fate {
	case model.FateExpired:
		return &model.Error{Kind: model.KindTimeout, Detail: "its time was over before it could be done, and it is not done"}
	case model.FateUnknown:
		return unknownFate()
	}
	return model.Errorf(model.KindUnavailable, "it was not done")
}

// encodeResult encodes and encrypts a response. It returns nil for one that is too large to store.
func (l *requestQueue) encodeResult(id store.RequestID, r *Response) []byte {
	plain, err := protobuf.Marshal(&linkv1.ExecuteResponse{
		Revision: proto.FromPosition(r.Revision), Results: proto.FromArguments(r.Results), Created: FromCreated(r.ID), Command: r.Command,
	})
	if err != nil || len(plain) == 0 || len(plain) > store.MaxLedgerBytes {
		return nil
	}
	encrypted, err := l.store.SealContent(id, "result", plain)
	if err != nil {
		return nil
	}
	return encrypted
}

// Cancel ends a request that cannot have taken effect yet.
func (l *requestQueue) Cancel(ctx context.Context, who access.Principal, id store.RequestID) error {
	l.stateMu.Lock()
	defer l.stateMu.Unlock()
	open := l.isOpen(id)
	k, _, err := l.Row(ctx, id)
	switch {
	case err != nil:
		return err
	case k.Fate.Ended():
		return &model.Error{Kind: model.KindConflict, Detail: "it has ended: it is " + k.Fate.String()}
	case !open: // the request was deleted, or is committed but not yet in memory
		return NoRequest()
	case k.Role != store.RoleMade:
		return &model.Error{Kind: model.KindConflict, Detail: "it was not made here", Remedy: "cancel it at the node where it was made"}
	case k.Doubt || k.Fate != model.FatePending:
		return &model.Error{
			Kind: model.KindConflict, Detail: "it was sent, and may have been done", Remedy: "wait for its outcome: banyan requests show " + IDText(id) + " --wait",
		}
	}

	row := k.Ledger
	row.Fate = model.FateFailed
	row.Since = model.TimeOf(l.now())
	row.Problem = problemBytes(&model.Error{Kind: model.KindCanceled, Detail: "cancelled by " + who.Chain.String() + ", and not done"})
	return l.Put(ctx, row, l.endRows(&row)...)
}

// Abandon ends the requests that originate here and wait for a site that is gone, so that none
// reaches another site at its path.
func (l *requestQueue) Abandon(ctx context.Context, point model.Path) (err error) {
	l.stateMu.Lock()
	defer l.stateMu.Unlock()
	for _, k := range l.OpenFor(point) {
		if k.Role != store.RoleMade {
			continue // its origin sends it, and is then told that there is no such site
		}

		row := k.Ledger
		problem := &model.Error{Kind: model.KindCanceled, Detail: "its site was retired, and it was not done"}
		row.Fate = model.FateFailed
		row.Since = model.TimeOf(l.now())
		if k.Doubt || k.Fate != model.FatePending {
			row.Fate = model.FateUnknown
			problem = &model.Error{Kind: model.KindUnknownFate, Detail: "its site was retired before it answered"}
		}
		row.Problem = problemBytes(problem)
		err = errors.Join(err, l.Put(ctx, row, l.endRows(&row)...))
	}
	return err
}

// NoRequest returns the error for a request that does not exist or is hidden from the caller.
func NoRequest() error {
	return &model.Error{Kind: model.KindNotFound, Detail: "there is no such request that you may see", Remedy: "see banyan requests --all"}
}
