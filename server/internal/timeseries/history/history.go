// Package history decides what a node records, and serves past values to users and to consumers
// under the same rights as live values. It copies the history of mounted variables on request, and
// sends history to remote stores. It does not store history: package archive does.
package history

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/internal/sys/memguard"
	"banyan/internal/sys/memlimit"
	"banyan/model"
	"banyan/proto/apiv1/apiv1connect"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/withdrawal"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/plan"
	"banyan/server/internal/timeseries/history/recent"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/tree"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/prometheus/model/labels"
)

// Config holds the dependencies of the module.
type Config struct {
	controller.Env
	Router *router.Router
	Audit  *audit.Log
	// Links is first called when the node runs.
	Links func() *links.Links
	// Labels is called for each request of a remote write.
	Labels func() Labeler
	// Aggregate answers the aggregations of consumers.
	Aggregate Aggregator
	// Withdrawal answers consumers that ask what they have to hide or delete.
	Withdrawal *withdrawal.Service
	// MemberDamage names the other members of a cluster that have damaged files. It may be nil.
	MemberDamage func() []doctor.Finding
}

// Labeler gives a variable the labels that it has in queries.
type Labeler = func(*tree.Context, *model.Variable) labels.Labels

// History is the module.
type History struct {
	cfg       Config
	archive   *archive.Archive
	serving   sync.Map // a semaphore for each link, by name, that bounds the requests being served
	removed   removedLists
	orphans   orphanCache
	owners    ownerRecords
	copyPaths copyPaths
	pages     memguard.Room // the memory budget for pages of the API

	rerouted sync.Map // the records of spaceRerouted
	arriving atomic.Pointer[[]transfer.Arrival]

	handovers handovers
	former    formerContexts
	remarks   remarks
	origin    origin // only startOrigin and then runOrigin use it

	withheld        *withdrawal.Holds // copies that are hidden; see spaceWithheld
	holdsAfterSweep int               // only FollowWithdrawals uses it

	configured      map[model.ContextID]configuration // all that is directly below /history; only observe uses it
	copies          atomic.Pointer[copyRules]
	jobsChanged     chan struct{}
	sitesMoved      chan struct{} // a mount has changed
	resync          sync.Map      // the IDs of the history-copies whose backfill is to be repeated
	catchUpRequests sync.Map      // by copy ID, a channel: the job answers a channel sent to it with a round, then closes that
	missing         sync.Map      // by copy ID, the names of the owners that did not answer its last round
	outbound        *transfer.Node
	recent          *recent.Copy
	listing         chan struct{} // a lock, held while changed series are listed and for a pause afterwards

	onImport atomic.Pointer[func(model.Address)]

	forecast      atomic.Pointer[plan.Forecast]
	limitsChanged chan struct{}
}

// New makes the module.
func New(cfg Config) *History {
	h := &History{cfg: cfg, configured: map[model.ContextID]configuration{}, jobsChanged: make(chan struct{}, 1)}
	h.limitsChanged = make(chan struct{}, 1)
	h.withheld = withdrawal.NewHolds(spaceWithheld)
	h.former = formerContexts{
		tagged: map[model.Path]*description{}, changed: make(chan struct{}, 1), known: map[string]formerContext{}, unsaved: map[string]bool{},
		sources: map[string]bool{},
	}
	h.remarks = remarks{changed: make(chan struct{}, 1), all: map[string]remark{}, unsaved: map[string]bool{}}
	h.orphans.listing = make(chan struct{}, 1)
	h.sitesMoved = make(chan struct{}, 1)
	h.pages.Spare = memlimit.Spare
	h.handovers.set(map[model.ContextID]lineage{})
	h.forecast.Store(&plan.Forecast{})
	settings, rules := settingsOf(nil)
	h.copies.Store(&rules)
	h.archive = archive.New(archive.Config{
		File: filepath.Join(cfg.Dir, "history.db"), Tree: cfg.Tree, Now: cfg.Now, Log: cfg.Log.Named("history"), Writable: h.writable,
		Role: roleOf(&cfg.Env), Cutoff: cfg.Cutoff, LastJump: cfg.LastClockJump, SetBackFrom: cfg.ClockSetBackFrom,
		NoCursorLog: func() bool { return !cfg.Releases.AllRun(releases.Format6) },
		OldFormat:   oldFormat(&cfg.Env, cfg.Cluster != nil),
		Remarks:     &h.remarks,
	}, settings)
	h.listing = make(chan struct{}, 1)
	h.outbound, h.recent = h.newOutbound(), recent.New(recent.Config{
		Tree: cfg.Tree, Now: cfg.Now, Log: cfg.Log.Named("history"), Budget: h.recentBudget, File: filepath.Join(cfg.Dir, "history.recent"), Writable: h.writable,
		Cutoff: cfg.Cutoff,
	})
	return h
}

// Archive returns the storage, for modules that append series of their own or back it up.
func (h *History) Archive() *archive.Archive { return h.archive }

// InBackups reports whether the backups in backup_dir are to include history.
func (h *History) InBackups() bool {
	c, exists := h.cfg.Tree.Lookup(storagePath)
	configured := exists && controller.Own(&c) && c.Schema.Kind == kindStorage
	return !configured || c.SettingNamed("backup").Bool()
}

