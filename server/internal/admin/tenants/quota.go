package tenants

import (
	"context"
	"maps"
	"slices"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/store"
	"banyan/tree"
)

// usage is what counts against the quotas for devices and contexts.
type usage struct{ devices, contexts int64 }

func (u *usage) add(device bool) {
	u.contexts++
	if device {
		u.devices++
	}
}

// reservation is a context whose commit was admitted but is not in the tree yet. Without it, parallel
// requests could all take the last free place. It expires in case the commit fails.
type reservation struct {
	device bool
	until  time.Time
}

const reservedFor = 30 * time.Second

// countsAgainstQuota is false for open alerts, and for the contexts that checks need.
func countsAgainstQuota(c *tree.Context) bool {
	return c.Schema.Kind != access.KindOpenAlert && !forChecks(c)
}

// incidentKinds do not count against max_contexts, unless they are a probe's. Package keeper limits them.
var incidentKinds = []string{access.KindIncidents, access.KindIncident, access.KindIncidentEntry}

// usageOf counts what is below a tenant, on its probes too. mu is held.
func (s *Service) usageOf(tenant *tree.Context, a *account) usage {
	if head := s.Tree.ChangeHead(); !a.counted || a.mounted && a.head != head {
		a.usage = usage{}
		a.counted = true
		a.head = head
		a.countedAt = time.Now()
		s.Tree.Walk(tenant.Path, nil, func(c *tree.Context) bool {
			ownIncident := controller.Own(c) && slices.Contains(incidentKinds, c.Schema.Kind)
			if c.Path != tenant.Path && countsAgainstQuota(c) && !ownIncident {
				a.usage.add(s.Kinds.IsDevice(c.Schema.Kind))
				delete(a.reserved, c.Path)
			}
			a.mounted = a.mounted || !controller.Own(c)
			return true
		})
	}
	return a.usage
}

// recountEvery is how long the published usage may miss a removal at a probe. Any change on the node
// outdates the count of a tenant with probes, and counting all of them each second would cost too much.
const recountEvery = 10 * time.Second

// recentUsageOf is usageOf for display. mu is held.
func (s *Service) recentUsageOf(tenant *tree.Context, a *account) usage {
	if a.counted && len(a.reserved) == 0 && time.Since(a.countedAt) < recountEvery {
		return a.usage
	}
	return s.usageOf(tenant, a)
}

// Admit refuses a commit that would take a tenant over its quota for devices or contexts.
func (s *Service) Admit(changes []store.Change, isDevice map[model.SchemaHash]bool) error {
	wanted := map[model.Path]map[model.Path]reservation{} // by tenant
	for _, change := range changes {
		create, is := change.(store.Create)
		if !is || create.Schema == s.Kinds[access.KindOpenAlert].Schema.Hash || s.createsForChecks(&create) {
			continue
		}
		if slices.ContainsFunc(incidentKinds, func(kind string) bool { return s.Kinds[kind].Schema.Hash == create.Schema }) {
			continue
		}
		if tenant, inside := isolation.Above(s.Tree, create.Path); inside && !s.Router.Has(create.Path) {
			if wanted[tenant.Path] == nil {
				wanted[tenant.Path] = map[model.Path]reservation{}
			}
			wanted[tenant.Path][create.Path] = reservation{isDevice[create.Schema], time.Now().Add(reservedFor)}
		}
	}
	if len(wanted) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	admitted := map[*account]map[model.Path]reservation{}
	for path, reserved := range wanted {
		if tenant, there := isolation.At(s.Tree, path); there {
			a := s.accountOf(&tenant)
			if err := s.checkQuota(&tenant, a, reserved, usage{}); err != nil {
				return err
			}
			admitted[a] = reserved
		}
	}
	for a, reserved := range admitted {
		a.reserved = reserved
	}
	return nil
}

