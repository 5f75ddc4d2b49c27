package queues

import (
	"context"
	"time"

	"banyan/access"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/workflows/queues/fifo"
	"banyan/tree"
)

// pushMargin is how much longer than the push timeout a message stays reserved.
const pushMargin = 10 * time.Second

var (
	outageBackoff  = backoff.Policy{First: time.Second, Max: time.Minute}
	messageBackoff = backoff.Policy{First: time.Second, Max: 10 * time.Minute}
)

// push is a consumer that posts messages to push_url, one at a time, until ctx ends.
func (q *queue) push(ctx context.Context, decider func() *access.Decider) {
	for ctx.Err() == nil {
		configured := q.configured.Next()
		var retry <-chan time.Time
		switch t, err := q.target(ctx, q.context.Load()); {
		case err != nil:
			q.report(err.Error())
			retry = time.After(outageBackoff.Max)
		case t == nil:
			q.report("")
		default:
			q.pushTo(ctx, t, decider, configured)
			t.client.CloseIdleConnections()
		}
		select {
		case <-configured:
		case <-retry:
		case <-ctx.Done():
		}
	}
}

// target returns nil if the queue does not push.
func (q *queue) target(ctx context.Context, c *tree.Context) (_ *target, err error) {
	if c.SettingNamed(settingPushURL).Text() == "" {
		return nil, nil
	}
	values := map[string]model.Value{}
	for i, s := range c.Schema.Settings {
		values[s.Name] = c.Setting(i)
		if s.Secret {
			if values[s.Name], err = q.env.Store.Secret(ctx, c.ID, s.Name); err != nil {
				return nil, err
			}
		}
	}
	return newTarget(func(name string) model.Value { return values[name] })
}

// pushTo pushes until the settings change or ctx ends. After a dismissal of the user who has set the
// address, messages stay in the queue.
func (q *queue) pushTo(ctx context.Context, t *target, decider func() *access.Decider, configured <-chan struct{}) {
	var judged *access.Decider
	for outages := 0; ; {
		select {
		case <-configured:
			return
		default:
		}
		if current := decider(); current != judged {
			judged = current
			if err := runas.Dismissal(current, q.context.Load()); err != nil {
				q.report(err.Error())
				return
			}
		}

		available := q.available.Next()
		resume := (<-chan time.Time)(nil)
		switch found, refused := q.pushOne(ctx, t); {
		case refused != nil && refused.outage:
			outages++
			available = nil
			resume = time.After(max(outageBackoff.Exact(outages), refused.retryAfter))
		case found:
			outages = 0
			continue
		}
		select {
		case <-available:
		case <-resume:
		case <-configured:
			return
		case <-ctx.Done():
			return
		}
	}
}

// pushOne delivers the first ready message, if there is one. An outage does not count as an attempt,
// and the message stays at the head of the queue. Any other failure delays only that message.
func (q *queue) pushOne(ctx context.Context, t *target) (found bool, refused *refusal) {
	taken, err := q.reserve(ctx, 1, t.timeout+pushMargin)
	var body string
	if err == nil {
		err = q.bodies(ctx, taken, func(_ *fifo.Message, text string) { body, found = text, true })
	}
	if err != nil {
		return false, &refusal{outage: true}
	}
	if !found {
		return false, nil
	}

	m := &taken[0]
	if refused = t.post(ctx, q.name, m, body); refused == nil {
		q.report("")
	} else if ctx.Err() == nil {
		q.report(refused.text)
	}

	// If this fails, the reservation expires and the message is pushed again.
	_ = q.do(ctx, func(index *fifo.Queue, now model.Time) (err error) {
		receipts := []fifo.Receipt{m.Receipt()}
		switch {
		case refused == nil:
			_, err = q.ack(index, receipts)
		case refused.outage:
			_, err = index.Release(now, receipts, fifo.Failure{Reason: refused.text, Refund: true})
		default:
			_, err = index.Release(now, receipts, fifo.Failure{Reason: refused.text, Delay: max(messageBackoff.Exact(int(m.Attempts)), refused.retryAfter)})
		}
		return err
	})
	return true, refused
}

// report publishes why the last push failed. An empty text means that it succeeded.
func (q *queue) report(problem string) {
	if problem != "" {
		problem = "the last push failed: " + problem
	}
	if old := q.pushProblem.Swap(&problem); old == nil || *old != problem {
		controller.Signal(q.wake)
	}
}
