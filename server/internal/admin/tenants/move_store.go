package tenants

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/server/internal/admin/tenants/transfer"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// moveSpace has a record for each unfinished move, by the tenant's name.
const moveSpace = "tenant-moves"

// moveStep is what a move does next. Every step can be repeated.
type moveStep string

// The steps of a move, in their order. From stepStopping to stepStarting, the tenant may run nowhere.
const (
	stepCopying    moveStep = "copying"
	stepStopping   moveStep = "stopping"
	stepDelivering moveStep = "delivering"
	stepStarting   moveStep = "starting" // its setting worker is the target
	stepFollowing  moveStep = "following"
	stepVerifying  moveStep = "verifying"
	stepCleaning   moveStep = "cleaning"

	stepCanceling moveStep = "canceling" // the tenant has not stopped
)

// move is the move of a tenant between two workers.
type move struct {
	Name  string    `json:"name"`
	From  string    `json:"from"`
	To    string    `json:"to"` // From, if the tenant has stopped and returns there
	By    string    `json:"by"` // whose rights apply, for runas.Parse
	Step  moveStep  `json:"step"`
	Since time.Time `json:"since"` // when the step began
	// Copied is where the copy of the past continues once the tenant has stopped.
	Copied transfer.Cursor `json:"copied"`
	// Abandoned are the former targets, which may have a part of the tenant.
	Abandoned []string `json:"abandoned,omitempty"`

	problem string // why the step has failed last
}

func (m *move) isStopped() bool {
	return m.Step == stepStopping || m.Step == stepDelivering || m.Step == stepStarting
}

// retarget sends a tenant that is stopping or has stopped to another worker, or back to its own.
func (m *move) retarget(worker string, now time.Time) {
	if worker != m.To {
		m.Abandoned = append(slices.Clip(m.Abandoned), m.To)
	}
	m.To = worker
	m.Step = stepStopping
	m.Since = now
	m.Copied = transfer.Cursor{}
}

// moves keeps the records in memory.
type moves struct {
	wake     chan struct{} // capacity 1
	changing sync.Mutex    // held while one is changed and committed

	mu     sync.Mutex // guards byName
	byName map[string]move
}

func (all *moves) of(tenant string) (move, bool) {
	all.mu.Lock()
	defer all.mu.Unlock()
	m, there := all.byName[tenant]
	return m, there
}

func (all *moves) list() []move {
	all.mu.Lock()
	defer all.mu.Unlock()
	return slices.SortedFunc(maps.Values(all.byName), func(a, b move) int { return a.Since.Compare(b.Since) })
}

// set stores a move, or removes one without a step.
func (all *moves) set(tenant string, m *move) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.byName[tenant] = *m; m.Step == "" {
		delete(all.byName, tenant)
	}
}

func (all *moves) setProblem(tenant, problem string) {
	all.mu.Lock()
	defer all.mu.Unlock()
	if m, there := all.byName[tenant]; there {
		m.problem = problem
		all.byName[tenant] = m
	}
}

func (s *Service) loadMoves(ctx context.Context) error {
	return s.Store.Records(ctx, moveSpace, "", func(name string, value []byte) error {
		var m move
		err := json.Unmarshal(value, &m)
		s.moves.set(name, &m)
		return err
	})
}

// updateMove changes the move of a tenant, which is zero if there is none, and commits it.
func (s *Service) updateMove(ctx context.Context, tenant string, change func(*move) error) error {
	return s.updateMoveWith(tenant, change, func(record store.Change) error {
		_, err := s.Commits.Do(ctx, store.Commit{Changes: []store.Change{record}})
		return err
	})
}

// updateMoveWith is updateMove for a caller that commits further changes with the record.
func (s *Service) updateMoveWith(tenant string, change func(*move) error, commit func(record store.Change) error) error {
	s.moves.changing.Lock()
	defer s.moves.changing.Unlock()
	m, _ := s.moves.of(tenant)
	before := m.Step
	if err := change(&m); err != nil {
		return err
	}
	if m.Step != before {
		m.Since = s.Now()
		m.problem = ""
	}

	var record store.Change = store.DeleteRecord{Space: moveSpace, Key: tenant}
	if m.Step != "" {
		value, _ := json.Marshal(m) // names, numbers and times always encode
		record = store.PutRecord{Space: moveSpace, Key: tenant, Value: value}
	}
	if err := commit(record); err != nil {
		return err
	}
	s.moves.set(tenant, &m)
	controller.Signal(s.moves.wake)
	controller.Signal(s.wakePublisher)
	return nil
}
