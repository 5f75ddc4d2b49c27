package main

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"banyan/cmd/banyan/internal/historyfile"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
	"github.com/spf13/cobra"
)

func (at *client) history() apiv1connect.HistoryServiceClient {
	return apiv1connect.NewHistoryServiceClient(at.over, at.target.url, connect.WithReadMaxBytes(maxAnswerBytes), connect.WithInterceptors(rateLimitRetry{}))
}

func newHistory(c *cli) *cobra.Command {
	var since, until, step, zone string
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
		ValidArgsFunction: c.completeAddress(nameReadable),
		RunE: func(cmd *cobra.Command, args []string) error {
			address, err := parseAddress(cmd, args[0])
			if err != nil {
				return err
			}
			q := &apiv1.HistoryRequest{Address: address.String(), Step: step, Zone: zone}
			if q.From, err = pastTime(cmd, "since", since); err != nil {
				return err
			}
			if q.Until, err = pastTime(cmd, "until", until); err != nil {
				return err
			}
			_, at, stop, err := c.connect(cmd.Context())
			if err != nil {
				return err
			}
			defer stop()
			return c.showHistory(cmd.Context(), at, address, q)
		},
	}
	cmd.Flags().StringVar(&since, "since", "", "start of the range: a duration ago such as 1h or 7d, or an RFC 3339 `TIME` (default an hour before the end)")
	cmd.Flags().StringVar(&until, "until", "", "end of the range, exclusive: a duration ago or a `TIME` (default now)")
	cmd.Flags().StringVar(&step, "step", "", "show rollups of this `LENGTH`, such as 5m or 1d, in place of samples")
	cmd.Flags().StringVar(&zone, "zone", "", "begin steps of whole days at midnight in this time `ZONE`, such as Europe/Berlin (default UTC)")
	cmd.AddCommand(newHistoryImport(c), newHistoryDelete(c))
	return cmd
}

// pastTime turns a flag that is a duration ago, a date or a time into RFC 3339.
func pastTime(cmd *cobra.Command, flag, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	if ago, err := model.ParseDuration(text); err == nil && ago >= 0 {
		return model.TimeOf(time.Now().Add(-ago)).String(), nil
	}
	if t, ok := historyfile.ParseTime(text, time.Local); ok {
		return t.UTC().Format(time.RFC3339Nano), nil
	}
	return "", usagef(cmd, "--%s %q: write a duration like 1h or 7d, or a time like 2026-01-02T03:04:05Z", flag, text)
}

// askPage makes one request of several. --timeout applies to each.
func askPage[Q, S any](ctx context.Context, at *client, op string, address model.Address, method func(context.Context, *Q) (*S, error), q *Q) (*S, error) {
	if at.limit > 0 {
		at.until = time.Now().Add(at.limit)
	}
	ctx, stop := at.bound(ctx)
	defer stop()
	return ask(ctx, at, op, address, method, q)
}

func (c *cli) showHistory(ctx context.Context, at *client, address model.Address, q *apiv1.HistoryRequest) error {
	var missing error // reported only after printing the copy of a missing node's history
	for first := true; ; first = false {
		page, err := askPage(ctx, at, "history", address, at.history().History, q)
		if err != nil {
			return err
		}
		for _, m := range page.GetMissing() {
			missing = &model.Error{Kind: model.KindUnavailable, Op: "history", Path: address.Path, Name: address.Name, Detail: absence(m)}
		}
		if first {
			for _, warning := range page.GetWarnings() {
				c.note("warning: %s", clean(warning))
			}
		}
		if n := page.GetCorrected(); n > 0 {
			c.note("Corrections have replaced %d of these samples.", n)
		}
		if len(page.GetSamples())+len(page.GetRollups()) == 0 {
			if first && missing == nil {
				c.noteNoSamples(page)
			}
			return missing
		}
		if q.GetStep() != "" {
			return cmp.Or(c.printRollups(page.GetRollups()), missing)
		}
		if err := c.printSamples(page, first); err != nil || page.GetNext() == "" {
			return cmp.Or(err, missing)
		}
		q.From = page.GetNext()
	}
}

// incomplete is the error after a result that lacks some nodes; nil if none is named.
func incomplete(op, nodes string) error {
	if nodes == "" {
		return nil
	}
	return model.Errorf(model.KindUnavailable, "%s: no answer from %s", op, nodes)
}

// absence says why a node's history is missing.
func absence(m *apiv1.MissingNode) string {
	why, known := map[string]string{
		"down": "it cannot be reached", "timeout": "it did not answer in time", "refused": "it, or a node on the way, refused",
		"version": "it, or a node on the way, runs a version without history",
	}[m.GetReason()]
	if !known {
		why = "its history could not be read"
	}
	return fmt.Sprintf("node %s is missing: %s", clean(m.GetName()), why)
}

func (c *cli) noteNoSamples(page *apiv1.HistoryResponse) {
	c.note("There are no samples in this range.")
	if previous := page.GetPrevious(); previous != nil {
		c.note("The last one before it: %s at %s, %s.", clean(sampleValue(previous)), previous.GetTime(), sampleQuality(previous))
	}
	if !page.GetRecording() && len(page.GetWarnings()) == 0 {
		c.note("The variable is not being recorded: see the policies below /history at its owner, and `banyan doctor` there.")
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

func (c *cli) printSamples(page *apiv1.HistoryResponse, heading bool) error {
	type sampleJSON struct {
		Time    string `json:"time"`
		Value   any    `json:"value"`
		Quality string `json:"quality"`
		Reason  string `json:"reason,omitempty"`
	}
	t := &table{}
	if heading && page.GetUnit() != "" {
		t.add("TIME", "VALUE ("+page.GetUnit()+")", "QUALITY")
	} else if heading {
		t.add("TIME", "VALUE", "QUALITY")
	}
	for _, s := range page.GetSamples() {
		if !c.json {
			at, _ := historyfile.ParseTime(s.GetTime(), time.UTC)
			t.add(alignedTime(at), sampleValue(s), sampleQuality(s))
		} else if err := c.printJSON(sampleJSON{s.GetTime(), s.GetValue().AsInterface(), s.GetQuality(), s.GetReason()}); err != nil {
			return err
		}
	}
	if c.json {
		return nil
	}
	return t.write(c.out)
}

func (c *cli) printRollups(rollups []*apiv1.HistoryRollup) error {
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
	t := &table{}
	t.add("TIME", "MIN", "MAX", "MEAN", "COUNT", "GAP", "TIME-WEIGHTED", "COVERED")
	for _, r := range rollups {
		if !c.json {
			weighted, covered := number(r.TimeWeightedMean), "-"
			if r.TimeWeightedMean != nil && r.GetEstimated() {
				weighted = "~" + weighted
			}
			if r.Coverage != nil {
				covered = strconv.FormatFloat(math.Floor(r.GetCoverage()*1000)/10, 'f', -1, 64) + " %" // a part never rounds to 100
			}
			t.add(r.GetTime(), number(r.Min), number(r.Max), number(r.Mean), strconv.FormatInt(r.GetCount(), 10),
				map[bool]string{true: "yes", false: "-"}[r.GetGap()], weighted, covered)
		} else if err := c.printJSON(rollupJSON{
			r.GetTime(), r.Min, r.Max, r.Mean, r.GetCount(), r.Last, r.GetGap(), r.TimeWeightedMean, r.Coverage, r.GetEstimated(), r.GetUntil(),
		}); err != nil {
			return err
		}
	}
	if c.json {
		return nil
	}
	return t.write(c.out)
}
