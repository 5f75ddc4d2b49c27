package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

// session is a connection to a server.
type session interface {
	// query runs one statement in a read-only transaction, which the server cancels after limit.
	// After an error that is not a refusal, the session can only be closed.
	query(ctx context.Context, text string, limit time.Duration, into *result) error
	isMariaDB() bool
	close() // idempotent
}

// refusal is an error that the server reported, and after which the session is still usable.
type refusal struct{ error }

// device connects anew for each poll. That shows whether clients can connect, holds no connection
// slot in between, and lets no session state outlive a poll.
type device struct {
	devices.FixedChecks
	target  *target
	timeout time.Duration // of one query
	maxRows int
	plan    *plan
	shape   *model.Schema
	values  *mapping.Snapshot
	ages    map[*profiles.Point]age // of the previous poll
}

// age is the value of a point with the key age, and when it was read.
type age struct {
	seconds float64
	at      model.Time
}

// limitAge caps an age at its previous value plus the time since. A source may overstate it: after an
// idle hour, PostgreSQL's lag is an hour as soon as one transaction waits. Without a previous value, an
// age above 0 is withheld for one poll, by which time a change that was only in transit has been applied.
func (d *device) limitAge(p *profiles.Point, before map[*profiles.Point]age, text string, at model.Time) (string, error) {
	seconds, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return "", fmt.Errorf("%.40q is not a number of seconds", text)
	}
	last, known := before[p]
	if known && at > last.at {
		if limit := last.seconds + time.Duration(at-last.at).Seconds(); seconds > limit {
			seconds = limit
			text = strconv.FormatFloat(math.Ceil(limit), 'f', -1, 64)
		}
	}
	d.ages[p] = age{seconds, at}
	if !known && seconds > 0 {
		return "", mapping.ErrNotYet
	}
	return text, nil
}

var (
	_ devices.Shaper = (*device)(nil)
	_ devices.Paced  = (*device)(nil)
)

// Shape is the schema with the profile's points.
func (d *device) Shape() *model.Schema { return d.shape }

// Paces says that timeout applies to each query, so that a slow one takes no time from the others.
func (d *device) Paces() {}

// Poll runs every query once. It fails if the server cannot be used, or if all queries fail.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	results, connectTime, err := d.runAll(ctx)
	failed, ages := 0, d.ages
	d.ages = map[*profiles.Point]age{}
	for _, r := range results {
		if r.err != nil {
			failed++
		}
	}
	if err == nil && failed > 0 && failed == len(results) {
		err = results[d.plan.used[0]].err
	}
	if err != nil {
		d.values.Interrupt()
		return err
	}
	defer devices.PaceOf(ctx).Pause()()
	problem, err := d.values.Publish(publish, func(p *profiles.Point) (string, model.Time, error) {
		k, _ := p.Driver.(pointKeys)
		text, err := results[k.Query].point(p, k)
		if err == nil && k.Age {
			text, err = d.limitAge(p, ages, text, results[k.Query].at)
		}
		return text, results[k.Query].at, err
	}, func(t *profiles.Table) ([]mapping.Row, error) {
		k, _ := t.Driver.(tableKeys)
		return results[k.Query].table(k.Index)
	})
	now := model.TimeOf(time.Now())
	publish.Publish([]devices.Update{
		{Variable: variableConnectTime, Value: model.Duration(connectTime), Source: now},
		{Variable: variableFailedQueries, Value: model.Int64(int64(failed)), Source: now},
		{Variable: variableUnreadable, Value: model.String(problem), Source: now},
	})
	return err
}

func (d *device) runAll(ctx context.Context) (results map[string]*result, connectTime time.Duration, err error) {
	began := time.Now()
	s, err := d.connect(ctx)
	if err != nil {
		return nil, 0, err
	}
	defer func() { s.close() }()
	results = map[string]*result{}
	connectTime = time.Since(began)
	for _, name := range d.plan.used {
		r, usable := d.run(ctx, s, name)
		results[name] = r
		if usable {
			devices.PaceOf(ctx).Answered()
			continue
		}
		// A new connection tells whether the query or the server is at fault.
		s.close()
		next, err := d.connect(ctx)
		if err != nil {
			return nil, 0, err
		}
		s = next
	}
	return results, connectTime, nil
}

func (d *device) connect(ctx context.Context) (session, error) {
	s, err := d.target.engine.connect(ctx, d.target)
	if err != nil {
		return nil, devices.NetworkError("connecting to "+d.target.String(), cmp.Or(ctx.Err(), err))
	}
	devices.PaceOf(ctx).Answered()
	return s, nil
}

// run runs one query, and reports whether the session can run another.
func (d *device) run(ctx context.Context, s session, name string) (r *result, usable bool) {
	text := d.plan.queries[name]
	if s.isMariaDB() {
		text = cmp.Or(d.plan.mariaDB[name], text)
	}
	limit, grace := d.timeout, 5*time.Second
	if deadline, has := ctx.Deadline(); has { // leave time for the server's error, and to reconnect
		left := time.Until(deadline)
		limit = max(min(limit, left*3/4), time.Millisecond)
		grace = min(grace, (left-limit)/2)
	}
	limit = limit.Truncate(time.Millisecond)
	ctx, cancel := context.WithTimeout(ctx, limit+grace)
	defer cancel()
	began := time.Now()
	r = &result{maxRows: d.maxRows}
	err := s.query(ctx, text, limit, r)
	r.at = model.TimeOf(time.Now())
	usable = err == nil || errors.As(err, new(refusal))
	switch {
	case time.Since(began) >= limit: // even without an error: MySQL's interrupted functions return a value
		r.err = fmt.Errorf("the query %s was cancelled after %s", name, limit)
		if limit < d.timeout.Truncate(time.Millisecond) {
			r.err = fmt.Errorf("%w: raise timeout to let query_timeout apply", r.err)
		}
	case err != nil:
		r.err = fmt.Errorf("the query %s failed: %w", name, err)
	}
	return r, usable
}

// Call refuses: there are no functions but the common ones.
func (d *device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "an sql device has no such function")
}

// Write refuses: nothing is writable.
func (d *device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "an sql device has no writable variable")
}

// Close has nothing to release.
func (d *device) Close() error { return nil }
