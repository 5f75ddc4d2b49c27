package review

import (
	"cmp"
	"context"
	"reflect"
	"slices"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/reporting/reports/document"
)

const (
	maxCharts = 12
	maxPoints = 180
	minMargin = 2 * time.Minute
	day       = 24 * time.Hour
	// historyTimeout is short enough for all charts to wait for an unresponsive node within maxDuration.
	historyTimeout = 8 * time.Second
)

var steps = []time.Duration{
	5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute, 15 * time.Minute,
	30 * time.Minute, time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour,
}

// window is the time axis of a chart.
type window struct {
	from, until time.Time
	step        time.Duration
}

// aligned returns the window with a step, beginning where a rollup of that length does.
func (w window) aligned(step time.Duration) window {
	excess := time.Duration(w.from.UnixNano()) % step
	return window{w.from.Add(-excess), w.until, step}
}

// window returns the time from the first alert to the resolution, plus a quarter of it on each side.
func (r *review) window() window {
	first := r.doc.From
	for _, a := range r.detail.GetAlerts() {
		if since := r.instant(a.GetSince()); !since.IsZero() && since.Before(first) {
			first = since
		}
	}

	margin := max(r.doc.Until.Sub(first)/4, minMargin)
	w := window{from: first.Add(-margin), until: r.doc.Until.Add(margin)}
	if w.until.After(r.now) {
		w.until = r.now
	}

	shortest := w.until.Sub(w.from) / maxPoints
	if i, _ := slices.BinarySearch(steps, shortest); i < len(steps) {
		return w.aligned(steps[i])
	}
	return w.aligned(shortest.Truncate(day) + day)
}

// addCharts draws each variable that an alert is about, or says why not.
func (s *Service) addCharts(ctx context.Context, r *review) {
	w := r.window()
	seen := map[string]bool{}
	var leftOut []string
	for _, a := range r.detail.GetAlerts() {
		address := a.GetPath() + ":" + a.GetVariable()
		if a.GetVariable() == "" || seen[address] {
			continue
		}
		seen[address] = true

		title := placeOf(a) + ": " + a.GetVariable()
		if len(r.doc.Charts) == maxCharts {
			leftOut = append(leftOut, title)
			continue
		}

		past, err := s.history(ctx, address, w)
		switch {
		case err == nil:
			r.addChart(title, w, past)
		case model.KindOf(err) == model.KindInvalid: // such as a text variable, so this is a note and not a warning
			r.doc.Notes = append(r.doc.Notes, "No chart of "+title+": it has no numeric history for that time.")
		default:
			r.doc.Warn("No chart of %s: %v", title, err)
		}
	}

	if len(leftOut) > 0 {
		r.doc.Warn("A review has at most %d charts. Left out: %s.", maxCharts, document.Some(leftOut))
	}
}

func (s *Service) history(ctx context.Context, address string, w window) (*apiv1.HistoryResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, historyTimeout)
	defer cancel()
	return s.cfg.History(ctx, &apiv1.HistoryRequest{
		Address: address, From: model.TimeOf(w.from).String(), Until: model.TimeOf(w.until).String(), Step: w.step.String(),
	})
}

// addChart draws the extremes of each step, since a mean would hide the peak that raised an alert.
func (r *review) addChart(title string, w window, past *apiv1.HistoryResponse) {
	for _, node := range past.GetMissing() {
		r.addMissing(node.GetName())
	}
	for _, warning := range past.GetWarnings() {
		r.doc.Warn("%s: %s.", title, warning)
	}
	if step, err := time.ParseDuration(past.GetStep()); err == nil && step > w.step {
		w = w.aligned(step)
	}

	highest, lowest := r.extremes(w, past)
	if !slices.ContainsFunc(highest, func(p document.Point) bool { return p.Value != nil }) {
		r.doc.Warn("No chart of %s: no values of that time are available.", title)
		return
	}

	chart := document.Chart{Title: title, Form: document.Lines, Unit: past.GetUnit(), Marks: r.marks(w)}
	chart.Series = []document.Series{{Name: "Highest in " + document.Text(w.step), Points: highest}}
	if !reflect.DeepEqual(highest, lowest) {
		chart.Series = append(chart.Series, document.Series{Name: "Lowest", Points: lowest})
	}

	layout := "Jan 2 15:04"
	if w.step < time.Minute {
		layout = time.TimeOnly
	}
	for i := range highest {
		chart.Categories = append(chart.Categories, w.from.Add(time.Duration(i)*w.step).Format(layout))
	}
	r.doc.Charts = append(r.doc.Charts, chart)
}

// extremes returns the highest and the lowest value of each step. A step without a rollup repeats the
// last value. After the last rollup it does so only if the owner has confirmed that it is recording.
func (r *review) extremes(w window, past *apiv1.HistoryResponse) (highest, lowest []document.Point) {
	confirmed := past.GetRecording() && len(past.GetMissing()) == 0
	rollups := past.GetRollups()
	held := past.Initial
	for at := w.from; at.Before(w.until); at = at.Add(w.step) {
		rollup := &apiv1.HistoryRollup{}
		switch {
		case len(rollups) > 0 && r.instant(rollups[0].GetTime()).Before(at.Add(w.step)):
			rollup, rollups = rollups[0], rollups[1:]
			held = rollup.Last
		case len(rollups) > 0 || confirmed:
			rollup.Min, rollup.Max = held, held
		}

		inexact := rollup.GetGap() || past.GetPartial()
		highest = append(highest, document.Point{Value: rollup.Max, Inexact: inexact})
		lowest = append(lowest, document.Point{Value: rollup.Min, Inexact: inexact})
	}
	return highest, lowest
}

func (r *review) marks(w window) (marks []document.Mark) {
	add := func(name, when string) {
		if at := r.instant(when); at.After(w.from) && !at.After(w.until) {
			marks = append(marks, document.Mark{Name: name, At: float64(at.Sub(w.from)) / float64(w.step)})
		}
	}

	incident := r.detail.GetIncident()
	add("Opened", incident.GetOpenedAt())
	add("Acknowledged", incident.GetAcknowledgedAt())
	add("Mitigated", incident.GetMitigatedAt())
	add("Resolved", incident.GetResolvedAt())
	slices.SortStableFunc(marks, func(a, b document.Mark) int { return cmp.Compare(a.At, b.At) })
	return marks
}
