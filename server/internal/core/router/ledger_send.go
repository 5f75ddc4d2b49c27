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
func (l *ledger) Run(ctx context.Context) error {
	if err := l.restarted(ctx); err != nil {
		return err
	}
	var work sync.WaitGroup
	slots := make(chan struct{}, maxConcurrentSends)
	l.mu.Lock()
	l.startSending = func(id store.RequestID) { work.Go(func() { l.follow(ctx, id, slots) }) }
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
	ticker := time.NewTicker(ledgerSweep)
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

// follow resends a request until it has finished.
func (l *ledger) follow(ctx context.Context, id store.RequestID, slots chan struct{}) {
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
		l.rest(ctx, &k, path, k.waitAfter(began, model.TimeOf(l.now()), resendBackoff.Delay(failures)))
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

// rest waits until the time is up, the request has finished, or its path is no longer stale.
func (l *ledger) rest(ctx context.Context, k *Kept, path model.Path, wait time.Duration) {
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
func (l *ledger) Try(ctx context.Context, id store.RequestID) {
	k, open := l.OpenRow(id)
	if !open || ctx.Err() != nil {
		return
	}
	c := sendState{fate: k.Fate, doubt: k.Doubt, owner: k.Owner, attempts: k.Attempts}
	if k.Until <= model.TimeOf(l.now()) {
		l.settle(ctx, &k, c.over(), actionEnd, &attemptResult{err: l.endOf(&k)})
		return
	}
	who, q, err := l.again(ctx, &k.Ledger)
	if err != nil {
		c, next := c.looked(&attemptResult{err: err})
		l.settle(ctx, &k, c, next, &attemptResult{err: err})
		return
	}
	look := q
	look.Look = true
	h, response := l.sendOnce(ctx, who, &look)
	c, next := c.looked(h)
	if next == actionSend {
		c = c.sending()
		row := k.Ledger
		row.Fate, row.Doubt = c.fate, true
		row.Since = model.TimeOf(l.now())
		row.Owner, row.Attempts = c.owner, c.attempts
		if !l.advance(ctx, &row) {
			return
		}
		k.Ledger = row
		l.Reached("sent")
		q.Owner, q.Attempt = c.owner, c.attempts-1
		h, response = l.sendOnce(ctx, who, &q)
		l.Reached("answered")
		c, next = c.sent(h)
	}
	if next == actionEnd && c.fate == model.FateDone { // also after a lookup, since the original response may have been lost
		k.Result = l.resultOf(id, &response)
		audited := queuedRow(&k.Ledger, "")
		audited.What = audit.Text(l.router.auditWhat(&q))
		h.confirmed = confirmRows(audited, response.Command)
		l.router.followUp(ctx, who, &look, response.Command)
	}
	l.settle(ctx, &k, c, next, h)
}

// endOf returns the error of a request whose deadline has passed, with the last obstacle as its
// cause.
func (l *ledger) endOf(k *Kept) error {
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

// open reports whether a request is still unfinished; it may have ended during a lookup.
func (l *ledger) open(id store.RequestID) bool {
	_, open := l.OpenRow(id)
	return open
}

// again returns a queued request and its author, with their current rights.
func (l *ledger) again(ctx context.Context, row *store.Ledger) (access.Principal, Request, error) {
	who, err := l.PrincipalOf(ctx, row)
	if err != nil {
		return who, Request{}, err
	}
	q, err := l.request(ctx, row)
	return who, q, err
}

// sendOnce authorizes a request again, forwards it to the next node, and returns the result.
func (l *ledger) sendOnce(ctx context.Context, who access.Principal, q *Request) (*attemptResult, Response) {
	left := min(AttemptTime, time.Duration(q.Until-model.TimeOf(l.now()))+time.Second)
	ctx, cancel := context.WithTimeout(auth.WithCaller(ctx, auth.Caller{Principal: who, From: "kept request"}), left)
	defer cancel()
	h := &attemptResult{}
	q.attemptResult = h
	response, err := l.router.executeWithRetry(ctx, who, q)
	if err != nil {
		h.err = l.router.located(l.temporaryIfStale(err, h, q), q)
	}
	return h, response
}

// temporaryIfStale makes a not-found error temporary while the mount has not recovered from an outage or a
// restart: its newest contexts may not have been on disk.
func (l *ledger) temporaryIfStale(err error, h *attemptResult, q *Request) error {
	_, stale := l.tree.Staleness(q.Path)
	missingHere := model.KindOf(err) == model.KindNotFound && !h.handed
	if !missingHere || !stale && l.router.Forward.Mounted(q.Path) {
		return err
	}
	return model.Errorf(model.KindUnavailable, "the mount has not reconnected yet")
}

// advance records that a request is about to be sent, unless it has finished meanwhile.
func (l *ledger) advance(ctx context.Context, row *store.Ledger) bool {
	l.turn.Lock()
	defer l.turn.Unlock()
	return l.open(row.ID) && l.Put(ctx, *row) == nil
}

// settle records the result of an attempt. If only the reason for waiting has changed, it updates
// memory and not the disk.
func (l *ledger) settle(ctx context.Context, k *Kept, c sendState, next nextAction, h *attemptResult) {
	l.turn.Lock()
	defer l.turn.Unlock()
	if !l.open(k.ID) {
		return
	}
	row := k.Ledger
	if c.fate != row.Fate {
		row.Fate, row.Since = c.fate, model.TimeOf(l.now())
	}
	row.Doubt, row.Owner = c.doubt, c.owner
	if len(h.via) > 0 {
		row.Via = h.via
	}
	var waits *model.Error
	if h.err != nil {
		waits = asError(h.err)
	}
	if next != actionEnd {
		if row.Fate == k.Fate && row.Doubt == k.Doubt {
			l.show(&row, waits)
			return
		}
		if err := l.Put(ctx, row); err == nil {
			l.show(&row, waits)
		}
		return
	}
	row.Doubt, row.Result = false, k.Result
	if row.Fate != model.FateDone {
		row.Problem = problemBytes(h.err)
	}
	if err := l.Put(ctx, row, append(h.confirmed, l.endRows(&row)...)...); err != nil {
		l.log.Warn("the outcome of a request could not be stored; retrying", "request", IDText(row.ID), "fate", row.Fate, "error", err)
	}
}

// endRows returns the audit rows for the outcome of a request that originates here.
func (l *ledger) endRows(row *store.Ledger) []store.Change {
	outcome := row.Fate.String()
	if problem := ProblemOfRow(row); problem != nil && row.Fate != model.FateDone {
		outcome += ": " + problem.Kind.String() + ": " + problem.Error()
	}
	return audit.AuditChanges(queuedRow(row, outcome))
}

func queuedRow(row *store.Ledger, outcome string) store.Audit {
	return store.Audit{
		Who: row.Who, From: "kept request", Operation: row.Operation, Path: row.Path, Name: row.Name, Outcome: audit.Text(outcome), Request: row.ID,
	}
}
