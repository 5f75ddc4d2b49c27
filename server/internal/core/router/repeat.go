package router

import (
	"context"
	"crypto/subtle"
	"sync"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// requestLocks holds a channel for each locked request ID, which is closed when it is unlocked.
type requestLocks struct{ held sync.Map }

// LockRequest waits until nobody else has locked a request ID, and locks it. It keeps a repeat from
// running beside the original.
func (r *Router) LockRequest(ctx context.Context, id store.RequestID) (unlock func(), err error) {
	own := make(chan struct{})
	for {
		other, locked := r.locks.held.LoadOrStore(id, own)
		if !locked {
			return func() {
				r.locks.held.Delete(id)
				close(own)
			}, nil
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// outcomeIfRepeat returns the original outcome of a set, create or remove that was refused only because it
// is a repeat: what it removed is gone, or what it created is in its way. Otherwise it returns the
// refusal.
func (r *Router) outcomeIfRepeat(ctx context.Context, who access.Principal, q *Request, refusal error) (Response, error) {
	isSingleEdit := q.Op != controller.OpCall && q.Op != controller.OpApply
	mayBeRepeat := isSingleEdit && !q.generatedID && !q.audited
	if !mayBeRepeat || model.KindOf(refusal) == model.KindDenied {
		return Response{}, refusal
	}
	earlier, err := r.stored(ctx, q.ID)
	if err != nil || !earlier.Done || subtle.ConstantTimeCompare(earlier.Digest, r.digest(who, q)) != 1 {
		return Response{}, refusal
	}
	response, err := r.Ledger.outcomeOf(who, q, &earlier.Request)
	response.Fate, response.Kept = model.FateNone, store.RequestID{}
	return response, err
}

// notCanceled replaces a cancellation that the caller did not ask for. It comes from this node or
// the owner stopping, as in a failover, and leaves the outcome open.
func notCanceled(ctx context.Context, err error) error {
	if model.KindOf(err) != model.KindCanceled || ctx.Err() != nil && model.KindOf(context.Cause(ctx)) != model.KindUnavailable {
		return err
	}
	return &model.Error{
		Kind: model.KindUnknownFate, Detail: "the request was interrupted, for example by a restart or a failover, and may have been done",
		Remedy: "repeat it with the same request ID, or check the outcome before retrying",
	}
}