// checkQuota checks new contexts against the quotas. It adds the account's earlier reservations to wanted.
// freed is what the same change removes. mu is held.
func (s *Service) checkQuota(tenant *tree.Context, a *account, wanted map[model.Path]reservation, freed usage) error {
	total, addsDevice := s.usageOf(tenant, a), false
	total.devices = total.devices - freed.devices
	total.contexts = total.contexts - freed.contexts
	for _, r := range wanted {
		addsDevice = addsDevice || r.device
	}
	for path, r := range a.reserved {
		if again, twice := wanted[path]; twice {
			wanted[path] = reservation{r.device || again.device, again.until}
		} else if time.Now().Before(r.until) {
			wanted[path] = r
		}
	}
	for _, r := range wanted {
		total.add(r.device)
	}
	if limit := tenant.SettingNamed(settingMaxDevices).Int64(); addsDevice && total.devices > limit {
		return isolation.Exceeded(limit, "devices", settingMaxDevices)
	}
	if limit := tenant.SettingNamed(settingMaxContexts).Int64(); total.contexts > limit {
		return isolation.Exceeded(limit, "contexts", settingMaxContexts)
	}
	return nil
}

// admitEvents counts a batch of events against the quota of its context's tenant, or refuses it whole.
func (s *Service) admitEvents(log model.Log, contextID model.ContextID, events []model.Event) error {
	for _, path := range s.Tree.ByID(contextID) {
		tenant, inside := isolation.At(s.Tree, path)
		if !inside {
			continue
		}
		if home := homeOf(&tenant); home != tenant.Path {
			return &model.Error{Kind: model.KindUnsupported, Detail: "the tenant's events are stored on its worker", Remedy: "call " + home.String() + ":" + functionAddEvent}
		}
		if log != model.LogEvent { // the node's own definitions raise an alert for each entry there
			return &model.Error{Kind: model.KindDenied, Detail: "a tenant cannot write to the alert log", Remedy: "use the event log, and an alert definition with log=event"}
		}
		return s.countEvents(&tenant, events)
	}
	return nil
}

func (s *Service) countEvents(tenant *tree.Context, events []model.Event) error {
	var cost int64
	for i := range events {
		cost += costOf(&events[i])
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	a := s.accountOf(tenant)
	limit := tenant.SettingNamed(settingMaxEvents).Int64()
	if a.eventsAt(s.Now())+cost > limit {
		a.refused += int64(len(events))
		return isolation.Exceeded(limit, "events a minute", settingMaxEvents)
	}
	a.addEvents(s.Now(), cost)
	return nil
}

// costOf returns an event's cost against the quota: its size in KiB, rounded up.
func costOf(e *model.Event) int64 { return max(int64(e.Size()+1023)/1024, 1) }

func (a *account) addEvents(now time.Time, cost int64) {
	if a.eventsAt(now) == 0 {
		a.minute = now
	}
	a.events += cost
}

// eventsAt returns the events of the current minute, which begins with its first event.
func (a *account) eventsAt(now time.Time) int64 {
	if since := now.Sub(a.minute); since >= time.Minute || since < 0 {
		a.events = 0
	}
	return a.events
}

// trimAll holds each tenant's history to its quota, and deletes that of removed tenants.
func (s *Service) trimAll(ctx context.Context) {
	s.eachTenant(func(tenant *tree.Context, a *account) {
		limit := tenant.SettingNamed(settingMaxStorage).Int64()
		trimmedLately := a.trimmedTo == limit && time.Since(a.trimmedAt) < time.Minute
		if homeOf(tenant) != tenant.Path || trimmedLately || ctx.Err() != nil {
			return
		}
		size, err := s.History.Trim(ctx, tenant.Path, limit)
		s.mu.Lock()
		defer s.mu.Unlock()
		a.storage = model.Int64(size)
		a.trimmedTo = limit
		a.trimmedAt = time.Now()
		if err != nil && ctx.Err() == nil {
			a.storage = model.Value{}
			s.Log.Warn("a tenant's history cannot be trimmed", "tenant", tenant.Path, "error", err)
		}
	})
	s.mu.Lock()
	deleted := slices.Collect(maps.Keys(s.deleted))
	s.mu.Unlock()
	for _, path := range deleted {
		done := s.Router.Has(path) // creating a new tenant of this name has already deleted the history
		if !done {
			done, _ = s.History.Forget(ctx, path) // the next round tries again
		}
		if done {
			s.mu.Lock()
			delete(s.deleted, path)
			s.mu.Unlock()
		}
	}
}
