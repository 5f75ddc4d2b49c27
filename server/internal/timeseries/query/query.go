// Package query evaluates PromQL with Prometheus's engine over the history of the variables that a
// user may see, and serves the Prometheus HTTP API. It stores nothing: series are selected through an
// index of the live tree, and their owners send the samples that the steps need, or evaluate
// functions and aggregations.
package query

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"banyan/access"
	"banyan/internal/prometheus/promparser"
	"banyan/internal/sys/memguard"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"connectrpc.com/connect"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
	"github.com/prometheus/prometheus/promql/parser/posrange"
	"github.com/prometheus/prometheus/storage"
)

// Limits of a query.
const (
	// MaxSeries bounds the series of all selectors together, apart from those that are aggregated
	// part by part. Those are bounded by maxAggregated for each selector.
	MaxSeries     = 100_000
	maxAggregated = 2_000_000
	maxSteps      = 11_000
	maxDuration   = 30 * time.Second
)

// lookback makes an instant selector take the last sample however old it is. Prometheus looks back five
// minutes, since it cannot distinguish a steady value from a dead one. Here an outage ends with a stale
// marker, and a door that reports only changes stays open for hours. Repeating held values would have
// the same effect, but would falsify range functions such as count_over_time.
const lookback = 100 * 365 * 24 * time.Hour

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Policies *auth.Policies
	History  *history.History
	// Alerts, if set, is the source of the series ALERTS.
	Alerts AlertSource
	// MaxSamples bounds the samples that a query holds at a time, and again those that the engine
	// holds for it. Each takes 16 bytes. The default is config.DefaultQuerySamples.
	MaxSamples int
	// SpareMemory, if set, returns how many more bytes the process can take. Users' large queries wait
	// for each other if together they do not fit into that.
	SpareMemory func() int64
	// Memory decides whether a user's query fits. The default is that of the process.
	Memory *memguard.Memory
}

// Engine is the module.
type Engine struct {
	cfg    Config
	parser parser.Parser
	// cancelable checks for cancellation at every sample, and fast only between series.
	fast, cancelable *promql.Engine
	slots            slots
	memory           memguard.Room // the memory budget for users' large queries
	guard            *memguard.Guard
	index            index
}

// New makes the module.
func New(cfg Config) *Engine {
	cfg.MaxSamples = cmp.Or(cfg.MaxSamples, config.DefaultQuerySamples)
	e := &Engine{cfg: cfg, parser: promparser.New(), slots: newSlots()}
	e.memory.Spare = cfg.SpareMemory
	e.guard = newGuard(*cmp.Or(cfg.Memory, &memguard.Process))
	options := promql.EngineOpts{
		MaxSamples: cfg.MaxSamples, Timeout: maxDuration, LookbackDelta: lookback, Parser: e.parser,
		EnableAtModifier: true, EnableNegativeOffset: true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return subqueryStep.Milliseconds() },
	}
	e.fast = promql.NewEngine(options)
	options.EnableQueryCost = true
	e.cancelable = promql.NewEngine(options)
	return e
}

var requirement = access.Requirement{Who: access.Filtered, Right: model.RightView}

// Module registers queries with a node.
func (e *Engine) Module() controller.Module {
	return controller.Module{Name: "query", Routes: e.routes(), Services: []controller.Service{{
		Name:    apiv1connect.QueryServiceName,
		Methods: access.Methods{apiv1connect.QueryServiceQueryProcedure: requirement},
		Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
			return apiv1connect.NewQueryServiceHandler(e, options...)
		},
	}}}
}

// queryRequest is an instant query at end, or a range query if step is not 0.
type queryRequest struct {
	text       string
	start, end time.Time
	step       time.Duration
	chart      bool    // the result is for display, so a thinned copy may stand in for a missing node
	remote     bool    // the answer goes to a client, and has been sent by the time that the context ends
	weigh      Weigher // nil unless avg_over_time is weighted by time
	tracer     *tracer // nil unless the caller asks which series lack what
}

// steps returns how many times the query is evaluated.
func (q *queryRequest) steps() int {
	if q.step == 0 {
		return 1
	}
	return int((q.end.UnixMilli()-q.start.UnixMilli())/q.step.Milliseconds()) + 1
}

// queryResult is the result of a query. It is valid until it is closed, since the engine reuses its memory.
type queryResult struct {
	value           parser.Value
	warnings, infos []string
	shortfall       *shortfall
	mixedUnits      bool
	reserved        int64 // bytes of the engine's memory budget
	close           func()
}

// run evaluates a query. The caller must close the result.
func (e *Engine) run(ctx context.Context, who access.Principal, q queryRequest) (out *queryResult, err error) {
	if q.step == 0 {
		q.start = q.end
	}

	running, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()
	err = e.guarded(running, func(ctx context.Context) (err error) {
		out, err = e.runWithinSamples(ctx, who, q)
		return err
	})

	switch {
	case err != nil, out.reserved == 0:
	case q.remote:
		e.memory.ReleaseWhenSent(ctx, out.reserved)
	default:
		e.memory.Release(out.reserved)
	}
	return out, err
}

