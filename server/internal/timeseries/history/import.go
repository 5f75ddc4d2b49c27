package history

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
)

const maxImported, maxFollowing = 20_000, 1_000_000_000

// OnImport sets the function that is called after samples of a variable have been imported.
func (h *History) OnImport(notify func(model.Address)) { h.onImport.Store(&notify) }

// ImportHistory adds past samples to an own variable. All are checked before any is stored.
func (h *History) ImportHistory(ctx context.Context, wire *apiv1.ImportHistoryRequest) (*apiv1.ImportHistoryResponse, error) {
	const op = "history import"
	caller := auth.CallerOf(ctx)
	c, v, err := h.recordableVariable(caller.Principal, op, wire.GetAddress())
	if err != nil {
		return nil, err
	}
	at := model.Address{Path: c.Path, Name: v.Name}
	given := wire.GetSamples()
	dryRun := len(wire.GetDryRunSamples()) > 0
	invalidFollowing := wire.GetFollowing() < 0 || wire.GetFollowing() > maxFollowing
	if dryRun && len(given) > 0 || invalidFollowing {
		return nil, model.Errorf(model.KindInvalid, "a request has either samples or dry_run_samples, and up to %d can follow", maxFollowing)
	} else if dryRun {
		given = wire.GetDryRunSamples()
	}

	row := store.Audit{
		Who: audit.Text(auth.Actor(ctx, caller.Principal)), From: audit.Text(caller.From), Operation: "import", Path: c.Path.String(),
		What: fmt.Sprintf("%d past samples of %s", len(given), v.Name), Outcome: audit.OutcomeBegun,
	}
	if wire.GetReplace() {
		row.What += ", replacing stored ones"
	}
	if err := h.cfg.Router.Decide(caller.Principal, entity(&c, v.Name), model.RightConfigure, true).Err(op, at); err != nil {
		row.Outcome = audit.Text(audit.FailedText(err))
		h.cfg.Audit.Refused(ctx, row)
		return nil, err
	}
	if !controller.Own(&c) {
		return nil, &model.Error{
			Kind: model.KindUnsupported, Op: op, Path: at.Path, Name: at.Name,
			Detail: "history is imported at the variable's owner", Remedy: "connect to " + h.Owner(&c).Name + " and use its path there",
		}
	}

	hold, err := parseMillis("hold", cmp.Or(wire.GetHold(), "15m"))
	if err != nil {
		return nil, err
	}
	points, err := parseSamples(v.Type, given, h.cfg.Now().UnixMilli())
	if err != nil {
		return nil, err
	}
	if !dryRun {
		if err := h.cfg.Audit.Write(ctx, row); err != nil {
			return nil, err
		}
	}

	imported, err := h.archive.ImportPart(ctx, archive.KeyOf(&c, v), archive.Part{
		Samples: points, Hold: hold, Following: wire.GetFollowing(), DryRun: dryRun, Replace: wire.GetReplace(),
	})
	if err != nil {
		return nil, err
	}
	if !dryRun {
		h.noteImport(ctx, points)
	}
	if notify := h.onImport.Load(); notify != nil && !dryRun {
		(*notify)(at)
	}
	samples := 0
	for _, s := range given {
		if s.GetQuality() != "gap" {
			samples++
		}
	}
	return &apiv1.ImportHistoryResponse{
		Added: int32(imported.Added), Replaced: int32(imported.Replaced), Skipped: int32(samples - imported.Added - imported.Replaced),
		Conflicting: int32(imported.Conflicting), DryRun: dryRun,
	}, nil
}

func parseSamples(t model.Type, samples []*apiv1.HistorySample, now int64) ([]archive.Point, error) {
	if len(samples) > maxImported {
		return nil, model.Errorf(model.KindInvalid, "%d samples were sent, at most %d are allowed in one request", len(samples), maxImported)
	}
	points := make([]archive.Point, len(samples))
	for i, s := range samples {
		var err error
		if points[i], err = parseSample(t, s, now); err != nil {
			return nil, model.Errorf(model.KindInvalid, "the sample of %.40q: %w", s.GetTime(), err)
		}
	}
	return points, nil
}

func parseSample(t model.Type, s *apiv1.HistorySample, now int64) (p archive.Point, err error) {
	at, err := model.ParseTime(s.GetTime())
	if err != nil {
		return p, err
	}
	if p.Time = int64(at) / 1e6; p.Time < 1 || p.Time > now {
		return p, model.Errorf(model.KindInvalid, "the time must be between 1970 and now")
	}
	level, known := map[string]model.Level{"": model.Good, "good": model.Good, "uncertain": model.Uncertain, "bad": model.Bad}[s.GetQuality()]
	if s.GetQuality() == "gap" {
		return archive.Point{Time: p.Time, Code: archive.GapNoData}, nil
	} else if !known {
		return p, model.Errorf(model.KindInvalid, "the quality must be good, uncertain, bad or gap")
	}

	quality := model.Quality{Level: level}
	for reason := model.ReasonStale; level != model.Good && reason <= model.ReasonIncomplete; reason++ {
		if reason.String() == s.GetReason() {
			quality.Reason = reason
		}
	}
	if t == model.TypeInt64 && math.Abs(s.GetValue().GetNumberValue()) >= 1<<53 {
		return p, model.Errorf(model.KindInvalid, "a JSON number of this size may have lost digits: write the int64 as a string")
	}

	var value model.Value
	if decoded := s.GetValue().AsInterface(); decoded != nil {
		raw, _ := json.Marshal(decoded) // AsInterface returns only what JSON can hold
		if value, err = model.DecodeJSON(t, raw); err != nil {
			return p, err
		}
	} else if level == model.Good {
		return p, model.Errorf(model.KindInvalid, "a good sample needs a value")
	}
	if p = archive.PointOf(p.Time, value, quality); len(p.Text) > archive.MaxText {
		return p, model.Errorf(model.KindInvalid, "the value is longer than %d bytes", archive.MaxText)
	}
	return p, nil
}
