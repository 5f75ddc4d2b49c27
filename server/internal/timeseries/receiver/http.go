package receiver

import (
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"slices"
	"strconv"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/limitedgzip"
	"banyan/server/internal/core/senders"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/emptypb"
)

const (
	defaultPath   = "/metrics/default"
	grpcPath      = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export"
	mediaProtobuf = "application/x-protobuf"
	mediaJSON     = "application/json"
)

func (r *Receivers) routes() (routes []controller.Route) {
	for path, handler := range map[string]http.Handler{
		"/prometheus/api/v1/write": http.HandlerFunc(r.remoteWrite),
		"/v1/metrics":              http.HandlerFunc(r.otlp),
		grpcPath:                   grpcHandler(grpcPath, r.otlpGRPC),
		"/write":                   http.HandlerFunc(r.influxWrite),
		"/api/v2/write":            http.HandlerFunc(r.influxWrite),
	} {
		routes = append(routes, controller.Route{
			Pattern: "POST " + path, Handler: handler, Requirement: access.Requirement{Who: access.Entitled, Right: model.RightOperate, Field: "path"},
			Intake: defaultPath,
		})
	}
	return slices.Concat(routes, r.influxRoutes(), traceRoutes())
}

// withoutDisplays refuses display accounts on a route that stores nothing, and so needs no right.
func withoutDisplays(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if !auth.CallerOf(q.Context()).Display.IsRoot() {
			http.Error(w, "a display can only view", http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, q)
	})
}

func grpcHandler(path string, export func(context.Context, *connect.Request[emptypb.Empty]) (*connect.Response[emptypb.Empty], error)) http.Handler {
	return connect.NewUnaryHandler(path, export, connect.WithReadMaxBytes(wire.MaxBytes), limitedgzip.Option(wire.MaxBytes))
}

// target returns the receiver at a path, if the caller may push to it.
func (r *Receivers) target(ctx context.Context, text string) (tree.Context, error) {
	const op = "push metrics"
	path, err := model.ParsePath(cmp.Or(text, defaultPath))
	if err != nil {
		return tree.Context{}, err
	}
	who := auth.CallerOf(ctx).Principal
	at := model.Address{Path: path}
	c, err := r.cfg.Router.Look(who, op, at)
	if err != nil {
		return c, fmt.Errorf("%w; name a %s in the parameter path or the header Banyan-Path", err, kindReceiver)
	}
	if err := r.cfg.Router.Decide(who, access.Entity{Path: path, Kind: c.Schema.Kind}, model.RightOperate, true).Err(op, at); err != nil {
		return c, err
	}
	if !controller.Own(&c) || c.Schema.Kind != kindReceiver {
		return c, model.Errorf(model.KindNotFound, "%s is not a %s of this node", path, kindReceiver)
	}
	return c, nil
}

// accept stores a request, and returns when it is on disk.
func (r *Receivers) accept(ctx context.Context, c *tree.Context, decode func() (*wire.Batch, error)) (*wire.Batch, error) {
	select {
	case r.decoding <- struct{}{}:
	case <-ctx.Done():
		return nil, model.Errorf(model.KindUnavailable, "the request waited too long")
	}
	batch, refused := decode()
	var err error
	var offered int
	if refused == nil {
		offered = samplesIn(batch)
		err = r.indexOf(c).ingest(ctx, c, batch)
	}

	<-r.decoding
	if refused != nil {
		return nil, refused
	}
	if err == nil {
		err = r.cfg.Archive.Sync(ctx)
	}
	if err != nil { // whatever the cause, the sender must keep the samples and try again
		return nil, model.Errorf(model.KindUnavailable, "the samples cannot be stored now: %s", err.Error())
	}

	switch lost := batch.Rejected - batch.Harmless; {
	case lost == 0:
	case batch.Rejected >= offered:
		senders.DroppedAll(ctx, lost, batch.Reason)
	default:
		senders.Dropped(ctx, lost, batch.Reason)
	}
	return batch, nil
}

func samplesIn(batch *wire.Batch) int {
	count := batch.Rejected
	for i := range batch.Series {
		count += len(batch.Series[i].Samples)
	}
	return count
}

// acceptHTTP is accept for an HTTP request. decode gets the decompressed body. unsupported, if not
// nil, is returned after the caller's rights were checked.
func (r *Receivers) acceptHTTP(q *http.Request, unsupported error, decode func(*tree.Context, []byte) (*wire.Batch, error)) (*wire.Batch, error) {
	c, err := r.target(q.Context(), cmp.Or(q.URL.Query().Get("path"), q.Header.Get("Banyan-Path")))
	if err = cmp.Or(err, unsupported); err != nil {
		return nil, err
	}
	return r.accept(q.Context(), &c, func() (*wire.Batch, error) {
		body, err := bodyOf(q)
		if err != nil {
			return nil, err
		}
		return decode(&c, body)
	})
}

func isPlainOrGzip(q *http.Request) bool {
	return slices.Contains([]string{"", "identity", "gzip"}, q.Header.Get("Content-Encoding"))
}

