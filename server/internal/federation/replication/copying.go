package replication

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/store/eventlog"
)

// Limits of copying.
const (
	minFetch          = 32 << 10 // bytes per request; adapted to the response time
	firstFetch        = 128 << 10
	targetFetchTime   = 250 * time.Millisecond
	CopiesAtOnce      = 2 * eventlog.CountedEvery // maximum event numbers per source and request
	sourcesAtOnce     = 64
	maxPieces         = 5000          // ranges per source; adjacent ranges count as one
	maxPerNode        = 2 * maxPieces // ranges over all epochs of a node; the oldest epochs are dropped
	maxOffers         = 1 << 19       // ranges over all nodes behind a mount
	lostAtOnce        = 1000          // maximum lost ranges recorded at once
	copyPause         = time.Second   // backoff after an error, up to longCopyPause
	longCopyPause     = 15 * time.Second
	requestTimeout    = 30 * time.Second
	ownerPollInterval = 2 * time.Second // poll interval while offered events wait for their node's contexts
)

// Backoff after an error while waiting for offers, and while fetching.
var (
	offerBackoff = backoff.Policy{First: copyPause, Max: longCopyPause}
	fetchBackoff = backoff.Policy{First: copyPause, Max: longCopyPause / 2}
)

// errOfferGone means that the offered events were dropped before they were fetched. The provider's
// next offer says what it has now.
var errOfferGone = model.Errorf(model.KindUnavailable, "the provider no longer has the events it offered")

// Copying replicates the events of one mount. It continuously receives the provider's offers. Each
// log is fetched by its own goroutine, which exits when nothing is missing, so alerts never wait
// for events.
type Copying struct {
	Links *Replication
	mount model.ContextID
	Point router.MountPoint
	peer  model.NodeID
	wish  eventlog.Wish // filters events; alerts are always copied
	stop  context.CancelFunc
	done  chan struct{}

	linked controller.Bell // signalled when its link comes up

	ofTenant bool // the provider is a tenant's probe

	demanded time.Time // when transitions last noted a demand for this mount

	owners  search.Owners // the nodes whose events the provider may send
	fetches sync.WaitGroup
	Logs    [model.Logs]*CopiedLog
}

// prepare returns a replication, and the function that runs it.
func (c *copies) prepare(ctx context.Context, mount model.ContextID, point router.MountPoint, peer model.NodeID, wish eventlog.Wish) (*Copying, func()) {
	ctx, cancel := context.WithCancel(ctx)
	r := &Copying{Links: c.replication, mount: mount, Point: point, peer: peer, wish: wish, stop: cancel, done: make(chan struct{})}
	r.ofTenant = c.replication.InTenant(point.Path)
	r.owners = search.Owners{Tree: c.replication.Tree, Below: point.Path, Self: peer, Sets: &c.sets}
	for of, to := range c.replication.logs.All {
		r.Logs[of] = &CopiedLog{Copying: r, To: to, Offers: map[model.EventSource][]model.CountedRange{}}
	}
	r.Logs[model.LogEvent].Wish = wish
	return r, func() { r.run(ctx) }
}

func (r *Copying) stopAndWait() {
	r.stop()
	<-r.done
}

// run replicates until ctx ends, with backoff after errors.
func (r *Copying) run(ctx context.Context) {
	defer close(r.done)
	defer r.fetches.Wait()
	for failures := 1; ctx.Err() == nil; failures++ {
		began, linked := time.Now(), r.linked.Next()
		err := r.pollOffers(ctx)
		for _, log := range r.Logs {
			log.Lose()
		}
		r.logError(ctx, err)
		if time.Since(began) > longCopyPause {
			failures = 1
		}
		if waitOrLinked(ctx, offerBackoff.Delay(failures), linked) {
			failures = 0
		}
	}
}

// logError logs a replication error, unless it is a link failure, which the link reports itself.
func (r *Copying) logError(ctx context.Context, err error) {
	ofLink := []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindCanceled}
	if ctx.Err() == nil && !slices.Contains(ofLink, model.KindOf(err)) {
		r.Links.Log.Warn("copying a mount's events failed", "mount", r.Point.Path, "error", err)
	}
}

// waitOrLinked waits for the given time. It returns true early if a link comes up.
func waitOrLinked(ctx context.Context, d time.Duration, linked <-chan struct{}) bool {
	select {
	case <-linked:
		return true
	case <-time.After(d):
	case <-ctx.Done():
	}
	return false
}

// pollOffers long-polls for the provider's offers and starts fetching what is missing.
func (r *Copying) pollOffers(ctx context.Context) error {
	q := &linkv1.OfferEventsRequest{Export: r.Point.Export}
	for of, log := range r.Logs {
		q.Logs = append(q.Logs, &linkv1.LogWish{Log: linkv1.EventLog(of), Severity: uint32(log.Wish.Least), Lost: log.lost()})
	}
	for {
		askCtx, cancel := context.WithTimeout(ctx, time.Duration(q.GetWaitNanoseconds())+requestTimeout)
		answer, err := r.Links.Hub.AskOffers(askCtx, r.Point.Link, q)
		cancel()
		if err != nil {
			return err
		}
		full := proto.ToEpoch(q.GetEpoch()) != proto.ToEpoch(answer.GetEpoch())
		for _, offer := range answer.GetLogs() {
			of := offer.GetLog()
			if of < 0 || int(of) >= len(r.Logs) {
				return model.Errorf(model.KindInvalid, "the provider offers a log that was not requested")
			}
			if err := r.Logs[of].Hear(offer, full || q.GetLogs()[of].GetAt() == 0); err != nil {
				return err
			}
			q.Logs[of].At = offer.GetAt()
		}
		for of, log := range r.Logs {
			q.Logs[of].Lost = log.lost()
		}
		for _, log := range r.Logs {
			log.fetchMissing(ctx)
		}
		q.Epoch = answer.GetEpoch()
		q.WaitNanoseconds = int64(maxOfferWait * 3 / 4)
	}
}

// Place detaches an event from its context if that is outside the mount, since a provider must not
// affect anything else. It also rewrites references to local paths.
func (r *Copying) Place(e *model.KeptEvent) {
	paths := r.Links.Tree.ByID(e.Context)
	outside := len(paths) > 0 && !slices.ContainsFunc(paths, r.Point.Path.Contains)
	foreign := e.Context.Node == r.Links.Self.Node || r.ofTenant && e.Context.Node != r.peer
	if outside || foreign {
		e.Context = model.ContextID{}
	}
	for i := range e.Fields {
		e.Fields[i].Value = r.Point.Inward(e.Fields[i].Value)
	}
	if e.Size() <= model.MaxEventBytes {
		return
	}
	for i := range e.Fields { // local paths made it too large: drop references rather than fail the batch
		e.Fields[i].Value = router.Unreferred(e.Fields[i].Value)
	}
}
