package proto

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"unicode"

	"banyan/model"
	"banyan/proto/modelv1"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// codeOf maps error kinds to gRPC codes.
var codeOf = map[model.ErrorKind]codes.Code{
	model.KindInternal:        codes.Internal,
	model.KindInvalid:         codes.InvalidArgument,
	model.KindUnauthenticated: codes.Unauthenticated,
	model.KindDenied:          codes.PermissionDenied,
	model.KindNotFound:        codes.NotFound,
	model.KindExists:          codes.AlreadyExists,
	model.KindConflict:        codes.Aborted,
	model.KindUnavailable:     codes.Unavailable,
	model.KindTimeout:         codes.DeadlineExceeded,
	model.KindCanceled:        codes.Canceled,
	model.KindExhausted:       codes.ResourceExhausted,
	model.KindUnsupported:     codes.Unimplemented,
	model.KindCorrupt:         codes.DataLoss,
	model.KindUnknownFate:     codes.Unknown,
}

// Code returns the gRPC code for an error's kind.
func Code(err error) codes.Code {
	if code, known := codeOf[model.KindOf(err)]; known {
		return code
	}
	return codes.Internal
}

// FromError converts an error to its wire form, with the text of its causes in the detail. The text
// of an error without a kind is withheld, and belongs only in the log.
func FromError(err error) *modelv1.Error {
	if err == nil {
		return nil
	}
	var e *model.Error
	if !errors.As(err, &e) {
		switch kind := model.KindOf(err); kind {
		case model.KindTimeout:
			return &modelv1.Error{Kind: uint32(kind), Detail: "the deadline passed"}
		case model.KindCanceled:
			return &modelv1.Error{Kind: uint32(kind), Detail: "canceled"}
		default:
			return &modelv1.Error{Kind: uint32(model.KindInternal), Detail: "an internal error; the node's log has the detail"}
		}
	}
	bare := model.Error{Kind: e.Kind, Detail: e.Detail, Err: e.Err}
	detail := ""
	if e.Detail != "" || e.Err != nil {
		detail = bare.Error()
	}
	wire := &modelv1.Error{
		Kind: uint32(e.Kind), Operation: wireText(e.Op), Name: wireText(e.Name), Node: wireText(e.Node), Detail: wireText(detail), Remedy: wireText(e.Remedy),
	}
	code, subject := model.CodeOf(e)
	wire.Code = wireText(string(code))
	wire.Subject = wireText(subject)
	if !e.Path.IsRoot() || e.Name != "" {
		wire.Path = e.Path.String()
	}
	if e.Edit > 0 && e.Edit <= math.MaxInt32 {
		wire.Edit = uint32(e.Edit)
	}
	for _, other := range e.Also[:min(len(e.Also), maxAlso)] {
		alone := *other
		alone.Also = nil
		wire.Also = append(wire.Also, FromError(&alone))
	}
	return wire
}

// maxAlso is the maximum number of a batch's further errors that are sent with the first.
const maxAlso = 20

// maxErrorText is the maximum size of each text in an error, which must fit in a gRPC trailer.
const maxErrorText = 2048

// wireText truncates text and replaces invalid UTF-8. Protobuf rejects a whole message for one
// invalid byte, and an error must always arrive.
func wireText(text string) string {
	if len(text) > maxErrorText {
		text = text[:maxErrorText] + "..."
	}
	return strings.ToValidUTF8(text, "\uFFFD")
}

// sanitize truncates text from a peer to maxErrorText and replaces control characters.
func sanitize(text string) string {
	if isClean(text) {
		return text
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) || r == '\n' {
			return r
		}
		return '\uFFFD'
	}, wireText(text))
}

// isClean reports whether text needs no sanitizing, which is the common case.
func isClean(text string) bool {
	for i := range len(text) {
		if (text[i] < ' ' || text[i] >= 0x7f) && text[i] != '\n' {
			return false
		}
	}
	return len(text) <= maxErrorText
}

// ToError converts an error from its wire form; nil stays nil. It never fails: an invalid kind
// becomes internal, and an invalid path is dropped. The texts come from another node, and are
// sanitized.
func ToError(wire *modelv1.Error) error {
	if wire == nil {
		return nil
	}
	e := &model.Error{
		Op: sanitize(wire.GetOperation()), Name: sanitize(wire.GetName()), Node: sanitize(wire.GetNode()),
		Detail: sanitize(wire.GetDetail()), Remedy: sanitize(wire.GetRemedy()),
		Code: model.ErrorCode(sanitize(wire.GetCode())), Subject: sanitize(wire.GetSubject()),
	}
	if wire.GetKind() <= math.MaxUint8 {
		e.Kind = model.ErrorKind(wire.GetKind())
	}
	if path, err := model.ParsePath(wire.GetPath()); err == nil {
		e.Path = path
	}
	if wire.GetEdit() <= math.MaxInt32 {
		e.Edit = int(wire.GetEdit())
	}
	for _, other := range wire.GetAlso()[:min(len(wire.GetAlso()), maxAlso)] {
		alone := &modelv1.Error{
			Kind: other.GetKind(), Operation: other.GetOperation(), Path: other.GetPath(), Name: other.GetName(), Node: other.GetNode(),
			Detail: other.GetDetail(), Remedy: other.GetRemedy(), Edit: other.GetEdit(), Code: other.GetCode(), Subject: other.GetSubject(),
		}
		if read, ok := errors.AsType[*model.Error](ToError(alone)); ok {
			e.Also = append(e.Also, read)
		}
	}
	return e
}

// Status converts an error to a gRPC status, with its wire form as a detail.
func Status(err error) error {
	if err == nil {
		return nil
	}
	wire := FromError(err)
	s := status.New(Code(err), wire.GetDetail())
	if detailed, failed := s.WithDetails(wire); failed == nil {
		s = detailed
	}
	return s.Err()
}

// FromStatus converts the error of a gRPC call to a model error.
func FromStatus(err error) error {
	if err == nil {
		return nil
	}
	s, isStatus := status.FromError(err)
	if !isStatus {
		return err
	}
	for _, detail := range s.Details() {
		if wire, ok := detail.(*modelv1.Error); ok {
			return ToError(wire)
		}
	}
	if s.Code() == codes.DeadlineExceeded {
		return &model.Error{Kind: model.KindTimeout, Detail: "the deadline passed", Err: context.DeadlineExceeded}
	}
	for kind, code := range codeOf {
		if code == s.Code() {
			return &model.Error{Kind: kind, Detail: sanitize(describeTransportError(s.Code(), s.Message()))}
		}
	}
	return &model.Error{Kind: model.KindInternal, Detail: sanitize(describeTransportError(s.Code(), s.Message()))}
}

// Told reports whether a gRPC error was sent by the peer's application, rather than caused by the
// connection or by this end.
func Told(err error) bool {
	s, isStatus := status.FromError(err)
	return isStatus && slices.ContainsFunc(s.Details(), func(detail any) bool { _, is := detail.(*modelv1.Error); return is })
}
