package script

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"

	"go.starlark.net/starlark"
	"go.starlark.net/starlarkstruct"
)

// Command is the hidden first argument with which a program that contains a node runs one script.
const Command = "run-task-script"

//nolint:gochecknoinits // a node can be part of any program, such as a test, whose main function knows nothing of this
func init() {
	if len(os.Args) != 3 || os.Args[1] != Command {
		return
	}
	if err := runChild(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// session is the child's side of a run.
type session struct {
	replies chan reply
	expired chan struct{} // closed at the time limit
	printed int
}

var errExpired = errors.New("the time limit was reached")

func runChild() error {
	var job Job
	in := json.NewDecoder(os.Stdin)
	if err := in.Decode(&job); err != nil {
		return err
	}
	guard, err := confine(job)
	if err != nil {
		return fmt.Errorf("its limits could not be set: %w", err)
	}

	s := &session{replies: make(chan reply, 1), expired: make(chan struct{})}
	go func() {
		for {
			var r reply
			if err := in.Decode(&r); err != nil { // the node is gone, even if it was killed
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			s.replies <- r
		}
	}()
	if err := send(message{}); err != nil {
		return err
	}
	outcome := s.run(job, guard.check)
	return send(message{Done: &outcome})
}

func send(m message) error {
	line, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if len(line) > maxMessage {
		return fmt.Errorf("the arguments take more than %d MiB", maxMessage>>20)
	}
	_, err = os.Stdout.Write(append(line, '\n'))
	return err
}

func (s *session) run(job Job, checkMemory func()) Outcome {
	thread := &starlark.Thread{Print: s.print}
	time.AfterFunc(job.Timeout, func() {
		close(s.expired)
		thread.Cancel(errExpired.Error())
	})
	trigger := fieldsOf(job.Trigger)
	trigger["text"] = starlark.String(job.Input)
	globals, err := starlark.ExecFileOptions(dialect, thread, fileName, withoutBOM(job.Source),
		s.globals(fromText(thread, job.Input), starlarkstruct.FromStringDict(starlarkstruct.Default, trigger)))
	checkMemory()
	runtime.KeepAlive(globals)

	var result string
	if v := globals["result"]; err == nil && v != nil && v != starlark.None {
		if result, err = toJSON(thread, v); err != nil {
			err = fmt.Errorf("result: %w", err)
		} else if len(result) > MaxResult {
			err = fmt.Errorf("result has %d bytes of JSON; the limit is %d", len(result), MaxResult)
		}
	}
	if err == nil {
		return Outcome{Status: OK, Result: result}
	}

	select {
	case <-s.expired:
		// Starlark records positions only for operations that can fail. For a script that is stopped
		// while it computes, the position may be that of an earlier line, so it is omitted.
		if !errors.Is(err, errExpired) {
			return Outcome{Status: Timeout, Error: timeLimitMessage(job.Timeout)}
		}
		return Outcome{Status: Timeout, Error: position(err) + timeLimitMessage(job.Timeout)}
	default:
		text := capped{limit: maxError}
		_, _ = text.Write([]byte(position(err) + err.Error())) // it cannot fail
		return Outcome{Status: Failed, Error: text.String()}
	}
}

// position names the innermost place in the script at which an error happened.
func position(err error) string {
	if failed := (*starlark.EvalError)(nil); errors.As(err, &failed) {
		for i := range failed.CallStack {
			if at := failed.CallStack.At(i).Pos; at.Filename() == fileName && at.Line > 0 {
				return fmt.Sprintf("line %d, column %d: ", at.Line, at.Col)
			}
		}
	}
	return ""
}

// print sends each line at once, so that the output of a killed script is not lost.
func (s *session) print(_ *starlark.Thread, text string) {
	if s.printed <= MaxOutput {
		text = strings.ToValidUTF8(text[:min(len(text), MaxOutput+1)], "?")
		s.printed += len(text) + 1
		_ = send(message{Print: &text}) // without the node, the process ends anyway
	}
}

// ask sends a request to the node and waits for the answer.
func (s *session) ask(thread *starlark.Thread, op, target string, arguments []starlark.Tuple) ([]Record, error) {
	q := &Request{Op: op, Target: target, Arguments: Record{}}
	for _, pair := range arguments {
		name, _ := starlark.AsString(pair[0])
		v, err := toModel(thread, pair[1])
		if err != nil {
			return nil, fmt.Errorf("%s: %s: %w", op, name, err)
		}
		q.Arguments[name] = v
	}
	if err := send(message{Request: q}); err != nil {
		return nil, fmt.Errorf("%s: %w", op, err)
	}
	select {
	case r := <-s.replies:
		if r.Error != "" {
			return nil, errors.New(r.Error)
		}
		return r.Records, nil
	case <-s.expired:
		return nil, errExpired
	}
}
