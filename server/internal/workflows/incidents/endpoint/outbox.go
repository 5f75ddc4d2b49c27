package endpoint

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
)

const (
	outboxSpace = "incidents"
	// mirrorLag is how long an entry that has arrived may be missing in a mirror that is up.
	mirrorLag = time.Minute
)

// Outbox stores the entries that users wrote here for incidents of other nodes, until the mirror
// shows them. The durable request queue delivers them. The queue drops a request that has failed,
// but the outbox keeps its entry, so a note is not lost even then.
type Outbox struct {
	env    controller.Env
	router *router.Router

	mu      sync.Mutex                // guards waiting and what it points to
	waiting map[string][]*outboxEntry // by incident, in the order in which they were written
}

// outboxEntry is one record of the outbox.
type outboxEntry struct {
	Incident string          `json:"incident"`
	Entry    timeline.Entry  `json:"entry"`
	Request  store.RequestID `json:"request"`
	Problem  string          `json:"problem,omitempty"` // why it will not arrive

	sending bool // its request may not be in the queue yet
}

func (w *outboxEntry) key() string { return w.Incident + "/" + w.Entry.ID }

// NewOutbox makes an outbox. Load must be called before it is used.
func NewOutbox(env controller.Env, r *router.Router) *Outbox {
	return &Outbox{env: env, router: r, waiting: map[string][]*outboxEntry{}}
}

// Load reads the stored entries.
func (o *Outbox) Load(ctx context.Context) error {
	return o.env.Store.Records(ctx, outboxSpace, "", func(key string, value []byte) error {
		var w outboxEntry
		if err := json.Unmarshal(value, &w); err != nil {
			o.env.Log.Error("an entry for an incident cannot be read", "key", key, "error", err)
		} else {
			o.remember(w)
		}
		return nil
	})
}

// remember adds or replaces an entry in memory.
func (o *Outbox) remember(w outboxEntry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	list := append(o.without(&w), &w)
	slices.SortStableFunc(list, func(a, b *outboxEntry) int { return cmp.Compare(a.Entry.Written, b.Entry.Written) })
	o.waiting[w.Incident] = list
}

func (o *Outbox) without(w *outboxEntry) []*outboxEntry {
	return slices.DeleteFunc(o.waiting[w.Incident], func(other *outboxEntry) bool { return other.Entry.ID == w.Entry.ID })
}

func (o *Outbox) put(ctx context.Context, w outboxEntry) error {
	value, _ := json.Marshal(w) // texts, times and paths always encode
	_, err := o.env.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.PutRecord{Space: outboxSpace, Key: w.key(), Value: value}}})
	if err == nil {
		o.remember(w)
	}
	return err
}

func (o *Outbox) remove(ctx context.Context, w *outboxEntry) error {
	if _, err := o.env.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.DeleteRecord{Space: outboxSpace, Key: w.key()}}}); err != nil {
		return err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.waiting[w.Incident] = o.without(w)
	if len(o.waiting[w.Incident]) == 0 {
		delete(o.waiting, w.Incident)
	}
	return nil
}

// waitingFor returns the entries that an incident's mirror does not have yet.
func (o *Outbox) waitingFor(in *index.Stored) (found []outboxEntry) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, w := range o.waiting[in.ID] {
		if in.Entry(w.Entry.ID) == nil {
			found = append(found, *w)
		}
	}
	return found
}

// Projected returns an incident as it will be if nothing but the pending entries happens to it.
func (o *Outbox) Projected(in *index.Stored) *timeline.Incident {
	pending := slices.DeleteFunc(o.waitingFor(in), func(w outboxEntry) bool { return w.Problem != "" })
	if len(pending) == 0 {
		return in.Incident
	}

	projected := in.Clone()
	for _, w := range pending {
		_ = projected.Add(w.Entry, w.Entry.Written) // its node will refuse it too
	}
	return projected
}

// Sweep removes the entries that have arrived, and marks those that never will. It removes the marked
// ones after the retention. busy reports that some are still on their way.
func (o *Outbox) Sweep(ctx context.Context, all *index.Snapshot, retention time.Duration) (busy bool, err error) {
	var list []outboxEntry
	o.mu.Lock()
	for _, entries := range o.waiting {
		for _, w := range entries {
			list = append(list, *w)
		}
	}
	o.mu.Unlock()

	cutoff := model.TimeOf(o.env.Cutoff(retention + router.MostUntil))
	for _, w := range list {
		arrived := slices.ContainsFunc(all.ByID[w.Incident], func(in *index.Stored) bool { return in.Entry(w.Entry.ID) != nil })
		switch {
		case w.sending:
			busy = true
		case arrived, w.Entry.Written < cutoff:
			err = cmp.Or(err, o.remove(ctx, &w))
		case w.Problem == "":
			busy = true
			if w.Problem = o.problemOf(ctx, &w, all.Nearest(w.Incident)); w.Problem != "" {
				err = cmp.Or(err, o.put(ctx, w))
			}
		}
	}
	return busy, err
}

// problemOf returns why an entry will not arrive, or "" while it may. in is nil if the incident is gone.
func (o *Outbox) problemOf(ctx context.Context, w *outboxEntry, in *index.Stored) string {
	if _, queued := o.router.Ledger.OpenRow(w.Request); queued {
		return ""
	}

	row, known, err := o.router.Ledger.Row(ctx, w.Request)
	switch {
	case err != nil, known && !row.Fate.Ended():
		return ""
	case !known:
		return "it was not sent"
	case row.Fate != model.FateDone:
		if problem := router.ProblemOfRow(&row.Ledger); problem != nil {
			return cmp.Or(problem.Detail, problem.Kind.String())
		}
		return "its request is " + row.Fate.String()
	}

	mirrorIsUp := in != nil && index.Unreachable(o.env.Tree, in.Context.Path) == 0
	if mirrorIsUp && o.env.Now().Sub(row.Since.Std()) > mirrorLag {
		return "the incident's node has confirmed it, but does not show it"
	}
	return ""
}
