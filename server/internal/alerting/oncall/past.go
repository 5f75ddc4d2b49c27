package oncall

import (
	"context"
	"encoding/json"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/oncall/rota"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
	"banyan/tree"
)

const (
	// pastSpace has a rota.Past for the path of each rota.
	pastSpace = "rota-past"
	// maxPastShifts bounds it.
	maxPastShifts = 2000
)

func (s *Service) pastOf(ctx context.Context, path model.Path) (past rota.Past, err error) {
	raw, found, err := s.cfg.Store.Record(ctx, pastSpace, path.String())
	switch {
	case err != nil:
	case !found: // it has not changed since the upgrade
		past.Changed = s.cfg.Releases.History().Reached(releases.Format7).Truncate(time.Second)
	case json.Unmarshal(raw, &past) != nil:
		past = rota.Past{Changed: s.cfg.Now().Truncate(time.Second)}
	}
	return past, err
}

// closePast returns the change that stores a rota's shifts up to now, for the commit that changes the
// rota. before is nil for a new one.
func (s *Service) closePast(ctx context.Context, path model.Path, before *tree.Context) (store.Change, error) {
	now := s.cfg.Now().Truncate(time.Second)
	closed := rota.Past{Changed: now}
	if before != nil {
		past, err := s.pastOf(ctx, path)
		if err != nil {
			return nil, err
		}
		if r, err := rotaOf(before.SettingNamed); err == nil {
			closed = past.Until(r, now, s.cfg.Cutoff(maxPeriod), maxPastShifts)
		}
	}
	raw, err := json.Marshal(closed)
	return store.PutRecord{Space: pastSpace, Key: path.String(), Value: raw}, err
}

// keepPastOf has a proposal leave the past shifts as they were.
func (s *Service) keepPastOf(ctx context.Context, p *controller.Proposal) error {
	change, err := s.closePast(ctx, p.Path, p.At)
	if err != nil {
		return err
	}
	p.Also = append(p.Also, change)
	return nil
}
