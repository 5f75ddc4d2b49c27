package oncall

import (
	"context"
	"time"

	"banyan/model"
	"banyan/tree"
)

// status is the variables of a rota, and the period for which they need not be computed again.
type status struct {
	values      []model.Value // in the order of the schema
	from, until time.Time
}

// run keeps the variables up to date. It checks at each full second, instead of sleeping until the
// next handover, so that it follows changes of the clock.
func (s *Service) run(ctx context.Context) error {
	for {
		var tick <-chan time.Time
		if s.publish() > 0 {
			tick = time.After(time.Second - time.Duration(s.cfg.Now().Nanosecond()))
		}

		select {
		case <-tick:
		case <-s.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

// publish publishes the variables that have changed, and returns the number of rotas.
func (s *Service) publish() int {
	s.publishing.Lock()
	defer s.publishing.Unlock()

	changed := s.changed.Swap(false)
	now := s.cfg.Now().Round(0) // compare by the wall clock
	statuses := map[model.ContextID]status{}
	for _, c := range s.ownRotas() {
		before := s.statuses[c.ID]
		if valid := !changed && !now.Before(before.from) && now.Before(before.until); valid {
			statuses[c.ID] = before
			continue
		}

		statuses[c.ID] = s.statusOf(&c, now)
		var batch tree.Batch
		for i, v := range statuses[c.ID].values {
			if before.values == nil || !before.values[i].Equal(v) {
				batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.TimeOf(now)})
			}
		}
		s.cfg.Tree.Publish(&batch)
	}

	s.statuses = statuses
	return len(statuses)
}

// statusOf computes the variables of a rota.
func (s *Service) statusOf(c *tree.Context, now time.Time) status {
	found := status{from: now, until: now.Add(time.Minute)}
	r, err := s.rotaAt(c)
	if err != nil {
		found.values = []model.Value{model.String(""), {}, model.String(""), model.String(err.Error()), {}}
		return found
	}

	d := s.directoryAt(c.Path)
	shifts := r.Shifts(now, now.Add(lookahead))
	present := shifts[0]
	if present.Until.Before(found.until) {
		found.until = present.Until
	}

	var until, nextGap model.Value
	following := r.At(present.Until)
	if following != present.Duty { // a gap can outlast the outlook
		until = instant(present.Until)
	}
	for _, later := range shifts[1:] {
		if d.problemOf(later.User) != "" {
			nextGap = instant(later.From)
			break
		}
	}

	found.values = []model.Value{d.ifReachable(present.User), until, d.ifReachable(following.User), model.String(d.problemOf(present.User)), nextGap}
	return found
}

func (d Directory) ifReachable(user string) model.Value {
	if d.problemOf(user) != "" {
		return model.String("")
	}
	return model.String(user)
}
