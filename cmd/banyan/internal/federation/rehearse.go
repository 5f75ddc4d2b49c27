package federation

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

const (
	// faultRequestTimeout limits one request, so that a hung node is noticed before the lease expires.
	faultRequestTimeout = 3 * time.Second
	faultPollInterval   = time.Second
	// faultRetryLimit is how long an unresponsive node is retried; by then its lease has expired.
	faultRetryLimit = 8 * time.Second
)

func newRehearse(c *cli.Invocation) *cobra.Command {
	var schedule string
	var duration time.Duration
	var end bool
	cmd := &cobra.Command{
		Use:   "rehearse LINK [WHAT]...",
		Short: "Inject network faults into a link",
		Long: `Inject network faults into one link and show its state until --for has elapsed or you press
Ctrl-C. The faults also end when the node stops, and within 15 s if this command dies or
loses its connection. WHAT is one or more of:

  delay=300ms    added latency in each direction
  jitter=50ms    random variation of the latency
  rate=20k       bytes per second in each direction (k, M, G)
  loss=2%        packet loss, simulated as pauses in the stream
  block=in       silently block traffic: in, out or both
  cut            close connections and refuse new ones
  refuse         keep connections but refuse new ones

A schedule has one step per line or semicolon, each applied on top of WHAT, for example
"after=10s for=5s cut repeat=3". Requires the administer right on the link, and cannot be
requested over a link.`,
		Example: `  banyan rehearse hq block=both --for 2m
  banyan rehearse hq delay=600ms jitter=50ms rate=20k --for 30m
  banyan rehearse hq --schedule "after=30s for=10s cut repeat=5" --for 10m
  banyan rehearse hq --schedule @outages.txt --for 1h
  banyan rehearse hq --end`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: c.CompleteChild(cli.LinksPath),
		RunE: func(cmd *cobra.Command, args []string) error {
			path, err := cli.LinksPath.Child(args[0])
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if end {
				return endFaults(cmd.Context(), c, path)
			}
			if len(args) == 1 && schedule == "" {
				return cli.Usagef(cmd, "name the faults to inject, like block=both")
			}
			if name, is := strings.CutPrefix(schedule, "@"); is {
				raw, err := os.ReadFile(name)
				if err != nil {
					return err
				}
				schedule = string(raw)
			}
			return injectFaults(cmd.Context(), c, path, cli.Texts("what", strings.Join(args[1:], " "), "schedule", schedule, "for", duration.String()))
		},
	}
	cmd.Flags().StringVar(&schedule, "schedule", "", "schedule `STEPS`, or @FILE to read them from a file")
	cmd.Flags().DurationVar(&duration, "for", time.Minute, "maximum duration, up to 1h")
	cmd.Flags().BoolVar(&end, "end", false, "stop the fault injection on the link, whoever started it")
	return cmd
}

func endFaults(ctx context.Context, c *cli.Invocation, path model.Path) error {
	ctx, client, stop, err := c.Connect(ctx)
	if err != nil {
		return err
	}
	defer stop()
	if _, err := client.Call(ctx, model.Address{Path: path, Name: "end_rehearsal"}, cli.Named{}); err != nil {
		return err
	}
	return c.PrintDone("stopped the fault injection on "+path.String(), cli.DoneJSON{Mirrored: true})
}

// injectFaults starts fault injection, renews its lease, and shows the link until it ends.
func injectFaults(ctx context.Context, c *cli.Invocation, path model.Path, given map[string]string) error {
	to, err := c.Resolve()
	if err != nil {
		return err
	}
	client, err := c.Dial(to)
	if err != nil {
		return err
	}
	ask := func(ctx context.Context, function string, given map[string]string) (*apiv1.CallResponse, error) {
		client.Until = time.Now().Add(faultRequestTimeout)
		ctx, stop := client.Bound(ctx)
		defer stop()
		return client.Call(ctx, model.Address{Path: path, Name: function}, cli.Named{Texts: given})
	}
	began, err := ask(ctx, "rehearse", given)
	if err != nil {
		return err
	}
	id := cli.Result(began, "id")
	c.Note("%s", cli.Clean(fmt.Sprintf("%s until %s: %s", path.Base(), cli.Result(began, "until"), cli.Result(began, "plan"))))
	err = renewFaultLease(ctx, c, func(ctx context.Context) (*apiv1.CallResponse, error) {
		return ask(ctx, "extend_rehearsal", cli.Texts("id", id))
	}, func(ctx context.Context) (*apiv1.ContextInfo, error) {
		client.Until = time.Now().Add(faultRequestTimeout)
		ctx, stop := client.Bound(ctx)
		defer stop()
		return client.Describe(ctx, path)
	})
	if ctx.Err() == nil {
		return err
	}
	if _, err := ask(context.WithoutCancel(ctx), "end_rehearsal", nil); err != nil { // the user pressed Ctrl-C, so end the fault injection
		return err
	}
	c.Note("ended")
	return nil
}

// linkStatus is the state of a link during fault injection.
type linkStatus struct {
	Time   string `json:"time"`
	Now    string `json:"now"`
	State  string `json:"state"`
	Lag    string `json:"lag,omitempty"`
	Detail string `json:"detail,omitempty"`
}

// renewFaultLease renews the lease and prints each change of the link, until the fault injection or
// ctx ends.
func renewFaultLease(
	ctx context.Context, c *cli.Invocation, extend func(context.Context) (*apiv1.CallResponse, error), describe func(context.Context) (*apiv1.ContextInfo, error),
) error {
	ticker := time.NewTicker(faultPollInterval)
	defer ticker.Stop()
	var previous linkStatus
	for lastResponse := time.Now(); ; {
		renewed, err := extend(ctx)
		switch {
		case ctx.Err() != nil:
			return nil
		case err == nil:
			lastResponse = time.Now()
		case model.KindOf(err) == model.KindNotFound:
			c.Note("the fault injection has ended")
			return nil
		case time.Since(lastResponse) > faultRetryLimit:
			return err
		}
		if info, err := describe(ctx); err == nil && renewed != nil {
			status := linkStatus{Now: cli.Result(renewed, "now")}
			for name, to := range map[string]*string{"state": &status.State, "detail": &status.Detail} {
				if r, found := cli.ReadingOf(info, name); found {
					*to = cli.ValueText(r.GetType(), r.GetValue())
				}
			}
			if status != previous {
				previous = status
				if r, found := cli.ReadingOf(info, "lag"); found {
					status.Lag = cli.Lag(r, time.Now())
				}
				if err := printLinkStatus(c, status); err != nil {
					return err
				}
			}
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func printLinkStatus(c *cli.Invocation, s linkStatus) error {
	now := time.Now()
	if c.JSON {
		s.Time = now.UTC().Format(time.RFC3339)
		return c.PrintJSON(s)
	}
	line := fmt.Sprintf("%s  %s  link %s", now.Format(time.TimeOnly), s.Now, s.State)
	if s.State == "up" {
		line += ", lag " + s.Lag
	}
	if s.Detail != "" {
		line += ": " + s.Detail
	}
	return c.Printf("%s\n", cli.Clean(line))
}
