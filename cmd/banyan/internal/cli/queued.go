package cli

import (
	"context"
	"strconv"
	"time"

	"banyan/internal/command"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// QueueFlags holds --until and --wait, which queue a request until it is answered.
type QueueFlags struct {
	Until   string
	Wait    bool
	Confirm bool // see RegisterConfirm
}

// Register adds the flags to a command.
func (f *QueueFlags) Register(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Until, "until", "", "queue the request and retry until this deadline: a duration such as 10m, or a timestamp")
	cmd.Flags().BoolVar(&f.Wait, "wait", false, "with --until: wait for the outcome, ignoring --timeout")
}

// Check validates the combination of flags.
func (f *QueueFlags) Check(cmd *cobra.Command) error {
	if f.Wait && f.Until == "" {
		return Usagef(cmd, "--wait needs --until")
	}
	return nil
}

// Settled reports whether a request is done, in which case the caller prints the result. Otherwise it
// prints the state of the queued request, after waiting for it with --wait. An unfinished request has
// its own exit code.
func (c *Invocation) Settled(ctx context.Context, client *Client, f *QueueFlags, info *apiv1.RequestInfo) (done bool, err error) {
	if info == nil || info.GetFate() == model.FateDone.String() {
		return true, nil
	}
	if f.Wait {
		if info, err = c.Await(ctx, client, info); err != nil {
			return false, err
		}
	}
	if err := c.PrintQueued(info); err != nil {
		return false, err
	}
	return false, c.ReportCommand(info.GetCommand(), f.Confirm && info.GetRevision() == "")
}

// retryInterval is the interval between retries while waiting on a node that does not respond.
const retryInterval = 2 * time.Second

// Await polls a request until it finishes or the user interrupts. An unresponsive node says nothing
// about the request, so polling continues until the request's deadline.
func (c *Invocation) Await(ctx context.Context, client *Client, info *apiv1.RequestInfo) (_ *apiv1.RequestInfo, err error) {
	id := info.GetId()
	defer func() {
		if err != nil {
			c.Note("To check the outcome: banyan requests show %s", Clean(id))
		}
	}()
	for !hasEnded(info) {
		requestCtx, stop := client.Within(ctx, 20*time.Second)
		answer, err := Ask(requestCtx, client, "requests", model.Address{}, client.Trees.Requests, &apiv1.RequestsRequest{Id: id, Wait: true})
		stop()
		if err == nil {
			info = answer.GetRequests()[0]
			continue
		}
		kind := model.KindOf(err)
		transient := kind == model.KindUnavailable || kind == model.KindTimeout
		if ctx.Err() == nil && (!transient || deadlinePassed(info)) {
			return nil, err
		}
		select {
		case <-time.After(retryInterval):
		case <-ctx.Done():
			return nil, &model.Error{Kind: model.KindCanceled, Detail: "interrupted"}
		}
	}
	return info, nil
}

// deadlinePassed reports whether a request's deadline has passed, allowing a minute of clock skew.
func deadlinePassed(info *apiv1.RequestInfo) bool {
	until, err := model.ParseTime(info.GetUntil())
	return err != nil || time.Since(until.Std()) > time.Minute
}

func hasEnded(info *apiv1.RequestInfo) bool {
	fate, err := model.ParseFate(info.GetFate())
	return err == nil && fate.Ended()
}

// PrintQueued prints a queued request, and returns the exit code for its outcome.
func (c *Invocation) PrintQueued(info *apiv1.RequestInfo) error {
	if c.JSON {
		if err := c.PrintJSON(RequestOf(info)); err != nil {
			return err
		}
		return EndedWith{Code: OutcomeCode(info)}.OrNil()
	}
	what := info.GetOperation() + " " + AddressOf(info)
	switch info.GetFate() {
	case model.FateDone.String():
		if len(info.GetResults()) > 0 {
			return c.PrintRequest(info)
		}
		return c.PrintDone(what+": done", DoneJSON{Revision: info.GetRevision(), Mirrored: true, Via: info.GetVia()})
	case model.FateFailed.String(), model.FateExpired.String(), model.FateUnknown.String():
		return EndedWith{Code: OutcomeCode(info), Err: &model.Error{Kind: errorKindOf(info), Detail: what + ": " + info.GetFate() + ": " + info.GetProblem()}}
	}
	if err := c.Printf("queued: %s is %s until %s\nrequest %s\n", Clean(what), Clean(info.GetFate()), WholeSeconds(info.GetUntil()), Clean(info.GetId())); err != nil {
		return err
	}
	if info.GetProblem() != "" {
		c.Note("%s", Clean(info.GetProblem()))
	}
	return EndedWith{Code: ExitQueued}
}

