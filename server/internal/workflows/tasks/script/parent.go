package script

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	// startTimeout bounds the start of the process, which does not count against the script's time.
	startTimeout = 30 * time.Second
	// killAfter is how long a script may take to stop by itself, which lets it report its current line.
	killAfter = time.Second
)

var errOverdue = errors.New("the process is overdue")

// Run runs a job in a process of its own, and returns when that is gone. If ctx ends first, the
// process is killed and the status is Canceled.
func Run(ctx context.Context, job Job, host Host) Outcome {
	alive, kill := context.WithCancelCause(ctx)
	defer kill(nil)
	// This path still leads to the running version after an upgrade has replaced the file.
	cmd := exec.CommandContext(alive, "/proc/self/exe", Command, job.Name)
	cmd.Args[0] = "banyan"
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Env = []string{"GOMAXPROCS=2", "GOTRACEBACK=none", "MALLOC_ARENA_MAX=1", "GORACE=atexit_sleep_ms=0"}
	if zone, set := os.LookupEnv("TZ"); set {
		cmd.Env = append(cmd.Env, "TZ="+zone)
	}

	crash := &capped{limit: maxError}
	cmd.Stderr = crash
	to, err := cmd.StdinPipe()
	var from io.Reader
	if err == nil {
		from, err = cmd.StdoutPipe()
	}
	if err == nil {
		err = cmd.Start()
	}
	if err != nil && ctx.Err() == nil {
		return Outcome{Status: Failed, Error: "the script's process could not be started: " + err.Error()}
	} else if err != nil {
		return canceled()
	}

	p := &parent{job: job, host: host, output: capped{limit: MaxOutput}, overdue: time.AfterFunc(startTimeout, func() { kill(errOverdue) })}
	done := p.serve(alive, json.NewEncoder(to), from)
	p.overdue.Stop()
	overdue := errors.Is(context.Cause(alive), errOverdue)
	kill(nil)
	_ = cmd.Wait() // the exit status is read below

	var o Outcome
	switch stderr := crash.String(); {
	case done != nil:
		o = *done
	case ctx.Err() != nil:
		o = canceled()
	case overdue && p.deadline.IsZero():
		o = Outcome{Status: Failed, Error: "the script's process did not start within " + startTimeout.String()}
	case overdue:
		o = Outcome{Status: Timeout, Error: timeLimitMessage(job.Timeout)}
	case strings.Contains(stderr, outOfMemory) || strings.Contains(stderr, "cannot allocate memory"):
		o = Outcome{Status: OutOfMemory, Error: fmt.Sprintf("the script exceeded its memory limit of %d MiB and was stopped", job.Memory>>20)}
	default:
		first, _, _ := strings.Cut(stderr, "\n")
		o = Outcome{Status: Failed, Error: strings.TrimSpace(fmt.Sprintf("the script's process ended unexpectedly (%s) %s", cmd.ProcessState, first))}
	}
	o.Output = p.output.String()
	return o
}

func canceled() Outcome { return Outcome{Status: Canceled, Error: "the run was canceled"} }

func timeLimitMessage(limit time.Duration) string {
	return fmt.Sprintf("the script exceeded its time limit of %s and was stopped", limit)
}

// parent is the node's side of the conversation with one child.
type parent struct {
	job      Job
	host     Host
	output   capped
	overdue  *time.Timer // kills the child
	deadline time.Time   // of the script; zero until the child is ready
}

// serve answers the child until it is done. It returns nil if the child went away before that.
func (p *parent) serve(ctx context.Context, to *json.Encoder, from io.Reader) *Outcome {
	lines := bufio.NewScanner(from)
	lines.Buffer(nil, maxMessage+2)
	if to.Encode(p.job) != nil || !lines.Scan() {
		return nil
	}
	p.deadline = time.Now().Add(p.job.Timeout)
	p.overdue.Reset(p.job.Timeout + killAfter)
	ctx, cancel := context.WithDeadline(ctx, p.deadline)
	defer cancel()
	for lines.Scan() {
		var m message
		switch err := json.Unmarshal(lines.Bytes(), &m); {
		case err != nil:
			return &Outcome{Status: Failed, Error: "the script sent a value that cannot be used: " + err.Error()}
		case m.Done != nil:
			return m.Done
		case m.Print != nil:
			_, _ = p.output.Write([]byte(*m.Print + "\n")) // it cannot fail
		case m.Request != nil && ctx.Err() == nil:
			answer, err := p.host(ctx, *m.Request)
			r := reply{Records: answer.Records}
			if err != nil {
				r = reply{Error: err.Error()}
			} else if answer.Print != "" {
				_, _ = p.output.Write([]byte(answer.Print + "\n"))
			}
			// After the deadline there is no answer: the child notices the timeout itself.
			if ctx.Err() == nil {
				_ = to.Encode(r) // if the child is gone, so is its output
			}
		}
	}
	return nil
}

// capped stores the beginning of what is written to it, and says so if there was more.
type capped struct {
	limit int
	text  []byte
	cut   bool
}

func (c *capped) Write(b []byte) (int, error) {
	fits := min(len(b), c.limit-len(c.text))
	c.text = append(c.text, b[:fits]...)
	c.cut = c.cut || fits < len(b)
	return len(b), nil
}

func (c *capped) String() string {
	text := strings.ToValidUTF8(string(c.text), "")
	if c.cut {
		text += fmt.Sprintf("\n[truncated at %d KiB]\n", c.limit>>10)
	}
	return text
}