// runWithinSamples runs a query, and retries with other plans if it holds more samples than the limit allows.
func (e *Engine) runWithinSamples(ctx context.Context, who access.Principal, q queryRequest) (out *queryResult, err error) {
	var from *source
	overflows := func(d delegation) bool {
		from = &source{reader: &reader{engine: e, who: who, recent: q.chart}, request: q, delegation: d}
		out, err = from.run(ctx)
		return err != nil && from.held.Load() > int64(e.cfg.MaxSamples)
	}

	// If samples are more frequent than expected, push down more functions.
	failed := overflows(delegateLarge)
	delegated := from.delegates && len(from.uses) > 1
	if failed && from.couldDelegateMore {
		failed = overflows(delegateAll)
	}
	// If samples are rare, they take less memory than the results of a function. Without pushdown the
	// engine also frees the samples of one selector before it turns to the next.
	if failed && delegated {
		overflows(delegateNone)
	}
	return out, err
}

// run makes one attempt to evaluate the source's query.
func (s *source) run(ctx context.Context) (out *queryResult, err error) {
	e, q, who := s.engine, s.request, s.who
	s.units = map[posrange.Pos][]measure{}
	s.limited = sync.OnceValue(func() []limitedSource { return e.limitedSources(who) })
	s.shortfall.tracer = q.tracer
	s.alerts = alertReader{engine: e, who: who, forClient: q.remote}
	prepared, err := e.parseQuery(ctx, s, q)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%w", err)
	}
	defer func() {
		if out == nil {
			prepared.Close()
			s.releaseMemory()
		}
	}()

	written, err := s.plan(ctx, prepared)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%w", err)
	}
	s.alerting = ctx.Value(existingKey{}) != nil
	s.lenient = s.alerting && !usesTally(written)

	leave, err := e.admit(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	result := prepared.Exec(archive.WithSnapshot(ctx))
	if err := cmp.Or(s.err, result.Err); err != nil {
		return nil, e.explain(ctx, err)
	}

	dropSamples(prepared)
	s.shortfall.listed = append(s.shortfall.listed, s.alerts.gaps...)
	out = &queryResult{value: result.Value, shortfall: &s.shortfall, reserved: s.reserved, close: prepared.Close}
	out.warnings, out.infos = result.Warnings.AsStrings(q.text, 10, 10)
	mixed := mixedUnits(written, s.units)
	out.warnings = slices.Concat(s.shortfall.warnings(), s.alerts.warnings, s.skewWarnings(), mixed, out.warnings)
	out.mixedUnits = len(mixed) > 0
	if s.coarsened {
		out.infos = append(out.infos, noteClassicBounds)
	}
	return out, nil
}

// dropSamples frees the samples that an evaluated query has read, before its answer is encoded. The
// engine leaves them in the selectors.
func dropSamples(evaluated promql.Query) {
	statement, _ := evaluated.Statement().(*parser.EvalStmt) // plan has checked that
	parser.Inspect(statement.Expr, func(node parser.Node, _ []parser.Node) error {
		if selector, is := node.(*parser.VectorSelector); is {
			selector.Series, selector.UnexpandedSeriesSet = nil, nil
		}
		return nil
	})
}

// explain converts an error of the engine to a model.Error of the right kind.
func (e *Engine) explain(ctx context.Context, err error) error {
	var known *model.Error
	switch {
	case ctx.Err() != nil, errors.As(err, new(promql.ErrQueryTimeout)):
		return model.Errorf(model.KindTimeout, "the query ran out of time; the limit is %s", maxDuration)
	case errors.As(err, &known):
		return known
	case errors.As(err, new(promql.ErrTooManySamples)):
		return e.errTooManySamples()
	}
	return model.Errorf(model.KindInvalid, "%w", err)
}

func (e *Engine) errTooManySamples() error {
	const hint = "select fewer series or a shorter time, use a longer step, or raise limits.query_samples"
	return model.Errorf(model.KindExhausted, "the query needs more than %d samples at once: %s", e.cfg.MaxSamples, hint)
}

// parseQuery prepares a query. It refuses one that is malformed, or beyond the limits whatever the data is.
func (e *Engine) parseQuery(ctx context.Context, from storage.Queryable, q queryRequest) (promql.Query, error) {
	if err := checkLength(q.text); err != nil {
		return nil, err
	}
	switch {
	case q.step == 0:
		q.start = q.end
	case q.end.Before(q.start):
		return nil, errors.New("the range ends before it begins")
	case q.steps()-1 > maxSteps:
		return nil, model.Errorf(model.KindInvalid, "the range has more than %d steps: use a longer step", maxSteps)
	}

	expression, err := e.parser.ParseExpr(q.text)
	if err != nil {
		return nil, err
	}
	c := costOf(expression, &q)
	if err := c.check(); err != nil {
		return nil, err
	}
	engine := e.fast
	if c.mayRunLong() {
		engine = e.cancelable
	}
	if q.step == 0 {
		return engine.NewInstantQuery(ctx, from, nil, q.text, q.end)
	}
	return engine.NewRangeQuery(ctx, from, nil, q.text, q.start, q.end, q.step)
}

// Query answers the gRPC method.
func (e *Engine) Query(ctx context.Context, wire *apiv1.QueryRequest) (*apiv1.QueryResponse, error) {
	q := queryRequest{text: wire.GetQuery(), remote: true}
	var err error
	if q.end, err = parseTime("time", wire.GetTime(), e.cfg.Now()); err != nil {
		return nil, err
	}
	if wire.GetFrom() != "" || wire.GetStep() != "" {
		if q.start, q.step, err = parseRange("from", wire.GetFrom(), wire.GetStep()); err != nil {
			return nil, err
		}
	}
	q.chart = q.step != 0
	return e.evaluate(ctx, auth.CallerOf(ctx).Principal, q)
}
