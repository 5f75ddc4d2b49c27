// Package script checks Starlark scripts and runs each in a child process with limits on time and
// memory. It does not know the tree or any rights: whatever a script wants from the node is a
// Request to the Host that the caller supplies.
//
// Starlark cannot limit its own memory, and one built-in call can run for minutes, so a goroutine is
// not enough. The child is the running program itself, started with Command as its first argument.
package script

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/internal/text/charset"
	"banyan/model"

	"go.starlark.net/resolve"
	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// Limits in bytes. Output beyond its limit is dropped with a note; the others are errors.
const (
	MaxSource  = 64 << 10
	MaxInput   = 256 << 10
	MaxOutput  = 16 << 10
	MaxResult  = 64 << 10
	maxError   = 2 << 10
	maxMessage = 2 << 20 // from the child
)

// How a run can end.
const (
	OK          = "ok"
	Failed      = "failed"
	Timeout     = "timeout"
	OutOfMemory = "out-of-memory"
	Canceled    = "canceled"
)

// Operations of a Request. Each is named for the function that scripts call.
const (
	OpRead    = "read"
	OpFind    = "find"
	OpSet     = "set"
	OpCall    = "call"
	OpHistory = "history"
	OpQuery   = "query"
	OpEmit    = "emit"
	OpPut     = "put"
)

// Job is one run of a script.
type Job struct {
	Name    string // shown in the process list
	Source  string
	Input   string // JSON, or any other text
	Trigger Record // the fields of the script's variable trigger
	Timeout time.Duration
	Memory  int64 // bytes
}

// Outcome is how a job ended.
type Outcome struct {
	Status string
	Error  string // empty if the status is OK
	Result string // JSON; empty if the script set none
	Output string
}

// Record is a set of named values that keep their types on the way between the processes.
type Record map[string]model.Typed

// RecordOf converts plain values.
func RecordOf(values map[string]model.Value) Record {
	r := make(Record, len(values))
	for name, v := range values {
		r[name] = model.Typed{Value: v}
	}
	return r
}

// Request is something that a script asks of the node.
type Request struct {
	Op        string
	Target    string // an address, a pattern, a query or the message of an event
	Arguments Record
}

// Answer is the node's answer to a request. A read and a call have exactly one record.
type Answer struct {
	Records []Record
	Print   string // a line to add to the script's output
}

// Host answers the requests of one run, one at a time. The script sees the text of its error.
type Host func(ctx context.Context, q Request) (Answer, error)

// message is one line from the child. The first is empty, and says that the child is ready.
type message struct {
	Print   *string  `json:",omitempty"`
	Request *Request `json:",omitempty"`
	Done    *Outcome `json:",omitempty"`
}

// reply is the parent's answer to a request.
type reply struct {
	Records []Record
	Error   string
}

const fileName = "script"

// dialect allows what Python programmers expect. The limits of a run make termination certain.
var dialect = &syntax.FileOptions{While: true, TopLevelControl: true, GlobalReassign: true, Recursion: true}

// Check reports the first syntax error or undefined name with its line and column. It runs nothing.
func Check(source string) error {
	if len(source) > MaxSource {
		return model.Errorf(model.KindInvalid, "the script has %d bytes; the limit is %d", len(source), MaxSource)
	}
	at := func(p syntax.Position, problem string) error {
		return model.Errorf(model.KindInvalid, "line %d, column %d: %.300s", p.Line, p.Col, problem)
	}
	file, err := dialect.Parse(fileName, withoutBOM(source), 0)
	if bad := (syntax.Error{}); errors.As(err, &bad) {
		return at(bad.Pos, bad.Msg)
	} else if err != nil {
		return model.Errorf(model.KindInvalid, "%w", err)
	}
	if i := slices.IndexFunc(file.Stmts, func(s syntax.Stmt) bool { _, is := s.(*syntax.LoadStmt); return is }); i >= 0 {
		return at(syntax.Start(file.Stmts[i]), "load is not available; json, math and time need no import")
	}
	err = resolve.File(file, (&session{}).globals(starlark.None, starlark.None).Has, starlark.Universe.Has)
	if all := (resolve.ErrorList{}); errors.As(err, &all) {
		return at(all[0].Pos, all[0].Msg)
	}
	return err
}

// withoutBOM removes the byte order mark that some Windows editors write.
func withoutBOM(source string) string {
	text, _ := charset.Decode(source, charset.UTF8)
	return text
}
