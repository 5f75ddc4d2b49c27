package replication

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/router"
	"banyan/server/internal/search"
	"banyan/store"
)

// Limits of copying.
const (
	leastFetch    = 32 << 10 // bytes that are asked for at once, by how long they take
	firstFetch    = 128 << 10
	fetchWithin   = 250 * time.Millisecond
	CopiesAtOnce  = 2 * store.CountedEvery // numbers of one source
	sourcesAtOnce = 64
	mostPieces    = 5000           // of one source's numbers; pieces that follow each other are one
	mostOfNode    = 2 * mostPieces // of all starts of one node together; the oldest starts are left out
	mostOffers    = 1 << 19        // of all nodes behind a mount
	lostAtOnce    = 1000           // ranges
	copyPause     = time.Second    // after what went wrong, doubled up to the next
	longCopyPause = 15 * time.Second
	answerWithin  = 30 * time.Second
	lookForOwners = 2 * time.Second // how often it is looked whether the tree of a node has come whose events are offered
)

// errOfferGone is what there is to an offer that was not taken in time. The provider says what it has now.
var errOfferGone = model.Errorf(model.KindUnavailable, "the provider has nothing of what it offered")

// Copying is one mount whose events are kept here. It hears all the time what the provider has. What is missing of a log is fetched beside that, by a goroutine
// that ends when nothing is, so that an alert waits for no event.
type Copying struct {
	Links *Replication
	mount model.ContextID
	Point router.MountPoint
	peer  model.NodeID
	wish  store.Wish // for events; alerts are copied whatever they are
	stop  context.CancelFunc
	done  chan struct{}

	owners  search.Owners // for which the provider may speak
	fetches sync.WaitGroup
	Logs    [model.Logs]*CopiedLog
}

func (c *copies) start(ctx context.Context, mount model.ContextID, point router.MountPoint, peer model.NodeID, wish store.Wish) *Copying {
	ctx, cancel := context.WithCancel(ctx)
	r := &Copying{Links: c.links, mount: mount, Point: point, peer: peer, wish: wish, stop: cancel, done: make(chan struct{})}
	r.owners = search.Owners{Tree: c.links.Tree, Below: point.Path, Self: peer, Sets: &c.sets}
	for of, to := range c.links.logs.All {
		r.Logs[of] = &CopiedLog{Copying: r, To: to, Offers: map[model.EventSource][]model.CountedRange{}}
	}
	r.Logs[model.LogEvent].Wish = wish
	go r.run(ctx)
	return r
}

func (r *Copying) end() {
	r.stop()
	<-r.done
}

// run copies until ctx ends, with pauses after errors.
func (r *Copying) run(ctx context.Context) {
	defer close(r.done)
	defer r.fetches.Wait()
	for pause := copyPause; ctx.Err() == nil; pause = min(2*pause, longCopyPause) {
		began, linked := time.Now(), r.Links.Copies.linked.Next()
		err := r.follow(ctx)
		for _, log := range r.Logs {
			log.Lose()
		}
		r.complain(ctx, err)
		if time.Since(began) > longCopyPause {
			pause = copyPause
		}
		if pauseAbout(ctx, pause, linked) {
			pause = copyPause
		}
	}
}

// complain tells what is in the way of copying, unless that is the link, which speaks for itself.
func (r *Copying) complain(ctx context.Context, err error) {
	ofLink := []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindCanceled}
	if ctx.Err() == nil && !slices.Contains(ofLink, model.KindOf(err)) {
		r.Links.Log.Warn("events of a mount are not copied now", "mount", r.Point.Path, "error", err)
	}
}

// pauseAbout waits about so long, so that many do not come at once, or until a link has come up, which it says.
func pauseAbout(ctx context.Context, about time.Duration, linked <-chan struct{}) bool {
	select {
	case <-linked:
		return true
	case <-time.After(time.Duration((0.5 + rand.Float64()) * float64(about))):
	case <-ctx.Done():
	}
	return false
}

// follow hears what the provider has, and sees to it that what is missing here is fetched.
func (r *Copying) follow(ctx context.Context) error {
	q := &linkv1.OfferEventsRequest{Export: r.Point.Export}
	for of, log := range r.Logs {
		q.Logs = append(q.Logs, &linkv1.LogWish{Log: linkv1.EventLog(of), Severity: uint32(log.Wish.Least), Lost: log.lost()})
	}
	for {
		asking, cancel := context.WithTimeout(ctx, time.Duration(q.GetWaitNanoseconds())+answerWithin)
		answer, err := r.Links.Hub.AskOffers(asking, r.Point.Link, q)
		cancel()
		if err != nil {
			return err
		}
		anew := proto.ToEpoch(q.GetEpoch()) != proto.ToEpoch(answer.GetEpoch())
		for _, offer := range answer.GetLogs() {
			of := offer.GetLog()
			if of < 0 || int(of) >= len(r.Logs) {
				return model.Errorf(model.KindInvalid, "the provider offers a log that nobody asked for")
			}
			if err := r.Logs[of].Hear(offer, anew || q.GetLogs()[of].GetAt() == 0); err != nil {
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
		q.Epoch, q.WaitNanoseconds = answer.GetEpoch(), int64(mostOfferWait*3/4)
	}
}

// Place sees to it that an event belongs to nothing outside of the mount: a provider can touch nothing else. References are as they are here.
func (r *Copying) Place(e *model.KeptEvent) {
	paths := r.Links.Tree.ByID(e.Context)
	if len(paths) > 0 && !slices.ContainsFunc(paths, r.Point.Path.Contains) || e.Context.Node == r.Links.Self.Node {
		e.Context = model.ContextID{}
	}
	for i := range e.Fields {
		e.Fields[i].Value = r.Point.Inward(e.Fields[i].Value)
	}
	if e.Size() <= model.MaxEventBytes {
		return
	}
	for i := range e.Fields { // paths are longer here: better it refers to nothing than that it is refused, and all events with it
		e.Fields[i].Value = router.Unreferred(e.Fields[i].Value)
	}
}
