package router

import (
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/store"
)

// Limits of sending. A request is resent with exponential backoff, and at once when its path stops
// being stale.
const (
	AttemptTime        = 30 * time.Second
	maxConcurrentSends = 16 // concurrent attempts
)

var resendBackoff = backoff.Policy{First: 500 * time.Millisecond, Max: 30 * time.Second}

// Run resends the requests that originate here and sweeps the queue, until ctx ends.
func (l *requestQueue) Run(ctx context.Context) error {
	if err := l.recoverInterrupted(ctx); err != nil {
		return err
	}

	var work sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentSends)
	l.mu.Lock()
	l.startSending = func(id store.RequestID) { work.Go(func() { l.resendLoop(ctx, id, slots) }) }
	var open []store.RequestID
	for id, k := range l.rows {
		if k.Role == store.RoleMade {
			open = append(open, id)
		}
	}
	l.mu.Unlock()
	for _, id := range open {
		l.startSending(id)
	}

	ticker := time.NewTicker(sweepInterval)
	defer ticker.Stop()
	for {
		l.Sweep(ctx)
		select {
		case <-ticker.C:
		case <-ctx.Done():
			l.mu.Lock()
			l.startSending = nil
			l.mu.Unlock()
			work.Wait()
			return nil
		}
	}
}

// resendLoop resends a request until it has finished.
func (l *requestQueue) resendLoop(ctx context.Context, id store.RequestID, slots chan struct{}) {
	for failures := 1; ; failures++ {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		began := model.TimeOf(l.now())
		l.Try(ctx, id)
		<-slots
		k, open := l.OpenRow(id)
		if !open || ctx.Err() != nil {
			return
		}
		path, _ := model.ParsePath(k.Path)
		l.waitBeforeResend(ctx, &k, path, k.waitAfter(began, model.TimeOf(l.now()), resendBackoff.Delay(failures)))
	}
}

// waitAfter shortens a wait so that the request is ended as soon as its deadline passes. If an
// attempt after the deadline failed to record that, as on a full disk, the whole wait applies.
func (k *Kept) waitAfter(began, now model.Time, wait time.Duration) time.Duration {
	if began >= k.Until {
		return wait
	}
	return min(wait, time.Duration(max(0, k.Until-now))+time.Millisecond)
}

// waitBeforeResend waits until the time is up, the request has finished, or its path is no longer stale.
func (l *requestQueue) waitBeforeResend(ctx context.Context, k *Kept, path model.Path, wait time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	go func() { // it may be cancelled meanwhile
		l.Await(ctx, k.ID)
		cancel()
	}()
	_, stale := l.tree.Staleness(path)
	l.router.pulse.Until(ctx, func() bool {
		before := stale
		_, stale = l.tree.Staleness(path)
		return before && !stale
	})
}

// Try looks up a request's outcome, and sends it if it is not done.
func (l *requestQueue) Try(ctx context.Context, id store.RequestID) {
	k, open := l.OpenRow(id)
	if !open || ctx.Err() != nil {
		return
	}
	state := sendState{fate: k.Fate, doubt: k.Doubt, owner: k.Owner, attempts: k.Attempts}
	if k.Until <= model.TimeOf(l.now()) {
		l.recordAttempt(ctx, &k, state.afterDeadline(), actionEnd, &attemptResult{err: l.deadlineError(&k)})
		return
	}

	who, q, err := l.loadForResend(ctx, &k.Ledger)
	if err != nil {
		state, next := state.afterLookup(&attemptResult{err: err})
		l.recordAttempt(ctx, &k, state, next, &attemptResult{err: err})
		return
	}

	look := q
	look.Look = true
	attempt, response := l.sendOnce(ctx, who, &look)
	state, next := state.afterLookup(attempt)
	if next == actionSend {
		state = state.beforeSend()
		row := k.Ledger
		row.Fate, row.Doubt = state.fate, true
		row.Since = model.TimeOf(l.now())
		row.Owner, row.Attempts = state.owner, state.attempts
		if !l.recordSending(ctx, &row) {
			return
		}
		k.Ledger = row
		l.Reached("sent")
		q.Owner, q.Attempt = state.owner, state.attempts-1
		attempt, response = l.sendOnce(ctx, who, &q)
		l.Reached("answered")
		state, next = state.afterSend(attempt)
	}

	if next == actionEnd && state.fate == model.FateDone { // also after a lookup, since the original response may have been lost
		k.Result = l.encodeResult(id, &response)
		audited := queuedRow(&k.Ledger, "")
		audited.What = audit.Text(l.router.auditWhat(&q))
		attempt.confirmed = confirmRows(audited, response.Command)
		l.router.followUp(ctx, who, &look, response.Command)
	}
	l.recordAttempt(ctx, &k, state, next, attempt)
}

