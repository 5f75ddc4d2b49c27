package peering

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/tree"
)

// RestartGrace is how long a link may be down without an alert after its peer has announced a restart.
const RestartGrace = 2 * time.Minute

const (
	// Within graceWindow, a link gets at most maxGraces periods, of graceBudget in total.
	graceWindow = time.Hour
	graceBudget = 3 * RestartGrace
	maxGraces   = 10
	// graceSettle is how long a period lasts after the link is up, until that state has reached everyone.
	graceSettle = 10 * time.Second

	announceTimeout = 2 * time.Second
)

// These texts are part of the protocol and must not be reworded. Peers show them, and pass
// the last one on to the tiers above.
const (
	restartFarewell = " shut down for a planned restart; waiting for it to come back" // ends a provider's farewell
	restartState    = "restarting"                                                    // in a consumer's report
	restartHop      = " (stopped for a restart)"                                      // ends the hop of a staleness marker
)

// gracePeriod is a time in which a link is expected to be down. Its times are monotonic.
type gracePeriod struct {
	from, until model.Time
	recovered   bool // the link has come up since
}

// gracePeriods are a link's recent periods, oldest first.
type gracePeriods []gracePeriod

// begin starts a period of at most d, as far as the budget allows. It never extends a running one.
func (g *gracePeriods) begin(now model.Time, d time.Duration) {
	if g.left(now) > 0 && !(*g)[len(*g)-1].recovered {
		return
	}

	*g = slices.DeleteFunc(*g, func(p gracePeriod) bool { return time.Duration(now-p.until) > graceWindow })
	budget := graceBudget
	for _, p := range *g {
		budget -= time.Duration(p.until - p.from)
	}
	if d = min(d, budget); d > 0 && len(*g) < maxGraces {
		*g = append(*g, gracePeriod{from: now, until: now + model.Time(d)})
	}
}

// end ends the running period, because the link is up.
func (g *gracePeriods) end(now model.Time) {
	if g.left(now) > 0 {
		last := &(*g)[len(*g)-1]
		last.until = min(last.until, now)
		last.recovered = true
	}
}

func (g *gracePeriods) left(now model.Time) time.Duration {
	if len(*g) == 0 {
		return 0
	}
	last := (*g)[len(*g)-1]
	left := time.Duration(last.until - now)
	if last.recovered {
		left += graceSettle
	}
	return max(0, left)
}

// AnnounceRestart tells the peers that the coming stop is planned: providers now, which takes up to
// two seconds, and consumers with the farewell.
func (h *Hub) AnnounceRestart(ctx context.Context) {
	h.restarting.Store(true)
	ctx, cancel := context.WithTimeout(ctx, announceTimeout)
	defer cancel()

	var work sync.WaitGroup
	for _, r := range h.all() {
		r.link.mu.Lock()
		sc := r.link.shared
		r.link.mu.Unlock()
		if sc == nil {
			continue
		}
		r.link.expectRestart() // the tiers above may hear that this link is down before the farewell
		work.Go(func() {
			report := r.link.ownReport()
			report.State = restartState
			_, _ = sc.client.Inspect(ctx, &linkv1.InspectRequest{Consumer: report}) // a peer that misses it alerts as usual
		})
	}
	work.Wait()
}

// expectRestart starts a grace period after a restart has been announced.
func (l *link) expectRestart() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.grace.begin(l.hub.now(), RestartGrace)
	for _, f := range l.feeds { // the first farewell ends the sessions of all
		f.mount.Mirror.restarting.Store(true)
	}
}

// announcesRestart reports whether an error is the farewell of a provider that restarts.
func announcesRestart(err error) bool {
	var known *model.Error
	return errors.As(err, &known) && strings.HasSuffix(known.Detail, restartFarewell)
}

// StoppedForRestart reports whether a path is stale because a node on its route, on any tier, has
// stopped for a planned restart. That stays true if the node never returns, so callers limit how
// long they wait.
func StoppedForRestart(in *tree.Tree, path model.Path) bool {
	overlay, stale := in.Staleness(path)
	return stale && strings.HasSuffix(overlay.Hop, restartHop)
}
