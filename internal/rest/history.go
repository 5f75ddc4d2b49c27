package rest

import (
	"context"
	"net/http"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Historian answers the operations on the history of variables.
type Historian interface {
	History(context.Context, *apiv1.HistoryRequest) (*apiv1.HistoryResponse, error)
	ImportHistory(context.Context, *apiv1.ImportHistoryRequest) (*apiv1.ImportHistoryResponse, error)
}

// HistoryDeleter deletes past values.
type HistoryDeleter interface {
	DeleteHistory(context.Context, *apiv1.DeleteHistoryRequest) (*apiv1.DeleteHistoryResponse, error)
}

// HistorySample is a past value. It holds until the next one.
type HistorySample struct {
	Time    string `json:"time" format:"date-time" doc:"In whole milliseconds."`
	Value   Value  `json:"value" doc:"In the JSON form of the variable's type; null for a gap."`
	Quality string `json:"quality" required:"false" example:"good" doc:"good, uncertain, bad, or gap: nothing is known until the next sample. An import takes good where it is absent."`
	Reason  string `json:"reason,omitempty" example:"node-stopped" doc:"Why the quality is not good."`
}

// HistoryRollup summarises the good samples of a period.
type HistoryRollup struct {
	Time  string   `json:"time" format:"date-time" doc:"The beginning of the period."`
	Count int64    `json:"count" doc:"How many good samples it has."`
	Min   *float64 `json:"min,omitempty" doc:"The smallest. Booleans count as 0 and 1, durations and times as seconds."`
	Max   *float64 `json:"max,omitempty" doc:"The largest."`
	Mean  *float64 `json:"mean,omitempty" doc:"Their mean, not weighted by time."`
	Last  *float64 `json:"last,omitempty" doc:"The value at the end of the period; absent if that was not good."`
	Gap   bool     `json:"gap,omitempty" doc:"A gap, or a sample that is not good, begins in the period."`

	TimeWeightedMean *float64 `json:"time_weighted_mean,omitempty" doc:"The mean over the time during which a good value held."`
	Coverage         *float64 `json:"coverage,omitempty" doc:"The share of the period during which a good value held, from 0 to 1."`
	Estimated        bool     `json:"estimated,omitempty" doc:"time_weighted_mean and coverage could not be computed from the samples."`
	Until            string   `json:"until,omitempty" format:"date-time" doc:"The end of the period."`
}

// History holds the past values of a variable.
type History struct {
	Type      string          `json:"type" example:"float64" doc:"The type of the variable; float64 for integers whose past has fractions."`
	Unit      string          `json:"unit,omitempty" doc:"The unit of the variable."`
	Samples   []HistorySample `json:"samples" nullable:"false" doc:"Oldest first; empty with step."`
	Previous  *HistorySample  `json:"previous,omitempty" doc:"The last sample before the range: what held when it began."`
	Next      string          `json:"next,omitempty" format:"date-time" doc:"There are more samples: ask again with this as from."`
	Rollups   []HistoryRollup `json:"rollups" nullable:"false" doc:"With step. A period that is left out continues the last value of the one before."`
	Initial   *float64        `json:"initial,omitempty" doc:"With step: the good value that held when the range began."`
	Step      string          `json:"step,omitempty" example:"1h0m0s" doc:"Of the rollups. It is whole hours from an hour on, and where samples were deleted."`
	Recording bool            `json:"recording" doc:"The owner is recording the variable now."`
	Missing   []MissingNode   `json:"missing" nullable:"false" doc:"The owner, if it did not answer. Samples then come from a copy, if there is one."`

	Warnings    []string `json:"warnings,omitempty" doc:"Why the answer lacks a part of the range, other than gaps and missing nodes."`
	SamplesFrom string   `json:"samples_from,omitempty" format:"date-time" doc:"Earlier samples have given way to rollups."`
	KeptFrom    string   `json:"kept_from,omitempty" format:"date-time" doc:"Earlier rollups were deleted too."`
	Removed     bool     `json:"removed,omitempty" doc:"The variable no longer exists."`
	Copy        bool     `json:"copy,omitempty" doc:"The owner is missing, and the answer comes from a copy."`
	Partial     bool     `json:"partial,omitempty" doc:"That copy has only some of the samples."`
	Corrected   int64    `json:"corrected,omitempty" doc:"How many samples in the time of this answer have replaced others."`
}

// HistoryImport holds past samples to import for a variable.
type HistoryImport struct {
	_       struct{}        `additionalProperties:"false"`
	Samples []HistorySample `json:"samples" maxItems:"20000" doc:"In any order."`
	Hold    string          `json:"hold,omitempty" example:"15m" doc:"How long a sample is valid if no other follows; default 15m."`

	DryRun  bool `json:"dry_run,omitempty" doc:"Check the samples, and count what would be added, without storing anything."`
	Replace bool `json:"replace,omitempty" doc:"Let the samples correct the stored ones of their times."`
}

// HistoryImported is the outcome of an import.
type HistoryImported struct {
	Added   int32 `json:"added" doc:"Samples that were stored."`
	Skipped int32 `json:"skipped" doc:"The variable already has a sample of that time."`

	Conflicting int32 `json:"conflicting,omitempty" doc:"Of the skipped: the stored sample has another value."`
	Replaced    int32 `json:"replaced,omitempty" doc:"Stored samples that were corrected."`
}

// HistoryDeleted is the outcome of a deletion.
type HistoryDeleted struct {
	Deleted int64 `json:"deleted" doc:"How many samples were deleted."`
}

type deleteHistoryRequest struct {
	AddressParameter
	From  string `query:"from" required:"true" maxLength:"64" example:"2026-01-02T03:04:05Z" doc:"The beginning of the range."`
	Until string `query:"until" required:"true" maxLength:"64" example:"2026-01-02T04:00:00Z" doc:"The end of the range, exclusive."`
}

type deleteHistoryAnswer struct{ Body HistoryDeleted }

type historyQuery struct {
	AddressParameter
	From  string `query:"from" maxLength:"64" example:"2026-01-02T03:04:05Z" doc:"The beginning of the range; default an hour before its end."`
	Until string `query:"until" maxLength:"64" doc:"The end of the range, exclusive; default now."`
	Step  string `query:"step" maxLength:"32" example:"5m" doc:"Return rollups of this length in place of samples, at most 10,000."`
	Limit int32  `query:"limit" minimum:"0" maximum:"40000" doc:"The most samples; 0 means 10,000."`
	Zone  string `query:"zone" maxLength:"64" example:"Europe/Berlin" doc:"Steps of whole days begin at midnight in this time zone; default UTC."`

	Earlier bool `query:"earlier" doc:"Include the history of an earlier device at the same path."`
}

type historyAnswer struct{ Body History }

type importRequest struct {
	AddressParameter
	Body HistoryImport
}

type importAnswer struct{ Body HistoryImported }

func (h *Handler) addHistory() {
	register(h, operation{
		id: "getHistory", tag: "values", method: http.MethodGet, path: "/history/{address}", summary: "Read past values of a variable",
		description: "Samples or rollups, read from the variable's owner through any number of tiers.",
		problems:    []problemCase{badRequest, notFound},
	}, h.history)
	register(h, operation{
		id: "importHistory", tag: "values", method: http.MethodPost, path: "/history/{address}", summary: "Add past values to a variable",
		description: "For a variable that this node owns, with the right to configure its context. Stored samples stay unless replace is set. It is safe to repeat.",
		problems:    []problemCase{badRequest, denied, notFound, tooLarge, wrongType},
	}, func(ctx context.Context, in *importRequest) (*importAnswer, error) {
		q := &apiv1.ImportHistoryRequest{Address: in.address(), Hold: in.Body.Hold, Replace: in.Body.Replace}
		for _, s := range in.Body.Samples {
			q.Samples = append(q.Samples, &apiv1.HistorySample{Time: s.Time, Value: s.Value.raw, Quality: s.Quality, Reason: s.Reason})
		}
		if in.Body.DryRun {
			q.Samples, q.DryRunSamples = nil, q.GetSamples()
		}
		done, err := h.cfg.History.ImportHistory(ctx, q)
		if err != nil {
			return nil, err
		}
		return &importAnswer{HistoryImported{done.GetAdded(), done.GetSkipped(), done.GetConflicting(), done.GetReplaced()}}, nil
	})
	register(h, operation{
		id: "deleteHistory", tag: "values", method: http.MethodDelete, path: "/history/{address}", summary: "Delete past values of a variable",
		description: "For a variable that this node owns, with the right to configure its context. The range becomes a gap. The request is audited.",
		problems:    []problemCase{badRequest, denied, notFound},
	}, h.deleteHistory)
}

func (h *Handler) deleteHistory(ctx context.Context, in *deleteHistoryRequest) (*deleteHistoryAnswer, error) {
	deleter, ok := h.cfg.History.(HistoryDeleter)
	if !ok {
		return nil, model.Errorf(model.KindUnsupported, "this server cannot delete history")
	}
	done, err := deleter.DeleteHistory(ctx, &apiv1.DeleteHistoryRequest{Address: in.address(), From: in.From, Until: in.Until})
	if err != nil {
		return nil, err
	}
	return &deleteHistoryAnswer{HistoryDeleted{done.GetDeleted()}}, nil
}

func (h *Handler) history(ctx context.Context, in *historyQuery) (*historyAnswer, error) {
	past, err := h.cfg.History.History(ctx, &apiv1.HistoryRequest{Address: in.address(), From: in.From, Until: in.Until, Step: in.Step, Limit: in.Limit, Zone: in.Zone, Earlier: in.Earlier})
	if err != nil {
		return nil, err
	}
	sample := func(s *apiv1.HistorySample) *HistorySample {
		return &HistorySample{s.GetTime(), Value{s.GetValue()}, s.GetQuality(), s.GetReason()}
	}
	out := History{
		Type: past.GetType(), Unit: past.GetUnit(), Samples: []HistorySample{}, Next: past.GetNext(), Rollups: []HistoryRollup{},
		Initial: past.Initial, Step: past.GetStep(), Recording: past.GetRecording(), Missing: missingOf(past.GetMissing()),
		Warnings: past.GetWarnings(), SamplesFrom: past.GetSamplesFrom(), KeptFrom: past.GetKeptFrom(), Removed: past.GetRemoved(),
		Copy: past.GetCopy(), Partial: past.GetPartial(), Corrected: past.GetCorrected(),
	}
	if past.GetPrevious() != nil {
		out.Previous = sample(past.GetPrevious())
	}
	for _, s := range past.GetSamples() {
		out.Samples = append(out.Samples, *sample(s))
	}
	for _, r := range past.GetRollups() {
		out.Rollups = append(out.Rollups, HistoryRollup{
			Time: r.GetTime(), Count: r.GetCount(), Min: r.Min, Max: r.Max, Mean: r.Mean, Last: r.Last, Gap: r.GetGap(),
			TimeWeightedMean: r.TimeWeightedMean, Coverage: r.Coverage, Estimated: r.GetEstimated(), Until: r.GetUntil(),
		})
	}
	return &historyAnswer{out}, nil
}
