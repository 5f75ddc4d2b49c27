package api

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"

	"banyan/proto"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
)

// requestMetrics count requests. Their labels have few values (methods, routes and codes), and
// never contain user-defined names.
type requestMetrics struct {
	requests *prometheus.CounterVec   // HTTP requests, by route and status
	calls    *prometheus.CounterVec   // RPCs, by method and code
	duration *prometheus.HistogramVec // duration of unary RPCs
}

// The buckets range from a memory lookup to a user's timeout.
var (
	callBuckets = []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}
)

func newRequestMetrics() *requestMetrics {
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: "banyan", Name: name, Help: help}, labels)
	}
	return &requestMetrics{
		requests: counter("http_requests_total", "Completed HTTP requests, by route and status. A stream counts when it ends.", "route", "code"),
		calls:    counter("rpc_requests_total", "Completed API calls, by method and status. A stream counts when it ends.", "method", "code"),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Namespace: "banyan", Name: "rpc_duration_seconds", Help: "Duration of unary API calls, without reading the request and writing the response.", Buckets: callBuckets,
		}, []string{"method"}),
	}
}

func (c *requestMetrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{c.requests, c.calls, c.duration}
}

// countRequests counts requests by route, which is known only after they are served. Those without
// one count as "other".
func (c *requestMetrics) countRequests(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		watched := &statusWriter{ResponseWriter: w, status: http.StatusOK}
		defer func() { c.requests.WithLabelValues(routeClass(r.Pattern), strconv.Itoa(watched.status)).Inc() }()
		next.ServeHTTP(watched, r)
	})
}

// routeClass returns the metric label for a route pattern.
func routeClass(pattern string) string {
	_, path, found := strings.Cut(pattern, " ")
	if !found {
		path = pattern
	}
	switch {
	case strings.HasPrefix(path, "/banyan."), strings.HasPrefix(path, "/grpc."):
		return "rpc"
	case strings.HasPrefix(path, "/api/"):
		return "rest"
	case path == "", path == "/":
		return "other"
	}
	return path
}

// statusWriter records the status of a response.
type statusWriter struct {
	http.ResponseWriter
	status      int
	wroteHeader bool
}

// WriteHeader notes the status.
func (w *statusWriter) WriteHeader(status int) {
	if !w.wroteHeader && status >= http.StatusOK {
		w.wroteHeader, w.status = true, status
	}
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w *statusWriter) Write(p []byte) (int, error) {
	w.wroteHeader = true
	return w.ResponseWriter.Write(p)
}

// Unwrap gives http.ResponseController the underlying writer.
func (w *statusWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush sends what was written.
func (w *statusWriter) Flush() {
	if below, can := w.ResponseWriter.(http.Flusher); can {
		w.wroteHeader = true
		below.Flush()
	}
}

// countCalls is the interceptor that counts RPCs.
type countCalls struct{ metrics *requestMetrics }

var _ connect.Interceptor = countCalls{}

// WrapUnary counts and times a unary call.
func (c countCalls) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		began := time.Now()
		response, err := next(ctx, request)
		method := methodName(request.Spec().Procedure)
		c.metrics.duration.WithLabelValues(method).Observe(time.Since(began).Seconds())
		c.metrics.calls.WithLabelValues(method, codeName(err)).Inc()
		return response, err
	}
}

// WrapStreamingClient does nothing: this is a server.
func (c countCalls) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler counts a stream that has ended.
func (c countCalls) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		err := next(ctx, conn)
		c.metrics.calls.WithLabelValues(methodName(conn.Spec().Procedure), codeName(err)).Inc()
		return err
	}
}

// methodName is a method without the package: TreeService/Get.
func methodName(procedure string) string {
	at := strings.LastIndexByte(procedure[:max(strings.LastIndexByte(procedure, '/'), 0)], '.')
	return strings.TrimPrefix(procedure[at+1:], "/")
}

// codeName returns an error's gRPC code, or "ok" for nil.
func codeName(err error) string {
	if err == nil {
		return "ok"
	}
	if sent, ok := errors.AsType[*connect.Error](err); ok {
		return sent.Code().String()
	}
	return connect.Code(proto.Code(err)).String()
}
