// Package disks gives each disk the variable days_until_full, and lists the disks of all sites. The
// rule is package trend. It raises no alert: users set a limit on the variable, as on any other.
//
// The node that polls a disk fits a trend to its history once an hour, and publishes the days in the
// same batch as each reading of used_percent. So the forecast has the quality of that reading, and
// links, rights, alerts and queries need no code for it.
package disks

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/backoff"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/collection/disks/trend"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// VariableDays is the forecast. Without one it is good, and has no value.
const VariableDays = "days_until_full"

const (
	variableUsed = "used_percent"
	refitEvery   = time.Hour
	// maxAge is how long a trend is used while history cannot be read, or after an outage of the device.
	maxAge = 3 * time.Hour
)

// retry applies after an error, and while a disk has too little history, which may be imported.
var retry = backoff.Policy{First: 2 * time.Second, Max: refitEvery}

// kinds are the kinds of rows that can be disks. The device's check named filesystem says which are.
var kinds = []string{"host.disk", "prometheus.storage", "snmp.file_systems", "snmp.pools", "snmp.storage", "snmp.watched_disks"}

// Provisional is the quality of a forecast from too little history to rule out a log rotation. Limits judge
// it like a good one, since a new disk can fill in those days.
var Provisional = model.QualityIncomplete

var notADisk = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}

func mayBeDisk(s *model.Schema) bool {
	return slices.Contains(kinds, s.Kind) && s.VariableIndex(variableUsed) >= 0
}

// Extend appends VariableDays to the schema of a disk. The variable indexes of its driver stay valid.
func Extend(s model.Schema) model.Schema {
	if mayBeDisk(&s) && s.VariableIndex(VariableDays) < 0 {
		s.Variables = append(slices.Clip(s.Variables), daysVariable)
	}
	return s
}

var daysVariable = model.Variable{
	Name: VariableDays, Type: model.TypeFloat64, Unit: "d",
	Description: "Days until it is full, if it goes on filling as it has. Empty where its history supports no forecast.",
}

// Reader reads this node's history.
type Reader func(context.Context, archive.Key, archive.Range) (archive.Result, error)

// Config holds the module's dependencies.
type Config struct {
	controller.Env
	Router *router.Router
	Read   Reader
	// Checks returns the checks of the device to which a row belongs.
	Checks func(row *tree.Context) (checks []profiles.DeviceCheck, known bool)
}

// Service fits the trends of the node's disks, and serves the list of disks.
type Service struct {
	cfg      Config
	wake     chan struct{}
	selector selector // only run uses it

	mu      sync.Mutex // guards waiting, and the state of each Disk
	waiting []*Disk
}

// New returns the module.
func New(cfg Config) *Service {
	return &Service{cfg: cfg, wake: make(chan struct{}, 1), selector: selector{cfg.Tree, map[string]*condition.OnValue{}}}
}

// Module registers the forecasts and their list with a node.
func (s *Service) Module() controller.Module {
	return controller.Module{Name: "disks", Tasks: []controller.Task{{Name: "disk forecasts", Run: s.run}}, Routes: s.routes()}
}

// Disk forecasts one row. It is safe for concurrent use.
type Disk struct {
	// Used and Days are the indexes of the reading and of the forecast.
	Used, Days int

	service *Service
	path    model.Path
	ready   func(used model.Address)

	outlook
	fitted, due time.Time
	failures    int
	queued      bool
}

// outlook is the result of a fit.
type outlook struct {
	trend    trend.Trend
	selected bool    // it is a disk, and not memory or an image
	usable   float64 // the share of it that users can fill; the trend is of that part
}

// Follow returns the forecast of a context, or nil if it has none. ready is called when Forecast can
// answer for a reading that it has declined.
func (s *Service) Follow(c *tree.Context, ready func(used model.Address)) *Disk {
	if s == nil || !mayBeDisk(c.Schema) {
		return nil
	}
	at := c.Schema.VariableIndex(VariableDays)
	if at < 0 || c.Schema.Variables[at].Description != daysVariable.Description { // a user's profile may have the name
		return nil
	}
	return &Disk{Used: c.Schema.VariableIndex(variableUsed), Days: at, service: s, path: c.Path, ready: ready}
}

