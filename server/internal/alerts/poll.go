package alerts

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerts/lifecycle"
	"banyan/server/internal/alerts/series"
	"banyan/server/internal/tenancy"
)

// maxPolls is how many definitions run their queries at a time.
const maxPolls = 2

// poll is the state of a definition on a query, until its settings change.
type poll struct {
	*series.Evaluator
	spec    *spec
	due     model.Time
	running bool
}

func (c *Config) rangeOf(who access.Principal, text string) series.Range {
	return func(ctx context.Context, start, end time.Time, step time.Duration) (*apiv1.QueryResponse, error) {
		return c.Query.Range(ctx, who, text, start, end, step)
	}
}

// runQueries starts the queries that are due, until ctx ends.
func (e *engine) runQueries(ctx context.Context) error {
	var wait sync.WaitGroup
	defer wait.Wait()
	places := make(chan struct{}, maxPolls)
	for ; ctx.Err() == nil; sleep(ctx, sweepEvery/2) {
		e.lock()
		for _, d := range e.definitions {
			if d.rule == nil || d.author == nil || !d.running() || d.poll != nil && d.poll.running {
				continue
			}
			if d.poll == nil || d.poll.spec != d.spec {
				d.poll = &poll{Evaluator: series.NewEvaluator(d.rule, e.rangeOf(d.author.Principal, d.rule.Query)), spec: d.spec}
			}
			if p := d.poll; e.now >= p.due || time.Duration(p.due-e.now) > d.rule.Every { // or the clock was set back
				p.running, p.due = true, e.now+model.Time(d.rule.Every)
				wait.Go(func() {
					places <- struct{}{}
					defer func() { <-places }()
					e.runQuery(ctx, d, p)
				})
			}
		}
		e.mu.Unlock()
	}
	return nil
}

func (e *engine) runQuery(ctx context.Context, d *definition, p *poll) {
	selectors, err := e.Query.Selectors(p.spec.rule.Query)
	var samples []series.Sample
	var count int
	var notGood []map[string]string
	// Inputs are looked at before and after: one that fails or recovers meanwhile must not clear an alert.
	for round := 0; round < 2 && err == nil; round++ {
		n, inputs, failed := e.Query.Inputs(p.spec.author.Principal, selectors)
		for i := range inputs {
			notGood = append(notGood, inputs[i].Labels)
		}
		if count, err = n, failed; round == 0 && err == nil {
			samples, err = p.Evaluate(ctx, e.Now)
		}
	}
	e.lock()
	defer e.mu.Unlock()
	if p.running = false; ctx.Err() != nil || d.spec != p.spec || !d.running() {
		return
	}
	d.selected, d.failure = count, ""
	if err != nil {
		samples, d.failure = nil, shorten(err.Error(), maxValueBytes)
	}
	judged := map[*instance]*series.Sample{}
	for i := range samples {
		s := &samples[i]
		subject, _ := model.ParsePath(s.Labels["path"])
		if tenant, inside := tenancy.Above(e.Tree, d.path); inside && !tenant.Path.Contains(subject) {
			subject = d.path // a query can forge the label, and notifications carry the subject's tags
		}
		if in := d.group(digest(s.Name), cmp.Or(subject, d.path), s.Verdict == lifecycle.Raise); in != nil {
			judged[in], in.describe = s, describeSeries(p.spec, s)
		}
	}
	for key, in := range d.instances {
		verdict, reason := lifecycle.Clear, ""
		if s := judged[in]; s != nil {
			verdict, reason = s.Verdict, s.Reason
		}
		if err != nil {
			verdict, reason = lifecycle.Unknown, "its query fails"
		} else if verdict == lifecycle.Clear && in.Active() {
			if reason = p.Doubt(in.Record.Labels, notGood); reason != "" {
				verdict = lifecycle.Unknown
			}
		}
		in.Observe(e.step(in, nil), verdict, reason)
		if e.settle(in); in.Record == nil && verdict != lifecycle.Raise {
			delete(d.instances, key)
		}
	}
}

func describeSeries(s *spec, sample *series.Sample) func(*lifecycle.Record) {
	return func(r *lifecycle.Record) {
		r.Value, r.Labels, r.Clearable = valueText(model.Float64(sample.Value)), sample.Labels, true
		r.Message = s.message.render(func(name string) string {
			own := map[string]string{"series": sample.Name, "value": r.Value, "name": r.Path.Base(), "expected": valueText(model.Float64(sample.Expected))}
			return cmp.Or(own[name], sample.Labels[strings.TrimPrefix(name, "labels.")])
		})
		if r.Key == overflowKey {
			r.Message, r.Labels = fmt.Sprintf("%s has more than %d alerts", r.Definition, maxGroups), nil
		}
	}
}
