// Package query evaluates PromQL with Prometheus's engine over the history of the variables that a
// user may see, and serves the Prometheus HTTP API. It stores nothing, and has no index: series are
// selected in the live tree and their samples fetched from their owners.
package query

import (
	"context"
	"errors"
	"net/http"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/auth"
	"banyan/server/internal/controller"
	"banyan/server/internal/history"

	"connectrpc.com/connect"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// Limits of a query.
const (
	maxQueryBytes    = 16 << 10
	maxSeries        = 20_000    // of all selectors together
	maxSamples       = 5_000_000 // fetched, and again held by the engine
	maxSteps         = 11_000
	maxSubquerySteps = 1_000_000
	maxDuration      = 30 * time.Second
	maxRunning       = 4 // others wait, and that counts against their time
)

// lookback makes an instant selector take the last sample however old it is. Prometheus looks back
// five minutes, since it cannot tell a steady value from a dead one; here an outage ends in a stale
// marker, and a door that reports only changes stays open for hours. Repeating held values would do
// the same, but falsify range functions such as count_over_time.
const lookback = 100 * 365 * 24 * time.Hour

// Config is what the module is made of.
type Config struct {
	controller.Env
	Policies *auth.Policies
	History  *history.History
}

// Engine is the module.
type Engine struct {
	cfg     Config
	parser  parser.Parser
	engine  *promql.Engine
	running chan struct{}
}

// New makes the module.
func New(cfg Config) *Engine {
	e := &Engine{cfg: cfg, parser: parser.NewParser(parser.Options{}), running: make(chan struct{}, maxRunning)}
	e.engine = promql.NewEngine(promql.EngineOpts{
		MaxSamples: maxSamples, Timeout: maxDuration, LookbackDelta: lookback, Parser: e.parser,
		EnableAtModifier: true, EnableNegativeOffset: true,
		NoStepSubqueryIntervalFn: func(int64) int64 { return time.Minute.Milliseconds() },
	})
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

// question is an instant query at end, or a range query if step is not 0.
type question struct {
	text       string
	start, end time.Time
	step       time.Duration
}

// outcome is valid until the function that was given it returns: the engine reuses its memory.
type outcome struct {
	value           parser.Value
	warnings, infos []string
	missing         []*apiv1.MissingNode
}

// admit waits for one of the places for running queries.
func (e *Engine) admit(ctx context.Context) (leave func(), err error) {
	select {
	case e.running <- struct{}{}:
		return func() { <-e.running }, nil
	case <-ctx.Done():
		return nil, model.Errorf(model.KindTimeout, "the query waited too long: %d others are running", maxRunning)
	}
}

func (e *Engine) run(ctx context.Context, who access.Principal, q question, use func(*outcome) error) error {
	ctx, cancel := context.WithTimeout(ctx, maxDuration)
	defer cancel()
	from := &source{engine: e, who: who}
	prepared, err := e.parseQuery(ctx, from, q)
	if err != nil {
		return model.Errorf(model.KindInvalid, "%w", err)
	}
	defer prepared.Close()
	leave, err := e.admit(ctx)
	if err != nil {
		return err
	}
	defer leave()
	result := prepared.Exec(ctx)
	var known *model.Error
	switch {
	case result.Err == nil:
	case ctx.Err() != nil:
		return model.Errorf(model.KindTimeout, "the query ran out of time; the limit is %s", maxDuration)
	case errors.As(result.Err, &known):
		return known
	case errors.As(result.Err, new(promql.ErrTooManySamples)):
		return errTooManySamples()
	default:
		return model.Errorf(model.KindInvalid, "%w", result.Err)
	}
	out := &outcome{value: result.Value, missing: from.missing}
	out.warnings, out.infos = result.Warnings.AsStrings(q.text, 10, 10)
	return use(out)
}

func errTooManySamples() error {
	return model.Errorf(model.KindExhausted, "the query needs more than %d samples: select fewer series or a shorter time", maxSamples)
}

// parseQuery refuses what is malformed, or beyond the limits whatever the data is.
func (e *Engine) parseQuery(ctx context.Context, from *source, q question) (prepared promql.Query, err error) {
	switch {
	case len(q.text) > maxQueryBytes:
		return nil, model.Errorf(model.KindInvalid, "the query is longer than %d bytes", maxQueryBytes)
	case q.step == 0:
		q.start = q.end
		prepared, err = e.engine.NewInstantQuery(ctx, from, nil, q.text, q.end)
	case q.end.Before(q.start):
		return nil, errors.New("the range ends before it begins")
	case (q.end.UnixMilli()-q.start.UnixMilli())/q.step.Milliseconds() > maxSteps:
		return nil, model.Errorf(model.KindInvalid, "the range has more than %d steps: use a longer step", maxSteps)
	default:
		prepared, err = e.engine.NewRangeQuery(ctx, from, nil, q.text, q.start, q.end, q.step)
	}
	if err != nil {
		return nil, err
	}
	if statement, is := prepared.Statement().(*parser.EvalStmt); is && tooManySteps(statement.Expr, float64(q.end.UnixMilli()-q.start.UnixMilli())) {
		prepared.Close()
		return nil, model.Errorf(model.KindInvalid, "a subquery has more than %d steps: use a longer step", maxSubquerySteps)
	}
	return prepared, nil
}

// tooManySteps looks at subqueries: the engine allocates by their steps before it counts samples.
// span is the time over which the node is evaluated, in milliseconds.
func tooManySteps(node parser.Node, span float64) bool {
	if sub, is := node.(*parser.SubqueryExpr); is {
		step := sub.Step
		if step == 0 {
			step = time.Minute
		}
		if span += float64(sub.Range.Milliseconds()); span > maxSubquerySteps*float64(step.Milliseconds()) {
			return true
		}
	}
	for _, child := range parser.Children(node) {
		if tooManySteps(child, span) {
			return true
		}
	}
	return false
}

// Query answers the gRPC method.
func (e *Engine) Query(ctx context.Context, wire *apiv1.QueryRequest) (*apiv1.QueryResponse, error) {
	q := question{text: wire.GetQuery()}
	var err error
	if q.end, err = parseTime("time", wire.GetTime(), e.cfg.Now()); err != nil {
		return nil, err
	}
	if wire.GetFrom() != "" || wire.GetStep() != "" {
		if q.start, q.step, err = parseRange("from", wire.GetFrom(), wire.GetStep()); err != nil {
			return nil, err
		}
	}
	return e.evaluate(ctx, auth.CallerOf(ctx).Principal, q)
}

func (e *Engine) evaluate(ctx context.Context, who access.Principal, q question) (*apiv1.QueryResponse, error) {
	out := &apiv1.QueryResponse{}
	return out, e.run(ctx, who, q, func(o *outcome) error {
		out.Type, out.Warnings, out.Missing = string(o.value.Type()), append(o.warnings, o.infos...), o.missing
		switch v := o.value.(type) {
		case promql.String:
			out.Text = v.V
		case promql.Scalar:
			out.Series = append(out.Series, &apiv1.QuerySeries{Times: []int64{v.T}, Values: []float64{v.V}})
		case promql.Vector:
			for _, s := range v {
				out.Series = append(out.Series, &apiv1.QuerySeries{Labels: s.Metric.Map(), Times: []int64{s.T}, Values: []float64{s.F}})
			}
		case promql.Matrix:
			for _, s := range v {
				series := &apiv1.QuerySeries{Labels: s.Metric.Map()}
				for _, p := range s.Floats {
					series.Times, series.Values = append(series.Times, p.T), append(series.Values, p.F)
				}
				out.Series = append(out.Series, series)
			}
		}
		return nil
	})
}
