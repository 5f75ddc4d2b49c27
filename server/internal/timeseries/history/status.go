package history

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"banyan/internal/doctor"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/plan"
	"banyan/tree"

	"github.com/prometheus/client_golang/prometheus"
)

// SystemVariables are those of /system. The built-in alerts history-limited, history-retention and
// history-overwritten watch the first three.
var SystemVariables = []model.Variable{
	{Name: "history_limited", Type: model.TypeString, Description: "Which limit or error keeps samples out of history. Empty if none does."},
	{Name: "history_shortfall", Type: model.TypeString, Description: "Which retention of a policy does not fit in the disk budget. Empty if all do."},
	{Name: "history_overwritten", Type: model.TypeString, Description: "Says that senders keep replacing their own readings within seconds. Empty if none does."},
	{Name: "history_budget", Type: model.TypeInt64, Unit: "B", Description: "Disk space that history may use."},
	{Name: "history_bytes", Type: model.TypeInt64, Unit: "B", Description: "Disk space that history uses."},
	{Name: "history_samples_age", Type: model.TypeDuration, Description: "How far back samples reach now."},
	{Name: "history_hourly_age", Type: model.TypeDuration, Description: "How far back hourly rollups reach now."},
	{Name: "history_daily_age", Type: model.TypeDuration, Description: "How far back daily rollups reach now."},
	{Name: "history_samples_reach", Type: model.TypeDuration, Description: "How far back the disk budget lets samples reach at the present rate, up to ten years."},
	{Name: "history_hourly_reach", Type: model.TypeDuration, Description: "How far back the disk budget lets hourly rollups reach at the present rate, up to ten years."},
	{Name: "history_daily_reach", Type: model.TypeDuration, Description: "How far back the disk budget lets daily rollups reach at the present rate, up to ten years."},
}

const (
	statusEvery = 5 * time.Second
	// A forecast is renewed after forecastEvery, or later if forecasts would take over 0.5 % of the time.
	forecastEvery, forecastPauseFactor = 30 * time.Second, 200
	// While the settings stay, the pause grows to forecastAtLatest, because the rates then change slowly.
	forecastAtLatest = 10 * time.Minute
)

var levelNames = [plan.Levels]string{"samples", "hourly rollups", "daily rollups"}

// runForecasts renews the forecast now and then, and when the settings change.
func (h *History) runForecasts(ctx context.Context) error {
	for changed := time.Now(); ; {
		began := time.Now()
		if f, err := h.archive.Forecast(ctx); err == nil {
			h.forecast.Store(&f)
		} else if ctx.Err() == nil {
			h.cfg.Log.Debug("the reach of history cannot be measured", "error", err)
		}
		settled := min(time.Since(changed)/10, forecastAtLatest)
		select {
		case <-time.After(max(forecastEvery, settled, forecastPauseFactor*time.Since(began))):
		case <-h.limitsChanged:
			changed = time.Now()
		case <-ctx.Done():
			return nil
		}
	}
}

