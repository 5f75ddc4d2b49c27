package timeseries

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
	"github.com/spf13/cobra"
)

func historyClient(client *cli.Client) apiv1connect.HistoryServiceClient {
	return apiv1connect.NewHistoryServiceClient(client.HTTP, client.Target.URL, connect.WithReadMaxBytes(cli.MaxAnswerBytes), connect.WithInterceptors(cli.RateLimitRetry{}))
}

func newHistory(c *cli.Invocation) *cobra.Command {
	var since, until, step, zone string
	var earlier bool
	cmd := &cobra.Command{
		Use:   "history PATH:NAME",
		Short: "Show past values of a variable",
		Long: `Show the recorded values of a variable, oldest first. They are read from its owner, through
any number of tiers, with the same rights as the current value.

A value holds until the next line. The quality "gap" means that nothing is known from then on,
for example because the owner was stopped. With --step, each line has the minimum, maximum, mean
and count of the good samples of a period. TIME-WEIGHTED is the mean that weighs each value by how
long it held ("~" marks an estimate), and COVERED the share of the period that had a good value.
Hourly and daily rollups outlive the samples.

If the owner does not answer, it is named and the exit code is 5. What a history-copy on the way
has of the variable is still shown.`,
		Example: `  banyan history /regions/north/sites/berlin/devices/local:cpu_percent --since 1h --json
  banyan history /devices/meter:power --since 30d --step 1d --zone Europe/Berlin`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: c.CompleteAddress(cli.NameReadable),
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := cli.ParseAddress(cmd, args[0])
			if err != nil {
				return err
			}
			q := &apiv1.HistoryRequest{Address: address.String(), Step: step, Zone: zone, Earlier: earlier}
			if q.From, err = cli.PastTime(cmd, "since", since); err != nil {
				return err
			}
			if q.Until, err = cli.PastTime(cmd, "until", until); err != nil {
				return err
			}
			_, client, stop, err := c.Connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return showHistory(cmd.Context(), c, client, address, q)
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the range: a duration ago such as 1h or 7d, or an RFC 3339 `TIME` (default an hour before the end)")
	cmd.Flags().StringVar(&until, "until", "", "end of the range, exclusive: a duration ago or a `TIME` (default now)")
	cmd.Flags().StringVar(&step, "step", "", "show rollups of this `LENGTH`, such as 5m or 1d, in place of samples")
	cmd.Flags().StringVar(&zone, "zone", "", "begin steps of whole days at midnight in this time `ZONE`, such as Europe/Berlin (default UTC)")
	cmd.Flags().BoolVar(&earlier, "earlier", false, "include the history of an earlier device at the same path")
	cmd.AddCommand(newHistoryImport(c), newHistoryDelete(c), newHistoryJoin(c))
	return cmd
}

func showHistory(ctx context.Context, c *cli.Invocation, client *cli.Client, address model.Address, q *apiv1.HistoryRequest) error {
	var missing error // reported only after printing the copy of a missing node's history
	for first := true; ; first = false {
		page, err := cli.AskPage(ctx, client, "history", address, historyClient(client).History, q)
		if err != nil {
			return err
		}
		for _, m := range page.GetMissing() {
			missing = &model.Error{Kind: model.KindUnavailable, Op: "history", Path: address.Path, Name: address.Name, Detail: missingReason(m)}
		}
		if first {
			for _, warning := range page.GetWarnings() {
				c.Note("warning: %s", cli.Clean(warning))
			}
		}
		if n := page.GetCorrected(); n > 0 {
			c.Note("Corrections have replaced %d of these samples.", n)
		}
		if len(page.GetSamples())+len(page.GetRollups()) == 0 {
			if first && missing == nil {
				noteNoSamples(c, page)
			}
			return missing
		}
		if q.GetStep() != "" {
			return cmp.Or(printRollups(c, page.GetRollups()), missing)
		}
		if err := printSamples(c, page, first); err != nil || page.GetNext() == "" {
			return cmp.Or(err, missing)
		}
		q.From = page.GetNext()
	}
}

// missingReason says why a node's history is missing.
func missingReason(m *apiv1.MissingNode) string {
	why, known := map[string]string{
		"down": "it cannot be reached", "timeout": "it did not answer in time", "refused": "it, or a node on the way, refused",
		"version": "it, or a node on the way, runs a version without history",
	}[m.GetReason()]
	if !known {
		why = "its history could not be read"
	}
	return fmt.Sprintf("node %s is missing: %s", cli.Clean(m.GetName()), why)
}

func noteNoSamples(c *cli.Invocation, page *apiv1.HistoryResponse) {
	c.Note("There are no samples in this range.")
	if previous := page.GetPrevious(); previous != nil {
		c.Note("The last one before it: %s at %s, %s.", cli.Clean(sampleValue(previous)), previous.GetTime(), sampleQuality(previous))
	}
	if !page.GetRecording() && len(page.GetWarnings()) == 0 {
		c.Note("The variable is not being recorded: see the policies below /history at its owner, and `banyan doctor` there.")
	}
}

func sampleValue(s *apiv1.HistorySample) string {
	switch v := s.GetValue().AsInterface().(type) {
	case nil:
		return "-"
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	default:
		return fmt.Sprint(v)
	}
}

func sampleQuality(s *apiv1.HistorySample) string {
	if s.GetReason() == "" {
		return s.GetQuality()
	}
	return s.GetQuality() + "/" + s.GetReason()
}

// alignedTime writes all three decimals, so that columns line up.
func alignedTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func printSamples(c *cli.Invocation, page *apiv1.HistoryResponse, heading bool) error {
	type sampleJSON struct {
		Time    string `json:"time"`
		Value   any    `json:"value"`
		Quality string `json:"quality"`
		Reason  string `json:"reason,omitempty"`
	}
	t := &cli.Table{}
	if heading && page.GetUnit() != "" {
		t.Add("TIME", "VALUE ("+page.GetUnit()+")", "QUALITY")
	} else if heading {
		t.Add("TIME", "VALUE", "QUALITY")
	}
	for _, s := range page.GetSamples() {
		if !c.JSON {
			at, _ := time.Parse(time.RFC3339Nano, s.GetTime()) // the node has written it
			t.Add(alignedTime(at), sampleValue(s), sampleQuality(s))
		} else if err := c.PrintJSON(sampleJSON{s.GetTime(), s.GetValue().AsInterface(), s.GetQuality(), s.GetReason()}); err != nil {
			return err
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}

func printRollups(c *cli.Invocation, rollups []*apiv1.HistoryRollup) error {
	type rollupJSON struct {
		Time  string   `json:"time"`
		Min   *float64 `json:"min"`
		Max   *float64 `json:"max"`
		Mean  *float64 `json:"mean"`
		Count int64    `json:"count"`
		Last  *float64 `json:"last"`
		Gap   bool     `json:"gap"`

		TimeWeightedMean *float64 `json:"time_weighted_mean"`
		Coverage         *float64 `json:"coverage"`
		Estimated        bool     `json:"estimated"`
		Until            string   `json:"until,omitempty"`
	}
	number := func(v *float64) string {
		if v == nil {
			return "-"
		}
		return strconv.FormatFloat(*v, 'g', 10, 64)
	}
	t := &cli.Table{}
	t.Add("TIME", "MIN", "MAX", "MEAN", "COUNT", "GAP", "TIME-WEIGHTED", "COVERED")
	for _, r := range rollups {
		if !c.JSON {
			weighted, covered := number(r.TimeWeightedMean), "-"
			if r.TimeWeightedMean != nil && r.GetEstimated() {
				weighted = "~" + weighted
			}
			if r.Coverage != nil {
				covered = strconv.FormatFloat(math.Floor(r.GetCoverage()*1000)/10, 'f', -1, 64) + " %" // a part never rounds to 100
			}
			t.Add(r.GetTime(), number(r.Min), number(r.Max), number(r.Mean), strconv.FormatInt(r.GetCount(), 10),
				map[bool]string{true: "yes", false: "-"}[r.GetGap()], weighted, covered)
		} else if err := c.PrintJSON(rollupJSON{
			r.GetTime(), r.Min, r.Max, r.Mean, r.GetCount(), r.Last, r.GetGap(), r.TimeWeightedMean, r.Coverage, r.GetEstimated(), r.GetUntil(),
		}); err != nil {
			return err
		}
	}
	if c.JSON {
		return nil
	}
	return t.Write(c.Out)
}
