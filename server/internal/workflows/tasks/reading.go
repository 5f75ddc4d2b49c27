package tasks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/workflows/tasks/script"
	"banyan/tree"
)

// maxRecords limits what find, history and query return. More is an error.
const maxRecords = 10_000

// entry finds a setting or a variable that the script may see.
func (h *host) entry(op, address string) (at model.Address, c tree.Context, e router.Entry, err error) {
	if at, c, err = h.lookup(op, address); err != nil {
		return at, c, e, err
	}
	e, exists := router.Settable(c.Schema, at.Name)
	if !exists {
		return at, c, e, access.NotFound(op, at)
	}
	return at, c, e, h.cfg.Router.Decide(h.who, e.Entity(&c, at.Name), model.RightView, false).Err(op, at)
}

// sample returns a value as scripts see it. The field value is set only if the quality is good.
func sample(v model.Value, quality, reason string, at model.Time) map[string]model.Value {
	good := quality == model.Good.String()
	fields := map[string]model.Value{
		"good": model.Bool(good), "quality": model.String(quality), "reason": model.String(reason), "time": model.Instant(at), "value": {},
	}
	if good {
		fields["value"] = v
	}
	return fields
}

func (h *host) current(address string) ([]script.Record, error) {
	at, _, e, err := h.entry("get", address)
	if err != nil {
		return nil, err
	} else if e.Secret {
		return nil, errors.New("a secret cannot be read")
	}
	r, exists := h.cfg.Tree.Read(at)
	if !exists {
		return nil, access.NotFound("get", at)
	}
	v := h.cfg.Router.ShownAt(h.who, at, r.Sample.Value)
	q := r.Sample.Quality
	fields := sample(v, q.Level.String(), q.Reason.String(), r.Sample.Source)
	fields["last"] = v
	fields["unit"] = model.String(r.Unit)
	return []script.Record{script.RecordOf(fields)}, nil
}

func (h *host) find(pattern string) ([]script.Record, error) {
	selection, err := query.ParseVariables(pattern)
	if err != nil {
		return nil, err
	}
	var found []script.Record
	selection.Each(h.cfg.Tree, h.cfg.Router.Decider(), h.who, func(c *tree.Context, v *model.Variable) {
		if len(found) <= maxRecords {
			found = append(found, script.Record{"address": {Value: model.String(model.Address{Path: c.Path, Name: v.Name}.String())}})
		}
	})
	if len(found) > maxRecords {
		return nil, fmt.Errorf("it matches more than %d variables", maxRecords)
	}
	slices.SortFunc(found, func(a, b script.Record) int { return strings.Compare(a["address"].Text(), b["address"].Text()) })
	return found, nil
}

// timeOrAge converts a time or an age, either of which may be text, to RFC 3339.
func (h *host) timeOrAge(v model.Value) (string, error) {
	if v.IsNone() {
		return "", nil
	}
	if age, err := convert(v, model.TypeDuration); err == nil {
		return h.cfg.Now().Add(-age.Duration()).Format(time.RFC3339Nano), nil
	}
	t, err := convert(v, model.TypeTime)
	if err != nil {
		return "", fmt.Errorf("%.60q is neither an age like 2h nor a time", v.String())
	}
	return t.Time().String(), nil
}

func unanswered(missing []*apiv1.MissingNode) error {
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("node %s did not answer", missing[0].GetName())
}

func (h *host) history(ctx context.Context, address string, given script.Record) ([]script.Record, error) {
	from, err := h.timeOrAge(given["since"].Value)
	until, untilErr := h.timeOrAge(given["until"].Value)
	if err := errors.Join(err, untilErr); err != nil {
		return nil, err
	}
	past, err := h.cfg.History.History(auth.WithCaller(ctx, auth.Caller{Principal: h.who}), &apiv1.HistoryRequest{Address: address, From: from, Until: until, Limit: maxRecords})
	if err == nil {
		err = unanswered(past.GetMissing())
	}
	if err != nil {
		return nil, err
	} else if past.GetNext() != "" {
		return nil, fmt.Errorf("there are more than %d samples: choose a shorter range, or aggregate with query", maxRecords)
	}

	typ, err := model.ParseType(past.GetType())
	if err != nil {
		return nil, err
	}
	found := make([]script.Record, len(past.GetSamples()))
	for i, s := range past.GetSamples() {
		raw, err := json.Marshal(s.GetValue().AsInterface())
		v, decodeErr := model.DecodeJSON(typ, raw)
		at, parseErr := model.ParseTime(s.GetTime())
		if err := errors.Join(err, decodeErr, parseErr); err != nil {
			return nil, err
		}
		found[i] = script.RecordOf(sample(v, s.GetQuality(), s.GetReason(), at))
	}
	return found, nil
}

// query evaluates PromQL now. PromQL silently omits stale series, which would make a sum too small, so
// that is an error unless the script accepts a partial result. Data that is missing only from the
// past is an error if the script is strict, and otherwise makes the result not good.
func (h *host) query(ctx context.Context, text string, partial, strict bool) ([]script.Record, error) {
	selectors, err := h.cfg.Query.Selectors(text)
	if err != nil {
		return nil, err
	}
	answer, err := h.cfg.Query.Instant(ctx, h.who, text, h.cfg.Now())
	if err != nil {
		return nil, err
	}

	_, notGood, err := h.cfg.Query.Inputs(h.who, selectors)
	if err != nil {
		return nil, err
	}
	lack, seriesMissing := lackOf(answer, notGood)
	if lack != "" && strict {
		return nil, errors.New(lack)
	} else if seriesMissing && !partial {
		return nil, fmt.Errorf("%s (partial=True accepts an incomplete result)", lack)
	}
	if len(answer.GetSeries()) > maxRecords {
		return nil, fmt.Errorf("it gives more than %d series", maxRecords)
	}

	var found []script.Record
	for _, s := range answer.GetSeries() {
		labels := map[string]any{}
		for name, value := range s.GetLabels() {
			labels[name] = value
		}
		found = append(found, script.RecordOf(map[string]model.Value{
			"labels": model.String(encode(labels)), "value": model.Float64(s.GetValues()[0]), "good": model.Bool(lack == ""), "reason": model.String(lack),
		}))
	}
	return found, nil
}

// lackOf says why the answer to a query is not good, and whether current series are missing from it.
func lackOf(answer *apiv1.QueryResponse, notGood []query.Input) (lack string, seriesMissing bool) {
	if err := unanswered(answer.GetMissing()); err != nil {
		return err.Error(), true
	}
	if len(notGood) > 0 {
		return fmt.Sprintf("%s is %s", notGood[0].Address, notGood[0].Quality), true
	}
	if answer.GetIncomplete() || answer.GetEstimated() {
		return answer.GetWarnings()[0], slices.ContainsFunc(answer.GetGaps(), func(g *apiv1.QueryGap) bool {
			return g.GetReason() == query.ReasonLimit || g.GetReason() == query.ReasonSourceLimit
		})
	}
	return "", false
}
