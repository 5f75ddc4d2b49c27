package fleet

import (
	"fmt"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
)

// maxReplayDetails is the total size in bytes of all sites' details, so that the table fits in one
// value.
const maxReplayDetails = 512 << 10

func replayTable(sites []*site, results []siteResult) *model.Table {
	table := &model.Table{Columns: columns(model.TypeString, "site", "node", "state")}
	table.Columns = append(table.Columns, columns(model.TypeInt64, "alerts", "before")...)
	table.Columns = append(table.Columns, columns(model.TypeString, "detail")...)
	for i, s := range sites {
		r := &results[i]
		var alerts, before model.Value
		if r.hasCounts() {
			alerts = model.Int64(r.alerts)
			before = model.Int64(r.before)
		}
		detail := controller.Clip(r.detail, min(maxDetail, maxReplayDetails/len(sites)))
		table.Rows = append(table.Rows, []model.Value{model.String(s.root.String()), model.String(s.Name), model.String(r.state), alerts, before, model.String(detail)})
	}
	return table
}

// summarize describes the results of all sites in words, and reports whether none is partial or
// unknown.
func summarize(results []siteResult, period time.Duration, untilNow bool) (summary string, complete bool) {
	var alerts, before int64
	sites := map[string]int64{}
	for _, r := range results {
		sites[r.state]++
		alerts += r.alerts
		before += r.before
	}
	counted := sites[replayComplete] + sites[replayPartial]

	when := "in " + periodText(period)
	if untilNow {
		when = "in the last " + periodText(period)
	}
	var sentences []string
	switch {
	case len(results) == 0:
		sentences = append(sentences, "No site matches. A site must export its /system.")
	case counted == 0:
		sentences = append(sentences, "No site has replayed anything.")
	default:
		sentences = append(sentences, fmt.Sprintf("The change would have raised %s %s at %s, instead of %d.", countOf(alerts, "alert"), when, countOf(counted, "site"), before))
	}

	for _, about := range [][2]string{
		{replayPartial, "The result is partial at %s, so the true numbers may differ."},
		{replayUnknown, "The result is unknown at %s, which the numbers leave out."},
		{replayUnchanged, "The file changes no alert definition and no check at %s."},
		{stateUnmanaged, "Assignments are not accepted at %s."},
	} {
		if n := sites[about[0]]; n > 0 {
			sentences = append(sentences, fmt.Sprintf(about[1], countOf(n, "site")))
		}
	}
	return strings.Join(sentences, " "), sites[replayPartial]+sites[replayUnknown] == 0
}

// periodText formats a period. It rounds a long one, to hide the time that the request took.
func periodText(period time.Duration) string {
	const day = 24 * time.Hour
	switch minutes := period.Round(time.Minute); {
	case period < time.Minute:
		return countOf(int64(period.Round(time.Second)/time.Second), "second")
	case minutes > day && minutes%day == 0:
		return countOf(int64(minutes/day), "day")
	case minutes > time.Hour && minutes%time.Hour == 0:
		return countOf(int64(minutes/time.Hour), "hour")
	default:
		return countOf(int64(minutes/time.Minute), "minute")
	}
}

func countOf(n int64, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
