package router

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/modelv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
	protobuf "google.golang.org/protobuf/proto"
)

// requestQueue is the durable request queue, which exported names call the ledger. It tracks
// requests that are resent until they are answered: those that originate here, those that are
// relayed, and those that this node owns. Each state is on disk before it is acted on; unfinished
// requests are also in memory.
//
// Only the origin resends a request. The outcome (model.Fate) is done or failed if the owner said
// so, expired if it certainly did not run in time, and unknown otherwise. A request never runs
// twice, unless it is declared idempotent or its owner was rolled back undetected.
type requestQueue struct {
	router  *Router
	store   *store.Store
	tree    *tree.Tree
	tokens  *auth.Tokens
	now     func() time.Time
	log     hclog.Logger
	Reached func(point string) // test hook for stopping the node at a named step

	stateMu sync.Mutex // held while the state of a request that originates here is checked and changed

	mu           sync.Mutex                // guards the rest
	rows         map[store.RequestID]*Kept // unfinished requests; a row is replaced, never modified
	changed      chan struct{}             // closed when a row changes
	running      map[store.RequestID]bool
	startSending func(store.RequestID) // starts resending a request; nil unless Run is running
}

// Kept is a queued request without its body and result.
type Kept struct {
	store.Ledger
	Waits *model.Error // why the last attempt made no progress
}

// Limits of the durable request queue.
const (
	MostUntil      = 7 * 24 * time.Hour
	queueRetention = 24 * time.Hour // how long a request is remembered after both its end and its deadline
	MostLedger     = 20_000         // maximum rows in the durable request queue
	MostLedgerOf   = 5_000          // maximum rows from one link
	maxOpen        = 1_000          // unfinished requests that originate here
	maxOpenPerUser = 100            // unfinished requests of one user
	maxOpenPerLink = 1_000          // unfinished requests from one link
	sweepInterval  = 10 * time.Second
	outcomeWait    = 2 * time.Second // how long the caller waits for the outcome
)

// errNotForwarded ends a request with validateOnly at the point where it would be forwarded.
var errNotForwarded = errors.New("judged, and not done")

// Load reads the unfinished requests.
func (l *requestQueue) Load(ctx context.Context) error {
	rows, err := l.store.LedgerOpen(ctx)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range rows {
		l.rows[rows[i].ID] = &Kept{Ledger: rows[i]}
	}
	return nil
}

// execute handles a request that has Until: it queues, relays or runs it.
func (l *requestQueue) execute(ctx context.Context, who access.Principal, q *Request) (Response, error) {
	remote, err := l.ownedElsewhere(q)
	if err != nil {
		return Response{}, err
	}
	switch {
	case q.DryRun:
		return Response{}, model.Errorf(model.KindInvalid, "a dry run cannot be queued: leave out until")
	case remote && who.Link == "":
		return l.enqueue(ctx, who, q)
	case remote:
		return l.relay(ctx, who, q)
	}
	return l.Own(ctx, who, q)
}

// ownedElsewhere reports whether another node owns a request's target.
func (l *requestQueue) ownedElsewhere(q *Request) (bool, error) {
	if q.Op == controller.OpApply {
		_, mounted, err := l.router.ownerOf(q.Edits)
		return mounted, err
	}
	return l.router.Forward.Mounted(q.Path), nil
}

// RowOf returns a new row for a request.
func (l *requestQueue) RowOf(who access.Principal, q *Request, role store.Role, fate model.Fate) store.Ledger {
	now := model.TimeOf(l.now())
	row := store.Ledger{
		ID: q.ID, Role: role, Fate: fate, Who: audit.Text(who.Chain.String()), Link: who.Link, Digest: l.router.digest(who, q), Operation: q.Op.String(),
		Path: q.Path.String(), Name: audit.Text(q.Name), Made: now, Until: q.Until, Since: now,
	}
	if who.Link == "" {
		row.Person = who.Chain.Person.Name
	}
	return row
}

// Put commits a row together with related changes, even if ctx has been cancelled.
func (l *requestQueue) Put(ctx context.Context, row store.Ledger, with ...store.Change) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), audit.RecordWait)
	defer cancel()
	if _, err := l.router.Commits.Do(ctx, store.Commit{Changes: append(with, row)}); err != nil {
		return err
	}
	l.cacheRow(&row, nil)
	return nil
}

// cacheRow updates the in-memory copy of a committed row, and wakes waiters.
func (l *requestQueue) cacheRow(row *store.Ledger, waits *model.Error) {
	cached := &Kept{Ledger: *row, Waits: waits}
	cached.Body, cached.Result = nil, nil
	l.mu.Lock()
	defer l.mu.Unlock()
	if row.Fate.Ended() {
		delete(l.rows, row.ID)
	} else {
		l.rows[row.ID] = cached
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

// checkCapacity refuses a request that would exceed a limit on unfinished requests.
func (l *requestQueue) checkCapacity(row *store.Ledger) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.rows[row.ID] != nil {
		return nil
	}

	ofUser, ofNode, ofLink := 0, 0, 0
	for _, k := range l.rows {
		switch {
		case k.Link != "" && k.Link == row.Link:
			ofLink++
		case k.Link == "" && row.Link == "":
			ofNode++
			if k.Person == row.Person {
				ofUser++
			}
		}
	}

	full := func(limit int, whose string) error {
		return &model.Error{
			Kind: model.KindExhausted, Detail: fmt.Sprintf("%d requests %s wait already, and no more may", limit, whose), Remedy: "cancel some, or wait until they have ended",
		}
	}
	switch {
	case ofLink >= maxOpenPerLink:
		return full(maxOpenPerLink, "over this link")
	case ofUser >= maxOpenPerUser:
		return full(maxOpenPerUser, "of this user")
	case ofNode >= maxOpen:
		return full(maxOpen, "of this node")
	}
	return nil
}

// ProblemOfRow decodes a row's error; nil if it has none.
func ProblemOfRow(row *store.Ledger) *model.Error {
	if len(row.Problem) == 0 {
		return nil
	}
	var wire modelv1.Error
	if err := proto.Unmarshal(row.Problem, &wire); err != nil {
		return model.Errorf(model.KindCorrupt, "the stored error cannot be read")
	}
	if e, ok := errors.AsType[*model.Error](proto.ToError(&wire)); ok {
		return e
	}
	return nil
}

// problemBytes encodes an error for a row.
func problemBytes(err error) []byte {
	if err == nil {
		return nil
	}
	wire := proto.FromError(err)
	wire.Also = nil
	encoded, _ := protobuf.Marshal(wire)
	return encoded
}
