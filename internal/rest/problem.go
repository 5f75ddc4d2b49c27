package rest

import (
	"encoding/json"
	"errors"
	"maps"
	"math"
	"net/http"
	"strconv"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/modelv1"

	"github.com/danielgtaylor/huma/v2"
)

// statusOf maps error kinds to HTTP statuses. A conflict becomes 412 if the request has If-Match.
var statusOf = map[model.ErrorKind]int{
	model.KindInternal:        http.StatusInternalServerError,
	model.KindInvalid:         http.StatusBadRequest,
	model.KindUnauthenticated: http.StatusUnauthorized,
	model.KindDenied:          http.StatusForbidden,
	model.KindNotFound:        http.StatusNotFound,
	model.KindExists:          http.StatusConflict,
	model.KindConflict:        http.StatusConflict,
	model.KindUnavailable:     http.StatusServiceUnavailable,
	model.KindTimeout:         http.StatusGatewayTimeout,
	model.KindCanceled:        statusCanceled,
	model.KindExhausted:       http.StatusTooManyRequests,
	// Not 501: the server is fine, and the request names something that does not support it.
	model.KindUnsupported: http.StatusUnprocessableEntity,
	model.KindCorrupt:     http.StatusInternalServerError,
	model.KindUnknownFate: http.StatusBadGateway,
}

// statusCanceled only appears in proxy logs, because the client has already disconnected.
const statusCanceled = 499

// kindOf maps the statuses that net/http and huma produce to error kinds.
func kindOf(status int) model.ErrorKind {
	switch {
	case status == http.StatusNotFound:
		return model.KindNotFound
	case status == http.StatusTooManyRequests:
		return model.KindExhausted
	case status >= 500:
		return model.KindInternal
	}
	return model.KindInvalid
}

// Problem is an RFC 9457 error response: what happened, where, and what to do. Programs should use
// kind and code; detail and remedy are for users.
type Problem struct {
	Type      string         `json:"type" format:"uri" example:"urn:banyan:problem:denied" doc:"urn:banyan:problem: and the kind."`
	Title     string         `json:"title" example:"Forbidden" doc:"The name of the HTTP status."`
	Status    int            `json:"status" example:"403" doc:"The HTTP status."`
	Kind      KindName       `json:"kind" example:"denied" doc:"The stable error kind, the same in all of the node's APIs. Absent and hidden resources give identical not-found errors."`
	Code      string         `json:"code,omitempty" example:"rule" doc:"The stable reason of some refusals, such as no-rule, export or has-children. More may be added."`
	Detail    string         `json:"detail,omitempty" example:"denied by berlin, rule 3: alice has operate, configure is needed" doc:"A description of the error, for users."`
	Remedy    string         `json:"remedy,omitempty" example:"log in, and send the header Authorization: Bearer TOKEN" doc:"A hint on what to do next, for users."`
	Operation string         `json:"operation,omitempty" example:"set" doc:"What was being done."`
	Path      string         `json:"path,omitempty" example:"/devices/local" doc:"The context that it is about, as the request named it."`
	Name      string         `json:"name,omitempty" example:"poll_interval" doc:"The setting, variable or function."`
	Node      string         `json:"node,omitempty" example:"berlin" doc:"The node that refused, if known. For a mounted path it may not be the node that was called."`
	Rule      string         `json:"rule,omitempty" example:"denied by berlin, rule 3: alice has operate, configure is needed" doc:"Who denied it and by which rule (kind denied)."`
	Revision  string         `json:"revision,omitempty" example:"7-0123456789abcdef@42" doc:"The revision that the context has now (status 412); it is in the header ETag, too."`
	Current   *Reading       `json:"current,omitempty" doc:"The setting's current value (status 412)."`
	Errors    []ProblemField `json:"errors,omitempty" nullable:"false" doc:"What is wrong with the parts of a request that could not be read."`

	header http.Header
}

// ProblemField describes an error in one part of a request. It never echoes the value, which may be
// a password.
type ProblemField struct {
	Location string `json:"location,omitempty" example:"body.settings" doc:"Where: body, query, path or header, and the field."`
	Message  string `json:"message" example:"expected object" doc:"What is wrong."`
}

const problemType = "application/problem+json"

var (
	_ huma.StatusError       = (*Problem)(nil)
	_ huma.HeadersError      = (*Problem)(nil)
	_ huma.ContentTypeFilter = (*Problem)(nil)
)

