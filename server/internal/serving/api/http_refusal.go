package api

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"banyan/model"

	"connectrpc.com/connect"
	"google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/protobuf/proto"
)

// maxRefusalBytes limits the captured body. No error response of the API is larger.
const maxRefusalBytes = 16 << 10

// refusalWriter captures the error response to a sender, in any protocol, so that data which a
// handler refuses is always noticed.
type refusalWriter struct {
	statusWriter
	body []byte
}

// Write implements http.ResponseWriter.
func (w *refusalWriter) Write(p []byte) (int, error) {
	if w.status >= http.StatusBadRequest && len(w.body)+len(p) <= maxRefusalBytes {
		w.body = append(w.body, p...)
	}
	return w.statusWriter.Write(p)
}

var kindOfStatus = map[int]model.ErrorKind{
	http.StatusForbidden: model.KindDenied, http.StatusNotFound: model.KindNotFound,
	http.StatusRequestEntityTooLarge: model.KindExhausted, http.StatusTooManyRequests: model.KindExhausted,
}

var kindOfCode = map[connect.Code]model.ErrorKind{
	connect.CodePermissionDenied: model.KindDenied, connect.CodeNotFound: model.KindNotFound, connect.CodeResourceExhausted: model.KindExhausted,
	connect.CodeInvalidArgument: model.KindInvalid, connect.CodeUnimplemented: model.KindInvalid,
}

// refusal returns why the request failed, or no text. A failure of the node has the kind unavailable.
func (w *refusalWriter) refusal() (kind model.ErrorKind, text string) {
	switch code, _ := strconv.Atoi(w.trailer("Grpc-Status")); {
	case code != 0:
		text, _ = url.PathUnescape(w.trailer("Grpc-Message"))
		return cmp.Or(kindOfCode[connect.Code(code)], model.KindUnavailable), cmp.Or(text, connect.Code(code).String())
	case w.status >= http.StatusInternalServerError:
		return model.KindUnavailable, http.StatusText(w.status)
	case w.status >= http.StatusBadRequest:
		return cmp.Or(kindOfStatus[w.status], model.KindInvalid), cmp.Or(w.message(), http.StatusText(w.status))
	default:
		return kind, ""
	}
}

// isUnknownRoute reports whether the response is a 404 for an unknown URL, from the REST API or from
// net/http. A 404 for a missing context does not count.
func (w *refusalWriter) isUnknownRoute() bool {
	return w.status == http.StatusNotFound && (w.message() == "there is no such resource" || w.message() == "404 page not found")
}

func (w *refusalWriter) trailer(name string) string {
	return cmp.Or(w.Header().Get(name), w.Header().Get(http.TrailerPrefix+name))
}

// message returns the explanation in the body, or "" if it has none.
func (w *refusalWriter) message() string {
	switch media := w.Header().Get("Content-Type"); {
	case strings.Contains(media, "json"):
		var problem struct{ Detail, Message string }
		_ = json.Unmarshal(w.body, &problem)
		return cmp.Or(problem.Detail, problem.Message)
	case strings.Contains(media, "protobuf"):
		var problem status.Status
		_ = proto.Unmarshal(w.body, &problem)
		return problem.GetMessage()
	default:
		return strings.TrimSpace(string(w.body))
	}
}