// deadlineError returns the error of a request whose deadline has passed, with the last obstacle as its
// cause.
func (l *requestQueue) deadlineError(k *Kept) error {
	fate := model.FateExpired
	if k.Doubt {
		fate = model.FateUnknown
	}
	e, _ := endError(fate).(*model.Error) //nolint:errorlint // it makes one
	if k.Waits != nil {
		e.Err = k.Waits
	}
	return e
}

// isOpen reports whether a request is still unfinished; it may have ended during a lookup.
func (l *requestQueue) isOpen(id store.RequestID) bool {
	_, open := l.OpenRow(id)
	return open
}

// loadForResend returns a queued request and its author, with their current rights.
func (l *requestQueue) loadForResend(ctx context.Context, row *store.Ledger) (access.Principal, Request, error) {
	who, err := l.PrincipalOf(ctx, row)
	if err != nil {
		return who, Request{}, err
	}
	q, err := l.decodeRequest(ctx, row)
	if err == nil && l.router.Obsolete != nil {
		err = l.router.Obsolete(ctx, &q)
	}
	return who, q, err
}

// sendOnce authorizes a request again, forwards it to the next node, and returns the result.
func (l *requestQueue) sendOnce(ctx context.Context, who access.Principal, q *Request) (*attemptResult, Response) {
	left := min(AttemptTime, time.Duration(q.Until-model.TimeOf(l.now()))+time.Second)
	ctx, cancel := context.WithTimeout(auth.WithCaller(ctx, auth.Caller{Principal: who, From: "kept request"}), left)
	defer cancel()
	attempt := &attemptResult{}
	q.attemptResult = attempt
	response, err := l.router.executeWithRetry(ctx, who, q)
	if err != nil {
		attempt.err = l.router.locatedError(l.temporaryIfStale(err, attempt, q), q)
	}
	return attempt, response
}

// temporaryIfStale makes a not-found error temporary while the mount has not recovered from an outage or a
// restart: its newest contexts may not have been on disk.
func (l *requestQueue) temporaryIfStale(err error, attempt *attemptResult, q *Request) error {
	_, stale := l.tree.Staleness(q.Path)
	missingHere := model.KindOf(err) == model.KindNotFound && !attempt.leftNode
	if !missingHere || !stale && l.router.Forward.Mounted(q.Path) {
		return err
	}
	return model.Errorf(model.KindUnavailable, "the mount has not reconnected yet")
}

// recordSending records that a request is about to be sent, unless it has finished meanwhile.
func (l *requestQueue) recordSending(ctx context.Context, row *store.Ledger) bool {
	l.stateMu.Lock()
	defer l.stateMu.Unlock()
	return l.isOpen(row.ID) && l.Put(ctx, *row) == nil
}

// recordAttempt records the result of an attempt. If only the reason for waiting has changed, it updates
// memory and not the disk.
func (l *requestQueue) recordAttempt(ctx context.Context, k *Kept, state sendState, next nextAction, attempt *attemptResult) {
	l.stateMu.Lock()
	defer l.stateMu.Unlock()
	if !l.isOpen(k.ID) {
		return
	}

	row := k.Ledger
	if state.fate != row.Fate {
		row.Fate, row.Since = state.fate, model.TimeOf(l.now())
	}
	row.Doubt, row.Owner = state.doubt, state.owner
	if len(attempt.via) > 0 {
		row.Via = attempt.via
	}
	var waits *model.Error
	if attempt.err != nil {
		waits = asError(attempt.err)
	}

	if next != actionEnd {
		if row.Fate == k.Fate && row.Doubt == k.Doubt {
			l.cacheRow(&row, waits)
			return
		}
		if err := l.Put(ctx, row); err == nil {
			l.cacheRow(&row, waits)
		}
		return
	}

	row.Doubt, row.Result = false, k.Result
	if row.Fate != model.FateDone {
		row.Problem = problemBytes(attempt.err)
	}
	if err := l.Put(ctx, row, append(attempt.confirmed, l.endRows(&row)...)...); err != nil {
		l.log.Warn("the outcome of a request could not be stored; retrying", "request", IDText(row.ID), "fate", row.Fate, "error", err)
	}
}

// endRows returns the audit rows for the outcome of a request that originates here.
func (l *requestQueue) endRows(row *store.Ledger) []store.Change {
	outcome := row.Fate.String()
	if problem := ProblemOfRow(row); problem != nil && row.Fate != model.FateDone {
		outcome += ": " + problem.Kind.String() + ": " + problem.Error()
	}
	return audit.AuditChanges(queuedRow(row, outcome))
}

// queuedRow returns the audit row for a queued request.
func queuedRow(row *store.Ledger, outcome string) store.Audit {
	return store.Audit{
		Who: row.Who, From: "kept request", Operation: row.Operation, Path: row.Path, Name: row.Name, Outcome: audit.Text(outcome), Request: row.ID,
	}
}
