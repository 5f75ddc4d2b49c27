package sites

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/reporting/meterscope"
	"banyan/tree"
)

// carry copies the old node's definitions that are about the device to the new node, and returns the
// originals. It adds notes for all other settings below this node that concern the device.
func (h *handover) carry(ctx context.Context, dryRun bool) (carried []tree.Context) {
	device := &h.old[0]
	newRoot, hasNewRoot := h.rootOf(h.newOwner.Node, h.move.To)
	hops := device.Route
	if controller.Own(device) {
		hops = tree.Route{h.cfg.History.Owner(device)}
	}

	for i, hop := range hops {
		root, known := h.rootOf(hop.Node, device.Path)
		if !known {
			h.notes = append(h.notes, references.Note{Node: hop.Name, Outcome: references.Unknown, Detail: "it does not export /system: check its settings"})
			continue
		}

		texts := h.moveBetween(root, newRoot)
		isOwner := i == len(hops)-1
		for _, c := range h.referrers(root, hop.Node, device.Path) {
			declared := h.cfg.Kinds.Declared(c.Schema.Kind)
			mentions := mentionsIn(&c, declared, texts, h.move)
			isDevice := h.cfg.Kinds.IsDevice(c.Schema.Kind)
			switch {
			case !h.seesAllOf(&c), c.Schema.Kind == kindMeterChange, c.Schema.Kind == meterscope.Kind: // see meters.go
			case isOwner && isDevice:
				h.unsetReferences(&c, mentions)
			case controller.Own(&c) && c.Schema.Kind != access.KindOverride: // it can name the new path, so rewriteLocalSettings handles it
			case len(mentions) == 0:
				if isOwner && hasNewRoot {
					h.noteDeselected(&c, texts, root, newRoot)
				}
			case isOwner && hasNewRoot && declared.Traits.Carried:
				reason := h.carryOne(ctx, dryRun, &c, mentions, root, newRoot)
				h.noteMentions(&c, mentions, reason)
				if reason == "" && !h.cfg.Kinds.IsRecord(&c) { // a record stays, for the old path
					carried = append(carried, c)
				}
			default:
				h.noteMentions(&c, mentions, "it stays at "+hop.Name)
			}
		}
	}
	return carried
}

// moveBetween returns the move with the paths that the two nodes at these roots have.
func (h *handover) moveBetween(root, newRoot model.Path) *references.Move {
	m := &references.Move{}
	m.From, _ = root.Below(h.move.From)
	m.To, _ = newRoot.Below(h.move.To)
	for _, path := range h.move.Contexts {
		below, _ := root.Below(path)
		m.Contexts = append(m.Contexts, below)
	}
	return m
}

// unsetReferences plans to clear another device's references to the device, such as its parent. A device
// with a dangling reference would not be polled.
func (h *handover) unsetReferences(c *tree.Context, mentions []mention) {
	for _, m := range mentions {
		n := references.Note{Setting: m.setting, Outcome: references.Rewritten, Before: m.before, Detail: "it is unset, since it cannot refer to another node"}
		if entry, _ := router.Settable(c.Schema, m.setting); h.cfg.Router.May(h.who, controller.OpSet, c, m.setting, &entry) != nil {
			n.Outcome = references.NotRewritten
			n.Detail = "you may not change it, and it will be misconfigured"
		} else {
			h.orphaned = append(h.orphaned, router.Request{Op: controller.OpSet, Path: c.Path, Name: m.setting})
		}
		h.note(c, n)
	}
}

// carryOne copies one context to the new node. It returns why it could not, or "".
func (h *handover) carryOne(ctx context.Context, dryRun bool, c *tree.Context, mentions []mention, root, newRoot model.Path) (reason string) {
	if mentions[0].others {
		return "it names other paths too, so create one for the device at " + h.newOwner.Name
	}
	if !h.cfg.Router.Decide(h.who, access.Entity{Path: c.Path, Kind: c.Schema.Kind}, model.RightConfigure, true).Allowed {
		return "you may not change it"
	}

	below, _ := root.Below(c.Path)
	at, err := newRoot.Join(below)
	if err != nil {
		return err.Error()
	}
	create := h.copyOf(c, at)
	create.Settings = slices.DeleteFunc(create.Settings, func(a model.Argument) bool {
		return runas.Has(c.Schema) && (a.Name == runas.SettingAuthor || a.Name == runas.SettingPrincipal) // the caller becomes its author
	})
	for i, a := range create.Settings {
		if n := slices.IndexFunc(mentions, func(m mention) bool { return m.setting == a.Name }); n >= 0 {
			create.Settings[i].Value = mentions[n].value
		}
	}

	twin, there := h.cfg.Tree.Lookup(at)
	hasTwin := there && twin.Schema.Kind == c.Schema.Kind
	if h.resumes && hasTwin && h.namesNewDevice(&twin, newRoot) { // it was carried before the interruption
		return ""
	}
	if err := h.apply(ctx, dryRun, create); err != nil {
		return h.newOwner.Name + " refuses it: " + router.ReasonOf(err)
	}
	return ""
}

