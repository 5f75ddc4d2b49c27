package tenants

import (
	"context"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

var _ links.Quotas = (*Service)(nil)

// eventQuotaPoll is how often a probe's replication checks whether the quota has capacity again.
const eventQuotaPoll = time.Second

// AdmitMirrored refuses contexts from a probe that would take its tenant over a quota.
func (s *Service) AdmitMirrored(point model.Path, coming, going []peering.Row) error {
	tenant, inside := isolation.Above(s.Tree, point)
	arriving := s.countable(point, coming)
	leaving := s.countable(point, going)
	if !inside || len(arriving)+len(leaving) == 0 {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	a, freed := s.accountOf(&tenant), usage{}
	a.mounted = true
	for path, r := range leaving {
		delete(a.reserved, path)
		if replacement, replaced := arriving[path]; replaced && replacement.device == r.device {
			delete(arriving, path)
		} else {
			freed.add(r.device)
		}
	}
	if len(arriving) == 0 {
		return nil
	}
	if err := s.checkQuota(&tenant, a, arriving, freed); err != nil {
		return err
	}
	a.reserved = arriving
	return nil
}

// countable returns the rows of a mount that count against the quotas, by their paths here.
func (s *Service) countable(point model.Path, rows []peering.Row) map[model.Path]reservation {
	found := map[model.Path]reservation{}
	for i := range rows {
		row := &rows[i]
		if path, err := point.Join(row.Path); err == nil && countsAgainstQuota(&tree.Context{Schema: row.Schema, Settings: row.Settings}) {
			found[path] = reservation{s.Kinds.IsDevice(row.Schema.Kind), time.Now().Add(reservedFor)}
		}
	}
	return found
}

// AdmitForwarded refuses to create at a probe what AdmitMirrored would refuse afterwards, when it
// could be removed only at the probe.
func (s *Service) AdmitForwarded(point model.Path, q *router.Request) error {
	wanted, freed := map[model.Path]reservation{}, usage{}
	for _, e := range append(slices.Clip(q.Edits), router.Edit{Op: q.Op, Path: q.Path, Kind: q.Kind}) {
		c, there := s.Tree.Lookup(e.Path)
		switch {
		case e.Op == controller.OpCreate && !there:
			wanted[e.Path] = reservation{device: s.Kinds.IsDevice(e.Kind)}
		case e.Op == controller.OpRemove && there:
			freed.add(s.Kinds.IsDevice(c.Schema.Kind))
		}
	}
	tenant, inside := isolation.Above(s.Tree, point)
	if !inside || len(wanted) == 0 {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	return s.checkQuota(&tenant, s.accountOf(&tenant), wanted, freed)
}

// AwaitEventQuota waits until the tenant's event quota has capacity left, and returns half of that: the
// rest is for the probe's other log, and the tenant's other probes.
func (s *Service) AwaitEventQuota(ctx context.Context, point model.Path) (uint64, error) {
	for ; ctx.Err() == nil; backoff.Sleep(ctx, eventQuotaPoll) {
		tenant, inside := isolation.Above(s.Tree, point)
		if !inside {
			continue // the mount is about to go too
		}
		s.mu.Lock()
		capacity := tenant.SettingNamed(settingMaxEvents).Int64() - s.accountOf(&tenant).eventsAt(s.Now())
		s.mu.Unlock()
		if capacity > 0 {
			return (uint64(capacity) + 1) / 2, nil
		}
	}
	return 0, ctx.Err()
}

// CountCopied counts the events of a probe against its tenant's quota.
func (s *Service) CountCopied(point model.Path, events []model.KeptEvent) {
	tenant, inside := isolation.Above(s.Tree, point)
	if !inside {
		return
	}
	var cost int64
	for i := range events {
		cost += costOf(&events[i].Event)
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.accountOf(&tenant).addEvents(s.Now(), cost)
}