// Forecast returns the sample of VariableDays for a reading of the percentage in use. It does not wait
// for history. Until that has been read, known is false, because an empty forecast would clear an
// alert after each restart.
func (d *Disk) Forecast(used model.Sample) (days model.Sample, known bool) {
	s := d.service
	now := s.cfg.Now()
	days = model.Sample{Quality: used.Quality, Source: used.Source}
	good := used.Quality.Level == model.Good

	s.mu.Lock()
	defer s.mu.Unlock()
	if good && !d.queued && !now.Before(d.due) {
		d.queued = true
		s.waiting = append(s.waiting, d)
		controller.Signal(s.wake)
	}

	switch n, supported := d.trend.Days(condition.NumberOf(used.Value) / d.usable); {
	case d.fitted.IsZero():
		return days, !good
	case !d.selected:
		days.Quality = notADisk
	case !good:
	case now.Sub(d.fitted) > maxAge:
		days.Quality = model.QualityStale
	case supported:
		days.Value = model.Float64(n)
		if d.trend.Provisional && n > 0 {
			days.Quality = Provisional
		}
	}
	return days, true
}

// run fits one disk at a time, so that thousands of them never take more than one reader of history.
func (s *Service) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.wake:
		}

		s.mu.Lock()
		due := s.waiting
		s.waiting = nil
		s.mu.Unlock()
		for i := 0; i < len(due) && ctx.Err() == nil; i++ {
			s.refit(ctx, due[i])
		}
	}
}

// refit fits a disk's trend again, and schedules the next fit.
func (s *Service) refit(ctx context.Context, d *Disk) {
	now := s.cfg.Now()
	fit, err := s.fit(ctx, d.path, now)
	if err != nil {
		s.cfg.Log.Debug("a disk cannot be forecast now", "path", d.path, "error", err)
	}

	s.mu.Lock()
	first := err == nil && d.fitted.IsZero()
	d.queued = false
	if err != nil || fit.trend.Young {
		d.failures++
		d.due = now.Add(retry.Delay(d.failures))
	} else {
		d.failures = 0
		d.due = now.Add(refitEvery - rand.N(refitEvery/4)) // spreads the disks that started together
	}
	if err == nil {
		d.outlook = fit
		d.fitted = now
	}
	s.mu.Unlock()

	if first {
		d.ready(model.Address{Path: d.path, Name: variableUsed})
	}
}

func (s *Service) fit(ctx context.Context, path model.Path, now time.Time) (fit outlook, err error) {
	c, exists := s.cfg.Tree.Lookup(path)
	if !exists || !mayBeDisk(c.Schema) {
		return fit, model.Errorf(model.KindNotFound, "it has been moved or removed")
	}
	checks, known := s.cfg.Checks(&c)
	if !known {
		return fit, model.Errorf(model.KindUnavailable, "the checks of its device are not known yet")
	}
	selected, err := s.selector.selects(&c, checks)
	if err != nil || !selected {
		return fit, err
	}

	from := now.Truncate(time.Hour).Add(-(trend.Hours - 1) * time.Hour).UnixMilli()
	key := archive.KeyOf(&c, &c.Schema.Variables[c.Schema.VariableIndex(variableUsed)])
	past, err := s.cfg.Read(ctx, key, archive.Range{From: from, Until: now.UnixMilli(), Step: archive.Hour})
	if err != nil {
		return fit, err
	}

	usable, hours := usableShare(func(name string) model.Value { return s.cfg.Variable(path, name) }, c.Schema.Kind), hourly(&past, from)
	for i := range hours {
		hours[i] /= usable
	}
	return outlook{trend.Fit(hours), true, usable}, nil
}

// hourly returns the mean of each hour. Between rollups the last good value holds; after a gap nothing does.
func hourly(past *archive.Result, from int64) []float64 {
	hours := make([]float64, trend.Hours)
	next := 0
	for i := range hours {
		at := from + int64(i)*archive.Hour
		for next < len(past.Buckets) && past.Buckets[next].Time <= at {
			next++
		}

		hours[i] = math.NaN()
		if next == 0 {
			continue
		}
		if latest := &past.Buckets[next-1]; at < latest.Time+past.Step {
			hours[i] = latest.Mean()
		} else if latest.Holds {
			hours[i] = latest.Last
		}
	}
	return hours
}
