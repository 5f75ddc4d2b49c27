package timeseries

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
	"github.com/spf13/cobra"
)

func newQuery(c *cli.Invocation) *cobra.Command {
	var since, until, step string
	cmd := &cobra.Command{
		Use:   "query PROMQL",
		Short: "Run a PromQL query over the variables of a node and all nodes below it",
		Long: `Evaluate PromQL over the recorded numeric variables that you may see. The metric name is the
variable's name. The labels are path, kind, node (the owner's name) and node_id.

Without --since it is an instant query. A value counts until the next sample, however old it is;
a gap or a quality that is not good ends it. Nodes that do not answer are named on standard
error and the exit code is 5; their series come from a copy or are left out. With --json, each
line is one sample.`,
		Example: `  banyan query 'avg by (node) (cpu_percent)'
  banyan query 'max_over_time(cpu_percent{node="berlin"}[1h])' --since 1d --step 1h`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			q := &apiv1.QueryRequest{Query: args[0]}
			if q.From, err = cli.PastTime(cmd, "since", since); err != nil {
				return err
			}
			if q.Time, err = cli.PastTime(cmd, "until", until); err != nil {
				return err
			}
			if since != "" {
				q.Step = step
			} else if cmd.Flags().Changed("step") {
				return cli.Usagef(cmd, "--step needs --since")
			}
			ctx, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			// Allow a larger response: a query can return five million samples of 16 bytes each.
			service := apiv1connect.NewQueryServiceClient(client.HTTP, client.Target.URL, connect.WithReadMaxBytes(2*cli.MaxAnswerBytes), connect.WithInterceptors(cli.RateLimitRetry{}))
			answer, err := cli.Ask(ctx, client, "query", model.Address{}, service.Query, q)
			if err != nil {
				return err
			}
			err = printQuery(c, answer)
			var missing []string
			for _, m := range answer.GetMissing() {
				missing = append(missing, m.GetName())
				c.Note("Incomplete result: %s.", missingReason(m))
			}
			for _, warning := range answer.GetWarnings() {
				c.Note("%s", cli.Clean(warning))
			}
			return cmp.Or(err, cli.Incomplete("query", strings.Join(missing, ", ")))
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "make it a range query from this `TIME`, or from a duration ago such as 1h")
	cmd.Flags().StringVar(&until, "until", "", "`TIME` of the instant or of the end of the range, or a duration ago (default now)")
	cmd.Flags().StringVar(&step, "step", "1m", "`DURATION` between the points of a range query")
	return cmd
}

func printQuery(c *cli.Invocation, answer *apiv1.QueryResponse) error {
	type sampleJSON struct {
		Labels map[string]string `json:"labels"`
		Time   string            `json:"time,omitempty"`
		Value  any               `json:"value"`
	}
	switch {
	case answer.GetType() == "string" && c.JSON:
		return c.PrintJSON(sampleJSON{Labels: map[string]string{}, Value: answer.GetText()})
	case answer.GetType() == "string":
		return c.Printf("%s\n", cli.Clean(answer.GetText()))
	case len(answer.GetSeries()) == 0:
		c.Note("The result is empty.")
		return nil
	case !c.JSON:
		return queryTable(answer).Write(c.Out)
	}
	for _, s := range answer.GetSeries() {
		labels := map[string]string{}
		maps.Copy(labels, s.GetLabels())
		for i, v := range s.GetValues() {
			line := sampleJSON{labels, model.TimeOf(time.UnixMilli(s.GetTimes()[i])).String(), v}
			if math.IsNaN(v) || math.IsInf(v, 0) {
				line.Value = strings.Trim(string(model.Float64(v).JSON()), `"`)
			}
			if err := c.PrintJSON(line); err != nil {
				return err
			}
		}
	}
	return nil
}

// queryTable has a column for each label. It leaves out the long node_id if there is a label node.
func queryTable(answer *apiv1.QueryResponse) *cli.Table {
	present := map[string]string{}
	for _, s := range answer.GetSeries() {
		maps.Copy(present, s.GetLabels())
	}
	if present["node"] != "" {
		delete(present, "node_id")
	}
	names := slices.Sorted(maps.Keys(present))
	t := &cli.Table{}
	row := func(label func(string) string, timestamp, value string) {
		var cells []string
		for _, name := range names {
			cells = append(cells, label(name))
		}
		if answer.GetType() == "matrix" {
			cells = append(cells, timestamp)
		}
		t.Add(append(cells, value)...)
	}
	row(func(name string) string { return strings.ToUpper(strings.Trim(name, "_")) }, "TIME", "VALUE")
	for _, s := range answer.GetSeries() {
		for i, v := range s.GetValues() {
			label := func(name string) string { return cli.OrDash(s.GetLabels()[name]) }
			row(label, alignedTime(time.UnixMilli(s.GetTimes()[i])), strconv.FormatFloat(v, 'f', -1, 64))
		}
	}
	return t
}
