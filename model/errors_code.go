package model

import (
	"errors"
	"strings"
)

// ErrorCode is the reason for a refusal, for programs that need more than the kind. Codes are stable
// on the wire. Older releases send no codes and drop them when they relay an error. They recognise
// these refusals by their wording, so that wording must not change on the wire.
type ErrorCode string

// The codes. A receiver treats one that it does not know as having no special meaning.
const (
	CodeRule            ErrorCode = "rule"              // the user's rule gives too low a right
	CodeNoRule          ErrorCode = "no-rule"           // none of the user's rules matches
	CodeScope           ErrorCode = "scope"             // the token's scope gives too low a right
	CodeExport          ErrorCode = "export"            // the export, which is the subject, gives too low a right
	CodeNoExport        ErrorCode = "no-export"         // no export selects the target
	CodeUnknownCaller   ErrorCode = "unknown-caller"    // the node does not know the caller
	CodeNoUser          ErrorCode = "no-user"           // an action over a link names no user
	CodeLocalOnly       ErrorCode = "local-only"        // this cannot be done over a link
	CodeUndeclared      ErrorCode = "undeclared"        // the schema declares no right for the target
	CodeNoEntry         ErrorCode = "no-entry"          // the explained entry is absent or hidden
	CodeHasChildren     ErrorCode = "has-children"      // the context to remove has children
	CodeRequestIDReused ErrorCode = "request-id-reused" // a different request had the same ID
	CodeUnknownSetting  ErrorCode = "unknown-setting"   // the subject, KIND:NAME, is absent or hidden
)

// rewordings maps each code whose wire text is unclear to that text and to the replacement that
// users see.
var rewordings = map[ErrorCode]struct{ released, plain string }{
	CodeNoUser:      {"names no person, and acting is granted to people", "sent the request without a user, and only users may make changes"},
	CodeUndeclared:  {"no right is declared for this, so nobody has it", "the schema declares no right for this, so it is denied to all users"},
	CodeHasChildren: {"something is below it", "it has children"},
	CodeRequestIDReused: {
		"the ID of this request was used for another one: each request has an ID of its own",
		"this request ID was already used for a different request; give each request its own ID",
	},
}

// Plain returns the text of a refusal with this code as users should see it. Do not send the result
// to another node.
func (c ErrorCode) Plain(text string) string {
	if r, unclear := rewordings[c]; unclear {
		return strings.Replace(text, r.released, r.plain, 1)
	}
	return text
}

// CodeOf returns the first code in err's chain and its subject, or empty strings. It stops at a
// cause of another kind, whose code does not explain the outer error.
func CodeOf(err error) (code ErrorCode, subject string) {
	kind := KindOf(err)
	for e := (*Error)(nil); errors.As(err, &e) && e.Kind == kind; err = e.Err {
		if e.Code != "" {
			return e.Code, e.Subject
		}
	}
	return "", ""
}

// HasCode reports whether err has a code. An error without a code may come from an older node, so it
// is matched by its wire text, if that is listed in rewordings.
func HasCode(err error, code ErrorCode) bool {
	if has, _ := CodeOf(err); has != "" || err == nil {
		return err != nil && has == code
	}
	r, known := rewordings[code]
	return known && strings.Contains(err.Error(), r.released)
}

// HasChildrenError returns the refusal to remove a context without its children.
func HasChildrenError() *Error {
	return &Error{Kind: KindConflict, Code: CodeHasChildren, Detail: rewordings[CodeHasChildren].released, Remedy: "remove it with everything below it"}
}

// RequestIDReusedError returns the refusal of a request that reuses the ID of a different request.
func RequestIDReusedError() *Error {
	return &Error{Kind: KindInvalid, Code: CodeRequestIDReused, Detail: rewordings[CodeRequestIDReused].released}
}
