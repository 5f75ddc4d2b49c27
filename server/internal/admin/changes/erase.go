package changes

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
)

const operationErase = "erase"

// entrySet holds the indexes of some entries, by their commit.
type entrySet map[slot][]int

// choose returns the entries that a query selects and that pass a test, and their rows.
func (s *Service) choose(ctx context.Context, q *query, passes func(*change) bool) (entrySet, []row, error) {
	wanted, err := s.commitFilter(ctx, q)
	if err != nil {
		return nil, nil, err
	}

	all := entrySet{}
	var rows []row
	err = s.scan(ctx, wanted, func(c *change) {
		hadThePath := c.lineage.superseded && q.ID == "" && containsAny(q.Paths, c.lineage.path)
		isSelected := hadThePath || s.selects(q, c)
		if isSelected && passes(c) {
			all[c.at] = append(all[c.at], c.index)
			rows = append(rows, row{ID: c.id, Time: c.time, Node: s.cfg.Name, Op: c.Op, Path: c.lineage.path, Then: c.Path, Kind: c.Kind})
		}
	})
	return all, rows, err
}

// erase deletes changes of this node, for its administrator.
func (s *Service) erase(ctx context.Context, who access.Principal, q *query) (*answer, error) {
	visible := s.cfg.Router.Decider().MayMatchBelow(who, q.Paths[0]) // or the refusal would show that a site is there
	if visible && s.cfg.Links.Mounted(q.Paths[0]) {
		return nil, &model.Error{Kind: model.KindDenied, Detail: "only an administrator of the node that owns them can erase changes", Remedy: "sign in there"}
	}
	system := access.Entity{Path: controller.SystemPath, Kind: controller.KindNode}
	if err := s.cfg.Router.Decide(who, system, model.RightAdminister, true).Err(operationErase, model.Address{Path: system.Path}); err != nil {
		return nil, err
	}

	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	v := s.viewerFor(who)
	entries, rows, err := s.choose(ctx, q, func(c *change) bool {
		return v.has(access.Entity{Path: c.lineage.path, Kind: c.Kind}, model.RightAdminister)
	})
	if err != nil || len(rows) == 0 {
		return &answer{}, err
	}

	if err := s.eraseSecrets(ctx, entries, rows, s.auditRow(ctx, who, q, fmt.Sprintf("%d changes", len(rows)))); err != nil {
		return nil, err
	}
	return &answer{Rows: rows}, s.eraseEntries(ctx, entries)
}

// EraseRemoved deletes the changes of the wanted paths, with their secrets: those of removed contexts, up to
// the time of their removal.
func (s *Service) EraseRemoved(ctx context.Context, until model.Time, wanted func(model.Path) bool) error {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	entries := entrySet{}
	var rows []row
	err := s.scan(ctx, func(at slot) bool { return at.time <= until+model.Time(time.Minute) }, func(c *change) {
		if c.lineage.exists() {
			return
		}
		// The entries of the removal itself come a moment later, and so may those of a new tenant of that name.
		isOfSuccessor := c.time > until && c.Tenant != "" && len(s.cfg.Tree.ByID(s.idOf(c.Tenant))) > 0
		if !isOfSuccessor && wanted(c.Path) {
			entries[c.at] = append(entries[c.at], c.index)
			rows = append(rows, row{Path: c.Path})
		}
	})
	if err != nil || len(rows) == 0 {
		return err
	}

	audited := store.Audit{Who: "banyan", From: "the node itself", Operation: operationErase, Path: "/tenants", What: fmt.Sprintf("%d changes of a removed tenant", len(rows)), Outcome: audit.OutcomeDone}
	if err := s.eraseSecrets(ctx, entries, rows, audited); err != nil {
		return err
	}
	return s.eraseEntries(ctx, entries)
}

func (s *Service) eraseEntries(ctx context.Context, entries entrySet) error {
	return s.rewrite(ctx, s.log, entries, func(document []byte, indexes []int) ([]byte, error) {
		var r record
		if err := decode(document, &r); err != nil {
			return nil, err
		}
		for _, i := range indexes {
			r.Entries[i] = entry{} // the others keep their index, and with it their ID
		}
		if !slices.ContainsFunc(r.Entries, func(e entry) bool { return e.Op != "" }) {
			return nil, nil
		}
		return encode(r), nil
	})
}

