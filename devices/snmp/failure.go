package snmp

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/gosnmp/gosnmp"

	"banyan/model"
)

var errNotAnswer = errors.New("the message is not a response")

// failure turns a gosnmp error into an explanation with a hint. gosnmp's errors contain no secrets,
// except in the stack trace of a panic, which is dropped.
func (s *session) failure(ctx context.Context, err error) error {
	var lookup *net.DNSError
	var errno syscall.Errno
	switch {
	case errors.Is(ctx.Err(), context.Canceled):
		return model.Errorf(model.KindCanceled, "the request was cancelled")
	case errors.As(err, &lookup):
		return &model.Error{Kind: model.KindUnavailable, Detail: "the name " + s.target.host + " cannot be looked up: " + lookup.Err, Remedy: "check the setting address and the name server"}
	case errors.Is(err, syscall.ECONNREFUSED):
		return &model.Error{Kind: model.KindUnavailable, Detail: "nothing listens at " + s.target.String(), Remedy: "check that the agent runs and listens on this address"}
	case errors.Is(err, syscall.ENETUNREACH), errors.Is(err, syscall.EHOSTUNREACH):
		return &model.Error{Kind: model.KindUnavailable, Detail: "there is no route to " + s.target.String()}
	case errors.As(err, &errno):
		return &model.Error{Kind: model.KindUnavailable, Detail: s.target.String() + " cannot be reached: " + errno.Error()}
	}
	// gosnmp reports a timeout after resynchronizing with an engine as a failure to resynchronize.
	resynchronized := errors.Is(err, gosnmp.ErrNotInTimeWindow) || errors.Is(err, gosnmp.ErrUnknownEngineID)
	if isTimeout(err) || resynchronized && s.conn.answers == 0 {
		return s.noAnswerError()
	}
	if s.conn != nil && reportErrors[s.conn.report] != nil {
		err = reportErrors[s.conn.report]
	}
	if refused := refusal(err); refused != "" {
		return &model.Error{Kind: model.KindUnauthenticated, Detail: refused, Remedy: "check that user, protocols and passwords match those on the device"}
	}
	text := err.Error()
	if strings.HasPrefix(text, "recover:") {
		text = "it cannot be decoded"
	}
	return model.Errorf(model.KindCorrupt, "the device sent a malformed response: %.200s", text)
}

// isTimeout reports whether an error of gosnmp means that no answer came in time.
func isTimeout(err error) bool {
	if errors.Is(err, gosnmp.ErrMaxRetriesExceeded) || errors.Is(err, context.DeadlineExceeded) {
		return true
	}
	var late net.Error
	return errors.As(err, &late) && late.Timeout() || strings.Contains(err.Error(), "timeout")
}

// reportErrors maps usmStats counters to errors. gosnmp discards unauthenticated reports once it
// knows the engine, and then only says that the answer is not authentic.
var reportErrors = map[byte]error{
	1: gosnmp.ErrUnknownSecurityLevel, 3: gosnmp.ErrUnknownUsername, 5: gosnmp.ErrWrongDigest, 6: gosnmp.ErrDecryption,
}

// reportUnknownEngine is the usmStats counter in the answer to an engine discovery.
const reportUnknownEngine = 4

// noAnswerError explains a timeout, using what was received before it.
func (s *session) noAnswerError() error {
	e := &model.Error{Kind: model.KindTimeout, Detail: "no answer from " + s.target.String()}
	v3 := s.target.version == gosnmp.Version3
	switch {
	case s.conn != nil && s.conn.answers > 0 && s.conn.report != reportUnknownEngine:
		e.Detail = "the device responds, but the request IDs do not match"
	case s.answered > 0:
		e.Detail = fmt.Sprintf("%s answered %d requests of this poll, and then stopped answering", s.target.String(), s.answered)
		e.Remedy = "if datagrams are lost on the way, raise the setting retries; if the device is slow, raise timeout"
	case v3 && s.conn != nil && s.conn.total > 0:
		e.Detail = s.target.String() + " answers the engine discovery and ignores the request"
		e.Remedy = "check context_name and the user's access rights"
		if s.target.priv != gosnmp.NoPriv {
			e.Remedy = "check priv_password, priv_protocol and context_name"
		}
	case !v3 && !s.accepted:
		e.Remedy = "a wrong community or version looks the same, because devices ignore such requests"
	case !v3:
		e.Remedy = "if it still answers a ping, its community or its list of managers may have been changed"
	}
	return e
}

// outOfTime is the error of a poll that needs more time than it has, although the device answers.
func (s *session) outOfTime() error {
	return &model.Error{
		Kind:   model.KindTimeout,
		Detail: fmt.Sprintf("the device answers, but the poll did not finish in time (%d requests, the slowest took %s)", s.answered, s.slowest.Round(time.Millisecond)),
		Remedy: "raise the setting timeout, or read less with the settings profile and interfaces",
	}
}

// refusedRead is the error of a device that answers every read with an error status.
func (s *session) refusedRead(e gosnmp.SNMPError) error {
	if e != gosnmp.AuthorizationError && e != gosnmp.NoAccess {
		return model.Errorf(model.KindCorrupt, "the device answers every request with %s", status(e))
	}
	refused := &model.Error{Kind: model.KindUnauthenticated, Detail: "the device does not allow reading: " + status(e), Remedy: "check the community's access rights on the device"}
	if s.target.version == gosnmp.Version3 {
		refused.Remedy = "check the user's access rights, and the security level that the device requires (auth_protocol, priv_protocol)"
	}
	return refused
}

// refusal explains an SNMPv3 security error, or returns "" for other errors.
func refusal(err error) string {
	switch {
	case errors.Is(err, gosnmp.ErrUnknownUsername):
		return "the device does not know the user"
	case errors.Is(err, gosnmp.ErrWrongDigest):
		return "the device rejects the authentication"
	case errors.Is(err, gosnmp.ErrDecryption):
		return "the device cannot decrypt the request"
	case errors.Is(err, gosnmp.ErrUnknownSecurityLevel):
		return "the device does not allow this security level for the user"
	case errors.Is(err, gosnmp.ErrNotInTimeWindow), errors.Is(err, gosnmp.ErrUnknownEngineID):
		return "the device's clock or engine ID changed during the request"
	case errors.Is(err, gosnmp.ErrUnknownSecurityModels), errors.Is(err, gosnmp.ErrUnknownPDUHandlers), errors.Is(err, gosnmp.ErrInvalidMsgs), errors.Is(err, gosnmp.ErrUnknownReportPDU):
		return "the device reports that it cannot handle the request"
	case strings.Contains(err.Error(), "not authentic"):
		return "the device refuses user or password, or its answers are not authentic"
	}
	return ""
}

// status returns the name of an SNMP error status.
func status(e gosnmp.SNMPError) string {
	text := e.String()
	if text == "" || strings.HasPrefix(text, "SNMPError(") {
		return "an unknown error status"
	}
	return strings.ToLower(text[:1]) + text[1:]
}
