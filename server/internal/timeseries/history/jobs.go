package history

import (
	"context"
	"fmt"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/timeseries/history/remotewrite"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/tree"
)

// States of a job.
const (
	stateOK         = "ok"
	stateCatchingUp = "catching-up"
	stateIncomplete = "incomplete"
	stateFailing    = "failing"
)

// Limits of the variables of one copy, remote write or sink.
const (
	DefaultMaxSeries = 1_000_000
	maxMaxSeries     = 10_000_000
)

func checkMaxSeries(n int64) error {
	if n < 1 || n > maxMaxSeries {
		return model.Errorf(model.KindInvalid, "max_series must be between 1 and %d", maxMaxSeries)
	}
	return nil
}

func jobSettings(backfill time.Duration) []model.Setting {
	return []model.Setting{
		model.Option("paths", model.HoldsPathList, model.String("/**"), "Patterns of contexts, separated by commas."),
		model.Option("variables", model.Plain, model.String("*"), "Names of variables, separated by commas; * stands for any text."),
		model.Option("every", model.Plain, model.Duration(30*time.Second), "How often new samples are fetched, from 100ms to 24h."),
		model.Option("backfill", model.Plain, model.Duration(backfill), "How far back a variable is read when it is first selected. After an outage, everything since is read."),
		model.Option("max_series", model.Plain, model.Int64(DefaultMaxSeries), "How many variables are selected at most."),
	}
}

var jobVariables = []model.Variable{
	{Name: "state", Type: model.TypeString, Description: "ok, catching-up, incomplete (a node is missing or a limit is reached), or failing."},
	{Name: "detail", Type: model.TypeString, Description: "What is wrong, or why samples were last rejected."},
	{Name: "series", Type: model.TypeInt64, Description: "Variables selected."},
	{Name: "samples", Type: model.TypeInt64, Description: "Samples transferred since the node started or the settings changed."},
	{Name: "rejected", Type: model.TypeInt64, Description: "Samples in requests that the destination refused as invalid. They are not sent again."},
	{Name: "complete_until", Type: model.TypeTime, Description: "Everything recorded before this time has been transferred."},
	{Name: "left_out", Type: model.TypeInt64, Description: "Variables that match, but that max_series keeps out, here or at their owner."},
	{Name: "late", Type: model.TypeInt64, Description: "How many of the samples were transferred out of order, because their owner got them late."},
	{Name: "deletions", Type: model.TypeInt64, Description: "Ranges that were deleted at their owners. A copy deletes them too; a remote store keeps them."},
}

// jobOptions are the settings that copies and remote write share.
type jobOptions struct {
	selection
	every, backfill time.Duration
	maxSeries       int
}

func jobOptionsOf(setting func(string) model.Value) (o jobOptions, err error) {
	o = jobOptions{every: setting("every").Duration(), backfill: setting("backfill").Duration(), maxSeries: int(setting("max_series").Int64())}
	switch o.selection, err = selectionOf(setting); {
	case err != nil:
	case o.every < 100*time.Millisecond || o.every > 24*time.Hour:
		err = model.Errorf(model.KindInvalid, "every must be between 100ms and 24h")
	case o.backfill < 0:
		err = model.Errorf(model.KindInvalid, "backfill must not be negative")
	default:
		err = checkMaxSeries(setting("max_series").Int64())
	}
	return o, err
}

// runningJob is the goroutine of a history-copy or a remote-write.
type runningJob struct {
	change uint64
	stop   func()
}

// runJobs keeps one goroutine for each history-copy and remote-write, and restarts it when its context changes.
func (h *History) runJobs(ctx context.Context) error {
	jobs := map[model.ContextID]runningJob{}
	defer func() {
		for _, r := range jobs {
			r.stop()
		}
	}()
	for {
		present := map[model.ContextID]bool{}
		for _, c := range h.jobContexts() {
			present[c.ID] = true
			_, resync := h.resync.LoadAndDelete(c.ID)
			if r, runs := jobs[c.ID]; runs && r.change == c.Change && !resync {
				continue
			} else if runs {
				r.stop()
			}
			var done sync.WaitGroup
			ctx, cancel := context.WithCancel(ctx)
			done.Go(func() { h.runJob(ctx, &c, resync) })
			jobs[c.ID] = runningJob{c.Change, func() { cancel(); done.Wait() }}
		}
		for id, r := range jobs {
			if !present[id] {
				r.stop()
				delete(jobs, id)
			}
		}
		select {
		case <-h.jobsChanged:
		case <-ctx.Done():
			return nil
		}
	}
}

func (h *History) jobContexts() (found []tree.Context) {
	for _, c := range controller.DirectlyBelow(h.cfg.Tree, folder) {
		if c.Schema.Kind == kindCopy || c.Schema.Kind == kindRemoteWrite {
			found = append(found, c)
		}
	}
	return found
}

