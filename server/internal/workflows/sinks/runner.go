package sinks

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/server/internal/workflows/sinks/destination"
	"banyan/tree"
)

const (
	minBackoff = 250 * time.Millisecond
	maxBackoff = 30 * time.Second
	// commitGrace is how long a sink that is being stopped may take to store what it has sent.
	commitGrace = 3 * time.Second
)

// runner sends the records of one sink, in rounds. A round writes what is new, has the destination
// confirm it, and only then stores the position. So a crash repeats records and never skips one.
type runner struct {
	*sinks
	context     tree.Context
	start       startPoint
	deadLetters *deadLetters
	cancel      func()
	done        chan struct{}

	// Only the goroutine of run uses these.
	*spec
	secrets map[string]model.Value
	author  *runas.Author
	writer  destination.Writer // nil while not connected
	feed    *transfer.Feed     // nil until the next round of history makes one
	pos     position           // the working position; ahead of status.stored during a round
	// writeErr is the first failure of the writer in a round of history.
	writeErr error

	statusMu sync.Mutex // guards status, and orders its publication
	status   status
}

// progress is how a round ended.
type progress struct {
	more       bool   // it ran out of time before everything was sent
	incomplete string // why some history could not be read
}

func (r *runner) run(ctx context.Context) {
	var measuring sync.WaitGroup
	defer measuring.Wait()
	measuring.Go(func() {
		for backoff.Sleep(ctx, time.Second) {
			r.updateStatus(ctx, func(*status) {})
		}
	})
	defer r.closeFeed(ctx)
	defer r.disconnect()
	for failures := 0; ctx.Err() == nil; {
		reused := r.writer != nil
		done, err := r.round(ctx)
		if err != nil {
			r.disconnect()
		}
		switch {
		case ctx.Err() != nil:
		case errors.Is(err, errPaused):
			r.report(ctx, stateDisabled, "")
			<-ctx.Done()
		case err != nil && reused: // servers and firewalls close idle connections: try a new one first
		case err != nil:
			r.report(ctx, stateFailing, r.redact(err.Error()))
			failures++
			backoff.Policy{First: minBackoff, Max: maxBackoff}.Wait(ctx, failures)
		default:
			state := stateOK
			if done.incomplete != "" {
				state = stateIncomplete
			} else if done.more {
				state = stateCatchingUp
			}
			r.report(ctx, state, done.incomplete)
			failures = 0
			if !done.more {
				backoff.Sleep(ctx, r.every)
			}
		}
	}
}

var errPaused = errors.New("the sink is paused")

// prepare loads the position and the settings, unless it has done so before.
func (r *runner) prepare(ctx context.Context) (err error) {
	if r.spec != nil {
		return nil
	}
	if err := r.deadLetters.load(ctx); err != nil {
		return err
	}
	if r.pos, err = r.load(ctx); err != nil {
		return err
	}
	r.updateStatus(ctx, func(s *status) { s.stored, s.state = r.pos, cmp.Or(s.state, stateStarting) })
	return r.configure(ctx)
}

// configure reads the settings.
func (r *runner) configure(ctx context.Context) (err error) {
	if !r.context.SettingNamed("enabled").Bool() {
		return errPaused
	}
	if r.author, err = runas.ParseWatcher(r.context.SettingNamed(runas.SettingPrincipal).Text()); err != nil {
		return err
	}
	var get settings
	if get, r.secrets, err = r.withSecrets(ctx, &r.context); err != nil {
		return err
	}
	spec, err := r.specOf(r.context.Schema.Kind, r.context.Path, r.context.ID, get)
	if err == nil {
		r.spec = spec
	}
	return err
}

// authorized fails while the author is gone. The sink then waits, rather than skip all records
// because nobody may see them.
func (r *runner) authorized() error {
	if r.author.Present(r.Tree, r.Router.Decider(), r.context.Path, r.context.Schema.Kind) {
		return nil
	}
	return &model.Error{Kind: model.KindDenied, Detail: "its author is removed, disabled or may no longer see it", Remedy: "set one of its settings again to become its author"}
}

func (r *runner) round(ctx context.Context) (done progress, err error) {
	if err := r.prepare(ctx); err != nil {
		return done, err
	}
	if err := r.authorized(); err != nil {
		return done, err
	}
	if err := r.connect(ctx); err != nil {
		return done, err
	}

	before := r.pos
	if r.data == dataHistory {
		done, err = r.sendHistory(ctx)
	} else {
		done.more, err = r.sendEvents(ctx)
	}
	if err == nil && done == (progress{}) {
		r.pos.Ahead = "" // the remaining records have expired, or are no longer selected
	}

	// What was written before an error or a stop counts, so that it is not sent twice.
	if commitErr := r.commit(ctx, before); commitErr != nil {
		r.pos = before
		r.closeFeed(ctx)
		return done, cmp.Or(err, commitErr)
	}
	return done, err
}

func (r *runner) commit(ctx context.Context, before position) error {
	if err := r.writer.Flush(); err != nil {
		return err
	}
	callCtx, cancel := withGrace(ctx, commitGrace)
	defer cancel()
	// An idle sink commits nothing. The position is stored before the feed's cursors: a crash between
	// the two may count a loss twice, but cannot hide one.
	before.Complete = r.pos.Complete
	if r.pos != before {
		if err := r.save(callCtx, r.pos); err != nil {
			return err
		}
	}
	if r.feed != nil {
		if err := r.feed.Commit(callCtx); err != nil {
			return err
		}
	}
	if r.pos.Dropped > before.Dropped {
		r.Log.Warn("a sink has lost data", "sink", r.context.Path, "count", r.pos.Dropped-before.Dropped, "last", r.pos.LastDrop)
	}
	r.statusMu.Lock()
	defer r.statusMu.Unlock()
	r.status.stored = r.pos
	return nil
}

// withGrace returns a context that ends a while after ctx.
func withGrace(ctx context.Context, grace time.Duration) (context.Context, func()) {
	callCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return callCtx, func() {
		stop()
		cancel()
	}
}

func (r *runner) connect(ctx context.Context) error {
	if r.writer != nil {
		return nil
	}
	writer, err := r.destination.Open(ctx, layouts[r.data])
	if err == nil {
		r.writer = writer
	}
	return err
}

func (r *runner) disconnect() {
	if r.writer != nil {
		r.writer.Close()
		r.writer = nil
	}
}

// redact makes one line of an error, without the secrets that a server may have quoted.
func (r *runner) redact(text string) string {
	for _, secret := range r.secrets {
		if secret.Text() != "" {
			text = strings.ReplaceAll(text, secret.Text(), "(secret)")
		}
	}
	return controller.Clip(strings.Join(strings.Fields(text), " "), 1000)
}
