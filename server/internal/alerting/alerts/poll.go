package alerts

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/series"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/timeseries/query"
)

// maxPolls is how many queries of definitions run concurrently. Tenants share a second pool of the
// same size.
const maxPolls = 2

// retrySoon is how soon a query runs again while a series of its result is deferred.
const retrySoon = model.Time(10 * time.Second)

// poll is the state of a definition on a query, until its settings change.
type poll struct {
	series.Observer
	latest  series.Evaluation
	spec    *spec
	due     model.Time
	running bool
	waiting map[string]model.Time // since when each series waits for the alert of its root cause

	restarting map[string]model.Time // since when each series waits for a planned restart

	inputs map[model.Address]*queryInput // what its query selects, to find blind limits
	listed model.Time
}

// rangeOf returns a function that runs a range query with a principal's rights.
func (c *Config) rangeOf(who access.Principal, text string) series.Range {
	return func(ctx context.Context, start, end time.Time, step time.Duration) (*apiv1.QueryResponse, error) {
		return c.Query.Range(ctx, who, text, start, end, step)
	}
}

// mayQuery reports whether a definition has a query that can run, and is not running now.
func (d *definition) mayQuery() bool {
	if d.poll != nil && d.poll.running {
		return false
	}
	return d.rule != nil && d.author != nil && d.running()
}

// runQueries starts the queries that are due, until ctx ends.
func (e *engine) runQueries(ctx context.Context) error {
	var wait sync.WaitGroup
	defer wait.Wait()
	slots := map[bool]chan struct{}{false: make(chan struct{}, maxPolls), true: make(chan struct{}, maxPolls)}
	for ; ctx.Err() == nil; backoff.Sleep(ctx, sweepEvery/2) {
		e.lock()
		for _, d := range e.definitions {
			if !d.mayQuery() {
				continue
			}
			if d.poll == nil || d.poll.spec != d.spec {
				who := d.author.Principal
				d.poll = &poll{spec: d.spec, Observer: series.Observer{Evaluator: series.NewEvaluator(d.rule, e.rangeOf(who, d.rule.Query)), Query: e.Query, Records: e.Records, Who: who}}
			}
			if p := d.poll; e.now >= p.due || time.Duration(p.due-e.now) > d.rule.Every { // or the clock was set back
				p.running = true
				p.due = e.now + model.Time(d.rule.Every)
				path := d.path
				now := e.now.Std()
				clock := p.Clock(e.Now)
				if d.rule.Alerting != nil {
					p.due = model.TimeOf(series.Tick(now, d.rule.Every).Add(d.rule.Every))
				}
				wait.Go(func() {
					p.Await(ctx, now)
					_, tenant := isolation.Above(e.Tree, path)
					slots[tenant] <- struct{}{}
					defer func() { <-slots[tenant] }()
					e.runQuery(e.Query.ForAlert(ctx, path), d, p, clock)
				})
			}
		}
		e.mu.Unlock()
	}
	return nil
}