// dropSecrets deletes the replaced secrets that the caller could put back.
func (s *Service) dropSecrets(ctx context.Context, v *viewer, q *query) (*answer, error) {
	s.rewriting.Lock()
	defer s.rewriting.Unlock()
	secrets, err := s.readSecrets(ctx)
	if err != nil {
		return nil, err
	}

	denied := false
	entries, rows, err := s.choose(ctx, q, func(c *change) bool {
		stored := secrets.of(c)
		if stored == nil {
			return false
		}
		if _, visible := v.rowOf(c); !visible {
			return false
		}
		for name := range stored.Sealed {
			if !v.has(access.Entity{Path: c.lineage.path, Kind: c.Kind, Sort: model.EntrySetting, Name: name, Secret: true}, model.RightConfigure) {
				denied = true
				return false
			}
		}
		return true
	})
	a := &answer{Rows: rows}
	if denied {
		a.Gaps = []gap{{Node: s.cfg.Name, Cause: causeDenied}}
	}
	if err != nil || len(rows) == 0 {
		return a, err
	}
	return a, s.eraseSecrets(ctx, entries, rows, s.auditRow(ctx, v.who, q, fmt.Sprintf("the replaced secrets of %d changes", len(rows))))
}

func (s *Service) auditRow(ctx context.Context, who access.Principal, q *query, what string) store.Audit {
	return store.Audit{
		Who: audit.Text(auth.Actor(ctx, who)), From: audit.Text(router.WhereFrom(ctx, who)), Operation: operationErase,
		Path: q.Paths[0].String(), Name: q.ID, What: what, Outcome: audit.OutcomeDone,
	}
}

// eraseSecrets audits an erasure, and deletes the replaced secrets of its entries.
func (s *Service) eraseSecrets(ctx context.Context, entries entrySet, rows []row, audited store.Audit) error {
	if err := s.commit(ctx, audited); err != nil {
		return err
	}

	var paths []model.Path
	for i := range rows {
		paths = append(paths, rows[i].Path)
	}
	for _, drop := range s.cfg.DropSecrets {
		if err := drop(ctx, paths); err != nil {
			return err
		}
	}

	return s.rewrite(ctx, s.secrets, entries, func(document []byte, indexes []int) ([]byte, error) {
		var stored map[int]*replacedSecrets
		if err := decode(document, &stored); err != nil {
			return nil, err
		}
		for _, i := range indexes {
			delete(stored, i)
		}
		if len(stored) == 0 {
			return nil, nil
		}
		return encode(stored), nil
	})
}

// rewrite replaces the documents that have chosen entries with shorter ones, or with none.
func (s *Service) rewrite(ctx context.Context, on documentStore, entries entrySet, shorter func(document []byte, indexes []int) ([]byte, error)) error {
	type commit struct {
		changes      []store.Change
		bytes, freed int64
	}
	commits := []*commit{{}}
	err := on.newestFirst(ctx, func(at slot, document []byte) error {
		if entries[at] == nil {
			return nil
		}
		rest, err := shorter(document, entries[at])
		if err != nil {
			return err
		}

		last := commits[len(commits)-1]
		if len(last.changes) >= deletesPerCommit || last.bytes+int64(len(rest)) > partBytes {
			last = &commit{}
			commits = append(commits, last)
		}
		deletions := on.delete(at, len(document))
		records := on.put(at, rest)
		last.changes = slices.Concat(last.changes, deletions, records)
		last.bytes += int64(len(rest))
		last.freed += sizeOf(len(deletions), len(document)) - sizeOf(len(records), len(rest))
		return nil
	})
	if err != nil {
		return err
	}

	for _, c := range commits {
		if len(c.changes) == 0 {
			continue
		}
		if err := s.commit(ctx, slices.Insert(c.changes, 0, store.Change(store.Erasure))...); err != nil {
			return err
		}
		if on == s.log {
			s.size.Add(-c.freed)
		}
	}
	return nil
}