// runStatus publishes SystemVariables until ctx ends.
func (h *History) runStatus(ctx context.Context) error {
	ticker := time.NewTicker(statusEvery)
	defer ticker.Stop()
	for {
		h.publishStatus()
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (h *History) publishStatus() {
	details := func(findings []doctor.Finding) model.Value {
		var all []string
		for _, f := range findings {
			all = append(all, f.Detail+" ("+f.Remedy+")")
		}
		return model.String(strings.Join(all, "; "))
	}
	const megabyte = 1e6 // sizes are rounded, so that not every write publishes them again
	f := h.forecast.Load()
	values := []model.Value{
		details(h.limits()), details(h.shortfalls()), details(h.burstSummary()),
		model.Int64(h.archive.Budget() / megabyte * megabyte), model.Int64((h.archive.Status().Bytes + megabyte - 1) / megabyte * megabyte),
	}

	for _, d := range slices.Concat(f.Age[:], f.Reach[:]) {
		values = append(values, model.Value{})
		if f.Known {
			values[len(values)-1] = model.Duration(d.Truncate(time.Minute))
		}
	}
	system, exists := h.cfg.Tree.Lookup(controller.SystemPath)
	if !exists {
		return
	}

	var batch tree.Batch
	for i, v := range values {
		name := SystemVariables[i].Name
		if name == "history_shortfall" && v.Text() == "" && f.Time.IsZero() {
			continue // a restart must not clear its alert while the first forecast is being made
		}
		was, _ := h.cfg.Tree.Read(model.Address{Path: system.Path, Name: name})
		if at := system.Schema.VariableIndex(name); at >= 0 && (!was.Sample.Value.Equal(v) || was.Sample.Quality != model.QualityGood) {
			batch.Add(system.Slots.First+tree.Slot(at), model.Sample{Value: v, Source: model.TimeOf(h.cfg.Now())})
		}
	}
	h.cfg.Tree.Publish(&batch)
}

func warning(remedy, format string, args ...any) doctor.Finding {
	return doctor.Found("history", doctor.Warning, remedy, format, args...)
}

// limits returns a finding for each limit or error that keeps samples out of history.
func (h *History) limits() (found []doctor.Finding) {
	status := h.archive.Status()
	if status.WriteErr != nil {
		found = append(found, warning("free disk space; if history.db is damaged, stop the node and move history.db* away", "history cannot be written: %v", status.WriteErr))
	}
	if status.Full { // the number of the others is a total, which only the metric series_left_out gives
		found = append(found, warning("raise max_series of /history/storage, or add a history-policy with record=false",
			"%d variables are recorded, which is the limit: others are not", status.Series))
	}
	if status.Gaps > 0 && time.Since(status.LastGap) < time.Hour {
		found = append(found, warning("add a history-policy with an interval for fast variables, or raise max_rate of /history/storage",
			"samples were shed within the last hour, and show as gaps"))
	}
	found = append(found, h.fileProblems()...)
	if _, exhausted := h.archive.Pressure(); exhausted {
		found = append(found, warning("raise max_bytes of /history/storage",
			"the disk budget of %s is too small for so many variables, so only their newest values are stored", doctor.Size(h.archive.Budget())))
	}
	return found
}

// fileProblems reports damaged and unknown files. It names no directory of the machine, since the tiers
// above receive its text in an alert.
func (h *History) fileProblems() (found []doctor.Finding) {
	files := h.archive.FileProblems()
	remedy := "check the disk; to close the gaps, stop the node and put them back from a backup"
	if h.cfg.Cluster != nil {
		remedy = "check the leader's disk; then stop that member and move its history.db* away, so that it copies all from the others"
	}
	if len(files.Damaged) > 0 {
		found = append(found, warning(remedy, "%s", archive.DamageText(files.Damaged)))
	}
	if files.Unreadable {
		found = append(found, warning("check the disk; `banyan history delete` removes the range that cannot be read", "a read has found damaged samples in history.db"))
	}
	if h.cfg.MemberDamage != nil {
		found = append(found, h.cfg.MemberDamage()...)
	}
	if files.Unknown > 0 {
		found = append(found, warning("put their history.db back, or delete that folder",
			"files of another history.db were set aside in history.db-blocks/unknown: %d", files.Unknown))
	}
	return found
}

// shortfalls reports a retention that the budget has cut short within the last day, or else one that
// it will cut short.
func (h *History) shortfalls() []doctor.Finding {
	const remedy = "free disk space, raise max_bytes of /history/storage, record less, or shorten the retention"
	budget := doctor.Size(h.archive.Budget())
	f := h.forecast.Load()
	if b, _ := h.archive.Pressure(); !b.At.IsZero() && h.cfg.Now().Sub(b.At) < 24*time.Hour {
		what := levelNames[plan.Samples]
		if b.Rollups {
			what = "rollups"
		}
		return []doctor.Finding{warning(remedy, "the disk budget of %s has deleted %s after %s, but a policy asks for %s", budget, what, ageText(b.Age), ageText(b.Retention))}
	}
	if level := f.Short(); f.Known && level >= 0 {
		return []doctor.Finding{warning(remedy, "at the present rate the disk budget of %s holds %s for %s, but a policy asks for %s",
			budget, levelNames[level], ageText(f.Reach[level]), ageText(f.Retention[level]))}
	}
	return nil
}

// storageChecks returns what is wrong with storage, or else how far back it reaches.
func (h *History) storageChecks() []doctor.Finding {
	found := append(h.limits(), h.shortfalls()...)
	f := h.forecast.Load()
	if !f.Known {
		return found
	}
	var levels []string
	for level, name := range levelNames {
		reach := ageText(f.Reach[level])
		if f.Reach[level] == plan.Horizon {
			reach = "10 years or more"
		}
		levels = append(levels, fmt.Sprintf("%s reach back %s and fit for %s", name, ageText(f.Age[level]), reach))
	}
	return append(found, doctor.Good("history", "%s of %s used; %s", doctor.Size(h.archive.Status().Bytes), doctor.Size(h.archive.Budget()), strings.Join(levels, ", ")))
}

// ageText rounds down to days, hours or minutes.
func ageText(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%d days", d/(24*time.Hour))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	}
	return fmt.Sprintf("%d min", d/time.Minute)
}

func (h *History) storageMetrics() (all []prometheus.Collector) {
	gauge := func(name, help string, labels prometheus.Labels, value func() float64) {
		all = append(all, prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: "banyan", Subsystem: "history", Name: name, Help: help, ConstLabels: labels}, value))
	}
	gauge("budget_bytes", "Disk space that history may use.", nil, func() float64 { return float64(h.archive.Budget()) })
	gauge("series_left_out", "Variables that max_series keeps from being recorded.", nil, func() float64 { return float64(h.archive.Status().LeftOut) })
	for level, name := range [plan.Levels]string{"samples", "hourly", "daily"} {
		gauge("age_seconds", "How far back a level of history reaches now.", prometheus.Labels{"level": name},
			func() float64 { return h.forecast.Load().Age[level].Seconds() })
		gauge("reach_seconds", "How far back the disk budget lets a level reach at the present rate, up to ten years; NaN until that is known.", prometheus.Labels{"level": name},
			func() float64 {
				if f := h.forecast.Load(); f.Known {
					return f.Reach[level].Seconds()
				}
				return math.NaN()
			})
	}
	return all
}
