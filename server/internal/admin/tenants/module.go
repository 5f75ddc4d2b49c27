// Package tenants manages tenants: their placement on workers, their users, probes and quotas. It
// does not confine what tenants create; package isolation does.
//
// A tenant is a context /tenants/NAME. On a lone node its subtree lies below that context. A front
// node holds the settings and the users, and keeps a tenant of the same name and settings on a
// worker, which runs it exactly as a lone node would.
package tenants

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/admin/tenants/erasure"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/oncall"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/fleet"
	"banyan/tree"
)

// History is where the past values of tenants are stored.
type History interface {
	// Trim deletes the oldest history below a path down to a size, and returns the size.
	Trim(ctx context.Context, below model.Path, limit int64) (int64, error)
	// Forget deletes all history below a path. It has to be called again until it is done.
	Forget(ctx context.Context, below model.Path) (done bool, err error)
	// MoveCopies moves what was copied from a peer, or from any if that is zero, to another path.
	MoveCopies(ctx context.Context, peer model.NodeID, move *references.Move) error
}

// Transfers knows the tenants that have stopped here for a move. See transfer.Worker.
type Transfers interface {
	HasLeft(ctx context.Context, tenant model.Path) bool
}

// Erasure deletes what is stored of removed tenants. See erasure.Service.
type Erasure interface {
	Inventory(ctx context.Context, tenant *tree.Context, users int, naming string) (*model.Table, error)
	Round(ctx context.Context) (unfinished bool)
}

// Config is what the module needs.
type Config struct {
	controller.Env
	Policies *auth.Policies
	Router   *router.Router
	Logs     *eventrecorder.Logs
	History  History

	Enrolment *enrolment.Enrolment
	Transfers Transfers
	// AtStep is config.Config.Reached.
	AtStep func(step string)
}

// Service is the module.
type Service struct {
	Config
	Erasure Erasure // it is made later, and set before the node runs

	// OnCall and Console, which returns the address of this node's console, must be set before the node starts.
	OnCall  *oncall.Service
	Console func() string
	// Fleet and TunnelRecords, which lists the tunnels in a part of the audit log, must be set then too.
	Fleet         *fleet.Fleet
	TunnelRecords func(context.Context, audit.Finder, controller.Arguments) ([]model.Argument, error)

	wakePublisher, wakePlacer, wakeTrimmer, wakeRestorer, wakeProvisioner, wakeAuditor, wakeRemover, wakeSweeper chan struct{}

	moves moves

	placing controller.Turn // keeps placement and new users from overtaking the deletion of a tenant

	admitting sync.Mutex // held while a tenant's worker is chosen and checked
	auditing  sync.Mutex // held while the scope of a tenant's audit log is updated
	linking   sync.Mutex // held while the links and contexts of probes change

	mu          sync.Mutex // guards the rest, and the accounts' fields
	userChanges uint64     // counts the commits that concern users
	accounts    map[model.Path]*account
	deleted     map[model.Path]bool      // tenants whose history is still to be deleted
	admitted    map[model.Path]placement // placements whose commits are not in the tree yet
}

// account holds the usage and the runtime state of a tenant.
type account struct {
	id      model.ContextID
	remover string // whose rights apply to its removal, if that has begun
	problem string // why its settings could not be applied at its worker

	contacts contactsVersion

	counted   bool   // usage is up to date, except for mounted contexts
	mounted   bool   // the tenant has probes, whose contexts change without a commit
	head      uint64 // the tree's change number when usage was counted
	usage     usage
	countedAt time.Time
	reserved  map[model.Path]reservation

	minute          time.Time // start of the current minute of the event quota
	events, refused int64

	storage   model.Value // none until it is measured
	trimmedAt time.Time
	trimmedTo int64
}

// New makes the module, and has it admit the events of tenants.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("tenants")
	s := &Service{
		placing: controller.NewTurn(),
		Config:  cfg, accounts: map[model.Path]*account{}, deleted: map[model.Path]bool{}, wakeRemover: make(chan struct{}, 1),
		wakePublisher: make(chan struct{}, 1), wakePlacer: make(chan struct{}, 1), wakeTrimmer: make(chan struct{}, 1),
		wakeRestorer: make(chan struct{}, 1), wakeProvisioner: make(chan struct{}, 1), admitted: map[model.Path]placement{},
		wakeAuditor: make(chan struct{}, 1),
		wakeSweeper: make(chan struct{}, 1),
	}
	s.moves.wake, s.moves.byName = make(chan struct{}, 1), map[string]move{}
	for _, log := range cfg.Logs.All {
		log.Admit = s.admitEvents
	}
	return s
}