// Error returns the detail.
func (p *Problem) Error() string { return p.Detail }

// GetStatus returns the HTTP status.
func (p *Problem) GetStatus() int { return p.Status }

// GetHeaders returns the response headers.
func (p *Problem) GetHeaders() http.Header { return p.header }

// ContentType returns the media type of problems.
func (p *Problem) ContentType(string) string { return problemType }

func newProblem(kind model.ErrorKind, status int, detail, remedy string) *Problem {
	title := http.StatusText(status)
	if title == "" {
		title = kind.String()
	}
	p := &Problem{
		Type: "urn:banyan:problem:" + kind.String(), Title: title, Status: status, Kind: KindName(kind.String()), Detail: detail, Remedy: remedy,
		header: http.Header{"Cache-Control": {"no-store"}},
	}
	if status == http.StatusUnauthorized {
		p.header.Set("WWW-Authenticate", "Bearer")
	}
	return p
}

// problemOf converts an error to a problem. The text of an error without a kind is withheld, and
// only logged.
func problemOf(err error) *Problem {
	if already, ok := errors.AsType[*Problem](err); ok {
		return already
	}
	wire := proto.FromError(err)
	kind := model.KindOf(proto.ToError(wire))
	status, known := statusOf[kind]
	if !known {
		status = http.StatusInternalServerError
	}
	p := newProblem(kind, status, model.ErrorCode(wire.GetCode()).Plain(wire.GetDetail()), wire.GetRemedy())
	p.Code = wire.GetCode()
	p.Operation = wire.GetOperation()
	p.Path = wire.GetPath()
	p.Name = wire.GetName()
	p.Node = wire.GetNode()
	if kind == model.KindDenied {
		p.Rule = p.Detail
	}
	for _, refused := range append([]*modelv1.Error{wire}, wire.GetAlso()...) {
		if edit := refused.GetEdit(); edit > 0 {
			alone := modelv1.Error{
				Kind: refused.GetKind(), Operation: refused.GetOperation(), Path: refused.GetPath(), Name: refused.GetName(),
				Detail: model.ErrorCode(refused.GetCode()).Plain(refused.GetDetail()), Remedy: refused.GetRemedy(),
			}
			p.Errors = append(p.Errors, ProblemField{
				Location: "body.edits[" + strconv.FormatUint(uint64(edit)-1, 10) + "]", Message: proto.ToError(&alone).Error(),
			})
		}
	}
	var later interface{ RetryAfter() time.Duration }
	if errors.As(err, &later) {
		seconds := max(1, int(math.Ceil(later.RetryAfter().Seconds())))
		p.header.Set("Retry-After", strconv.Itoa(seconds))
	}
	return p
}

// problemOfStatus converts huma's errors about malformed requests. It replaces huma's status 422
// with 400, because here 422 means unsupported.
func problemOfStatus(status int, detail string, errs ...error) *Problem {
	if status == http.StatusUnprocessableEntity {
		status = http.StatusBadRequest
	}
	p := newProblem(kindOf(status), status, detail, "")
	if status == http.StatusUnsupportedMediaType {
		p.Detail = "the body's content type is not supported"
		p.Remedy = "send JSON, with the header Content-Type: application/json"
		return p
	}
	if status >= http.StatusInternalServerError {
		p.Detail = "an internal error; the node's log has the detail"
		return p
	}
	for _, err := range errs {
		var detailed huma.ErrorDetailer
		switch {
		case err == nil:
		case errors.As(err, &detailed):
			d := detailed.ErrorDetail()
			p.Errors = append(p.Errors, ProblemField{Location: d.Location, Message: d.Message})
		default:
			p.Errors = append(p.Errors, ProblemField{Message: err.Error()})
		}
	}
	return p
}

// write sends the problem. The response must not have started.
func (p *Problem) write(w http.ResponseWriter) {
	maps.Copy(w.Header(), p.header)
	w.Header().Set("Content-Type", problemType)
	w.WriteHeader(p.Status)
	encoded, _ := json.Marshal(p) // text and numbers always encode
	_, _ = w.Write(append(encoded, '\n'))
}

// Refuse sends an error as a problem, for handlers outside this package.
func Refuse(w http.ResponseWriter, err error) { problemOf(err).write(w) }
