package query

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"math"
	"net/http"
	"strconv"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"

	common "github.com/prometheus/common/model"
)

// envelope is the form of every answer of the Prometheus HTTP API.
type envelope struct {
	Status    string   `json:"status"`
	Data      any      `json:"data,omitempty"`
	ErrorType string   `json:"errorType,omitempty"`
	Error     string   `json:"error,omitempty"`
	Warnings  []string `json:"warnings,omitempty"`
	Infos     []string `json:"infos,omitempty"`

	stream func(*bufio.Writer) // if set, it writes the data instead of Data
}

// endpoint handles one path of the API, by filling in the envelope.
type endpoint func(ctx context.Context, r *http.Request, out *envelope) error

func (e *Engine) routes() (routes []controller.Route) {
	for name, answer := range map[string]endpoint{
		"query": e.instant, "query_range": e.overRange, "series": e.series, "labels": e.labelNames,
		"label/{name}/values": e.labelValues, "metadata": e.metadata, "status/buildinfo": e.buildInfo,
		"query_exemplars": e.exemplars, "format_query": e.format, "targets": e.targets,
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			routes = append(routes, controller.Route{
				Pattern: method + " /prometheus/api/v1/" + name, Requirement: requirement, Handler: answer, BasicAuth: true, Compressed: true,
			})
		}
	}
	return routes
}

func (answer endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	out, status := &envelope{Status: "success"}, http.StatusOK
	err := r.ParseForm()
	var timeout time.Duration
	if err == nil {
		timeout, err = parseDuration("timeout", cmp.Or(r.Form.Get("timeout"), maxDuration.String()))
	}
	if err == nil {
		ctx, cancel := context.WithTimeout(r.Context(), min(timeout, maxDuration))
		defer cancel()
		err = answer(ctx, r, out)
	}
	if err != nil {
		out = &envelope{Status: "error", ErrorType: "bad_data", Error: err.Error()}
		status = http.StatusBadRequest
		switch model.KindOf(err) {
		case model.KindExhausted:
			out.ErrorType, status = "execution", http.StatusUnprocessableEntity
		case model.KindTimeout:
			out.ErrorType, status = "timeout", http.StatusServiceUnavailable
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(status)
	out.write(w)
}

// parseTime reads RFC 3339 or Unix seconds. Empty text gives fallback, or an error if that is zero.
func parseTime(name, text string, fallback time.Time) (time.Time, error) {
	if text == "" && !fallback.IsZero() {
		return fallback, nil
	}
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(seconds) < lastTime/1000 {
		return time.UnixMilli(int64(math.Round(seconds * 1000))), nil
	}
	t, err := model.ParseTime(text)
	if err != nil {
		return time.Time{}, model.Errorf(model.KindInvalid, "%s %.40q is not a time in RFC 3339 or Unix seconds", name, text)
	}
	return time.Unix(0, int64(t)), nil
}

// parseDuration reads seconds, or a duration as Prometheus or Go writes it.
func parseDuration(name, text string) (time.Duration, error) {
	d, _ := model.ParseDuration(text) // 0 if it is written in another way
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && math.Abs(seconds) < lastTime/1000 {
		d = time.Duration(math.Round(seconds*1000)) * time.Millisecond
	} else if parsed, err := common.ParseDuration(text); err == nil {
		d = time.Duration(parsed)
	}
	if d < time.Millisecond {
		return 0, model.Errorf(model.KindInvalid, "%s %.40q is not a duration of at least 1ms, like 15s", name, text)
	}
	return d.Truncate(time.Millisecond), nil
}

func parseRange(name, startText, stepText string) (start time.Time, step time.Duration, err error) {
	if start, err = parseTime(name, startText, time.Time{}); err == nil {
		step, err = parseDuration("step", stepText)
	}
	return start, step, err
}

func (e *Engine) instant(ctx context.Context, r *http.Request, out *envelope) (err error) {
	q := queryRequest{text: r.Form.Get("query")}
	if q.end, err = parseTime("time", r.Form.Get("time"), e.cfg.Now()); err != nil {
		return err
	}
	return e.answer(ctx, q, out)
}

func (e *Engine) overRange(ctx context.Context, r *http.Request, out *envelope) (err error) {
	q := queryRequest{text: r.Form.Get("query"), chart: true}
	if q.start, q.step, err = parseRange("start", r.Form.Get("start"), r.Form.Get("step")); err != nil {
		return err
	}
	if q.end, err = parseTime("end", r.Form.Get("end"), time.Time{}); err != nil {
		return err
	}
	return e.answer(ctx, q, out)
}

func (e *Engine) answer(ctx context.Context, q queryRequest, out *envelope) error {
	q.remote = true
	o, err := e.run(ctx, auth.CallerOf(ctx).Principal, q)
	if err == nil {
		out.setResult(o)
	}
	return err
}

// setResult makes a query's result the envelope's data. Writing the envelope closes the result.
func (out *envelope) setResult(o *queryResult) {
	out.stream = func(to *bufio.Writer) {
		defer o.close()
		writeResult(to, o.value)
	}
	out.Warnings, out.Infos = o.warnings, o.infos
	for _, m := range o.shortfall.missing {
		out.Warnings = append(out.Warnings, fmt.Sprintf("node %s is missing (%s): its series are left out, or come from a copy that ends early", m.GetName(), m.GetReason()))
	}
}

// buildInfo reports the Prometheus release of the engine, because clients choose features by it.
func (e *Engine) buildInfo(_ context.Context, _ *http.Request, out *envelope) error {
	out.Data = map[string]string{"application": "banyan", "version": "3.16.0", "revision": e.cfg.Version}
	return nil
}