// runQuery evaluates a definition's query without the lock, and then applies the result.
func (e *engine) runQuery(ctx context.Context, d *definition, p *poll, clock func() time.Time) {
	followed := map[string]bool{}
	e.lock()
	moves := d.moves
	for key, in := range d.instances {
		if in.activeOrPending() {
			followed[key] = true
		}
	}
	mayGoBlind := e.mayGoBlind(d)
	selected := d.selected
	listedLately := e.within(p.listed, listInputsEvery)
	e.mu.Unlock()

	began := time.Now()
	o, err := p.Observe(ctx, clock, followed)
	var inputs []query.Input
	observed := mayGoBlind && err == nil
	relist := observed && (!listedLately || o.Selected != selected)
	if relist {
		inputs = e.listInputs(p)
	}
	e.lock()
	defer e.mu.Unlock()

	p.running = false
	if relist {
		p.setInputs(inputs)
		p.listed = e.now
	}
	if ctx.Err() != nil || d.spec != p.spec || !d.running() {
		return
	}
	e.sync()
	if d.moves != moves { // the result may have the old paths
		p.due = e.now
		return
	}

	d.selected, d.sameTime = o.Selected, o.SameTime
	d.failure = ""
	p.latest = series.Evaluation{Time: p.Time, Took: time.Since(began)}
	if d.policy.Sampled {
		e.observed = model.TimeOf(p.Time)
		defer func() { e.observed = 0 }()
	}
	if err != nil {
		o.Samples = nil
		d.failure = lifecycle.Shorten(series.WithoutLabels(err), lifecycle.MaxValueBytes)
	}

	// Match each series of the result to its instance.
	judged := map[*instance]*series.Sample{}
	deferred := e.deferPremature(d, p, &o)
	e.deferDuringRestart(d, p, &o)
	e.deferUntilCause(d, p, &o)
	for i := range o.Samples {
		s := &o.Samples[i]
		subject := o.Subject(s.Labels, func(path model.Path) bool { _, is := e.deviceOf(path); return is })
		if tenant, inside := isolation.Above(e.Tree, d.path); inside && !tenant.Path.Contains(subject) {
			subject = d.path // a query can forge the label, and notifications carry the subject's tags
		}
		if in := d.group(s.Name, cmp.Or(subject, d.path), s.Verdict == lifecycle.Raise); in != nil {
			judged[in] = s
			if o.Good != nil && s.Verdict == lifecycle.Raise && !in.activeOrPending() {
				in.inputs = o.Good.Agreeing(s.Labels)
				in.ended = o.Ended
				in.began = model.TimeOf(p.Time)
			}
			outage, _ := e.outageOf(s)
			e.followSources(in, &o, s)
			in.describe = describeSeries(p.spec, s, in, outage)
			in.labels = s.Labels
			in.sample = s
			hasSeverity := s.Texts != nil && s.Texts.Severity != 0
			if hasSeverity && in.Active() && s.Texts.Severity != in.Record.Severity {
				e.regrade(in, s.Texts.Severity)
			}
		}
	}

	// Judge all instances, including those whose series is not in the result.
	for key, in := range d.instances {
		if err != nil {
			e.grade(in, lifecycle.Unknown, 0)
			e.observe(in, lifecycle.Unknown, "its query fails")
		} else if waits := deferred[key] || judged[in] == nil && e.isMoving(in); !waits {
			e.judgeSeries(in, p, &o, judged[in])
		}
		e.settle(in)
		if in.Record == nil && !in.activeOrPending() {
			delete(d.instances, key)
		}
	}
}

// followSources records the contexts whose values an alert shows. From users who may not see all of them,
// it is hidden if it is about no single context, like an alert on max(), and otherwise its texts are. An
// active alert also keeps its earlier sources.
func (e *engine) followSources(in *instance, o *series.Outcome, s *series.Sample) {
	if !s.Verdict.Persists() {
		return
	}
	seesWhole := func(path model.Path) bool {
		return in.def.author.may(e.decider, access.EverythingBelow(path), model.RightView)
	}
	if in.path != in.def.path {
		e.followShown(in, o.Shown(s, in.path, seesWhole), s, seesWhole)
		return
	}
	sources := o.Sources(s.Labels, seesWhole)
	if len(sources) == 0 {
		return
	}
	in.sources = sources
	if !in.Active() {
		return
	}

	in.sources = series.Condense(slices.Concat(in.Record.Named, sources), seesWhole)
	if !slices.Equal(in.sources, in.Record.Named) {
		in.Record.Named = in.sources
		e.markDirty(in)
	}
}

func (e *engine) followShown(in *instance, shown []model.Path, s *series.Sample, seesWhole func(model.Path) bool) {
	if len(shown) == 0 {
		return
	}
	in.shown = shown
	if !in.Active() {
		return
	}

	in.shown = series.Condense(slices.Concat(in.Record.Sources, shown), seesWhole)
	if !slices.Equal(in.shown, in.Record.Sources) {
		s.NoteSources(in.Record, in.shown)
		e.markDirty(in)
	}
}

// deferPremature takes the series out of a result that may be in it only because the node has just
// started. It returns the keys of their alerts, which stay as they are until the query runs again.
func (e *engine) deferPremature(d *definition, p *poll, o *series.Outcome) map[string]bool {
	if !d.loaded {
		return nil
	}

	deferred := map[string]bool{}
	uptime := p.Time.Sub(e.started.Std())
	o.Samples = slices.DeleteFunc(o.Samples, func(s series.Sample) bool {
		key := lifecycle.Digest(s.Name)
		in := d.instances[key]
		premature := p.Premature(&s, uptime, in != nil && in.activeOrPending())
		if premature {
			deferred[key] = true
		}
		return premature
	})
	if len(deferred) > 0 || p.AwaitsNodes(uptime) {
		deferred[overflowKey] = true // its series may be among those that are missing
		p.due = min(p.due, e.now+retrySoon)
	}
	return deferred
}

// activeOrPending reports whether the instance has an active alert, or a delay running towards one.
func (in *instance) activeOrPending() bool { return in.Active() || in.Timer.Verdict == lifecycle.Raise }

