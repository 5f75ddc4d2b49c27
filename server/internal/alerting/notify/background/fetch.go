package background

import (
	"context"
	"maps"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/rest"
	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/core/auth"

	"golang.org/x/time/rate"
)

const (
	// Fetches are limited, so that a storm of alerts does not become a storm of queries.
	fetchRate, fetchBurst = 2, 20
	fetchTimeout          = 10 * time.Second
	maxFetched            = 10_000
)

// ChangeLog is changes.Service.ListChanges.
type ChangeLog func(context.Context, rest.ChangeQuery) (*rest.ChangeList, error)

// fetcher asks the log of changes what the local audit log lacks: batches of edits, and what was done
// at an alert's own node. A message has the answer only if that has arrived by then.
type fetcher struct {
	limiter *rate.Limiter

	mu      sync.Mutex // guards the rest
	answers map[question]answer
}

type question struct{ alert, reader string }

type answer struct {
	asked   time.Time
	changes []message.Change
}

func newFetcher() *fetcher {
	return &fetcher{limiter: rate.NewLimiter(fetchRate, fetchBurst), answers: map[question]answer{}}
}

// Fetch returns the work of fetching the changes before an alert for a reader, which is for another
// goroutine. It returns nil if that was done before, or is over the limits.
func (f *Finder) Fetch(ctx context.Context, log ChangeLog, a *message.Alert, who access.Principal) func() {
	q, now, r := question{a.ID, who.Chain.String()}, f.Now(), f.fetcher
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, asked := r.answers[q]; asked || !r.limiter.AllowN(now, 1) {
		return nil
	}
	maps.DeleteFunc(r.answers, func(_ question, old answer) bool {
		return now.Sub(old.asked) > retention || len(old.changes) == 0 && now.Sub(old.asked) > lookBack
	})
	if len(r.answers) >= maxFetched {
		return nil
	}
	r.answers[q] = answer{asked: now}

	query := rest.ChangeQuery{Alert: a.ID, Since: a.Start().Add(-lookBack), Limit: maxShown}
	return func() {
		ctx, cancel := context.WithTimeout(auth.WithCaller(ctx, auth.Caller{Principal: who}), fetchTimeout)
		defer cancel()
		if list, err := log(ctx, query); err == nil { // or else the message goes without them
			r.mu.Lock()
			defer r.mu.Unlock()
			r.answers[q] = answer{now, changesOf(list)}
		}
	}
}

func (r *fetcher) fetched(alert string, who access.Principal) []message.Change {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.answers[question{alert, who.Chain.String()}].changes
}

var (
	actionsByOperation = map[string]string{"create": created, "set": changed, "move": changed, "remove": removed}
	commandsBySort     = map[string]string{"variable": set, "function": called}
)

// changesOf converts entries of the log of changes, without their values.
func changesOf(list *rest.ChangeList) (all []message.Change) {
	for _, entry := range list.Changes {
		at, _ := time.Parse(time.RFC3339Nano, entry.Time) // this node wrote it
		c := message.Change{Time: at, By: entry.Who, Action: actionsByOperation[entry.Operation], Path: entry.Path, Shared: true}
		for _, value := range entry.Values {
			if command, is := commandsBySort[value.Sort]; is {
				c.Action = command
			}
			if c.Action != created && c.Action != removed {
				c.Names = append(c.Names, value.Name)
			}
		}
		if entry.Outcome != "unknown" && c.Action != "" {
			all = append(all, c)
		}
	}
	return all
}
