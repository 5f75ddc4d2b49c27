package server

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/store"
)

// Limits of copying.
const (
	leastFetch    = 32 << 10 // bytes that are asked for at once, by how long they take
	firstFetch    = 128 << 10
	fetchWithin   = 250 * time.Millisecond
	copiesAtOnce  = 2 * store.CountedEvery // numbers of one source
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

// copying is one mount whose events are kept here. It hears all the time what the provider has. What is missing of a log is fetched beside that, by a goroutine
// that ends when nothing is, so that an alert waits for no event.
type copying struct {
	links *Replication
	mount model.ContextID
	point mountPoint
	peer  model.NodeID
	wish  store.Wish // for events; alerts are copied whatever they are
	stop  context.CancelFunc
	done  chan struct{}

	owners  owners // for which the provider may speak
	fetches sync.WaitGroup
	logs    [model.Logs]*copiedLog
}

func (c *copies) start(ctx context.Context, mount model.ContextID, point mountPoint, peer model.NodeID, wish store.Wish) *copying {
	ctx, cancel := context.WithCancel(ctx)
	r := &copying{links: c.links, mount: mount, point: point, peer: peer, wish: wish, stop: cancel, done: make(chan struct{})}
	r.owners = owners{tree: c.links.tree, below: point.path, self: peer, sets: &c.sets}
	for of, to := range c.links.logs.all {
		r.logs[of] = &copiedLog{copying: r, to: to, offers: map[model.EventSource][]model.CountedRange{}}
	}
	r.logs[model.LogEvent].wish = wish
	go r.run(ctx)
	return r
}

func (r *copying) end() {
	r.stop()
	<-r.done
}

// run copies until ctx ends, with pauses after errors.
func (r *copying) run(ctx context.Context) {
	defer close(r.done)
	defer r.fetches.Wait()
	for pause := copyPause; ctx.Err() == nil; pause = min(2*pause, longCopyPause) {
		began, linked := time.Now(), r.links.copies.linked.next()
		err := r.follow(ctx)
		for _, log := range r.logs {
			log.lose()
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
func (r *copying) complain(ctx context.Context, err error) {
	ofLink := []model.ErrorKind{model.KindUnavailable, model.KindTimeout, model.KindCanceled}
	if ctx.Err() == nil && !slices.Contains(ofLink, model.KindOf(err)) {
		r.links.log.Warn("events of a mount are not copied now", "mount", r.point.path, "error", err)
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
func (r *copying) follow(ctx context.Context) error {
	q := &linkv1.OfferEventsRequest{Export: r.point.export}
	for of, log := range r.logs {
		q.Logs = append(q.Logs, &linkv1.LogWish{Log: linkv1.EventLog(of), Severity: uint32(log.wish.Least), Lost: log.lost()})
	}
	for {
		asking, cancel := context.WithTimeout(ctx, time.Duration(q.GetWaitNanoseconds())+answerWithin)
		answer, err := r.links.hub.AskOffers(asking, r.point.link, q)
		cancel()
		if err != nil {
			return err
		}
		anew := proto.ToEpoch(q.GetEpoch()) != proto.ToEpoch(answer.GetEpoch())
		for _, offer := range answer.GetLogs() {
			of := offer.GetLog()
			if of < 0 || int(of) >= len(r.logs) {
				return model.Errorf(model.KindInvalid, "the provider offers a log that nobody asked for")
			}
			if err := r.logs[of].hear(offer, anew || q.GetLogs()[of].GetAt() == 0); err != nil {
				return err
			}
			q.Logs[of].At = offer.GetAt()
		}
		for of, log := range r.logs {
			q.Logs[of].Lost = log.lost()
		}
		for _, log := range r.logs {
			log.fetchMissing(ctx)
		}
		q.Epoch, q.WaitNanoseconds = answer.GetEpoch(), int64(mostOfferWait*3/4)
	}
}

// place sees to it that an event belongs to nothing outside of the mount: a provider can touch nothing else. References are as they are here.
func (r *copying) place(e *model.KeptEvent) {
	paths := r.links.tree.ByID(e.Context)
	if len(paths) > 0 && !slices.ContainsFunc(paths, r.point.path.Contains) || e.Context.Node == r.links.self.Node {
		e.Context = model.ContextID{}
	}
	for i := range e.Fields {
		e.Fields[i].Value = r.point.inward(e.Fields[i].Value)
	}
	if e.Size() <= model.MaxEventBytes {
		return
	}
	for i := range e.Fields { // paths are longer here: better it refers to nothing than that it is refused, and all events with it
		e.Fields[i].Value = unreferred(e.Fields[i].Value)
	}
}
