package history

import (
	"context"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// The record of a forgotten series is deleted once history has nothing of it. It is at least
// pruneEvery old by then, so that a new leader has had time to fetch the samples.
const firstPruneAfter, pruneEvery = time.Hour, 24 * time.Hour

// maxForgotten bounds the records of pushed series for a memory limit, to about a tenth of it. Beyond
// that, queries treat the oldest like any removed variable whose tags are unknown.
func maxForgotten(memory int64) int { return int(min(max(memory/(8<<10), 10_000), 1_000_000)) }

// forgottenSeries is what queries need to know of a pushed series whose context has been removed.
type forgottenSeries struct {
	Type     string `json:"type,omitempty"`
	Standard string `json:"standard,omitempty"`
	Labels   string `json:"labels,omitempty"`
	Sent     string `json:"sent,omitempty"`
	Twins    string `json:"twins,omitempty"`
}

// forgottenOf returns nil unless the context is that of a pushed series.
func forgottenOf(c *tree.Context) *forgottenSeries {
	if c.Schema.Kind != archive.KindReceived {
		return nil
	}
	return &forgottenSeries{
		Type: SeriesDefault(c.Schema, devices.SettingSeriesType), Standard: StandardName(c.Schema),
		Labels: c.SettingNamed(SettingLabels).Text(), Sent: c.SettingNamed(SettingSent).Text(), Twins: c.SettingNamed(SettingTwins).Text(),
	}
}

// forgottenSchemas lets the series of a metric share one schema. The key is its name, type and standard name.
type forgottenSchemas map[[3]string]*model.Schema

// describe gives a removed context the schema and the settings that its series had.
func (all forgottenSchemas) describe(c *tree.Context, metric string, was *forgottenSeries) {
	key := [3]string{metric, was.Type, was.Standard}
	if all[key] == nil {
		all[key] = &model.Schema{Kind: archive.KindReceived, Settings: append(devices.SeriesSettings(metric, was.Type),
			model.Setting{Name: SettingSent, Type: model.TypeString}, model.Setting{Name: SettingTwins, Type: model.TypeString},
			model.Setting{Name: SettingStandard, Type: model.TypeString, Default: model.String(was.Standard)},
		)}
	}
	c.Schema = all[key]
	c.Settings = []model.Value{model.String(was.Labels), {}, {}, model.String(was.Sent), model.String(was.Twins)}
}

func (h *History) runForgotten(ctx context.Context) error {
	for wait := firstPruneAfter; backoff.Sleep(ctx, wait); wait = pruneEvery {
		if err := h.pruneForgotten(ctx); err != nil {
			h.cfg.Log.Debug("the labels of expired series cannot be deleted yet", "error", err)
		}
	}
	return nil
}

// pruneForgotten drops the records of pushed series that have expired from history, or have returned.
func (h *History) pruneForgotten(ctx context.Context) error {
	f := &h.former
	before := h.cfg.Now().Add(-pruneEvery).UnixMilli()
	isDue := func(was formerContext) bool { return was.Pushed != nil && was.Removed < before }

	f.mu.Lock()
	err := h.loadFormer(ctx)
	due := map[string]bool{}
	for path, was := range f.known {
		if isDue(was) {
			due[path] = true
		}
	}
	f.mu.Unlock()
	if err != nil || len(due) == 0 {
		return err
	}

	stored, err := h.archive.Removed(ctx, model.Root)
	if err != nil {
		return err
	}
	for i := range stored {
		delete(due, stored[i].Key.Path.String())
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	for path := range due {
		if isDue(f.known[path]) { // it may have been forgotten again meanwhile
			f.drop(path)
		}
	}
	controller.Signal(f.changed)
	return nil
}
