package query

import (
	"context"

	"banyan/model"
	"banyan/server/internal/core/isolation"
)

// class says for whom a query runs. Each class has its own concurrency slots, so none can hold up another.
type class int

const (
	forUser       class = iota // also reports and tasks
	forRule                    // the node's alerts and models
	forTenantRule              // those of all tenants
	forConsumer                // aggregations that come over links
	classes
)

// slots has a semaphore for each class. Queries wait for a slot, and that counts against their timeout.
type slots [classes]chan struct{}

func newSlots() (p slots) {
	for c, n := range [classes]int{forUser: 4, forRule: 4, forTenantRule: 2, forConsumer: 4} {
		p[c] = make(chan struct{}, n)
	}
	return p
}

type (
	classKey    struct{}
	existingKey struct{}
)

// ForRule returns a context in which queries use the concurrency slots that are reserved for alerts and
// models. at is the path of the alert or model.
func (e *Engine) ForRule(ctx context.Context, at model.Path) context.Context {
	if _, inside := isolation.Above(e.cfg.Tree, at); inside {
		return context.WithValue(ctx, classKey{}, forTenantRule)
	}
	return context.WithValue(ctx, classKey{}, forRule)
}

// ForAlert is ForRule, and selects only variables that still exist. The alert about a removed variable is
// withdrawn, and its history must not raise it again. Gaps may have ReasonBrief.
func (e *Engine) ForAlert(ctx context.Context, at model.Path) context.Context {
	return context.WithValue(e.ForRule(ctx, at), existingKey{}, true)
}

// admit waits for a slot.
func (e *Engine) admit(ctx context.Context) (leave func(), err error) {
	from := e.slots[classOf(ctx)]
	select {
	case from <- struct{}{}:
		return func() { <-from }, nil
	case <-ctx.Done():
		return nil, model.Errorf(model.KindTimeout, "the query waited too long: %d others are running", cap(from))
	}
}

func classOf(ctx context.Context) class {
	c, _ := ctx.Value(classKey{}).(class)
	return c
}