// OrNil returns nil for the exit code 0.
func (e EndedWith) OrNil() error {
	if e.Code == ExitOK {
		return nil
	}
	return e
}

// OutcomeCode is the exit code for the outcome of a request.
func OutcomeCode(info *apiv1.RequestInfo) int {
	switch info.GetFate() {
	case model.FateDone.String():
		return ExitOK
	case model.FateFailed.String():
		return ExitCode(&model.Error{Kind: errorKindOf(info)})
	case model.FateExpired.String(), model.FateUnknown.String():
		return ExitUnavailable
	}
	return ExitQueued
}

// errorKindOf is the error kind of a failed request.
func errorKindOf(info *apiv1.RequestInfo) model.ErrorKind {
	for kind := model.KindInternal; kind <= model.KindUnknownFate; kind++ {
		if kind.String() == info.GetKind() {
			return kind
		}
	}
	return model.KindInternal
}

// AddressOf formats the target of a request.
func AddressOf(info *apiv1.RequestInfo) string {
	if info.GetName() == "" {
		return info.GetPath()
	}
	return info.GetPath() + ":" + info.GetName()
}

// PrintRequest prints a request in full.
func (c *Invocation) PrintRequest(info *apiv1.RequestInfo) error {
	if c.JSON {
		if err := c.PrintJSON(RequestOf(info)); err != nil {
			return err
		}
		return EndedWith{Code: OutcomeCode(info)}.OrNil()
	}
	t := &Table{}
	for _, row := range [][2]string{
		{"request", info.GetId()}, {"fate", info.GetFate()}, {"since", WholeSeconds(info.GetSince())}, {"why", info.GetProblem()},
		{"does", info.GetOperation() + " " + AddressOf(info)}, {"who", info.GetWho()}, {"made", WholeSeconds(info.GetMade())},
		{"until", WholeSeconds(info.GetUntil())}, {"role", info.GetRole()}, {"tries", strconv.FormatInt(info.GetAttempts(), 10)},
		{"via", Route(info.GetVia())}, {"revision", info.GetRevision()}, {"command", command.ReportOf(info.GetCommand()).String()},
	} {
		if row[1] != "" {
			t.Add(row[0], row[1])
		}
	}
	for _, r := range info.GetResults() {
		t.Add(r.GetName(), measureText(r.GetType(), r.GetValue(), r.GetUnit()))
	}
	if err := t.Write(c.Out); err != nil {
		return err
	}
	return EndedWith{Code: OutcomeCode(info)}.OrNil()
}

// RequestOf converts a request to its JSON form.
func RequestOf(info *apiv1.RequestInfo) RequestJSON {
	form := RequestJSON{
		info.GetId(), info.GetRole(), info.GetFate(), info.GetSince(), info.GetOperation(), info.GetPath(), info.GetName(), info.GetWho(), info.GetMade(),
		info.GetUntil(), info.GetAttempts(), info.GetVia(), info.GetKind(), info.GetProblem(), info.GetRevision(), nil,
		command.ReportOf(info.GetCommand()),
	}
	for _, r := range info.GetResults() {
		form.Results = append(form.Results, ResultJSON{r.GetName(), r.GetType(), ValueJSON(r.GetType(), r.GetValue()), r.GetUnit()})
	}
	return form
}

// RequestJSON is a request as --json shows it.
type RequestJSON struct {
	ID        string         `json:"id"`
	Role      string         `json:"role"`
	Fate      string         `json:"fate"`
	Since     string         `json:"since"`
	Operation string         `json:"operation"`
	Path      string         `json:"path"`
	Name      string         `json:"name,omitempty"`
	Who       string         `json:"who,omitempty"`
	Made      string         `json:"made"`
	Until     string         `json:"until"`
	Attempts  int64          `json:"attempts"`
	Via       []string       `json:"via,omitempty"`
	Kind      string         `json:"kind,omitempty"`
	Problem   string         `json:"problem,omitempty"`
	Revision  string         `json:"revision,omitempty"`
	Results   []ResultJSON   `json:"results,omitempty"`
	Command   command.Report `json:"command,omitzero"`
}
