// Package checks decides which checks apply to each device and row: those of its driver and its
// profiles, with the users' overrides. It stores what checks have learned, and serves the functions
// that list and change them. It raises no alerts: package alerts evaluates the rules.
package checks

import (
	"context"
	"sync"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/model"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Router *router.Router
	// Of returns the checks of a running device, as devices.Checked does.
	Of       func(model.ContextID) ([]profiles.DeviceCheck, bool)
	Rows     RowKeeper
	Drivers  []devices.Driver
	Profiles func(controller.View) *profiles.Registry // includes the view's uncommitted changes
	// Neighbours returns the names of what a port of a device is cabled to.
	Neighbours func(device, port model.Path) []string
	// BackUpSoon is called when the learned state has changed in a way that is worth a backup.
	BackUpSoon func()
	// Engine returns what evaluates the checks, which is made after this module.
	Engine func() Engine
}

// Engine evaluates checks. It calls the Service while it holds its lock, so the Service never calls
// it while holding its own.
type Engine interface {
	// CheckStates returns the state of each check at or below a path, in no order.
	CheckStates(below model.Path) []State
	// AcceptChecks makes the checks at or below a path forget the parts that are lost or not in use
	// now, and ends their alerts. unknown counts the parts that it skips for lack of good data.
	AcceptChecks(ctx context.Context, below model.Path, by access.Principal, dryRun bool) (accepted []model.Path, unknown int, err error)
	// ChecksProblem says why no check can run in the scope of a path, or is empty.
	ChecksProblem(path model.Path) string
	// ContinueHandling repeats, in the name of a user, what was done about a device's alerts at its former owner.
	ContinueHandling(by access.Principal, device model.Path, all []Handling)
	// Replay answers FunctionReplay.
	Replay(ctx context.Context, by access.Principal, given controller.Arguments) ([]model.Argument, error)
	// StartDrill raises a test alert about a device, and returns its ID.
	StartDrill(ctx context.Context, device model.Path, length time.Duration, cutOff bool, by access.Principal) (id, warning string, err error)
}

// State is a check of one row at one time.
type State struct {
	Rule      *rule.Rule
	Reading   rule.Reading
	Path      model.Path
	Kind      string
	Label     string // of a row that is gone
	Value     model.Value
	State     string // a level, or one of the constants
	Detail    string
	Alert     string     // the ID of its active alert
	InUse     bool       // it fails although its part is in use, so accepting it changes nothing
	Lost      bool       // the check once applied, but its part is gone, unreadable or no longer qualifies
	LostSince model.Time // for Lapsed
}

// States besides the levels.
const (
	StateUnknown  = "unknown"
	StateDisabled = "disabled"
	StateUnused   = "unused"
)

// Service is the module.
type Service struct {
	// Coverage answers FunctionCoverage for the node or tenant at scope. It is set before the node serves.
	Coverage func(ctx context.Context, by access.Principal, scope model.Path, path model.Value) ([]model.Argument, error)

	cfg     Config
	Learned *Learned
	windows windows
	editing sync.Mutex // serializes looking for an override and creating it

	mu sync.Mutex // guards the resolver
	resolver
}

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("checks")
	return &Service{cfg: cfg, Learned: newLearned(cfg.Env, cfg.BackUpSoon), windows: windows{env: cfg.Env, memories: map[Part]*rule.Memory{}}, resolver: newResolver()}
}

// Module registers checks with a node. It must start before alerts.
func (s *Service) Module() controller.Module {
	return controller.Module{
		Name: "checks",
		Kinds: []controller.Declaration{
			{Schema: Schema, Kind: controller.Kind{Controller: functions{Service: s}, Fixed: true, Shows: map[string]bool{functionList: true, FunctionExportLearned: true, FunctionExportKeys: true}}},
			{Schema: overrideSchema, Kind: controller.Kind{Controller: overrides{Service: s}, Folder: Path}},
		},
		Start: func(ctx context.Context) error {
			if err := s.createSwitch(ctx); err != nil {
				return err
			}
			if err := s.windows.load(ctx); err != nil {
				return err
			}
			return s.Learned.load(ctx)
		},
		Tasks: []controller.Task{
			{Name: "what checks learn", Run: s.Learned.run}, {Name: "the windows of checks", Run: s.windows.run},
		},
		Checks: s.findings,
	}
}
