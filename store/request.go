package store

import (
	"context"
	"crypto/subtle"
	"database/sql"
	"time"

	"banyan/model"
)

// Request is the stored state of a request.
type Request struct {
	ID       RequestID
	Digest   []byte
	Started  model.Time
	Expiry   model.Time
	Done     bool // false if the request has started and its outcome is unknown
	Result   []byte
	Revision model.Revision // revision of the commit that ended the request
}

const requestColumns = "digest, started, expiry, done, result, revision_epoch, revision"

func (r *Request) scan(row interface{ Scan(...any) error }, chains *chains) error {
	var epoch, revision sql.NullInt64
	if err := row.Scan(&r.Digest, &r.Started, &r.Expiry, &r.Done, &r.Result, &epoch, &revision); err != nil {
		return err
	}
	if revision.Valid {
		r.Revision = model.Revision{Epoch: chains.epochOf(uint64(epoch.Int64)), Number: uint64(revision.Int64)}
	}
	return nil
}

func (t *Transaction) request(id RequestID) (*Request, error) {
	var found *Request
	err := t.query(func(rows *sql.Rows) error {
		found = &Request{ID: id}
		return found.scan(rows, &t.chains)
	}, "SELECT "+requestColumns+" FROM requests WHERE id = ?1", id[:])
	return found, err
}

// knownRequest returns the outcome of a request that was started before, or nil for a new one.
func (t *Transaction) knownRequest(start *RequestStart) (*Result, error) {
	known, err := t.request(start.ID)
	if err != nil || known == nil {
		return nil, err
	}
	if subtle.ConstantTimeCompare(known.Digest, start.Digest) != 1 {
		return nil, model.RequestIDReusedError()
	}
	return &Result{Revision: known.Revision, Replayed: true, Done: known.Done, Recorded: known.Result}, nil
}

// RequestsCutoff returns the time before which expired request IDs may be deleted. It is now, minus
// the time that the clock has skipped within the day for which they are remembered.
func (s *Store) RequestsCutoff(now model.Time) model.Time {
	const memory = 24 * time.Hour
	return model.TimeOf(s.Cutoff(now.Std(), memory).Add(memory))
}

// isWholeRequest reports whether a commit both starts and ends one request.
func (c *Commit) isWholeRequest() bool {
	return c.Start != nil && c.Done != nil && c.Start.ID == c.Done.ID
}

// recordRequest stores what a commit starts and ends.
func (t *Transaction) recordRequest(c *Commit) error {
	if c.isWholeRequest() {
		return t.exec("INSERT INTO requests (id, "+requestColumns+") VALUES (?1, ?2, ?3, ?4, 1, ?5, ?6, ?7)",
			c.Start.ID[:], c.Start.Digest, int64(c.Time), int64(c.Start.Expiry), c.Done.Result, t.now.Epoch.Ordinal, t.now.Number)
	}

	if c.Start != nil {
		if err := t.startRequest(c.Start, c.Time); err != nil {
			return err
		}
	}
	if c.Done != nil {
		return t.endRequest(c.Done)
	}
	return nil
}

func (t *Transaction) startRequest(start *RequestStart, now model.Time) error {
	return t.exec("INSERT INTO requests (id, digest, started, expiry, done) VALUES (?1, ?2, ?3, ?4, 0)",
		start.ID[:], start.Digest, int64(now), int64(start.Expiry))
}

func (t *Transaction) endRequest(done *RequestDone) error {
	known, err := t.request(done.ID)
	switch {
	case err != nil:
		return err
	case known == nil:
		return model.Errorf(model.KindNotFound, "no such request was started, or it has expired")
	case known.Done:
		return model.Errorf(model.KindExists, "the outcome of this request is already recorded")
	}
	return t.exec("UPDATE requests SET done = 1, result = ?1, revision_epoch = ?2, revision = ?3 WHERE id = ?4",
		done.Result, t.now.Epoch.Ordinal, t.now.Number, done.ID[:])
}

// ExpiredRequests counts the requests that may be deleted.
func (s *Store) ExpiredRequests(ctx context.Context, now model.Time) (count int, err error) {
	err = s.reader.QueryRowContext(ctx, "SELECT count(*) FROM requests WHERE expiry < ?1", int64(now)).Scan(&count)
	return count, err
}

// Request returns the committed state of a request, or false if it is unknown.
func (s *Store) Request(ctx context.Context, id RequestID) (Request, bool, error) {
	r := Request{ID: id}
	switch err := r.scan(s.reader.QueryRowContext(ctx, "SELECT "+requestColumns+" FROM requests WHERE id = ?1", id[:]), s.published.Load()); {
	case err == sql.ErrNoRows: //nolint:errorlint // Scan returns it unwrapped
		return Request{}, false, nil
	case err != nil:
		return Request{}, false, err
	}
	return r, true, nil
}
