package history

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/store"
	"banyan/tree"
)

// An orphan in a tenant of another node may be from an earlier tenant of that name, and the present one must
// not inherit it. So while a tenant's contexts are in the tree, this node notes the lowest number that each
// owner has given one of them in each epoch. Numbers only grow, and an earlier tenant's contexts were created
// before any of this one's. An orphan without such a note is nobody's. No clock is involved.

// spaceTenantOwners maps ownerKey to that lowest number.
const spaceTenantOwners = "history-tenant-owners"

// noteOwnersEvery is how long a context must be in the tree to be noted for sure.
const noteOwnersEvery = 2 * time.Second

const inTenants = "/tenants/"

// inRemoteTenant reports whether a path lies in a tenant of another node.
func inRemoteTenant(path model.Path) bool { return strings.LastIndex(path.String(), inTenants) > 0 }

// tenantAt returns the ID of the tenant of another node that a path lies in. For one on a worker, that is the
// ID of its context at the front node, which stays when it moves.
func (h *History) tenantAt(path model.Path) (model.ContextID, bool) {
	above, below, _ := strings.CutLast(path.String(), inTenants)
	name, _, _ := strings.Cut(below, "/")
	home, _ := model.ParsePath(above + inTenants + name) // it is a part of a path
	tenant, there := h.cfg.Tree.Lookup(home)
	if !there || tenant.Schema.Kind != isolation.Kind {
		return model.ContextID{}, false
	}

	front, worker, onWorker := strings.CutLast(above, isolation.Workers.String()+"/")
	atFront, _ := model.ParsePath(front + inTenants + name) // it is shorter than home
	if c, there := h.cfg.Tree.Lookup(atFront); there && onWorker && c.SettingNamed(isolation.SettingWorker).Text() == worker {
		return c.ID, true
	}
	return tenant.ID, true
}

func ownerKey(tenant, of model.ContextID) string {
	return tenant.String() + " " + of.Node.String() + "/" + of.Epoch.String()
}

// tenantOwners reads spaceTenantOwners.
func (h *History) tenantOwners(ctx context.Context) (map[string]uint64, error) {
	lowest := map[string]uint64{}
	err := h.cfg.Store.Records(ctx, spaceTenantOwners, "", func(key string, value []byte) (err error) {
		lowest[key], err = strconv.ParseUint(string(value), 10, 64)
		return err
	})
	return lowest, err
}

// isOfFormerTenant reports whether a copy lies in a tenant of another node, and is not known to be the present one's.
func (h *History) isOfFormerTenant(key archive.Key, lowest map[string]uint64) bool {
	if !inRemoteTenant(key.Path) {
		return false
	}
	tenant, there := h.tenantAt(key.Path)
	first, noted := lowest[ownerKey(tenant, key.Context)]
	return !there || !noted || key.Context.Number < first
}

// placeInTenant is the same for the addresses that a variable has on each worker.
func placeInTenant(at model.Address) string { return isolation.WithoutWorker(at.Path) + ":" + at.Name }

// formerCopies returns the copies in tenants on workers that get no more samples, by placeInTenant, the latest
// first. A move ends all of a tenant's: another peer sends the new ones, and its own devices get new IDs.
func (h *History) formerCopies(ctx context.Context) (map[string][]archive.Ended, error) {
	keys, err := h.archive.CopiesWhere(ctx, []model.Path{model.Root}, func(key archive.Key) bool {
		if !inRemoteTenant(key.Path) || isolation.WithoutWorker(key.Path) == key.Path.String() {
			return false
		}
		c, _ := h.cfg.Tree.Lookup(cmp.Or(h.cfg.Tree.ByID(key.Context)...))
		return len(c.Route) == 0 || c.Route[0].Node.String() != key.Via || c.Path != key.Path // its buffer stays at the old path
	})
	if err != nil {
		return nil, err
	}
	ended, err := h.archive.Ended(ctx, keys)
	slices.SortFunc(ended, func(a, b archive.Ended) int { return cmp.Compare(b.Until, a.Until) })

	byPlace := map[string][]archive.Ended{}
	for _, e := range ended {
		path := cmp.Or(cmp.Or(h.cfg.Tree.ByID(e.Key.Context)...), e.Key.Path)
		place := placeInTenant(model.Address{Path: path, Name: e.Key.Name})
		byPlace[place] = append(byPlace[place], e)
	}
	return byPlace, err
}

// beforeMoves returns the copies that a variable had while its tenant was on other workers, or earlier on this one.
func (r *resolver) beforeMoves(ctx context.Context, list *orphanList, current archive.Key, isApart bool) (found []source) {
	if len(list.former) == 0 {
		return nil
	}
	for _, e := range list.former[placeInTenant(current.Address)] {
		old, here := e.Key, e.Key
		here.Path = current.Path
		fits := old.Kind == current.Kind && codec.Continues(old.Type, current.Type) && old != current
		isOfReplacedProbe := old.Path == current.Path && old.Via == current.Via && old.Context.Node != current.Context.Node // an orphan, if confirmed
		_, isHandedOver := r.handovers.index.Load().heirs[old.Context]
		isOfAnother := old.Context != current.Context && (isApart || isOfReplacedProbe || r.isOfFormerTenant(here, list.owners) ||
			r.leftBy(ctx, old.Context, current.Address) != nil || isHandedOver)
		if fits && !isOfAnother && !r.isWithheld(old) {
			found = append(found, source{key: old, unit: e.Unit, orphan: true, continued: true})
		}
	}
	return found
}

// runTenantOwners keeps spaceTenantOwners up to date, while this node copies history.
func (h *History) runTenantOwners(ctx context.Context) error {
	var cursor tree.Cursor
	for ; ctx.Err() == nil; backoff.Sleep(ctx, noteOwnersEvery) {
		if len(*h.copies.Load()) == 0 {
			continue
		}
		before := cursor
		if err := h.noteTenantOwners(ctx, &cursor); err != nil && ctx.Err() == nil {
			cursor = before
			h.cfg.Log.Warn("the owners of tenants' contexts cannot be noted yet", "error", err)
		}
	}
	return nil
}

func (h *History) noteTenantOwners(ctx context.Context, cursor *tree.Cursor) error {
	wanted := func(c *tree.Context) bool { return len(c.Route) > 0 && inRemoteTenant(c.Path) }
	delta, _ := cursor.Next(h.cfg.Tree, wanted, func(*tree.Tombstone) bool { return false })
	seen := map[string]uint64{}
	for i := range delta.Contexts {
		c := &delta.Contexts[i]
		tenant, inside := h.tenantAt(c.Path)
		now, _ := h.cfg.Tree.Lookup(c.Path) // after the tenant, which may have been replaced meanwhile
		key := ownerKey(tenant, c.ID)
		if first, known := seen[key]; inside && now.ID == c.ID && (!known || c.ID.Number < first) {
			seen[key] = c.ID.Number
		}
	}
	if len(seen) == 0 {
		return nil
	}

	lowest, err := h.tenantOwners(ctx)
	if err != nil {
		return err
	}
	var changes []store.Change
	for key, number := range seen {
		if first, known := lowest[key]; !known || number < first {
			changes = append(changes, store.PutRecord{Space: spaceTenantOwners, Key: key, Value: strconv.AppendUint(nil, number, 10)})
		}
	}
	if len(changes) == 0 {
		return nil
	}
	defer h.orphans.stale.Store(true)
	_, err = h.cfg.Commits.Do(ctx, store.Commit{Changes: changes})
	return err
}