// Module registers history with a node.
func (h *History) Module() controller.Module {
	return controller.Module{
		Name: "history",
		Kinds: []controller.Declaration{
			{Schema: policySchema, Kind: controller.Kind{Controller: selectionController[policy]{store: h.cfg.Store, parse: policyOf}, Folder: folder}},
			{Schema: unitSchema, Kind: controller.Kind{Controller: selectionController[pastUnit]{store: h.cfg.Store, parse: pastUnitOf}, Folder: folder}},
			{Schema: storageSchema, Kind: controller.Kind{Controller: storageController{}}},
			{Schema: copySchema, Kind: controller.Kind{Controller: copyController{selectionController[copyRule]{store: h.cfg.Store, parse: copyRuleOf}, h}, Folder: folder}},
			{Schema: remoteWriteSchema, Kind: controller.Kind{Controller: remoteWriteController{env: &h.cfg.Env}, Folder: folder, Implied: runas.Implied}},
		},
		Observe: h.observe,
		Start: func(ctx context.Context) error {
			return errors.Join(h.startOrigin(ctx), h.startMoves(ctx), h.loadHandovers(ctx), h.loadRerouted(ctx), h.loadRemarks(ctx), h.withheld.Load(ctx, h.cfg.Store))
		},
		Tasks: []controller.Task{
			{Name: "history", Run: h.runArchive}, {Name: "history-jobs", Run: h.runJobs}, {Name: "history-recent", Run: h.recent.Run},
			{Name: "history-status", Run: h.runStatus}, {Name: "history-forecast", Run: h.runForecasts}, {Name: "history-removed", Run: h.runFormer},
			{Name: "history-forgotten", Run: h.runForgotten}, {Name: "history-remarks", Run: h.runRemarks},
			{Name: "history-origin", Run: h.runOrigin}, {Name: "history-moves", Run: h.runMoves}, {Name: "history-tenants", Run: h.runTenantOwners},
		},
		Metrics: append(h.metrics(), h.storageMetrics()...),
		Checks:  h.checks,
		Services: []controller.Service{{
			Name: apiv1connect.HistoryServiceName,
			Methods: access.Methods{
				apiv1connect.HistoryServiceHistoryProcedure:       {Who: access.Entitled, Right: model.RightView, Field: "address"},
				apiv1connect.HistoryServiceDeleteHistoryProcedure: {Who: access.Entitled, Right: model.RightConfigure, Field: "address"},
				apiv1connect.HistoryServiceImportHistoryProcedure: {Who: access.Entitled, Right: model.RightConfigure, Field: "address"},
			},
			Handler: func(options ...connect.HandlerOption) (string, http.Handler) {
				return apiv1connect.NewHistoryServiceHandler(h, options...)
			},
		}},
	}
}

// observe receives the changes of own contexts, and reconfigures the archive if those below /history changed.
func (h *History) observe(changed []tree.Context, removed []tree.Tombstone) {
	h.noteFormer(changed, removed)
	h.markDescribed(removed)
	h.noteMounts(changed, removed)
	reconfigure := false
	for _, gone := range removed {
		if _, was := h.configured[gone.ID]; was {
			delete(h.configured, gone.ID)
			reconfigure = true
		}
	}

	for i := range changed {
		if c := &changed[i]; c.Path.Parent() == folder && slices.Contains([]string{kindPolicy, kindUnit, kindStorage, kindCopy, kindRemoteWrite}, c.Schema.Kind) {
			rights, err := runas.ReadSaved(context.Background(), h.cfg.Store, c.Path) // now, so that it never applies without them
			if err != nil {
				h.cfg.Log.Error("the rights of a history setting cannot be read, so it applies to nothing", "path", c.Path, "error", err)
			}
			h.configured[c.ID], reconfigure = configuration{*c, rights}, true
		} else if _, was := h.configured[c.ID]; was { // moved away
			delete(h.configured, c.ID)
			reconfigure = true
		}
	}
	if reconfigure {
		settings, rules := settingsOf(h.configured)
		h.archive.Configure(settings)
		h.copies.Store(&rules)
		h.orphans.stale.Store(true)
		controller.Signal(h.jobsChanged)
		controller.Signal(h.limitsChanged)
	}
	h.archive.TreeChanged()
}

// writable stops history on a full disk before events stop, which in turn leave a reserve for alerts
// and settings.
func (h *History) writable() error {
	if free, size, reserve := eventrecorder.DiskRoom(h.cfg.Dir); size > 0 && free < reserve*3/2 {
		return model.Errorf(model.KindExhausted, "the disk is nearly full, and its last %d MB are reserved for events, alerts and settings", reserve*3/2/1e6)
	}
	return nil
}

func (h *History) metrics() []prometheus.Collector {
	opts := func(name, help string) prometheus.Opts {
		return prometheus.Opts{Namespace: "banyan", Subsystem: "history", Name: name, Help: help}
	}
	status := h.archive.Status
	return []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts(opts("series", "Variables being recorded.")),
			func() float64 { return float64(status().Series) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts(opts("bytes", "Size of history.db with its write-ahead log and its files of blocks.")),
			func() float64 { return float64(status().Bytes) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts(opts("samples_total", "Samples recorded.")),
			func() float64 { return float64(status().Samples) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts(opts("corrections_total", "Samples replaced by a correction.")),
			func() float64 { return float64(status().Corrected) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts(opts("gaps_total", "Gaps caused by overload or by the disk.")),
			func() float64 { return float64(status().Gaps) }),
	}
}

func (h *History) checks(_ context.Context, by access.Principal) (found []doctor.Finding) {
	return slices.Concat(h.storageChecks(), h.burstChecks(by), h.jobChecks(by), h.handoverChecks(by))
}