// bodyOf reads a request's body, and decompresses it if it is gzip.
func bodyOf(q *http.Request) (_ []byte, err error) {
	from := io.Reader(q.Body)
	if q.Header.Get("Content-Encoding") == "gzip" {
		if from, err = gzip.NewReader(from); err != nil {
			return nil, model.Errorf(model.KindInvalid, "the body is not gzip")
		}
	}
	switch body, err := io.ReadAll(io.LimitReader(from, wire.MaxBytes+1)); {
	case len(body) > wire.MaxBytes:
		return nil, wire.ErrTooLarge
	case errors.As(err, new(*http.MaxBytesError)):
		return nil, model.Errorf(model.KindExhausted, "the request is too large: compress it, or send fewer samples at a time")
	case err != nil:
		return nil, model.Errorf(model.KindUnavailable, "the body cannot be read to its end: %s", err.Error())
	default:
		return body, nil
	}
}

// statusOf maps an error to an HTTP status and a gRPC code. Senders retry only after 503 and
// UNAVAILABLE.
func statusOf(err error) (int, connect.Code) {
	switch model.KindOf(err) {
	case model.KindInvalid:
		return http.StatusBadRequest, connect.CodeInvalidArgument
	case model.KindNotFound:
		return http.StatusNotFound, connect.CodeNotFound
	case model.KindDenied:
		return http.StatusForbidden, connect.CodePermissionDenied
	case model.KindExhausted:
		return http.StatusRequestEntityTooLarge, connect.CodeResourceExhausted
	case model.KindUnsupported:
		return http.StatusUnsupportedMediaType, connect.CodeUnimplemented
	}
	return http.StatusServiceUnavailable, connect.CodeUnavailable
}

func (r *Receivers) remoteWrite(w http.ResponseWriter, q *http.Request) {
	var unsupported error
	media, parameters, _ := mime.ParseMediaType(q.Header.Get("Content-Type"))
	const message = "prometheus.WriteRequest"
	if media != mediaProtobuf || cmp.Or(parameters["proto"], message) != message || cmp.Or(q.Header.Get("Content-Encoding"), "snappy") != "snappy" {
		unsupported = model.Errorf(model.KindUnsupported, "send Remote-Write 1.0: a %s as %s, compressed with snappy", message, mediaProtobuf)
	}
	decode := func(c *tree.Context, body []byte) (*wire.Batch, error) {
		return r.known.DecodeRemoteWrite(body, optionsOf(c))
	}
	switch batch, err := r.acceptHTTP(q, unsupported, decode); {
	case err != nil:
		status, _ := statusOf(err)
		http.Error(w, err.Error(), status)
	case batch.Rejected > 0:
		http.Error(w, fmt.Sprintf("%d samples were rejected, the others stored: %s", batch.Rejected, batch.Reason), http.StatusBadRequest)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

func (r *Receivers) otlp(w http.ResponseWriter, q *http.Request) {
	var unsupported error
	media, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type"))
	if media != mediaProtobuf && media != mediaJSON || !isPlainOrGzip(q) {
		media = mediaJSON
		unsupported = model.Errorf(model.KindUnsupported, "send %s or %s, plain or compressed with gzip", mediaProtobuf, mediaJSON)
	}
	batch, err := r.acceptHTTP(q, unsupported, func(c *tree.Context, body []byte) (*wire.Batch, error) {
		return wire.DecodeOTLPAs(body, media == mediaJSON, optionsOf(c))
	})
	answerOTLP(w, media, "rejectedDataPoints", batch, err)
}

// answerOTLP writes the response to an OTLP export. countKey is the JSON name of the count of
// rejected items.
func answerOTLP(w http.ResponseWriter, media, countKey string, batch *wire.Batch, err error) {
	status, answer := http.StatusOK, map[string]any{}
	var encoded []byte
	if err != nil { // a google.rpc.Status
		status, _ = statusOf(err)
		answer["message"] = err.Error()
		encoded = appendBytes(nil, 2, []byte(err.Error()))
	} else if encoded = partialSuccess(batch); encoded != nil {
		answer["partialSuccess"] = map[string]string{countKey: strconv.Itoa(batch.Rejected), "errorMessage": batch.Reason}
	}
	if media == mediaJSON {
		encoded, _ = json.Marshal(answer) // texts always encode
	}
	w.Header().Set("Content-Type", media)
	w.WriteHeader(status)
	_, _ = w.Write(encoded)
}

// otlpGRPC takes and returns messages as unknown fields, so that their size is checked before they
// are decoded.
func (r *Receivers) otlpGRPC(ctx context.Context, q *connect.Request[emptypb.Empty]) (*connect.Response[emptypb.Empty], error) {
	var batch *wire.Batch
	c, err := r.target(ctx, q.Header().Get("Banyan-Path"))
	if err == nil {
		batch, err = r.accept(ctx, &c, func() (*wire.Batch, error) {
			return wire.DecodeOTLPAs(q.Msg.ProtoReflect().GetUnknown(), false, optionsOf(&c))
		})
	}
	if err != nil {
		_, code := statusOf(err)
		return nil, connect.NewError(code, err)
	}
	answer := &emptypb.Empty{}
	answer.ProtoReflect().SetUnknown(partialSuccess(batch))
	return connect.NewResponse(answer), nil
}

// partialSuccess encodes an ExportMetricsServiceResponse, which is empty if nothing was rejected.
func partialSuccess(batch *wire.Batch) []byte {
	if batch.Reason == "" {
		return nil
	}
	count := protowire.AppendVarint(protowire.AppendTag(nil, 1, protowire.VarintType), uint64(batch.Rejected))
	return appendBytes(nil, 1, appendBytes(count, 2, []byte(batch.Reason)))
}

func appendBytes(to []byte, field protowire.Number, content []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(to, field, protowire.BytesType), content)
}
