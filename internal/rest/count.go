package rest

import (
	"context"
	"net/http"

	"banyan/proto/apiv1"
)

type countQuery struct {
	EventQuery
	Saved   string `query:"saved" maxLength:"64" example:"night" doc:"The name of a saved search below /searches. Other parameters override its filters."`
	From    string `query:"from" maxLength:"64" example:"2026-01-02T03:04:05Z" doc:"Committed at or after this time."`
	Until   string `query:"until" maxLength:"64" doc:"Committed before it."`
	Timeout string `query:"timeout" maxLength:"32" example:"5s" doc:"Partial results are returned after this time. Default 5s, maximum 60s."`
	By      string `query:"by" maxLength:"255" example:"source" doc:"Group by severity, source, name, path, node, or a field such as fields.level."`
	Every   string `query:"every" maxLength:"32" example:"1h" doc:"Group by intervals of this length, aligned to 1970 in UTC."`
	Of      string `query:"of" maxLength:"255" example:"fields.level" doc:"Count only events with a number in this field, and report its distribution."`
	Limit   int32  `query:"limit" minimum:"0" maximum:"1000" doc:"The maximum number of groups, largest first; 0 means 100."`
}

// EventCount is the number of events with one value in one interval.
type EventCount struct {
	Value string `json:"value,omitempty" example:"gate-2" doc:"The group's value."`
	Time  string `json:"time,omitempty" format:"date-time" doc:"The start of the interval."`
	Count int64  `json:"count" doc:"How many events."`
	Sizes *Sizes `json:"sizes,omitempty" doc:"Present if the parameter of was given."`
}

// Sizes summarizes the distribution of a numeric field, accurate to 1%.
type Sizes struct {
	Least         float64 `json:"least" doc:"The minimum."`
	Median        float64 `json:"median" doc:"The median."`
	MostOfTen     float64 `json:"most_of_ten" doc:"The 90th percentile."`
	MostOfHundred float64 `json:"most_of_hundred" doc:"The 99th percentile."`
	Most          float64 `json:"most" doc:"The maximum."`
}

// EventCounts is the result of counting events.
type EventCounts struct {
	Total       int64         `json:"total" doc:"The total number of events."`
	Counts      []EventCount  `json:"counts" nullable:"false" doc:"By value, the most events first, and then by time."`
	Values      int64         `json:"values" doc:"How many different values there are."`
	Approximate bool          `json:"approximate,omitempty" doc:"There were too many groups, so the counts of groups and intervals, and the number of values, may be too low."`
	Missing     []MissingNode `json:"missing" nullable:"false" doc:"Nodes that did not answer, or have lost events. Their events that are replicated to other nodes were counted."`
	MoreMissing int64         `json:"more_missing,omitempty" doc:"How many nodes are missing besides those that are named."`
	Gaps        []EventGap    `json:"gaps,omitempty" nullable:"false" doc:"The times from which events are missing, or may be: the newest 100."`
	Damaged     int64         `json:"damaged,omitempty" doc:"The number of events omitted because they are corrupt on this node's disk."`
}

type countAnswer struct{ Body EventCounts }

// addCount registers the operation that counts events on all nodes.
func (h *Handler) addCount() {
	register(h, operation{
		id: "countEvents", tag: "events", method: http.MethodGet, path: "/count", summary: "Count events on all nodes",
		description: "Counts the events of this node and all nodes below it, each once. Every node counts its own, and those that do not answer are listed.",
		problems:    []problemCase{badRequest, notFound},
	}, func(ctx context.Context, in *countQuery) (*countAnswer, error) {
		counted, err := h.cfg.Core.Count(ctx, &apiv1.CountRequest{
			Filter: in.filter(),
			From:   in.From, Until: in.Until, Log: in.Log, Timeout: in.Timeout, By: in.By, Every: in.Every, Of: in.Of, Limit: uint32(max(in.Limit, 0)), Saved: in.Saved,
		})
		if err != nil {
			return nil, err
		}
		out := EventCounts{
			Total: int64(counted.GetTotal()), Counts: []EventCount{}, Values: int64(counted.GetValues()), Approximate: counted.GetApproximate(), Missing: missingOf(counted.GetMissing()),
			MoreMissing: int64(counted.GetMoreMissing()), Damaged: int64(counted.GetDamaged()), Gaps: eventGapsOf(counted.GetGaps()),
		}
		for _, c := range counted.GetCounts() {
			one := EventCount{Value: c.GetValue(), Time: c.GetTime(), Count: int64(c.GetCount())}
			if s := c.GetSizes(); s != nil {
				one.Sizes = &Sizes{s.GetLeast(), s.GetMedian(), s.GetMostOfTen(), s.GetMostOfHundred(), s.GetMost()}
			}
			out.Counts = append(out.Counts, one)
		}
		return &countAnswer{out}, nil
	})
}
