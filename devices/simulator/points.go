package simulator

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
)

// The modes in which points move.
const (
	modeCounter = "counter"
	modeSine    = "sine"
	modeRandom  = "random"
)

// maxRate limits the setting rate. The rate that is achieved depends on the machine.
const maxRate = 1_000_000_000

// points holds the device's simulated points and their contexts. Each update advances a point by
// one step, whether a poll or the stream makes it.
type points struct {
	options    options
	full, last *model.Schema // schemas of a full group, and of the last group if it is smaller

	mu           sync.Mutex // guards the fields below; held while publishing, so that counters never decrease
	values       []float64  // allocated at the first update
	bits         []uint64
	random       *rand.Rand
	updates      int64
	pollChildren []devices.Publisher
}

func newPoints(o options) *points {
	return &points{
		options: o,
		full:    groupSchema(min(o.groupSize, o.points)),
		last:    groupSchema(o.points % o.groupSize),
		random:  rand.New(rand.NewPCG(uint64(o.seed), 2)),
	}
}

// groupSchema returns the schema of a group. It is identical for all groups of one size, so the
// node stores it once.
func groupSchema(size int) *model.Schema {
	s := &model.Schema{Kind: Kind + ".group", Description: "Some of a simulator's points.", Variables: make([]model.Variable, size)}
	for i := range s.Variables {
		s.Variables[i] = model.Variable{Name: fmt.Sprintf("p%03d", i), Type: model.TypeFloat64}
	}
	return s
}

func (p *points) sizeOf(group int) int {
	return min(p.options.groupSize, p.options.points-group*p.options.groupSize)
}

func (p *points) schemaOf(group int) *model.Schema {
	if p.sizeOf(group) == p.options.groupSize {
		return p.full
	}
	return p.last
}

// reset sets all points back to zero. They show it with their next update.
func (p *points) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	clear(p.values)
}

func (p *points) updateCount() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.updates
}

// publish advances count points of one group, starting at first, and publishes them as one batch.
func (p *points) publish(child devices.Publisher, first, count int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.values == nil {
		p.values = make([]float64, p.options.points)
		p.bits = make([]uint64, p.options.groupSize)
	}
	now := time.Now()
	bits := p.bits[:count]
	switch values := p.values[first : first+count]; p.options.mode {
	case modeCounter:
		for i := range values {
			values[i] += p.options.step
			bits[i] = math.Float64bits(values[i])
		}
	case modeSine:
		turn := float64(now.UnixNano()%int64(p.options.period)) / float64(p.options.period)
		for i := range values {
			phase := float64(first+i) / float64(p.options.points)
			bits[i] = math.Float64bits(p.options.step * math.Sin(2*math.Pi*(turn+phase)))
		}
	case modeRandom:
		for i := range values {
			bits[i] = math.Float64bits(p.options.step * p.random.Float64())
		}
	}
	p.updates += int64(count)
	child.PublishScalars(first%p.options.groupSize, model.TimeOf(now), bits)
}

// Stream updates the points in rotation at the configured rate. At the maximum rate each batch is
// one group. At lower rates it is whatever is due, so a thousand updates a second are a thousand
// batches.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	o := d.options
	if o.rate == 0 || o.points == 0 || o.hang {
		return nil
	}
	children, err := d.points.makeChildren(publish)
	if err != nil {
		return err
	}
	pace := pacer{rate: o.rate, began: time.Now()}
	for next := 0; ; {
		group := next / o.groupSize
		remaining := group*o.groupSize + d.points.sizeOf(group) - next
		count, err := pace.take(ctx, remaining)
		if err != nil {
			return nil // ctx was cancelled, which is the normal way to stop
		}
		d.points.publish(children[group], next, count)
		next += count
		if next == o.points {
			next = 0
		}
	}
}

// minPause is the shortest wait between batches. At high rates, waiting for each update would cost more
// than the update.
const minPause = 500 * time.Microsecond

// pacer releases updates at a fixed rate. After falling more than a second behind, it does not
// catch up.
type pacer struct {
	rate  int64 // updates per second; -1 for unlimited
	began time.Time
	taken int64 // updates granted since began
}

// take waits until at least one update is due, and returns how many are, up to limit.
func (p *pacer) take(ctx context.Context, limit int) (int, error) {
	if p.rate < 0 {
		return limit, ctx.Err()
	}
	for {
		if ctx.Err() != nil {
			return 0, ctx.Err()
		}
		elapsed := time.Since(p.began)
		due := int64(elapsed.Seconds()*float64(p.rate)) - p.taken
		if due > p.rate {
			p.began, p.taken = time.Now(), 0
			continue
		}
		if due > 0 {
			count := min(due, int64(limit))
			p.taken += count
			return int(count), nil
		}
		next := time.Duration(float64(p.taken+1)/float64(p.rate)*float64(time.Second)) - elapsed
		timer := time.NewTimer(max(next, minPause) + time.Microsecond)
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
		}
	}
}