// runJob runs the rounds of one job until ctx ends. resync makes a copy repeat its backfill.
func (h *History) runJob(ctx context.Context, c *tree.Context, resync bool) {
	options, err := jobOptionsOf(c.SettingNamed)
	var job *transfer.Job
	if err == nil && c.Schema.Kind == kindCopy {
		job = transfer.NewCopy(h.outbound, c.ID, options.forTransfer(), copyClaims{h, c.ID}, resync)
	} else if err == nil {
		var client *remotewrite.Client
		if client, err = h.clientFor(ctx, c); err == nil {
			defer client.Close()
			job = transfer.NewRemoteWrite(h.outbound, c.ID, options.forTransfer(), client, h.cfg.Labels)
		}
	}
	if err != nil {
		h.publish(c, model.String(stateFailing), model.String(err.Error()))
		return
	}
	hurry := make(chan chan struct{})
	if c.Schema.Kind == kindCopy {
		h.catchUpRequests.Store(c.ID, hurry)
		defer h.catchUpRequests.Delete(c.ID)
		defer h.missing.Delete(c.ID)
	}

	// caughtUp answers a request from CatchUp, once a round has left nothing more to do.
	caughtUp := func() {}
	for ctx.Err() == nil {
		if err := runas.Dismissal(h.cfg.Router.Decider(), c); err != nil {
			h.publish(c, model.String(stateFailing), model.String(err.Error()))
			break
		}
		done, err := job.Round(ctx)
		if ctx.Err() != nil {
			break
		}
		if c.Schema.Kind == kindCopy {
			h.missing.Store(c.ID, done.Missing)
		}
		h.publish(c, statusOf(job, done, err)[:len(c.Schema.Variables)]...)
		if done.More && err == nil {
			continue
		}
		caughtUp()
		select {
		case asked := <-hurry:
			caughtUp = func() { close(asked) }
			continue
		case <-time.After(options.every):
		case <-ctx.Done():
		}
		caughtUp = func() {}
	}
	if err := job.Close(context.WithoutCancel(ctx)); err != nil {
		h.cfg.Log.Warn("the position of a job cannot be saved", "job", c.Path, "error", err)
	}
}

// statusOf returns the values of jobVariables and senderVariables after a round. A variable that is
// to stay unchanged gets no value.
func statusOf(job *transfer.Job, done transfer.Progress, err error) []model.Value {
	state := stateOK
	detail := ""
	lost := model.Value{}
	if last := job.LastLoss.Load(); last != nil {
		detail = last.What
		lost = model.Instant(model.TimeOf(last.At))
	}
	switch {
	case err != nil:
		state, detail = stateFailing, err.Error()
	case done.Incomplete != "":
		state, detail = stateIncomplete, done.Incomplete
	case done.More:
		state = stateCatchingUp
	}
	var complete model.Value
	if err == nil && !done.Complete.IsZero() {
		complete = model.Instant(model.TimeOf(done.Complete))
	}
	return []model.Value{
		model.String(state), model.String(detail), model.Int64(int64(done.Series)), model.Int64(job.Samples.Load()), model.Int64(job.Rejected.Load()), complete,
		model.Int64(int64(done.LeftOut)), model.Int64(job.Late.Load()), model.Int64(job.Deletions.Load()), model.Int64(job.Expired.Load()), lost,
	}
}

// lossWarning is how long health checks mention what a remote store lacks.
const lossWarning = 24 * time.Hour

// jobChecks reports what is wrong with copies and remote write.
func (h *History) jobChecks(by access.Principal) (found []doctor.Finding) {
	warn := func(detail, remedy string) {
		found = append(found, doctor.Found("history", doctor.Warning, remedy, "%s", detail))
	}
	for _, c := range h.jobContexts() {
		if _, _, hidden := h.variable(by, "doctor", model.Address{Path: c.Path, Name: "detail"}); hidden != nil {
			continue
		}
		detail := h.cfg.Variable(c.Path, "detail").Text()
		lost := h.cfg.Variable(c.Path, "last_loss_time").Time()
		lostRecently := func() bool { return lost != 0 && h.cfg.Now().Sub(lost.Std()) < lossWarning }
		switch state := h.cfg.Variable(c.Path, "state").Text(); {
		case state == stateFailing:
			warn(c.Path.String()+" is failing: "+detail, "correct the cause; it continues where it stopped")
		case h.cfg.Variable(c.Path, "left_out").Int64() > 0:
			warn(c.Path.String()+" leaves out variables: "+detail, "raise the limit, or narrow paths and variables")
		case state != stateIncomplete && detail != "" && lostRecently():
			warn(c.Path.String()+" could not pass everything on: "+detail, "see its variables rejected, expired and deletions; a store takes late samples only within its out-of-order window")
		}
	}
	if n := h.recent.LeftOut(); n > 0 {
		count := "some"
		if h.cfg.Router.Decider().Covers(by, model.Everything, model.RightView) {
			count = fmt.Sprint(n)
		}
		warn(count+" mounted contexts have no recent history here: while their owner is down, their charts show only the last value",
			"raise recent_bytes of /history/storage, or add a history-copy")
	}
	return found
}

// publish sets the first variables of a job's context, where they have changed.
func (h *History) publish(job *tree.Context, values ...model.Value) {
	c, exists := h.cfg.Tree.Lookup(job.Path)
	if !exists || c.ID != job.ID || int(c.Slots.Count) < len(values) {
		return // it has just been removed
	}
	var batch tree.Batch
	for i, v := range values {
		was, _ := h.cfg.Tree.Read(model.Address{Path: c.Path, Name: c.Schema.Variables[i].Name})
		if !v.IsNone() && (!was.Sample.Value.Equal(v) || was.Sample.Quality != model.QualityGood) {
			batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(h.cfg.Now())})
		}
	}
	h.cfg.Tree.Publish(&batch)
}
