package query

import (
	"context"
	"strings"

	"banyan/access"
	"banyan/proto/apiv1"

	"connectrpc.com/connect"
	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/promql/parser"
)

// evaluate runs a query, and returns the result as a message of the RPC service.
func (e *Engine) evaluate(ctx context.Context, who access.Principal, q queryRequest) (*apiv1.QueryResponse, error) {
	out := &apiv1.QueryResponse{}
	o, err := e.run(ctx, who, q)
	if err != nil {
		return out, err
	}
	defer o.close()

	if hasHistograms(o.value) {
		return out, errHistogramResult
	}
	if classOf(ctx) == forUser {
		if err := e.guard.Check(messageBytes(ctx, o.value)); err != nil {
			return out, err
		}
	}

	out.Type = string(o.value.Type())
	out.Warnings = o.warnings
	out.Warnings = append(out.Warnings, o.infos...)
	out.Missing = o.shortfall.missing
	out.Gaps = o.shortfall.gaps()
	out.Estimated = o.shortfall.estimated() || o.mixedUnits
	out.Incomplete = len(out.Missing)+len(out.Gaps) > 0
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
		out.Series = takeSeries(v)
	}
	return out, nil
}

// takeSeries converts a matrix. Like writeMatrix, it drops the points of a large one as it goes.
func takeSeries(matrix promql.Matrix) (all []*apiv1.QuerySeries) {
	large := matrix.TotalSamples() >= largePoints
	for i, s := range matrix {
		series := &apiv1.QuerySeries{Labels: s.Metric.Map(), Times: make([]int64, len(s.Floats)), Values: make([]float64, len(s.Floats))}
		for n, p := range s.Floats {
			series.Times[n], series.Values[n] = p.T, p.F
		}
		all = append(all, series)
		if large {
			matrix[i].Floats = nil
		}
	}
	return all
}

// messageBytes returns about how much more memory a result takes until it has been sent.
func messageBytes(ctx context.Context, value parser.Value) int64 {
	perPoint := int64(protobufPointBytes)
	call, served := connect.CallInfoForHandlerContext(ctx)
	if served && strings.Contains(call.RequestHeader().Get("Content-Type"), "json") {
		perPoint = jsonPointBytes
	}

	switch v := value.(type) {
	case promql.Vector:
		return int64(len(v)) * (messageSeriesBytes + perPoint)
	case promql.Matrix:
		return int64(len(v))*messageSeriesBytes + int64(v.TotalSamples())*perPoint
	}
	return 0
}
