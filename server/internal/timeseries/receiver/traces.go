package receiver

import (
	"context"
	"mime"
	"net/http"

	"banyan/access"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/receiver/wire"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/types/known/emptypb"
)

const tracesPath = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"

// traceRoutes reject all spans as a partial success. SDKs send traces by default, and after an error some
// fail to shut down, or to flush their metrics and logs.
func traceRoutes() []controller.Route {
	need := access.Requirement{Who: access.Authenticated}
	return []controller.Route{
		{Pattern: "POST /v1/traces", Handler: withoutDisplays(make(spanCounter, decodedAtOnce)), Requirement: need, BasicAuth: true},
		{Pattern: "POST " + tracesPath, Handler: withoutDisplays(grpcHandler(tracesPath, tracesGRPC)), Requirement: need, BasicAuth: true},
	}
}

// spanCounter counts and rejects spans. It is its own semaphore, because any user may send spans,
// and they must not delay samples.
type spanCounter chan struct{}

func (slots spanCounter) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	media, _, _ := mime.ParseMediaType(q.Header.Get("Content-Type"))
	if media != mediaProtobuf {
		media = mediaJSON
	}

	select {
	case slots <- struct{}{}:
	case <-q.Context().Done():
		return
	}
	body, _ := bodyOf(q) // a request that cannot be read is not stored either
	batch := wire.RejectSpans(body, media == mediaJSON)
	<-slots

	answerOTLP(w, media, "rejectedSpans", batch, nil)
}

func tracesGRPC(_ context.Context, q *connect.Request[emptypb.Empty]) (*connect.Response[emptypb.Empty], error) {
	answer := &emptypb.Empty{}
	answer.ProtoReflect().SetUnknown(partialSuccess(wire.RejectSpans(q.Msg.ProtoReflect().GetUnknown(), false)))
	return connect.NewResponse(answer), nil
}
