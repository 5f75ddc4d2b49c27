package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"banyan/internal/text/yamlfile"
	"banyan/model"

	"github.com/spf13/cobra"
)

// The exit codes of the program, as its help lists them.
const (
	ExitOK          = 0
	ExitFailed      = 1
	exitUsage       = 2
	exitDenied      = 3
	exitNotFound    = 4
	ExitUnavailable = 5
	ExitQueued      = 6
)

// EndedWith ends a command with a specific exit code. If err is nil, nothing is printed.
type EndedWith struct {
	Code int
	Err  error
}

func (e EndedWith) Error() string { return fmt.Sprintf("exit code %d", e.Code) }

// Unwrap returns the error to print.
func (e EndedWith) Unwrap() error { return e.Err }

// UsageError is a mistake in the command line. command names the help to consult.
type UsageError struct {
	Text    string
	Command string
}

func (e UsageError) Error() string { return e.Text }

// Usagef returns a usage error that a command found in its arguments.
func Usagef(cmd *cobra.Command, format string, args ...any) error {
	return UsageError{fmt.Sprintf(format, args...), cmd.CommandPath()}
}

// explainFlag adds a hint where a value that starts with a minus was taken for a flag.
func explainFlag(cmd *cobra.Command, err error) error {
	text := err.Error()
	if strings.HasPrefix(text, "unknown shorthand flag") {
		text += "; write -- before a value that begins with a minus"
	}
	return UsageError{text, cmd.CommandPath()}
}

// ExplainArguments makes commands print their usage line when the number of arguments is wrong.
func ExplainArguments(cmd *cobra.Command) {
	for _, below := range cmd.Commands() {
		ExplainArguments(below)
	}
	check, line := cmd.Args, cmd.UseLine()
	if check == nil || !strings.ContainsAny(cmd.Use, " ") {
		return // the command takes no arguments
	}
	cmd.Args = func(cmd *cobra.Command, given []string) error {
		err := check(cmd, given)
		if err == nil || !strings.Contains(err.Error(), "arg(s)") {
			return err
		}
		return Usagef(cmd, "usage: %s", line)
	}
}

// ExitCode is the exit code for an error.
func ExitCode(err error) int {
	if _, usage := err.(UsageError); usage { //nolint:errorlint // Execute and Usagef never wrap it
		return exitUsage
	}
	switch model.KindOf(err) {
	case model.KindUnauthenticated, model.KindDenied:
		return exitDenied
	case model.KindNotFound:
		return exitNotFound
	case model.KindUnavailable, model.KindTimeout, model.KindUnknownFate:
		return ExitUnavailable
	}
	return ExitFailed
}

// Report prints an error and returns the exit code. The text may come from other nodes, so it is
// escaped.
func Report(w io.Writer, err error) int { return reportWithHint(w, err, "") }

func reportWithHint(w io.Writer, err error, hint string) int {
	if problems, ok := errors.AsType[yamlfile.Problems](err); ok {
		for _, problem := range problems { // one per line, in the compiler format that editors can jump to
			_, _ = fmt.Fprintln(w, Clean(problem.String()))
		}
		what := "the topology"
		var e *model.Error
		if errors.As(err, &e) && e.Detail != "" {
			what = e.Detail
		}
		mistakes := "mistakes"
		if len(problems) == 1 {
			mistakes = "mistake"
		}
		err = model.Errorf(model.KindInvalid, "%s has %d %s", what, len(problems), mistakes)
	}
	if refused, ok := errors.AsType[Refusals](err); ok {
		for _, line := range refused.Lines {
			_, _ = fmt.Fprintln(w, Clean(line))
		}
		err = model.Errorf(refused.Kind, "nothing was done: %d refused", len(refused.Lines))
	}
	_, _ = fmt.Fprintf(w, "banyan: %s\n", Clean(ErrorText(err)))
	if hint != "" {
		_, _ = fmt.Fprintln(w, Clean(hint))
	}
	if usage, is := err.(UsageError); is { //nolint:errorlint // Execute and Usagef never wrap it
		_, _ = fmt.Fprintf(w, "Run '%s --help' for usage.\n", usage.Command)
	}
	return ExitCode(err)
}

// ErrorText formats what happened, where, and what to do. It names the node that responded, unless
// the detail already does.
func ErrorText(err error) string {
	e, is := err.(*model.Error) //nolint:errorlint // a wrapped error is reported with the text of its wrapper
	if !is {
		return err.Error()
	}
	copied := *e
	copied.Detail = e.Code.Plain(e.Detail)
	deniedWithoutHint := e.Kind == model.KindDenied && e.Remedy == ""
	if deniedWithoutHint && !e.Path.IsRoot() && lacksRight(e) {
		copied.Remedy = "an administrator can run `banyan explain right USER " + model.Address{Path: e.Path, Name: e.Name}.String() + "` to see what would allow it"
	}
	if e.Node != "" && !containsWord(e.Detail, e.Node) {
		copied.Detail = strings.TrimSuffix("at "+e.Node+": "+copied.Detail, ": ")
	}
	return copied.Error()
}

// lacksRight reports whether a denial is about too low a right, which `banyan explain right` can
// explain. One without a code is recognised by its wording.
func lacksRight(e *model.Error) bool {
	switch e.Code {
	case model.CodeRule, model.CodeNoRule, model.CodeScope, model.CodeExport, model.CodeNoExport:
		return true
	case "":
		return strings.HasSuffix(e.Detail, " is needed")
	}
	return false
}

// containsWord reports whether text contains word as a whole word.
func containsWord(text, word string) bool {
	for rest := text; ; {
		at := strings.Index(rest, word)
		if at < 0 {
			return false
		}
		before, after := rest[:at], rest[at+len(word):]
		startsWord := before == "" || !isNameByte(before[len(before)-1])
		endsWord := after == "" || !isNameByte(after[0]) || after[0] == '.'
		if startsWord && endsWord {
			return true
		}
		rest = rest[at+1:]
	}
}

func isNameByte(b byte) bool {
	return b >= '0' && b <= '9' || b >= 'a' && b <= 'z' || b >= 'A' && b <= 'Z' || b == '_' || b == '-' || b == '.'
}

// Refusals are the reasons why a batch was rejected.
type Refusals struct {
	Kind  model.ErrorKind
	Lines []string
}

func (r Refusals) Error() string { return strings.Join(r.Lines, "\n") }

// Unwrap exposes the error kind.
func (r Refusals) Unwrap() error { return &model.Error{Kind: r.Kind} }

// WithOp adds the operation to an error that names none.
func WithOp(op string, err error) error {
	var e *model.Error
	if !errors.As(err, &e) {
		return &model.Error{Kind: model.KindOf(err), Op: op, Err: err}
	}
	copied := *e
	if copied.Op == "" {
		copied.Op = op
	}
	return &copied
}
