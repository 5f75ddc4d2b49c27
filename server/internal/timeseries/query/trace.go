package query

import (
	"context"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/query/lineage"

	"github.com/prometheus/prometheus/promql/parser/posrange"
)

// Trace is Instant for a query that gives numbers, and also says which series of the result lack which
// inputs. recorded holds the missing inputs of the recording rules that the query may read.
func (e *Engine) Trace(ctx context.Context, who access.Principal, text string, at time.Time, recorded []lineage.Recorded) (*apiv1.QueryResponse, *lineage.Lacks, error) {
	routes, err := e.Routes(text)
	if err != nil {
		return nil, nil, err
	}

	t := &tracer{engine: e, routes: routes, at: at.UnixMilli()}
	answer, err := e.evaluate(ctx, who, queryRequest{text: text, start: at, end: at, step: time.Second, tracer: t})
	if err != nil {
		return nil, nil, err
	}

	for _, from := range recorded {
		t.lacks.Inherit(routes, from)
	}
	return answer, &t.lacks, nil
}

// Routes returns the way from each selector of a query to its result.
func (e *Engine) Routes(text string) (lineage.Routes, error) {
	expression, err := e.parser.ParseExpr(text)
	if err != nil {
		return nil, model.Errorf(model.KindInvalid, "%w", err)
	}
	return lineage.RoutesOf(expression), nil
}

// tracer maps each series that a query lacks to the series of the result that it can affect. Its methods
// do nothing on a nil tracer.
type tracer struct {
	engine  *Engine
	routes  lineage.Routes
	at      int64
	current *lineage.Route // of the selector that is being read
	lacks   lineage.Lacks
}

func (t *tracer) enter(selector posrange.Pos) {
	if t != nil {
		t.current = t.routes[selector]
	}
}

func (t *tracer) add(v *variable, kind lineage.Kind, reason string) {
	if t != nil {
		t.lacks.AddInput(t.current, lineage.Exactly(v.labels().Map()), lineage.Lack{Kind: kind, Reason: reason, Path: v.path})
	}
}

func (t *tracer) addGap(v *variable, g gap) {
	switch {
	case t == nil, g.reason == ReasonBrief, g.reason == reasonRollups:
	case g.reason == ReasonSourceLimit:
		t.lacks.AddUnknown(t.current, lineage.AtLeast(v.metric.own), lineage.Lack{Kind: lineage.Failed, Path: v.path})
	case g.reason != ReasonBad:
		t.add(v, lineage.Gap, g.reason)
	case t.failedThen(v, g):
		t.add(v, lineage.Failed, "")
	}
}

// failedThen reports whether a variable with bad samples had failed at the time of the evaluation.
func (t *tracer) failedThen(v *variable, bad gap) bool {
	reading, _ := t.engine.cfg.Tree.Read(v.address())
	if q := reading.Sample.Quality; q.Level != model.Good {
		return hasFailed(v.kind, q)
	}
	return bad.until > t.at // it has recovered since
}

// hasFailed reports whether a variable should have a good value, and has none. That is not so if it
// was switched off, or if its source has ended it.
func hasFailed(kind string, q model.Quality) bool {
	ended := q.Reason == model.ReasonUnsupported || kind == archive.KindReceived && q.Reason == model.ReasonStale
	return q.Level != model.Good && q.Reason != model.ReasonDisabled && !ended
}

// Failed reports whether the input should have a good value, and has none.
func (in *Input) Failed() bool { return hasFailed(in.Kind, in.Quality) }
