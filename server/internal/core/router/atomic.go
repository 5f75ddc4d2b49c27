package router

import (
	"context"
	"encoding/binary"
	"encoding/hex"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// An atomic call is one whose whole effect is a single commit, such as a put into a queue. Unlike a
// command to a device, it can be repeated after a crash or a failover, because a progress record
// says whether its effect was committed:
//
//  1. The commit that starts the request writes an empty progress record.
//  2. The controller's commit fills in the result; see ResultChanges.
//  3. The commit that ends the request deletes the record.
//
// The request does not simply start and end in the controller's commit, because a commit carries
// one request ID and a queue commits many calls together. A started request without a record, such
// as one that an older leader started, stays unknown.

// atomicCalls is implemented by controllers that have atomic functions.
type atomicCalls interface {
	Atomic(function string) bool
}

const progressSpace = "requests"

// progress is the record of an atomic call that has started and not ended.
type progress struct {
	id     store.RequestID
	expiry model.Time
	result []byte // in the format of recordedResult; empty until the effect is committed
}

func (p progress) put() store.Change {
	value := append(binary.BigEndian.AppendUint64(nil, uint64(p.expiry)), p.result...)
	return store.PutRecord{Space: progressSpace, Key: IDText(p.id), Value: value}
}

func (p progress) delete() store.Change {
	return store.DeleteRecord{Space: progressSpace, Key: IDText(p.id)}
}

func parseProgress(key string, value []byte) (p progress, err error) {
	id, err := hex.DecodeString(key)
	if err != nil || len(id) != len(p.id) || len(value) < 8 {
		return p, model.Errorf(model.KindCorrupt, "the progress record of request %.32s is damaged", key)
	}
	return progress{store.RequestID(id), model.Time(binary.BigEndian.Uint64(value)), value[8:]}, nil
}

type progressKey struct{}

// ResultChanges returns what the controller of an atomic function must commit together with the
// call's effect. ctx is the call's, and results, which must not be empty, are what it will return.
// There are no changes for a call that has no request ID.
func ResultChanges(ctx context.Context, results []model.Argument) []store.Change {
	p, tracked := ctx.Value(progressKey{}).(progress)
	if !tracked {
		return nil
	}
	p.result = recordedResult(results, nil, nil, false)
	return []store.Change{p.put()}
}

// storedRequest is what the store knows of a request, including its progress record.
type storedRequest struct {
	store.Request
	found bool
	// repeatable means that an atomic call has started, and its effect was not committed.
	repeatable bool
}

// succeeded reports whether a call has ended without an error.
func (s *storedRequest) succeeded() bool {
	_, err := replay(s.Result)
	return s.Done && err == nil
}

// stored reads what the store knows of a request. For an unfinished atomic call, the result comes
// from its progress record.
func (r *Router) stored(ctx context.Context, id store.RequestID) (s storedRequest, err error) {
	from := r.Commits.Store
	if s.Request, s.found, err = from.Request(ctx, id); err != nil || !s.found || s.Done {
		return s, err
	}

	value, tracked, err := from.Record(ctx, progressSpace, IDText(id))
	if err != nil {
		return s, err
	}
	if !tracked { // the call may have ended between the two reads
		s.Request, s.found, err = from.Request(ctx, id)
		return s, err
	}

	p, err := parseProgress(IDText(id), value)
	s.Done = len(p.result) > 0
	s.Result = p.result
	s.repeatable = len(p.result) == 0
	return s, err
}

// callAtomic is Once for an atomic call with a request ID. A repeat waits for a call with the same
// ID that is still running.
func (r *Router) callAtomic(ctx context.Context, who access.Principal, q *Request, run func(context.Context) ([]model.Argument, error)) (Response, error) {
	unlock, err := r.LockRequest(ctx, q.ID)
	if err != nil {
		return Response{}, err
	}
	defer unlock()

	now := model.TimeOf(r.Now())
	row := r.Ledger.rowChanges(q, model.FateStarted, nil)
	p := progress{id: q.ID, expiry: max(now, q.Until) + model.Time(RequestMemory)}
	q.repeatable = true
	begun, err := r.Commits.Do(ctx, store.Commit{
		Time: now, Start: &store.RequestStart{ID: q.ID, Digest: r.digest(who, q), Expiry: p.expiry},
		Changes: append(append(r.auditRows(ctx, who, q, audit.OutcomeBegun), row...), p.put()),
	})
	if err != nil {
		return Response{}, err
	}
	if begun.Replayed {
		switch earlier, err := r.stored(ctx, q.ID); {
		case err != nil:
			return Response{}, err
		case earlier.Done:
			return replay(earlier.Result)
		case !earlier.repeatable:
			q.repeatable = false
			return Response{}, unknownFate()
		}
	}

	q.audited = true
	r.Ledger.Wrote(row)
	r.Ledger.Reached("started")
	results, err := run(context.WithValue(ctx, progressKey{}, p))
	r.Ledger.Reached("done")
	if interrupted(err) {
		return Response{}, err // the error is not a final outcome: a retry learns that from the stored record
	}

	row = r.Ledger.rowChanges(q, fateOf(err), err)
	problem := r.commitDetached(ctx, store.Commit{
		Done:    &store.RequestDone{ID: q.ID, Result: recordedResult(results, nil, err, false)},
		Changes: append(append(r.auditRows(ctx, who, q, endText(err)), row...), p.delete()),
	})
	if problem == nil { // on failure, the progress record answers retries until it expires
		r.Ledger.Wrote(row)
	}
	return Response{Results: results, Mirrored: true}, err
}

// interrupted reports whether an error means that a call was cut short rather than refused.
func interrupted(err error) bool {
	return err != nil && (controller.Unknown(err) || model.KindOf(err) == model.KindUnavailable)
}

// expiredProgress returns the changes that delete the records of interrupted calls, once nobody
// may repeat them any more.
func (r *Router) expiredProgress(ctx context.Context, now model.Time) (changes []store.Change, err error) {
	const perSweep = 1000
	err = r.Commits.Store.Records(ctx, progressSpace, "", func(key string, value []byte) error {
		if p, damaged := parseProgress(key, value); (damaged != nil || p.expiry < now) && len(changes) < perSweep {
			changes = append(changes, store.DeleteRecord{Space: progressSpace, Key: key})
		}
		return nil
	})
	return changes, err
}
