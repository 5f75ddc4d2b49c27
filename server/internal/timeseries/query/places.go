package query

import (
	"context"

	"banyan/model"
	"banyan/server/internal/core/isolation"
)

// class is who a query runs for. Each class has places of its own, so that none can hold up another.
type class int

const (
	forUser       class = iota // also reports and tasks
	forRule                    // the node's alerts and models
	forTenantRule              // those of all tenants
	forConsumer                // aggregations that come over links
	classes
)

// places has an element for each running query. Others wait, and that counts against their time.
type places [classes]chan struct{}

func newPlaces() (p places) {
	for c, n := range [classes]int{forUser: 4, forRule: 4, forTenantRule: 2, forConsumer: 4} {
		p[c] = make(chan struct{}, n)
	}
	return p
}

type (
	classKey    struct{}
	existingKey struct{}
)

// ForRule returns a context in which queries take the places that are reserved for alerts and
// models. at is the path of the alert or model.
func (e *Engine) ForRule(ctx context.Context, at model.Path) context.Context {
	if _, inside := isolation.Above(e.cfg.Tree, at); inside {
		return context.WithValue(ctx, classKey{}, forTenantRule)
	}
	return context.WithValue(ctx, classKey{}, forRule)
}

// ForAlert is ForRule, and selects only variables that still exist: the alert about one that is
// removed is withdrawn, and must not be raised again by its history. Gaps may be ReasonBrief.
func (e *Engine) ForAlert(ctx context.Context, at model.Path) context.Context {
	return context.WithValue(e.ForRule(ctx, at), existingKey{}, true)
}

// admit waits for a place.
func (e *Engine) admit(ctx context.Context) (leave func(), err error) {
	from := e.places[classOf(ctx)]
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
