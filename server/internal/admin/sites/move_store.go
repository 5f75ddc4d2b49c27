package sites

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/timeseries/history/transfer"
	"banyan/store"
	"banyan/tree"
)

// spaceMoves has a record for each unfinished move, by the site's old path.
const spaceMoves = "site-moves"

// The states of a move.
const (
	stateWaiting   = "waiting"   // for the site to arrive through the region
	stateBlocked   = "blocked"   // until somebody acts
	stateFinishing = "finishing" // the old link is gone
)

// siteMove is the move of a site below a region. One commit switches the site over: it rewrites the
// settings, removes the old link and sets Switched. Every step before and after it may be repeated.
type siteMove struct {
	From    model.Path   `json:"from"`
	To      model.Path   `json:"to"`
	Region  model.Path   `json:"region"` // the root of its tree here
	Site    model.NodeID `json:"site"`
	Via     model.NodeID `json:"via"` // the peer that leads to the region
	Link    string       `json:"link"`
	By      string       `json:"by"` // whose rights apply, for runas.Parse
	Rights  bool         `json:"rights,omitempty"`
	Force   bool         `json:"force,omitempty"`
	Expires time.Time    `json:"expires"`
	// Authors are those of the site's definitions, as Links.AuthorsAt returns them.
	Authors  map[string]string `json:"authors,omitempty"`
	Switched bool              `json:"switched,omitempty"`
	Rerouted bool              `json:"rerouted,omitempty"` // its history has followed

	status moveStatus
	tries  int // of saving its definitions again
	retry  time.Time
}

// moveStatus is what a move waits for. If about is set, detail is the rest of a sentence that begins with
// the paths of those contexts.
type moveStatus struct {
	state, detail string
	about         []tree.Context
}

// atRegion returns the new path as the region has it.
func (m *siteMove) atRegion() model.Path {
	path, _ := m.Region.Below(m.To)
	return path
}

func (m *siteMove) record() store.Change {
	value, _ := json.Marshal(m) // paths, IDs and texts always encode
	return store.PutRecord{Space: spaceMoves, Key: m.From.String(), Value: value}
}

// siteMoves keeps the records in memory.
type siteMoves struct {
	wake    chan struct{} // capacity 1
	working sync.Mutex    // held while a move is changed, which may wait for other nodes

	mu     sync.Mutex // guards byPath
	byPath map[model.Path]siteMove
}

func (list *siteMoves) at(from model.Path) (siteMove, bool) {
	list.mu.Lock()
	defer list.mu.Unlock()
	m, there := list.byPath[from]
	return m, there
}

func (list *siteMoves) all() []siteMove {
	list.mu.Lock()
	defer list.mu.Unlock()
	return slices.SortedFunc(maps.Values(list.byPath), func(a, b siteMove) int { return a.From.Compare(b.From) })
}

func (list *siteMoves) put(m *siteMove) {
	list.mu.Lock()
	defer list.mu.Unlock()
	list.byPath[m.From] = *m
}

func (list *siteMoves) remove(from model.Path) {
	list.mu.Lock()
	defer list.mu.Unlock()
	delete(list.byPath, from)
}

func (s *Service) loadMoves(ctx context.Context) error {
	defer s.announceMoves()
	return s.cfg.Store.Records(ctx, spaceMoves, "", func(path string, value []byte) error {
		m := siteMove{status: moveStatus{state: stateWaiting}}
		if err := json.Unmarshal(value, &m); err != nil {
			s.cfg.Log.Error("the move of a site cannot be read; prepare it again", "path", path, "error", err)
		} else {
			s.moves.put(&m)
		}
		return nil
	})
}

func (s *Service) saveMove(ctx context.Context, m *siteMove) error {
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{m.record()}}); err != nil {
		return err
	}
	s.moves.put(m)
	s.announceMoves()
	return nil
}

func (s *Service) forgetMove(ctx context.Context, m *siteMove) error {
	forget := store.DeleteRecord{Space: spaceMoves, Key: m.From.String()}
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Changes: []store.Change{forget}}); err != nil {
		return err
	}
	s.moves.remove(m.From)
	s.announceMoves()
	return nil
}

// announceMoves passes the current moves to the router and the history, and wakes runMoves.
func (s *Service) announceMoves() {
	var moves []references.Move
	var arriving []transfer.Arrival
	for _, m := range s.moves.all() {
		if !m.Rerouted { // by then its old path is free for another site
			moves = append(moves, references.Move{From: m.From, To: m.To})
			arriving = append(arriving, transfer.Arrival{Site: m.Site, At: m.To})
		}
	}
	s.cfg.Router.SetSiteMoves(moves)
	s.cfg.History.SetArriving(arriving)
	controller.Signal(s.moves.wake)
}
