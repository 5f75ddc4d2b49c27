// Package receiver accepts metrics that are pushed by Prometheus remote write or OTLP. Each series
// becomes a context with one variable, so that rights, exports, alerts and queries apply to it as to
// a device. It does not store samples: they go to history with their senders' times.
package receiver

import (
	"context"
	"sync"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
	"banyan/tree"
)

const (
	kindReceiver    = "metrics-receiver"
	settingStandard = "standard_names"
	settingExtended = "extended_intake"
	sweepEvery      = 5 * time.Second
	// decodedAtOnce bounds the memory of requests; the others wait.
	decodedAtOnce = 4
)

var folder = model.MustPath("/metrics")

var schema = model.Schema{
	Kind: kindReceiver, Description: "Accepts metrics by Prometheus remote write and OTLP from whoever may operate it.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "metrics that are sent to it are refused",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed, Summaries: []string{"detail"}, Pushed: true,
	},
	Form: model.Form{
		{Setting: "max_series", Min: "1", Max: "1000000"},
	},
	Settings: []model.Setting{
		model.Option("max_series", model.Plain, model.Int64(20_000), "Samples of further series are rejected. Series that have ended do not count."),
		model.Option("stale_after", model.Plain, model.Duration(5*time.Minute), "How long a sample is valid."),
		model.Option("forget_after", model.Plain, model.Duration(30*24*time.Hour), "A series without samples for so long is removed from the tree. Its history stays readable."),
		model.Option(settingStandard, model.Plain, model.Bool(true), "Whether OTLP metrics get unit suffixes, scope labels and target_info, and pushed metrics their help and types."),
		model.Option(settingExtended, model.Plain, model.Bool(true),
			"Whether deltas, native and exponential histograms, and OTLP resources with too many attributes are stored. They count against max_series."),
	},
	Variables: []model.Variable{
		{Name: "series", Type: model.TypeInt64, Description: "Series below this context."},
		{Name: "samples", Type: model.TypeInt64, Description: "Samples stored since the node started."},
		{Name: "rejected", Type: model.TypeInt64, Description: "Samples rejected since the node started."},
		{Name: "detail", Type: model.TypeString, Description: "Why samples were last rejected."},
		{Name: "active", Type: model.TypeInt64, Description: "Series whose last sample is still valid. They count against max_series."},
		{Name: "left_out", Type: model.TypeInt64, Description: "Series that a limit has kept out within the last 15 minutes."},
		devices.LeftOutMetrics,
	},
}

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Router  *router.Router
	Archive *archive.Archive
	// Healthy reports whether the node can commit.
	Healthy func() bool
}

// optionsOf returns how a receiver decodes requests.
func optionsOf(receiver *tree.Context) wire.Options {
	options := wire.Options{Standard: receiver.SettingNamed(settingStandard).Bool()}
	if !receiver.SettingNamed(settingExtended).Bool() {
		options.Restriction = "check that max_series allows for them, then run: banyan set " + receiver.Path.String() + ":" + settingExtended + " true"
	}
	return options
}

// Receivers is the module.
type Receivers struct {
	created createdDatabases
	controller.Passive
	cfg      Config
	decoding chan struct{}
	changed  chan struct{}
	known    wire.Known
	indexes  sync.Map // of each receiver by its ID
}

// New makes the module.
func New(cfg Config) *Receivers {
	return &Receivers{cfg: cfg, decoding: make(chan struct{}, decodedAtOnce), changed: make(chan struct{}, 1)}
}

// Module registers receivers and their routes with a node.
func (r *Receivers) Module() controller.Module {
	return controller.Module{
		Name: "receiver",
		Kinds: []controller.Declaration{{
			Schema: schema, Kind: controller.Kind{Controller: r, Folder: folder, Whole: true},
		}},
		Observe: r.observe,
		Tasks:   []controller.Task{{Name: "receiver", Run: r.run}},
		Routes:  r.routes(),
	}
}

// Check refuses a receiver that is misplaced or whose limits make no sense.
func (*Receivers) Check(_ context.Context, p *controller.Proposal) error {
	switch series, stale := p.After("max_series").Int64(), p.After("stale_after").Duration(); {
	case p.Op == controller.OpRemove:
	case p.Path.Parent() != folder:
		return controller.Misplaced(kindReceiver, folder)
	case series < 1 || series > 1_000_000:
		return model.Errorf(model.KindInvalid, "max_series must be between 1 and 1000000")
	case stale < time.Second || p.After("forget_after").Duration() < stale:
		return model.Errorf(model.KindInvalid, "stale_after must be at least 1s, and forget_after at least as long")
	}
	return nil
}

func (r *Receivers) observe(changed []tree.Context, removed []tree.Tombstone) {
	for _, gone := range removed {
		r.indexes.Delete(gone.ID)
	}
	for i := range changed {
		if changed[i].Schema.Kind == kindReceiver {
			controller.Signal(r.changed)
		}
	}
}

func (r *Receivers) indexOf(c *tree.Context) *index {
	stored, _ := r.indexes.LoadOrStore(c.ID, &index{cfg: &r.cfg})
	return stored.(*index) //nolint:forcetypeassert // nothing else is stored
}

// run marks silent series as stale, and eventually removes them. It sleeps if there is no receiver.
func (r *Receivers) run(ctx context.Context) error {
	for {
		var again <-chan time.Time
		for _, c := range controller.DirectlyBelow(r.cfg.Tree, folder) {
			if c.Schema.Kind != kindReceiver {
				continue
			}
			if err := r.indexOf(&c).sweep(ctx, &c); err != nil && ctx.Err() == nil {
				r.cfg.Log.Warn("silent series cannot be removed", "receiver", c.Path, "error", err)
			}
			again = time.After(sweepEvery)
		}
		select {
		case <-again:
		case <-r.changed:
		case <-ctx.Done():
			return nil
		}
	}
}
