package model

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ErrorKind classifies an error. The kinds are the same on every node and stable on the wire.
// Programs act on the kind; the text is for users.
type ErrorKind uint8

// The kinds. Their numbers are part of the wire form and never change.
const (
	KindInternal        ErrorKind = 0  // a bug in this program; the log has the details
	KindInvalid         ErrorKind = 1  // the request can never succeed as it stands
	KindUnauthenticated ErrorKind = 2  // the caller is not identified
	KindDenied          ErrorKind = 3  // the caller is identified but lacks the right
	KindNotFound        ErrorKind = 4  // absent, or hidden from the caller
	KindExists          ErrorKind = 5  // the name is already taken
	KindConflict        ErrorKind = 6  // the expected revision is not the current one
	KindUnavailable     ErrorKind = 7  // the owner is unreachable; a retry can succeed
	KindTimeout         ErrorKind = 8  // the deadline passed
	KindCanceled        ErrorKind = 9  // the caller gave up
	KindExhausted       ErrorKind = 10 // a limit was reached
	KindUnsupported     ErrorKind = 11 // this version or this kind of context cannot do that
	KindCorrupt         ErrorKind = 12 // stored or received bytes are damaged
	KindUnknownFate     ErrorKind = 13 // the operation may or may not have taken effect
)

var kindNames = [...]string{
	"internal", "invalid", "unauthenticated", "denied", "not-found", "exists", "conflict", "unavailable", "timeout", "canceled",
	"exhausted", "unsupported", "corrupt", "unknown-fate",
}

// String is the kind's stable name.
func (k ErrorKind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return "kind-" + strconv.Itoa(int(k))
}

// Error is the error type of all packages and nodes. Every field but Kind may be empty.
type Error struct {
	Kind   ErrorKind
	Op     string // the operation: "set", "call", "join"
	Path   Path   // the context concerned; the root if there is none
	Name   string // the setting, variable or function at Path
	Node   string // the name of the node that answered, if not this one
	Detail string // what happened, for users
	Remedy string // a hint on what to do next, for users
	Err    error  // the cause

	Code    ErrorCode // machine-readable reason, for refusals that programs distinguish
	Subject string    // the object that the code refers to, for codes that define one

	Edit int      // for a batch: the edit that failed, counted from 1; otherwise 0
	Also []*Error // for a batch: its other errors, in the order of its edits
}

// Error formats the error as "op path:name: detail: cause (remedy)".
func (e *Error) Error() string {
	var parts []string
	if e.Edit > 0 {
		parts = append(parts, "edit "+strconv.Itoa(e.Edit))
	}
	where := e.Op
	if !e.Path.IsRoot() || e.Name != "" {
		where = strings.TrimSpace(where + " " + Address{Path: e.Path, Name: e.Name}.String())
	}
	if where != "" {
		parts = append(parts, where)
	}
	if e.Detail != "" {
		parts = append(parts, e.Detail)
	}
	if e.Err != nil && e.Err.Error() != "" {
		parts = append(parts, e.Err.Error())
	}
	if e.Detail == "" && e.Err == nil {
		parts = append(parts, e.Kind.String())
	}
	text := strings.Join(parts, ": ")
	if e.Remedy != "" {
		text += " (" + e.Remedy + ")"
	}
	return text
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is makes errors.Is(err, &Error{Kind: k}) a test of the kind alone.
func (e *Error) Is(target error) bool {
	t, ok := target.(*Error)
	if !ok {
		return false
	}
	hasCause := t.Code != "" || t.Err != nil || len(t.Also) > 0
	hasTarget := !t.Path.IsRoot() || t.Name != "" || t.Node != ""
	hasText := t.Op != "" || t.Detail != "" || t.Remedy != ""
	if hasCause || hasTarget || hasText {
		return false
	}
	return t.Edit == 0 && e.Kind == t.Kind
}

// KindOf returns the kind of the first *Error in err's chain. Context errors map to KindTimeout and
// KindCanceled, and all other errors to KindInternal.
func KindOf(err error) ErrorKind {
	var e *Error
	switch {
	case errors.As(err, &e):
		return e.Kind
	case errors.Is(err, context.DeadlineExceeded):
		return KindTimeout
	case errors.Is(err, context.Canceled):
		return KindCanceled
	}
	return KindInternal
}

// Errorf returns an Error of the given kind with a formatted detail. Each %w wraps a cause.
func Errorf(kind ErrorKind, format string, args ...any) *Error {
	wrapped := fmt.Errorf(format, args...)
	e := &Error{Kind: kind, Detail: wrapped.Error()}
	var several interface{ Unwrap() []error }
	if errors.Unwrap(wrapped) != nil || errors.As(wrapped, &several) {
		e.Err = quietCause{wrapped}
	}
	return e
}

// quietCause keeps a wrapped error visible to errors.Is and errors.As. It prints nothing, because
// the detail already contains its text.
type quietCause struct{ error }

func (q quietCause) Error() string { return "" }
func (q quietCause) Unwrap() error { return q.error }

func invalidf(format string, args ...any) error { return Errorf(KindInvalid, format, args...) }

// quoted escapes untrusted text for an error message, and truncates it to 64 bytes.
func quoted(text string) string {
	const limit = 64
	if len(text) > limit {
		return strconv.QuoteToASCII(text[:limit]) + "..."
	}
	return strconv.QuoteToASCII(text)
}
