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
	// commitWithin is how long a sink that is being stopped may take to store what it has sent.
	commitWithin = 3 * time.Second
)

// runner sends the records of one sink, in rounds. A round writes what is new, has the destination
// confirm it, and only then stores the position. So a crash repeats records and never skips one.
type runner struct {
	*sinks
	context tree.Context
	begun   beginning
	aside   *aside
	cancel  func()
	done    chan struct{}

	// Only the goroutine of run uses these.
	*spec
	secrets map[string]model.Value
	author  *runas.Author
	writer  destination.Writer // nil while not connected
	feed    *transfer.Feed     // nil until the next round of history makes one
	at      position           // ahead of status.stored during a round
	// writeErr is the first failure of the writer in a round of history.
	writeErr error

	showing sync.Mutex // guards status, and orders its publication
	status  status
}

// progress is how a round ended.
type progress struct {
	more       bool   // its time was up before all was sent
	incomplete string // why some history could not be read
}

func (r *runner) run(ctx context.Context) {
	var measuring sync.WaitGroup
	defer measuring.Wait()
	measuring.Go(func() {
		for backoff.Sleep(ctx, time.Second) {
			r.show(ctx, func(*status) {})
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
			if failures = 0; !done.more {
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
	if err := r.aside.load(ctx); err != nil {
		return err
	}
	if r.at, err = r.load(ctx); err != nil {
		return err
	}
	r.show(ctx, func(s *status) { s.stored, s.state = r.at, cmp.Or(s.state, stateStarting) })
	return r.configure(ctx)
}

// configure reads the settings.
func (r *runner) configure(ctx context.Context) (err error) {
	if !r.context.SettingNamed("enabled").Bool() {
		return errPaused
	}
	if r.author, err = runas.Parse(r.context.SettingNamed(runas.SettingPrincipal).Text()); err != nil {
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

// authorized fails while the author is gone. The sink then waits, rather than pass over all that
// nobody may see.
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
	before := r.at
	if r.data == dataHistory {
		done, err = r.sendHistory(ctx)
	} else {
		done.more, err = r.sendEvents(ctx)
	}
	if err == nil && done == (progress{}) {
		r.at.Ahead = "" // what is left has expired, or is no longer selected
	}
	// What was written before an error or a stop counts, so that it is not sent twice.
	if uncommitted := r.commit(ctx, before); uncommitted != nil {
		r.at = before
		r.closeFeed(ctx)
		return done, cmp.Or(err, uncommitted)
	}
	return done, err
}

func (r *runner) commit(ctx context.Context, before position) error {
	if err := r.writer.Flush(); err != nil {
		return err
	}
	within, cancel := withGrace(ctx, commitWithin)
	defer cancel()
	// An idle sink commits nothing. The position goes first: a crash between the two may count a
	// loss twice, but cannot hide one.
	if before.Complete = r.at.Complete; r.at != before {
		if err := r.save(within, r.at); err != nil {
			return err
		}
	}
	if r.feed != nil {
		if err := r.feed.Commit(within); err != nil {
			return err
		}
	}
	if r.at.Dropped > before.Dropped {
		r.Log.Warn("a sink has lost data", "sink", r.context.Path, "count", r.at.Dropped-before.Dropped, "last", r.at.LastDrop)
	}
	r.showing.Lock()
	defer r.showing.Unlock()
	r.status.stored = r.at
	return nil
}

// withGrace returns a context that ends a while after ctx.
func withGrace(ctx context.Context, grace time.Duration) (context.Context, func()) {
	within, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(grace, cancel) })
	return within, func() {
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
