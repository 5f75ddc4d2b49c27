package history

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/store"
	"banyan/tree"
)

// A new device continues the history that a removed one has left at its path only if it has the same kind
// and address. Otherwise it gets devices.SettingEarlier, which keeps their series apart. Resetting that joins
// them as a handover would, and devices.SettingJoined tells the tiers above.

// CheckSuccession sets devices.SettingEarlier for a new device, and joins the histories if a proposal resets it.
func (h *History) CheckSuccession(ctx context.Context, p *controller.Proposal) error {
	given, isGiven := p.Given(devices.SettingEarlier)
	if p.Op == controller.OpCreate {
		p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return devices.IsOfSuccession(a.Name) })
		h.publishJoins(p, h.handovers.index.Load().lineages[p.Restores])
		earlier, err := h.earlierDevice(ctx, p)
		if earlier != "" && h.cfg.Releases.CanStore(p.Schema.Kind, devices.SettingEarlier) {
			p.Settings = append(p.Settings, model.Argument{Name: devices.SettingEarlier, Value: model.String(earlier)})
		}
		return err
	}

	if joined, isGiven := p.Given(devices.SettingJoined); isGiven && joined.Text() != p.At.SettingNamed(devices.SettingJoined).Text() {
		return invalid.Setting(devices.SettingJoined, "leave it as it is", "only the node sets it")
	}
	switch present := p.At.SettingNamed(devices.SettingEarlier).Text(); {
	case !isGiven || given.Text() == present:
		return nil
	case given.Text() != "":
		return invalid.Setting(devices.SettingEarlier, "reset it to join the two histories", "only the node sets it")
	default:
		path, _ := model.ParsePath(present) // the node has written it
		return h.join(ctx, p, path)
	}
}

// earlierDevice returns the value of devices.SettingEarlier for a proposed device.
func (h *History) earlierDevice(ctx context.Context, p *controller.Proposal) (string, error) {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	err := h.loadFormer(ctx)
	was := f.known[p.Path.String()]
	if c, there := h.cfg.Tree.Lookup(p.Path); there { // the same batch removes it
		was = f.record(c.ID, c.Path)
	}
	h.proposeAddition(p, was.ID != "" || !p.Restores.IsZero())

	switch {
	case was.Identity == "":
		return "", err
	case was.ID == p.Restores.String():
		return was.Earlier, err
	case was.Identity == devices.Identity(p.Schema, p.After):
		return "", err
	}
	return p.Path.String(), err
}

// EarlierAt returns devices.SettingEarlier for a device that moves to the path of a removed one. It has a history
// of its own, so it never continues that one's unasked.
func (h *History) EarlierAt(ctx context.Context, c *tree.Context, to model.Path) ([]model.Argument, error) {
	f := &h.former
	f.mu.Lock()
	defer f.mu.Unlock()
	err := h.loadFormer(ctx)
	was := f.known[to.String()]
	id, _ := model.ParseContextID(was.ID) // the node has written it
	if was.Identity == "" || h.HasHeir(id) || !h.cfg.Releases.CanStore(c.Schema.Kind, devices.SettingEarlier) {
		return nil, err
	}
	return []model.Argument{{Name: devices.SettingEarlier, Value: model.String(to.String())}}, err
}

// join adds to a proposal the lineage by which its device continues what was left at a path.
func (h *History) join(ctx context.Context, p *controller.Proposal, path model.Path) error {
	if !p.Rights.Decide(access.Question{Principal: p.By, Entity: access.EverythingBelow(path), Need: model.RightView}).Allowed {
		return model.Errorf(model.KindDenied, "denied by %s: view is needed on all of the earlier device", h.cfg.Name)
	}
	left, err := h.leftAt(ctx, p.At, path)
	if err != nil || len(left) == 0 {
		return err
	}

	earlier := h.predecessorAt(path, p.At.ID)
	earlier.Kinds = map[model.Path]string{}
	for _, r := range left {
		below, _ := path.Below(r.Context.Path)
		earlier.Contexts[below], earlier.Kinds[below] = r.Context.ID, r.Context.Schema.Kind
		earlier.Until = r.Until
	}
	joined := lineage{p.Path, append(slices.Clone(h.handovers.index.Load().lineages[p.At.ID].Predecessors), earlier)}
	h.publishJoins(p, joined)

	value, _ := json.Marshal(joined) // paths and IDs always encode
	p.Also = append(p.Also, store.PutRecord{Space: spaceHandovers, Key: p.At.ID.String(), Value: value})
	p.Done = func() {
		h.handovers.mu.Lock()
		defer h.handovers.mu.Unlock()
		if err := h.loadHandovers(context.WithoutCancel(ctx)); err != nil {
			h.cfg.Log.Warn("a joined history is shown only after a restart", "path", p.Path, "error", err)
		}
	}
	return nil
}

// publishJoins adds devices.SettingJoined to a proposal, if a user has joined earlier devices in a lineage.
func (h *History) publishJoins(p *controller.Proposal, l lineage) {
	var ids []string
	for _, earlier := range l.Predecessors {
		if id, has := earlier.Contexts[model.Root]; has && earlier.Kinds != nil {
			ids = append(ids, id.String())
		}
	}
	if len(ids) > 0 && h.cfg.Releases.CanStore(p.Schema.Kind, devices.SettingJoined) {
		p.Settings = slices.DeleteFunc(p.Settings, func(a model.Argument) bool { return a.Name == devices.SettingJoined })
		p.Settings = append(p.Settings, model.Argument{Name: devices.SettingJoined, Value: model.String(strings.Join(ids, ","))})
	}
}

// leftAt returns the series that other devices than one have left at and below a path, the oldest first.
func (h *History) leftAt(ctx context.Context, device *tree.Context, path model.Path) ([]Removed, error) {
	left, err := h.ownRemoved(ctx, []model.Path{path})
	left = slices.DeleteFunc(left, func(r Removed) bool {
		isOwnPart := r.Context.Path != path && subjects.IsOlder(device.ID, r.Context.ID) && device.Path == path
		return isOwnPart || r.Context.ID == device.ID
	})
	slices.SortStableFunc(left, func(a, b Removed) int { return cmp.Compare(a.Until, b.Until) })
	return left, err
}

// earlierAt returns the series that an earlier device has left at the address of an own variable, if the caller
// could see it without the present one.
func (r *resolver) earlierAt(ctx context.Context, current archive.Key) (found []source) {
	listed, _ := r.removedAround(ctx, current.Path) // if it fails, so does reading the series
	i, exists := slices.BinarySearchFunc(listed, current.Address, compareAddress)
	if !exists || current.IsCopy() || listed[i].Context.ID == current.Context {
		return nil
	}
	old := &listed[i]
	if r.cfg.Router.Decide(r.who, entity(old.Context, current.Name), model.RightView, false).Allowed && codec.Continues(old.Variable.Type, current.Type) {
		found = append(found, source{key: archive.KeyOf(old.Context, old.Variable), unit: old.Variable.Unit})
	}
	return found
}

// isSucceeded returns Removed.Succeeded for the nth series of an owner's list. isTaken says that a variable has its address.
func (h *History) isSucceeded(all []Removed, n int, isTaken bool) bool {
	r := &all[n]
	if !isTaken {
		return n > 0 && all[n-1].Address() == r.Address()
	}
	_, isApart := subjects.KeptApart(h.cfg.Tree, r.Context.Path)
	return isApart && len(h.cfg.Tree.ByID(r.Context.ID)) == 0
}