// judgeSeries applies the result of a query to one series; s is nil if the result lacks it. The
// series has recovered only if all that it was computed from is still there and good.
func (e *engine) judgeSeries(in *instance, p *poll, o *series.Outcome, s *series.Sample) {
	verdict, reason := lifecycle.Clear, ""
	if s != nil {
		verdict = s.Verdict
		reason = s.Reason
	}
	if verdict == lifecycle.Clear && in.activeOrPending() && in.key != overflowKey {
		reason = e.doubtRecovery(in, p, o, s != nil)
		if reason != "" {
			verdict = lifecycle.Unknown
		}
	}
	if verdict == lifecycle.Unknown && in.becomesUnknown() && e.allFellSilent(o.Unusable) {
		reason = lifecycle.InputSilent
	}

	if in.Active() && verdict != lifecycle.Unknown {
		value, known := o.Values[in.key]
		if s != nil {
			value = s.Value
			known = true
		}
		e.noteCurrent(in, value, known, verdict == lifecycle.Clear)
	}
	if s != nil {
		e.grade(in, verdict, s.Value)
	} else {
		e.grade(in, verdict, math.NaN())
	}

	e.observe(in, verdict, reason)
	if in.Active() && verdict == lifecycle.Raise {
		e.followCount(in, p.spec.rule, s.Value)
	}
	switch {
	case !in.Active(), verdict == lifecycle.Clear:
	case verdict == lifecycle.Unknown:
		e.setCause(in, in.path)
	case in.key == overflowKey: // it stands for series with different causes
		e.setCause(in, model.Root)
	default:
		e.updateOutageCause(in, p, s)
	}
}

// doubtRecovery returns the reason why a series that is no longer over the limit may not have
// recovered, or "". It withdraws the alert if an input is permanently gone.
func (e *engine) doubtRecovery(in *instance, p *poll, o *series.Outcome, inResult bool) string {
	needed, edited := in.inputs, false
	if in.Active() {
		needed = in.Record.Inputs
		edited = in.Record.Basis != "" && in.Record.Basis != in.def.basis
	}
	inputs := o.Inputs.Agreeing(in.labels)
	measured := inResult || o.Measured.Agreeing(in.labels) > 0
	gone := inputs < needed || !measured && inputs == 0

	switch doubt := p.Doubt(in.labels); {
	case doubt != "":
		return doubt
	case o.Missed(in.labels, in.ended):
		return "a variable that its query selects is stale or bad"
	case edited && (measured || gone): // observe withdraws it
	case gone && !e.scrapedInFull(in) && e.mayReappear(in):
		return "a variable that its query selected has not reappeared since a restart"
	case gone:
		in.Retire(e.step(in, nil), "a variable that its query selected is gone")
	case o.Left(in.labels, in.ended, needed):
		in.Retire(e.step(in, nil), "a series that its query selected is no longer reported by its source")
	case o.Usable(in.labels, in.ended) < needed:
		return "a variable that its query selects has no good value"
	case !measured:
		return "its query finds no samples"
	}
	return ""
}

// scrapedInFull reports whether an alert is about a scrape target that answers. Each scrape has all
// of its series, so one that is missing is not just late.
func (e *engine) scrapedInFull(in *instance) bool {
	device, there := e.deviceOf(in.path)
	if !there || device.Schema.Kind != "prometheus" {
		return false
	}

	state := e.latest(device.Path, devices.VariableState)
	since := e.latest(device.Path, devices.VariableStateSince).Value.Time()
	answers := state.Quality.Level == model.Good && state.Value.Text() == devices.StateOK
	// The contexts of a mounted device can arrive after its state.
	mirrorLags := !controller.Own(&device) && (e.within(since, settleTime) || e.within(e.started, reappearWithin))
	return answers && !mirrorLags
}

// noteCurrent stores a series' latest value for notifications, when the alert ends and otherwise at
// most once a minute.
func (e *engine) noteCurrent(in *instance, value float64, known, ending bool) {
	r, text := in.Record, ""
	if known {
		text = template.Text(model.Float64(value))
	}

	recent := e.within(in.currentNotedAt, time.Minute) || e.within(r.Since, time.Minute)
	if text != r.Current && (ending || !recent) {
		r.Current = text
		in.currentNotedAt = e.now
		e.markDirtyDeferred(in)
	}
}

// describeSeries returns a function that fills in an alert's record from a series.
func describeSeries(s *spec, sample *series.Sample, in *instance, outage model.Path) func(*lifecycle.Record) {
	inputs, sources, shown := in.inputs, in.sources, in.shown
	return func(r *lifecycle.Record) {
		sample.Describe(r, s.message, s.ownMessage, s.description, s.runbook)
		sample.NoteSources(r, shown)
		r.Inputs = inputs
		r.Behind = outage
		if sources != nil {
			r.Named = sources
		}
		if r.Key == overflowKey {
			r.Behind = model.Root
			r.Message = fmt.Sprintf("%s has more than %d alerts", r.Definition, maxGroups)
			r.Labels = nil
		}
	}
}
