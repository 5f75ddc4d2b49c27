package tenants

import (
	"context"
	"sync"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

type samples = [variableCount]model.Sample

// publisher returns the round that publishes the variables of all tenants where they have changed.
func (s *Service) publisher() func(context.Context) {
	published := map[model.ContextID]*samples{}
	return func(ctx context.Context) {
		var batch tree.Batch
		now, before := model.TimeOf(s.Now()), published
		published = make(map[model.ContextID]*samples, len(before))
		probes := sync.OnceValue(func() map[model.Path][]isolation.Probe { return isolation.Probes(s.Tree) })
		s.eachTenant(func(tenant *tree.Context, a *account) {
			s.publishProbes(tenant.Path, probes()[tenant.Path])
			s.publishInvitations(ctx, tenant.Path)
			if tenant.Slots.Count != variableCount {
				return
			}
			current := s.samplesOf(tenant, a)
			last := before[tenant.ID]
			published[tenant.ID] = current
			for i, sample := range current {
				if last == nil || last[i].Quality != sample.Quality || !last[i].Value.Equal(sample.Value) {
					sample.Source = now
					batch.Add(tenant.Slots.First+tree.Slot(i), sample)
				}
			}
		})
		if len(published) > 0 {
			s.Tree.Publish(&batch)
		}
	}
}

func (s *Service) samplesOf(tenant *tree.Context, a *account) *samples {
	home, out := homeOf(tenant), &samples{}
	state, detail := s.stateOf(tenant, a)
	out[variableState].Value = model.String(state)
	out[variableDetail].Value = model.String(detail)
	m, _ := s.moves.of(tenant.Path.Base())
	out[variableMovingTo].Value = model.String(m.To)
	out[variableHome].Value = model.Ref(model.Address{Path: home})
	if home == tenant.Path {
		s.mu.Lock()
		used := s.recentUsageOf(tenant, a)
		out[variableDevices].Value = model.Int64(used.devices)
		out[variableContexts].Value = model.Int64(used.contexts)
		out[variableEvents].Value = model.Int64(a.eventsAt(s.Now()))
		out[variableRefused].Value = model.Int64(a.refused)
		out[variableStorage].Value = a.storage
		s.mu.Unlock()
	}
	for i := variableDevices; i < variableCount; i++ {
		if home != tenant.Path { // the worker's figure, with its quality
			reading, _ := s.Tree.Read(model.Address{Path: home, Name: tenantSchema.Variables[i].Name})
			if reading.Sample.Value.Type() == model.TypeInt64 {
				out[i] = model.Sample{Value: reading.Sample.Value, Quality: reading.Sample.Quality}
			}
		}
		if out[i].Value.IsNone() {
			out[i].Quality = model.QualityNotRead
		}
	}
	return out
}

func (s *Service) stateOf(tenant *tree.Context, a *account) (state, detail string) {
	worker := tenant.SettingNamed(isolation.SettingWorker).Text()
	s.mu.Lock()
	problem := a.problem
	s.mu.Unlock()
	m, moving := s.moves.of(tenant.Path.Base())
	switch {
	case s.removerOf(tenant) != "":
		return stateFailing, "its removal has begun, and has not ended yet"
	case worker == "":
	case moving && m.isStopped() && s.Now().Sub(m.Since) > maxStopped:
		return stateFailing, "it runs nowhere, because its move to " + m.To + " does not get on" + controller.Because(m.problem)
	case moving && m.problem != "":
		return stateMoving, "to " + m.To + ": " + moveSteps[m.Step].text + ", but " + m.problem
	case moving:
		return stateMoving, "to " + m.To + ": " + moveSteps[m.Step].text
	case !s.reachable(worker):
		return stateStale, "the worker " + worker + " is unreachable"
	case !s.isBehind(tenant):
	case problem != "":
		return stateFailing, problem
	default:
		return stateStarting, "its settings are on their way to " + worker
	}
	return stateOK, ""
}
