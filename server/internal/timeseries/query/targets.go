package query

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/text/secrettext"
	"banyan/model"

	common "github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
)

const kindTargetList = "prometheus-targets"

// activeTarget is a prometheus device in the form of Prometheus's API. What the caller may not view is empty.
type activeTarget struct {
	DiscoveredLabels   struct{}          `json:"discoveredLabels"` // not stored
	Labels             map[string]string `json:"labels"`
	ScrapePool         string            `json:"scrapePool"`
	ScrapeURL          string            `json:"scrapeUrl"`
	GlobalURL          string            `json:"globalUrl"`
	LastError          string            `json:"lastError"`
	LastScrape         time.Time         `json:"lastScrape"`
	LastScrapeDuration float64           `json:"lastScrapeDuration"`
	Health             string            `json:"health"`
	ScrapeInterval     string            `json:"scrapeInterval"`
	ScrapeTimeout      string            `json:"scrapeTimeout"`
	Source             string            `json:"banyanSource"`
}

// targets lists the own and mounted targets whose "up" series the caller may view.
func (e *Engine) targets(ctx context.Context, r *http.Request, out *envelope) error {
	state := strings.ToLower(cmp.Or(r.Form.Get("state"), "any"))
	if !slices.Contains([]string{"any", "active", "dropped"}, state) {
		return model.Errorf(model.KindInvalid, "state %.40q is not active, dropped or any", state)
	}
	wanted := func(pool string) bool { return pool == cmp.Or(r.Form.Get("scrapePool"), pool) }

	return e.list(ctx, r, out, func(_ context.Context, l *listing) error {
		scraped := l.variablesOf(devices.KindScrapeTarget, metricUp)
		if len(scraped) > MaxSeries {
			return model.Errorf(model.KindExhausted, "there are more than %d targets: ask a node further down", MaxSeries)
		}

		active := []activeTarget{}
		for i := 0; i < len(scraped) && state != "dropped"; i++ {
			if t := l.activeTarget(&scraped[i]); wanted(t.ScrapePool) {
				active = append(active, t)
			}
		}

		dropped := map[string]int64{}
		for _, v := range l.variablesOf(kindTargetList, "dropped") {
			pool := l.poolOf(v.path)
			count := l.visible(v.path, v.Name)
			if wanted(pool) && count.Quality == model.QualityGood {
				dropped[pool] += count.Value.Int64()
			}
		}

		out.Data = map[string]any{"activeTargets": active, "droppedTargets": []any{}, "droppedTargetCounts": dropped}
		return nil
	})
}

// variablesOf returns the series of a name in contexts of a kind, and stops just beyond MaxSeries. It does
// not use a matcher for the kind, since a target may have an own label of that name. It mentions job, so
// that "up" is found even without prometheus_names.
func (l *listing) variablesOf(kind, name string) []variable {
	matchers := []*labels.Matcher{labels.MustNewMatcher(labels.MatchEqual, labelName, name), labels.MustNewMatcher(labels.MatchRegexp, labelJob, anything)}
	found := &selection{}
	for _, s := range l.engine.selectorsOf(matchers) {
		l.engine.eachLive(l.who, s, func(v *variable) bool {
			if v.kind == kind {
				found.add(v)
			}
			return len(found.list) <= MaxSeries
		})
	}
	return found.list
}

func (l *listing) activeTarget(v *variable) activeTarget {
	device := v.path.Parent()
	up := l.visible(v.path, v.Name)
	address := secrettext.Masked(l.visible(device, "url").Value.Text())
	t := activeTarget{
		ScrapePool: cmp.Or(l.poolOf(device.Parent()), v.label(labelJob)), ScrapeURL: address, GlobalURL: address, Source: device.String(),
		LastScrape: up.Source.Std(), LastScrapeDuration: l.visible(v.path, "scrape_duration_seconds").Value.Float64(),
		ScrapeInterval: l.durationText(device, devices.SettingPollInterval), ScrapeTimeout: l.durationText(device, devices.SettingTimeout),
	}
	if v.metric != nil { // a provider may send anything
		t.Labels = v.metric.own
	}

	switch {
	case up.Quality != model.QualityGood, up.Value.IsNone(): // its site does not answer, or it is disabled
		t.Health = "unknown"
		t.LastError = "the last result is " + up.Quality.String()
	case up.Value.Bool():
		t.Health = "up"
	default:
		t.Health = "down"
		t.LastError = l.visible(device, devices.VariableLastError).Value.Text()
	}
	return t
}

// poolOf returns the job of a list of targets before relabeling, or "" for any other context.
func (l *listing) poolOf(list model.Path) string {
	job := l.visible(list, labelJob).Value
	if c, exists := l.engine.cfg.Tree.Lookup(list); !exists || c.Schema.Kind != kindTargetList || job.IsNone() {
		return ""
	}
	return cmp.Or(job.Text(), list.Base())
}

func (l *listing) durationText(device model.Path, setting string) string {
	if v := l.visible(device, setting).Value; !v.IsNone() {
		return common.Duration(v.Duration()).String()
	}
	return ""
}

// visible returns a setting or a variable, or no value if the caller may not view it.
func (l *listing) visible(path model.Path, name string) model.Sample {
	c, exists := l.engine.cfg.Tree.Lookup(path)
	if !exists {
		return model.Sample{}
	}

	entity := access.Entity{Path: path, Kind: c.Schema.Kind, Name: name, Sort: model.EntryVariable}
	if i := c.Schema.SettingIndex(name); i >= 0 {
		entity.Sort = model.EntrySetting
		entity.Secret = c.Schema.Settings[i].Secret
		entity.Local = c.Schema.Settings[i].Local
	}
	if !l.engine.cfg.Policies.Decider().Decide(access.Question{Principal: l.who, Entity: entity, Need: model.RightView}).Allowed {
		return model.Sample{}
	}

	reading, _ := l.engine.cfg.Tree.Read(model.Address{Path: path, Name: name})
	return reading.Sample
}
