package history

import (
	"cmp"
	"context"
	"encoding/json"
	"math"
	"time"

	"banyan/access"
	"banyan/internal/schedule"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/tree"

	"google.golang.org/protobuf/types/known/structpb"
)

const defaultLimit = 10_000

// recordableVariable finds the variable that a request names, and checks that it can have a history.
func (h *History) recordableVariable(who access.Principal, op, address string) (tree.Context, *model.Variable, error) {
	at, err := model.ParseAddress(address)
	if err != nil {
		return tree.Context{}, nil, err
	}
	noHistory := func(detail, remedy string) error {
		return &model.Error{Kind: model.KindInvalid, Op: op, Path: at.Path, Name: at.Name, Detail: detail, Remedy: remedy}
	}
	c, v, err := h.variable(who, op, at)
	switch {
	case at.Name == "":
		err = noHistory("it names no variable", "write PATH:NAME")
	case model.KindOf(err) == model.KindNotFound && h.isSetting(who, at):
		err = noHistory("it is a setting, and only variables have a history", "changes of settings are in the audit log: banyan audit")
	case err == nil && !archive.Recordable(v.Type):
		err = noHistory("values of type "+v.Type.String()+" are not recorded", "")
	}
	return c, v, err
}

// readableVariable is recordableVariable, but also finds a removed variable that still has a series.
func (h *History) readableVariable(ctx context.Context, who access.Principal, op, address string) (tree.Context, *model.Variable, error) {
	c, v, err := h.recordableVariable(who, op, address)
	if model.KindOf(err) != model.KindNotFound {
		return c, v, err
	}
	at, _ := model.ParseAddress(address) // recordable has checked it
	c, v, _, err = h.Resolve(ctx, who, op, at)
	return c, v, err
}

// isSetting reports whether an address names a setting that a principal may see.
func (h *History) isSetting(who access.Principal, at model.Address) bool {
	c, err := h.cfg.Router.Look(who, "history", at)
	if err != nil || c.Schema.SettingIndex(at.Name) < 0 {
		return false
	}
	setting, _ := router.Settable(c.Schema, at.Name)
	return h.cfg.Router.Decide(who, setting.Entity(&c, at.Name), model.RightView, false).Allowed
}

// History returns the past of one variable.
func (h *History) History(ctx context.Context, wire *apiv1.HistoryRequest) (*apiv1.HistoryResponse, error) {
	who := auth.CallerOf(ctx).Principal
	c, v, err := h.readableVariable(ctx, who, "history", wire.GetAddress())
	if err != nil {
		return nil, err
	}
	at := model.Address{Path: c.Path, Name: v.Name}
	now := h.cfg.Now().UnixMilli()
	q, err := parseRange(wire, now)
	if err != nil {
		return nil, err
	}
	q.Addresses = []model.Address{at}
	if q.Step != 0 && !archive.Numeric(v.Type) {
		return nil, model.Errorf(model.KindInvalid, "values of type %s have no rollups: leave out the step", v.Type)
	}

	q.Recent, q.Earlier = true, wire.GetEarlier()
	series, err := h.fetchPage(ctx, who, q, controller.Own(&c))
	if err != nil {
		return nil, err
	}
	s := &series[0]
	s.Type, s.Points = codec.Widen(s.Type, s.Points)
	out := &apiv1.HistoryResponse{
		Type: s.Type.String(), Corrected: s.Corrected, Unit: v.Unit, Recording: s.Recording, Next: timeText(s.Next), Warnings: s.warnings(q),
		SamplesFrom: timeText(s.SamplesFrom), KeptFrom: timeText(s.KeptFrom), Removed: s.Removed, Copy: s.Copied, Partial: s.Partial,
	}

	if _, isApart := subjects.KeptApart(h.cfg.Tree, c.Path); isApart && !q.Earlier && s.hasHoles(q.From[0]) {
		out.Warnings = append(out.Warnings, "an earlier device was at this path, and its history is kept apart until you join the two")
	}

	switch {
	case s.err != nil:
		return nil, s.err
	case s.Failure == NotFound:
		return nil, access.NotFound("history", at)
	case s.Failure != "":
		out.Missing = append(out.Missing, Missing(h.Owner(&c), c.Path, s.Failure))
	}
	if s.Step != 0 {
		out.Step = (time.Duration(s.Step) * time.Millisecond).String()
	}

	for _, p := range s.Points {
		if sample := sampleOf(p, s.Type); p.Time < q.From[0] {
			out.Previous = sample
		} else {
			out.Samples = append(out.Samples, sample)
		}
	}
	periods := archive.Periods{Step: s.Step, Zone: q.Zone}
	for _, b := range s.Buckets {
		if rollup := rollupOf(b, periods.End(b.Time), now); b.Time < periods.Start(q.From[0]) {
			out.Initial = rollup.Last
		} else {
			out.Rollups = append(out.Rollups, rollup)
		}
	}
	return out, nil
}

