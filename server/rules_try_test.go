package server

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/correlation"
	"banyan/store/eventlog"
)

// TestTryingCountsAllFindings checks that a dry run also counts the findings that occur together when
// an absence timer expires.
func TestTryingCountsAllFindings(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	const sources = 2500
	at, _ := n.tree.Lookup(controller.EventsPath)
	happened := make([]model.Event, sources)
	for i := range happened {
		happened[i] = model.Event{Context: at.ID, Name: "message", Severity: model.SeverityInfo, Source: fmt.Sprint("s", i)}
	}
	// Time in a log never goes back, and the node's own start may be there already: so a minute passes by a later event, which is not looked at.
	began := model.TimeOf(time.Now())
	for _, r := range []eventlog.Recording{
		{Log: model.LogEvent, Arrived: began, Events: happened},
		{Log: model.LogEvent, Arrived: began + model.Time(time.Minute), Events: happened[:1]},
	} {
		if _, err := n.committer.Record(t.Context(), r); err != nil {
			t.Fatal(err)
		}
	}
	results := n.call("/rules", correlation.FunctionTry, textArgument("when", `name == "message"`), textArgument("unless", "false"), textArgument("by", "source"),
		model.Argument{Name: "window", Value: model.Duration(time.Second)}, model.Argument{Name: "until", Value: model.Instant(began + model.Time(30*time.Second))})
	if found, told := results["found"].Int64(), len(results["findings"].Table().Rows); found != sources || told != correlation.MostTried {
		t.Errorf("%d are found and %d told, of %d", found, told, sources)
	}
}