// namesNewDevice reports whether a context of the new node is about the new device, as one that was carried is.
func (h *handover) namesNewDevice(c *tree.Context, newRoot model.Path) bool {
	here := &references.Move{From: h.move.To, To: h.move.From}
	there := &references.Move{To: h.move.From}
	there.From, _ = newRoot.Below(h.move.To)
	return len(mentionsIn(c, h.cfg.Kinds.Declared(c.Schema.Kind), there, here)) > 0
}

// noteDeselected reports a definition of the old node whose pattern selects the device, unless the new
// node has an equal one of the same name.
func (h *handover) noteDeselected(c *tree.Context, texts *references.Move, root, newRoot model.Path) {
	below, _ := root.Below(c.Path)
	at, _ := newRoot.Join(below)
	detail := h.newOwner.Name + " has none of this name"
	if twin, there := h.cfg.Tree.Lookup(at); there && h.seesAllOf(&twin) {
		if sameSettings(c, &twin) {
			return
		}
		detail = "the one of this name at " + h.newOwner.Name + " has other settings"
	}

	if c.Schema.Kind == access.KindOverride && h.overrides(c) {
		h.note(c, references.Note{Outcome: references.Deselected, Before: c.SettingNamed("check").Text(), Detail: detail})
	}
	for _, setting := range c.Schema.Settings {
		form, holdsPaths := references.FormOf(h.cfg.Kinds.Declared(c.Schema.Kind), setting.Name)
		if pattern := texts.Selecting(form, c.SettingNamed(setting.Name).Text()); holdsPaths && !form.Grants && pattern != "" {
			h.note(c, references.Note{Setting: setting.Name, Outcome: references.Deselected, Before: pattern, Detail: detail})
		}
	}
}

// overrides reports whether an override for a folder, for some tags or for all devices applies to the device.
func (h *handover) overrides(c *tree.Context) bool {
	target, hasTarget := c.SettingNamed("target").Ref()
	selector, err := tags.ParseSelector(c.SettingNamed("tags").Text())
	if err != nil || hasTarget && !target.Path.Contains(h.move.From) {
		return false
	}
	reader := tags.NewReader(h.cfg.Tree, h.cfg.Router.Decider(), h.who)
	return slices.ContainsFunc(h.move.Contexts, func(path model.Path) bool { return selector.Matches(reader.At(path)) })
}

func (h *handover) noteMentions(c *tree.Context, mentions []mention, reason string) {
	for _, m := range mentions {
		n := references.Note{Setting: m.setting, Outcome: references.Carried, Before: m.before, After: m.after, Detail: "to " + h.newOwner.Name}
		if reason != "" {
			n.Outcome = references.NotRewritten
			n.After = ""
			n.Detail = reason
		}
		h.note(c, n)
	}
}

// rootOf returns where a node's root is in this tree, on the way to a path.
func (s *Service) rootOf(node model.NodeID, path model.Path) (root model.Path, known bool) {
	for root = path.Parent(); ; root = root.Parent() {
		system, _ := root.Join(controller.SystemPath)
		if c, there := s.cfg.Tree.Lookup(system); there && c.Schema.Kind == controller.KindNode && s.cfg.History.Owner(&c).Node == node {
			return root, true
		}
		if root.IsRoot() {
			return root, false
		}
	}
}

// sameSettings reports whether two contexts have equal settings, other than their authors and the secrets
// in them, which only one of the two may show.
func sameSettings(a, b *tree.Context) bool {
	masked := func(c *tree.Context, name string) model.Value { return router.Masked(c, name, c.SettingNamed(name)) }
	return a.Schema.Kind == b.Schema.Kind && !slices.ContainsFunc(a.Schema.Settings, func(s model.Setting) bool {
		isAuthor := s.Name == runas.SettingAuthor || s.Name == runas.SettingPrincipal
		return !isAuthor && b.Schema.SettingIndex(s.Name) >= 0 && !masked(a, s.Name).Equal(masked(b, s.Name))
	})
}