// Module describes the module to the node.
func (s *Service) Module() controller.Module {
	return controller.Module{
		Name: "tenants",
		Kinds: []controller.Declaration{
			{Schema: tenantSchema, Kind: controller.Kind{Controller: tenantController{Service: s}, Folder: isolation.Root, Implied: isCopyOfContacts}},
			{Schema: usersSchema, Kind: controller.Kind{Controller: usersController{Service: s}, Fixed: true, Confidential: true, Shows: map[string]bool{functionList: true, functionAudit: true, functionTunnels: true}}},
			{Schema: invitationSchema, Kind: controller.Kind{Controller: invitationController{Service: s}, Folder: model.MustPath("/" + folderInvitations), Confidential: true}},
			{Schema: probeSchema, Kind: controller.Kind{Controller: probeController{Service: s}, Folder: model.MustPath("/" + isolation.FolderProbes), Confidential: true}},
			erasure.Declaration,
		},
		Checks:  s.checkStrays,
		Observe: s.observe,
		Start:   s.provisionAll,
		Tasks: []controller.Task{
			s.task("tenant usage", time.Second, s.wakePublisher, s.publisher()),
			s.task("tenant placement", 2*time.Second, s.wakePlacer, s.placeAll),
			s.task("tenant removals", 5*time.Second, s.wakeRemover, s.resumeRemovals),
			{Name: "stray tenants", Run: s.watchStrays},
			s.task("tenant checks", 10*time.Second, s.wakeRestorer, s.restoreChecks),
			s.task("tenant probes", 10*time.Second, s.wakeProvisioner, s.provisionProbes),
			s.task("tenant audit logs", time.Minute, s.wakeAuditor, s.noteAuditScopes),
			{Name: "tenant moves", Run: s.runMoves},
			s.task("links of moved probes", 10*time.Second, s.wakeSweeper, s.dropLinksLeftBehind),
			s.task("tenant storage", 10*time.Second, s.wakeTrimmer, s.trimAll),
		},
	}
}

// task does a round of work when it is woken, and at an interval while there are tenants.
func (s *Service) task(name string, interval time.Duration, wake chan struct{}, round func(context.Context)) controller.Task {
	return controller.Task{Name: name, Run: func(ctx context.Context) error {
		for {
			round(ctx)
			var again <-chan time.Time
			s.mu.Lock()
			if len(s.accounts)+len(s.deleted) > 0 {
				again = time.After(interval)
			}
			s.mu.Unlock()
			select {
			case <-wake:
			case <-again:
			case <-ctx.Done():
				return nil
			}
		}
	}}
}

func (s *Service) observe(changed []tree.Context, removed []tree.Tombstone) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tenants := false
	for i := range removed {
		gone := &removed[i]
		if a := s.accounts[gone.Path]; a != nil && a.id == gone.ID {
			delete(s.accounts, gone.Path)
			s.deleted[gone.Path], tenants = true, true
		}
		if gone.Path == checks.Beside(gone.Path, checks.DefinitionPath) {
			controller.Signal(s.wakeRestorer)
		}
		s.invalidateUsage(gone.Path)
		s.invalidateContacts(gone.Path)
	}
	for i := range changed {
		c := &changed[i]
		if c.Schema.Kind == isolation.Kind {
			s.accountOf(c)
			delete(s.admitted, c.Path)
			tenants = true
		}
		if c.Schema.Kind == controller.KindMount && len(s.accounts) > 0 {
			controller.Signal(s.wakeProvisioner)
		}
		if c.Schema.Kind == isolation.KindProbe {
			controller.Signal(s.wakePublisher)
		}
		s.invalidateUsage(c.Path)
		s.invalidateContacts(c.Path)
	}
	if tenants {
		controller.Signal(s.wakePublisher)
		controller.Signal(s.wakeRemover)
		controller.Signal(s.wakePlacer)
		controller.Signal(s.wakeTrimmer)
		controller.Signal(s.wakeAuditor)
		controller.Signal(s.wakeSweeper)
		controller.Signal(s.wakeRestorer)
	}
}

// invalidateUsage notes that a context was created, changed or removed. mu is held.
func (s *Service) invalidateUsage(path model.Path) {
	if place, found := isolation.PlaceOf(path); found && s.accounts[place] != nil {
		s.accounts[place].counted = false
		delete(s.accounts[place].reserved, path)
	}
}

// accountOf returns the account of a tenant, and opens it if there is none. mu is held.
func (s *Service) accountOf(tenant *tree.Context) *account {
	a := s.accounts[tenant.Path]
	if a == nil || a.id != tenant.ID {
		a = &account{id: tenant.ID, reserved: map[model.Path]reservation{}}
		s.accounts[tenant.Path] = a
	}
	return a
}

// eachTenant visits the tenants that exist now. mu is not held during a visit.
func (s *Service) eachTenant(visit func(tenant *tree.Context, a *account)) {
	s.mu.Lock()
	accounts := maps.Clone(s.accounts)
	s.mu.Unlock()
	for _, path := range slices.SortedFunc(maps.Keys(accounts), model.Path.Compare) {
		if tenant, there := isolation.At(s.Tree, path); there && tenant.ID == accounts[path].id {
			visit(&tenant, accounts[path])
		}
	}
}

func homeOf(tenant *tree.Context) model.Path {
	return isolation.Home(tenant.Path, tenant.SettingNamed(isolation.SettingWorker).Text())
}