// warnings explains why a series does not have all that a request asks for, apart from gaps and Failure.
func (s *Series) warnings(q *Request) (warnings []string) {
	text := func(at int64) string { return time.UnixMilli(at).UTC().Format(time.RFC3339) }
	if q.From[0] < s.KeptFrom {
		warnings = append(warnings, "history before "+text(s.KeptFrom)+" has expired")
	}
	if q.Step == 0 && max(q.From[0], s.KeptFrom) < s.SamplesFrom && q.Until > s.KeptFrom {
		warnings = append(warnings, "samples before "+text(s.SamplesFrom)+" have expired: ask with a step for their rollups")
	}
	if s.Unrecorded {
		warnings = append(warnings, "the variable is not being recorded, because its owner has reached max_series of /history/storage")
	}
	if s.Partial {
		warnings = append(warnings, "these values come from a copy that has only some of the samples")
	}
	return warnings
}

// parseRange converts the times, the step and the limit of an API request. By default the range is the last hour.
func parseRange(wire *apiv1.HistoryRequest, now int64) (*Request, error) {
	// Samples have whole milliseconds, so rounding both ends up selects the same ones.
	millis := func(name, text string, fallback int64) (int64, error) {
		if text == "" {
			return fallback, nil
		}
		t, err := model.ParseTime(text)
		if err != nil {
			return 0, model.Errorf(model.KindInvalid, "%s: %w", name, err)
		}
		return max(1, (int64(t)-1)/1e6+1), nil
	}

	until, err := millis("until", wire.GetUntil(), now+1)
	if err != nil {
		return nil, err
	}
	from, err := millis("from", wire.GetFrom(), max(1, until-archive.Hour))
	if err != nil {
		return nil, err
	}
	if wire.GetUntil() == "" && wire.GetStep() == "" {
		// The owner's clock may be ahead of this one, and its newest samples belong to "until now".
		until += time.Minute.Milliseconds()
	}

	q := &Request{From: []int64{from}, Until: until, Limit: int(cmp.Or(wire.GetLimit(), defaultLimit))}
	if wire.GetZone() != "" {
		if q.Zone, err = schedule.ParseZone(wire.GetZone()); err != nil {
			return nil, err
		}
	}
	q.Step, err = parseMillis("step", wire.GetStep())
	return q, err
}

// parseMillis reads a duration; empty text is 0.
func parseMillis(name, text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	d, err := model.ParseDuration(text)
	if err != nil || d < time.Millisecond {
		return 0, model.Errorf(model.KindInvalid, "%s %.40q is not a duration of at least 1ms, like 5m", name, text)
	}
	return d.Milliseconds(), nil
}

func timeText(millis int64) string { return model.Time(millis * 1e6).String() }

func sampleOf(p archive.Point, t model.Type) *apiv1.HistorySample {
	out := &apiv1.HistorySample{Time: timeText(p.Time), Value: structpb.NewNullValue()}
	out.Quality, out.Reason = p.Quality()
	var decoded any
	if json.Unmarshal(p.Value(t).JSON(), &decoded) == nil {
		if value, err := structpb.NewValue(decoded); err == nil {
			out.Value = value
		}
	}
	return out
}

func rollupOf(b archive.Bucket, end, now int64) *apiv1.HistoryRollup {
	// A sum can overflow, and JSON has no infinity.
	finite := func(v float64, known bool) *float64 {
		if !known || math.IsNaN(v) || math.IsInf(v, 0) {
			return nil
		}
		return &v
	}
	return &apiv1.HistoryRollup{
		Time: time.UnixMilli(b.Time).UTC().Format(time.RFC3339Nano), Count: b.Count, Gap: b.Gap, Last: finite(b.Last, b.Holds),
		Min: finite(b.Min, b.Count > 0), Max: finite(b.Max, b.Count > 0), Mean: finite(b.Sum/float64(b.Count), b.Count > 0),
		TimeWeightedMean: finite(b.Mean(), true), Coverage: finite(min(1, float64(b.Held)/float64(max(1, min(end, now)-b.Time))), true),
		Estimated: b.Estimated, Until: time.UnixMilli(end).UTC().Format(time.RFC3339Nano),
	}
}
