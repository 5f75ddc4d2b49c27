package links

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/runas"

	protobuf "google.golang.org/protobuf/proto"
)

// listingBackoff spaces the requests for a provider's list of authors after a connection or a
// change. One request is not enough, because a relay needs a moment to learn of the authors that
// are stored behind it.
var listingBackoff = backoff.Policy{First: time.Second, Max: 15 * time.Minute}

const (
	renewalRetry   = 10 * time.Second
	renewalTimeout = time.Minute
	maxUpdates     = 4 // in one message
)

// renewals keeps the restrictions that providers have stored in sync with the rights that their
// authors have on this node.
type renewals struct {
	links *Links

	mu     sync.Mutex // guards byLink and its values
	byLink map[string]*renewal
}

// renewal is the state of one link to a provider.
type renewal struct {
	stored   []*linkv1.Restriction // as last listed
	decider  *access.Decider       // the access policy that stored was last compared with
	due      time.Time             // when to list them next
	listings int                   // since the last connection or change
	since    model.Time            // when the link entered its state
	busy     bool
}

// relistSoon makes a provider's next listing due now, because it may have stored something new.
func (r *renewals) relistSoon(link string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if state := r.byLink[link]; state != nil {
		state.due, state.listings = time.Time{}, 0
	}
}

// observeLink makes the next listing due when the link changes state, because the provider may have
// been restored from a backup in the meantime.
func (r *renewals) observeLink(link string, since model.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if state := r.byLink[link]; state != nil && state.since != since {
		state.since = since
		state.due = time.Time{}
		state.listings = 0
	}
}

func (r *renewals) run(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for ticks := time.Tick(listingBackoff.First); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			r.startDue(ctx, &work)
		}
	}
}

func (r *renewals) startDue(ctx context.Context, work *sync.WaitGroup) {
	r.links.mu.RLock()
	mounted := r.links.mounted
	r.links.mu.RUnlock()
	now := time.Now()
	decider := r.links.Config.Policies.Decider()

	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.byLink, func(link string, _ *renewal) bool { return mounted[link] == nil })
	for link := range mounted {
		if r.byLink[link] == nil {
			r.byLink[link] = &renewal{}
		}
		state := r.byLink[link]
		list := !now.Before(state.due)
		compare := len(state.stored) > 0 && state.decider != decider
		if state.busy || !list && !compare {
			continue
		}

		if list {
			state.listings++
			state.due = now.Add(listingBackoff.Delay(state.listings))
		}
		state.busy, state.decider = true, decider
		known := state.stored
		work.Go(func() {
			stored, err := r.renew(ctx, link, known, list)
			r.finish(state, stored, err)
		})
	}
}

func (r *renewals) finish(state *renewal, stored []*linkv1.Restriction, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	state.busy, state.stored = false, stored

	failed := err != nil && model.KindOf(err) != model.KindUnsupported // an outdated provider may store none
	if retry := time.Now().Add(renewalRetry); failed && retry.Before(state.due) {
		state.due = retry
	}
}

// renew sends a provider the restrictions that have changed, and returns those that it then has.
func (r *renewals) renew(ctx context.Context, link string, stored []*linkv1.Restriction, list bool) ([]*linkv1.Restriction, error) {
	provider := r.links.providerOf(link)
	provider.Predecessors = r.links.otherWorkers(link)
	if list {
		answer, err := r.ask(ctx, link, provider, nil)
		if err != nil {
			return nil, err
		}
		if stored = answer.GetStored(); len(stored) > runas.MaxPerLink || protobuf.Size(answer) > 2*runas.MaxLinkBytes {
			r.links.Log.Warn("a provider lists more authors than it may store", "link", link)
			return nil, nil
		}
	}

	var all, changed []*linkv1.Restriction
	for _, held := range stored {
		current := r.links.Config.Authors.Renew(ctx, held, provider)
		all = append(all, current)
		if r.links.Config.Authors.IsOutdated(held, current, provider) {
			changed = append(changed, current)
		}
	}
	for updates := range slices.Chunk(changed, maxUpdates) {
		if _, err := r.ask(ctx, link, provider, updates); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// ask sends updates through the first of the link's mounts that answers. Without updates, it
// requests the list of stored restrictions.
func (r *renewals) ask(ctx context.Context, link string, provider runas.Provider, updates []*linkv1.Restriction) (answer *linkv1.AuthorsResponse, err error) {
	ctx, cancel := context.WithTimeout(ctx, renewalTimeout)
	defer cancel()
	for _, mount := range provider.Mounts {
		if answer, err = r.links.Hub.AskAuthors(ctx, link, mount.Export, &linkv1.AuthorsRequest{Updates: updates}); err == nil {
			break
		}
	}
	return answer, err
}
