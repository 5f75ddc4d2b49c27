package desks

import (
	"context"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/desks/ticketsync"
	"banyan/tree"
)

const (
	detailOrphan = runas.Gone + "; set one of its settings again to become the author"

	roundGap     = 250 * time.Millisecond // batches a burst of changes into one round
	recheckEvery = 10 * time.Second       // while a desk cannot work
)

// runner runs one version of a desk's settings.
type runner struct {
	*desks
	context tree.Context
	cancel  context.CancelFunc
	done    chan struct{}

	syncer *ticketsync.Syncer // nil until the settings were read
	author *runas.Author
}

// run keeps one runner for each desk, and replaces it when the desk changes.
func (m *desks) run(ctx context.Context) error {
	runners := map[model.ContextID]*runner{}
	for ctx.Err() == nil {
		for id, r := range runners {
			if now, exists := m.Tree.Lookup(r.context.Path); !exists || now.Change != r.context.Change {
				r.stop(ctx, !exists)
				delete(runners, id)
			}
		}

		for _, c := range m.all() {
			if runners[c.ID] == nil {
				runCtx, cancel := context.WithCancel(ctx)
				runners[c.ID] = &runner{desks: m, context: c, cancel: cancel, done: make(chan struct{})}
				go runners[c.ID].loop(runCtx)
			}
		}
		if err := m.forgetRemoved(ctx); err != nil && ctx.Err() == nil {
			m.Log.Warn("the records of removed desks were not deleted", "error", err)
		}

		select {
		case <-m.changed:
		case <-ctx.Done():
		}
	}

	for _, r := range runners {
		r.stop(ctx, false)
	}
	return nil
}

func (r *runner) stop(ctx context.Context, removed bool) {
	r.cancel()
	<-r.done

	if removed && r.syncer != nil && r.hasAuthor() {
		r.syncer.Announce(ctx, "the desk was removed; release the ticket to hand it to another")
	}
}

func (r *runner) hasAuthor() bool {
	return r.author.Present(r.Tree, r.Decider(), r.context.Path, kindDesk)
}

func (r *runner) loop(ctx context.Context) {
	defer close(r.done)

	r.publish("starting", "")
	for {
		changed, taken := r.Incidents.Changed(), r.taken.Next()
		next := r.round(ctx)
		if !backoff.Sleep(ctx, roundGap) {
			return
		}

		select {
		case <-changed:
		case <-taken:
		case <-time.After(time.Until(next)):
		case <-ctx.Done():
			return
		}
	}
}

// round syncs the desk once, and returns when the next round is due.
func (r *runner) round(ctx context.Context) time.Time {
	later := time.Now().Add(recheckEvery)
	if r.syncer == nil {
		cfg, author, err := r.open(ctx, &r.context)
		if err != nil {
			r.publish("failing", err.Error())
			return later
		}
		r.syncer, r.author = ticketsync.New(*cfg), author
	}

	if !r.context.SettingNamed("enabled").Bool() {
		r.publish("disabled", "")
		if r.hasAuthor() {
			r.syncer.Announce(ctx, "the desk is disabled")
		}
		return later
	}
	if !r.hasAuthor() {
		r.publish("failing", detailOrphan)
		return later
	}

	status := r.syncer.Round(ctx)
	state := "ok"
	if status.Problem != "" {
		state = "failing"
	}
	if ctx.Err() == nil {
		r.publish(state, status.Problem, status.Tickets, status.Failing)
	}
	return status.Next
}

// publish sets the variables, in the schema's order. Counts that are not given have no value.
func (r *runner) publish(state, detail string, counts ...int) {
	values := []model.Value{model.String(state), model.String(detail), {}, {}}
	for i, count := range counts {
		values[2+i] = model.Int64(int64(count))
	}

	c, exists := r.Tree.Lookup(r.context.Path)
	if !exists || c.ID != r.context.ID || int(c.Slots.Count) != len(values) {
		return
	}
	var batch tree.Batch
	for i, value := range values {
		was, _ := r.Tree.Read(model.Address{Path: c.Path, Name: schema.Variables[i].Name})
		if !was.Sample.Value.Equal(value) || was.Sample.Quality != model.QualityGood {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: value, Source: model.TimeOf(r.Now())})
		}
	}
	r.Tree.Publish(&batch)
}
