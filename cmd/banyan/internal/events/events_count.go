package events

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"

	"github.com/spf13/cobra"
)

// maxGroups is the maximum number of groups that a node returns.
const maxGroups = 1000

func newEventsCount(c *cli.Invocation) *cobra.Command {
	var f eventFlags
	q := &apiv1.CountRequest{}
	var every time.Duration
	cmd := &cobra.Command{
		Use:   "count",
		Short: "Count events across a node and all nodes below it",
		Long: `Count the events on a node and all nodes below it. Each event that you may see counts once,
however many nodes hold a copy.

--by groups by severity, source, name, path, node, or a field such as fields.facility.
--every groups into time buckets. --of summarises a numeric field such as fields.level:
minimum, median, 90th and 99th percentile and maximum, accurate to 1%. --since and --until
refer to the time an event was stored on its node of origin.

Nodes that do not answer within --timeout are listed below the table; only their replicated
events are counted.`,
		Example: "  banyan events count --by source --since 1h --severity error\n  banyan events count --every 1h --since 24h\n  banyan events count --by node --of fields.duration --name request",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			chosen, err := f.searchRequest(c, cmd)
			if err != nil {
				return cli.Usagef(cmd, "%v", err)
			}
			if f.limit == 0 {
				f.limit = maxGroups
			}
			if f.limit > maxGroups {
				return cli.Usagef(cmd, "--limit is %d at most", maxGroups)
			}
			q.Filter = chosen.GetFilter()
			q.From = chosen.GetFrom()
			q.Until = chosen.GetUntil()
			q.Log = chosen.GetLog()
			q.Limit = uint32(f.limit)
			q.Timeout = f.timeout.String()
			q.Saved = f.saved
			if every != 0 {
				q.Every = every.String()
			}
			_, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			ctx, stop := client.Within(cmd.Context(), f.timeout)
			defer stop()
			return countEvents(ctx, c, client, q, f.format)
		},
	}
	f.addSearch(c, cmd)
	cmd.Flags().Lookup("limit").Usage = fmt.Sprintf("maximum number of groups, largest first; 0 means the upper limit of %d", maxGroups)
	cmd.Flags().StringVar(&q.By, "by", "", "group by severity, source, name, path, node, or a field such as fields.facility")
	cmd.Flags().DurationVar(&every, "every", 0, "group into time buckets of this length")
	cmd.Flags().StringVar(&q.Of, "of", "", "show percentiles of this numeric field, such as fields.level")
	cmd.Flags().DurationVar(&f.timeout, "timeout", 5*time.Second, "time allowed for nodes to answer; maximum 60s")
	cli.CompleteWords(cmd, "by", "severity", "source", "name", "path", "node")
	return cmd
}

// countsJSON is what --json shows of a count.
type countsJSON struct {
	Total       uint64        `json:"total"`
	Counts      []countJSON   `json:"counts"`
	Values      uint64        `json:"values"`
	Approximate bool          `json:"approximate,omitempty"`
	Missing     []missingJSON `json:"missing"`
	MoreMissing uint32        `json:"more_missing,omitempty"`
	Damaged     uint32        `json:"damaged,omitempty"`
	Gaps        []gapJSON     `json:"gaps,omitempty"`
}

type countJSON struct {
	Value string     `json:"value,omitempty"`
	Time  string     `json:"time,omitempty"`
	Count uint64     `json:"count"`
	Sizes *sizesJSON `json:"sizes,omitempty"`
}

type sizesJSON struct {
	Least         float64 `json:"least"`
	Median        float64 `json:"median"`
	MostOfTen     float64 `json:"most_of_ten"`
	MostOfHundred float64 `json:"most_of_hundred"`
	Most          float64 `json:"most"`
}

func countEvents(ctx context.Context, c *cli.Invocation, client *cli.Client, q *apiv1.CountRequest, format string) error {
	answer, err := cli.Ask(ctx, client, "events count", model.Address{}, client.Events.Count, q)
	if err != nil {
		return err
	}
	outages := withGaps(nil, answer.GetGaps())
	if c.JSON {
		form := countsJSON{answer.GetTotal(), []countJSON{}, answer.GetValues(), answer.GetApproximate(), missingForms(answer.GetMissing()), answer.GetMoreMissing(), answer.GetDamaged(), outages}
		for _, group := range answer.GetCounts() {
			form.Counts = append(form.Counts, countForm(group))
		}
		return c.PrintJSON(form)
	}
	if format != "" {
		err = saveCounts(c, q, answer.GetCounts(), format)
	} else {
		err = printCounts(c, q, answer.GetCounts())
	}
	if err != nil {
		return err
	}
	if shown := int(q.GetLimit()); shown > 0 && answer.GetValues() > uint64(shown) {
		c.Note("%d events in all; %d other values are not shown: --limit shows more.", answer.GetTotal(), answer.GetValues()-uint64(shown))
	}
	if answer.GetApproximate() {
		c.Note("There are too many groups to count exactly, so some counts may be too low. The total is %d events.", answer.GetTotal())
	}
	noteGaps(c, &resultGaps{answer.GetMissing(), answer.GetMoreMissing(), answer.GetDamaged(), outages})
	return nil
}

func printCounts(c *cli.Invocation, q *apiv1.CountRequest, counts []*apiv1.EventCount) error {
	t := &cli.Table{}
	t.Add(countRow(q, "COUNT", "TIME", "VALUE", []string{"MIN", "MEDIAN", "90%", "99%", "MAX"})...)
	for _, group := range counts {
		t.Add(countRow(q, strconv.FormatUint(group.GetCount(), 10), cli.WholeSeconds(group.GetTime()), cli.OrDash(group.GetValue()), sizesText(group.GetSizes(), 3))...)
	}
	return t.Write(c.Out)
}

// sizesText formats percentiles with a number of significant digits, or exactly with -1.
func sizesText(s *apiv1.Sizes, digits int) []string {
	number := func(x float64) string { return strconv.FormatFloat(x, 'g', digits, 64) }
	return []string{number(s.GetLeast()), number(s.GetMedian()), number(s.GetMostOfTen()), number(s.GetMostOfHundred()), number(s.GetMost())}
}

// countRow returns the columns that the request selects.
func countRow(q *apiv1.CountRequest, count, time, value string, sizes []string) []string {
	row := []string{count}
	if q.GetEvery() != "" {
		row = append(row, time)
	}
	if q.GetBy() != "" {
		row = append(row, value)
	}
	if q.GetOf() != "" {
		row = append(row, sizes...)
	}
	return row
}

func countForm(group *apiv1.EventCount) countJSON {
	return countJSON{group.GetValue(), group.GetTime(), group.GetCount(), sizesForm(group.GetSizes())}
}

func sizesForm(s *apiv1.Sizes) *sizesJSON {
	if s == nil {
		return nil
	}
	return &sizesJSON{s.GetLeast(), s.GetMedian(), s.GetMostOfTen(), s.GetMostOfHundred(), s.GetMost()}
}
