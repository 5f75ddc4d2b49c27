package sites

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/access"
	"banyan/devices"
	"banyan/internal/batchid"
	"banyan/internal/text/secrettext"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/storedprofiles"
	"banyan/server/internal/timeseries/history"
	"banyan/tree"
)

// handover is one request to hand a device over.
type handover struct {
	*Service
	who  access.Principal
	q    *apiv1.HandOverRequest
	move *references.Move
	// batch marks its requests, so that an undo cannot revert a part of the handover.
	batch batchid.Batch

	old       []tree.Context // the device, then its parts
	oldIsDown bool
	resumes   bool     // an interrupted handover has created the new device
	newOwner  tree.Hop // the new owner
	create    router.Edit
	secrets   []string
	meters    []adoption
	orphaned  []router.Request // unset the references of the old node's other devices
	notes     []references.Note
}

// plan checks all that can be checked before anything changes.
func (h *handover) plan(ctx context.Context) error {
	if err := h.findDevice(ctx); err != nil {
		return err
	}
	if err := h.findNewOwner(); err != nil {
		return err
	}
	if err := h.checkUnassigned(); err != nil {
		return err
	}

	err := h.apply(ctx, true, router.Edit{Op: controller.OpRemove, Path: h.move.From, Below: true})
	kind := model.KindOf(err)
	if h.oldIsDown = kind == model.KindUnavailable || kind == model.KindTimeout; err != nil && !h.oldIsDown {
		return err
	}

	if h.oldIsDown && h.hasHiddenChild() { // otherwise its node has checked that
		return controller.HiddenChild(h.move.From)
	}

	h.move.Lingers = h.oldIsDown
	if err := h.cfg.Router.CheckRestrictions(ctx, h.who, h.move, !h.q.GetLeaveRights()); err != nil {
		return err
	}
	if err := h.compareProfiles(); err != nil {
		return err
	}
	if !h.resumes {
		if err := h.planDevice(ctx); err != nil {
			return err
		}
		if err := h.checkCreate(ctx); err != nil {
			return err
		}
	}
	h.meters = h.adoptMeters(nil, model.Root, h.move)
	for _, a := range h.meters {
		if h.sees(h.who, &a.original) {
			h.note(&a.original, references.Note{Setting: a.setting, Outcome: references.Carried, Detail: "to " + a.create.Path.String() + " at " + h.cfg.Name})
		}
	}
	if h.q.GetDryRun() {
		h.carry(ctx, true)
		h.carryLearned(ctx, true)
	}
	return nil
}

// findDevice loads the device and its parts. The caller must see all of them, since their whole history
// will be readable at the new path.
func (h *handover) findDevice(ctx context.Context) error {
	at := model.Address{Path: h.move.From}
	device, err := h.cfg.Router.Look(h.who, opHandOver, at)
	if err != nil {
		return err
	}
	if err := h.cfg.Router.Decide(h.who, access.Entity{Path: at.Path, Kind: device.Schema.Kind}, model.RightConfigure, true).Err(opHandOver, at); err != nil {
		return err
	}
	if !h.cfg.Kinds.IsDevice(device.Schema.Kind) {
		return model.Errorf(model.KindUnsupported, "only a device can be handed over, and this is of the kind %s", device.Schema.Kind)
	}
	if err := h.findInterrupted(ctx, device.ID); err != nil {
		return err
	}
	if h.cfg.History.HasHeir(device.ID) && !h.resumes {
		return &model.Error{Kind: model.KindConflict, Detail: "it has been handed over already", Remedy: "remove it, unless that is queued"}
	}
	if h.cfg.History.Handovers(device.ID) >= history.MaxHandovers {
		return model.Errorf(model.KindExhausted, "a device can be handed over %d times at most", history.MaxHandovers)
	}

	h.old, _ = h.cfg.Tree.Snapshot(at.Path)
	slices.SortFunc(h.old, func(a, b tree.Context) int { return a.Path.Compare(b.Path) })
	if len(h.old) == 0 || h.old[0].ID != device.ID {
		return access.NotFound(opHandOver, at)
	}
	for i := range h.old {
		c := &h.old[i]
		if !h.seesAllOf(c) {
			return model.Errorf(model.KindDenied, "denied by %s: a part of the device is hidden from you", h.cfg.Name)
		}
		h.move.Contexts = append(h.move.Contexts, c.Path)
	}
	return nil
}

func (h *handover) seesAllOf(c *tree.Context) bool {
	hidesVariable := slices.ContainsFunc(c.Schema.Variables, func(v model.Variable) bool {
		entity := access.Entity{Path: c.Path, Kind: c.Schema.Kind, Name: v.Name, Sort: model.EntryVariable}
		return !h.cfg.Kinds.Declared(c.Schema.Kind).IsSummary(v.Name) && !h.cfg.Router.Decide(h.who, entity, model.RightView, false).Allowed
	})
	hidesSetting := slices.ContainsFunc(c.Schema.Settings, func(s model.Setting) bool { return !s.Secret && !h.seesSetting(h.who, c, s.Name) })
	return h.sees(h.who, c) && !hidesVariable && !hidesSetting
}

// hasHiddenChild reports whether a device that the caller cannot see has the handed-over device as its parent.
func (h *handover) hasHiddenChild() bool {
	others := h.referrers(model.Root, h.cfg.History.Owner(&h.old[0]).Node, h.move.From)
	return slices.ContainsFunc(others, func(c tree.Context) bool {
		parent, _ := c.SettingNamed(devices.SettingParent).Ref()
		return parent.Path == h.move.From && !h.sees(h.who, &c)
	})
}

// findNewOwner finds the node that owns the new path.
func (h *handover) findNewOwner() error {
	device, to := &h.old[0], h.move.To
	if !h.cfg.Router.Decide(h.who, access.Entity{Path: to, Kind: device.Schema.Kind}, model.RightConfigure, true).Allowed {
		return model.Errorf(model.KindDenied, "denied by %s: configure is needed at the new path", h.cfg.Name)
	}
	if c, there := h.cfg.Tree.Lookup(to); there && h.sees(h.who, &c) && !h.resumes {
		return model.Errorf(model.KindExists, "a context already exists at the new path")
	}
	if tenantOf(device.Path) != tenantOf(to) {
		return &model.Error{Kind: model.KindUnsupported, Detail: "a device and its past cannot leave or enter a tenant", Remedy: "create it at the new path, then remove it here"}
	}

	for above := to.Parent(); h.newOwner.Node.IsZero() && !above.IsRoot(); above = above.Parent() {
		if c, there := h.cfg.Tree.Lookup(above); there {
			h.newOwner = h.cfg.History.Owner(&c)
		}
	}
	if h.newOwner.Node == h.cfg.History.Owner(device).Node {
		return &model.Error{Kind: model.KindInvalid, Detail: "the new path is at the same node", Remedy: "use banyan move"}
	}
	return nil
}

// tenantOf returns the path of the tenant, of any node, that contains a path, or "".
func tenantOf(path model.Path) string {
	folder := isolation.Root.String() + "/"
	before, after, inside := strings.Cut(path.String(), folder)
	if !inside {
		return ""
	}
	name, _, _ := strings.Cut(after, "/")
	return before + folder + name
}

// compareProfiles refuses the handover if the new node has a stored profile of the device's profile name
// that differs from the old node's, or that the old node lacks. The same readings would become other values.
func (h *handover) compareProfiles() error {
	device := &h.old[0]
	name := device.SettingNamed("profile").Text()
	below, err := storedprofiles.Folder.Child(name)
	if err != nil {
		return nil //nolint:nilerr // it has no profile that could be stored
	}

	profileAt := func(node model.NodeID, near model.Path) (tree.Context, bool) {
		root, known := h.rootOf(node, near)
		path, _ := root.Join(below)
		c, there := h.cfg.Tree.Lookup(path)
		return c, known && there && c.Schema.Kind == storedprofiles.Kind
	}
	old, hadOne := profileAt(h.cfg.History.Owner(device).Node, device.Path)
	next, hasOne := profileAt(h.newOwner.Node, h.move.To)
	if hasOne && (!hadOne || !sameSettings(&old, &next)) {
		return &model.Error{
			Kind: model.KindConflict, Detail: h.newOwner.Name + " has a different profile called " + name,
			Remedy: "make the two equal, or give the device a profile with a name of its own",
		}
	}
	return nil
}

// planDevice makes the edit that creates the new device.
func (h *handover) planDevice(ctx context.Context) error {
	device := &h.old[0]
	h.create = h.copyOf(device, h.move.To)
	h.create.Settings = slices.DeleteFunc(h.create.Settings, func(a model.Argument) bool {
		target, isRef := h.cfg.Router.Shown(h.who, a.Value).Ref()
		c, there := h.cfg.Tree.Lookup(target.Path)
		targetAtNewOwner := isRef && there && h.cfg.History.Owner(&c).Node == h.newOwner.Node
		if a.Value.Type() != model.TypeRef || targetAtNewOwner {
			return false
		}
		h.note(device, references.Note{Setting: a.Name, Outcome: references.NotRewritten, Detail: "it refers to a context that the new node lacks, and is left unset"})
		return true
	})

	h.planTags()

	var unseen []string
	for _, s := range h.cfg.Kinds[device.Schema.Kind].Schema.Settings {
		switch {
		case s.Local, devices.IsOfSuccession(s.Name):
		case s.Secret:
			h.secrets = append(h.secrets, s.Name)
		case device.Schema.SettingIndex(s.Name) < 0:
			unseen = append(unseen, s.Name)
		}
	}
	if len(unseen) > 0 {
		h.note(device, references.Note{Outcome: references.Unknown, Detail: "these settings are not exported, or newer than its node, and get their defaults: " + strings.Join(unseen, ", ")})
	}
	for i := range h.old[1:] {
		if part := &h.old[1+i]; len(proto.TagsOf(part.Extra)) > 0 {
			h.note(part, references.Note{Outcome: references.NotRewritten, Detail: "set its tags again once the new node has found it"})
		}
	}

	h.dropUnsetSecrets(ctx)
	return h.addSecrets(h.takeMasked())
}

// planTags turns an inherited tag into the device's own if the new place lacks its key, so that the same
// routes and reports select the device. It adds notes for the other tags that change.
func (h *handover) planTags() {
	device := &h.old[0]
	reader := tags.NewReader(h.cfg.Tree, h.cfg.Router.Decider(), h.who)
	before := reader.At(device.Path)
	after := maps.Collect(maps.All(reader.At(h.move.To)))
	own := maps.Collect(maps.All(h.create.Tags))
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if own[key] == "" && after[key] == "" {
			own[key] = before[key]
			tag := key + "=" + before[key]
			h.note(device, references.Note{Outcome: references.Carried, Before: tag, After: tag, Detail: "as a tag of its own"})
		}
	}

	h.create.Tags = own
	maps.Copy(after, own)
	for _, n := range references.TagChanges(references.Note{}, before, after) {
		h.note(device, n)
	}
}

// dropUnsetSecrets asks the old owner which secrets are set. Without an answer, any may be.
func (h *handover) dropUnsetSecrets(ctx context.Context) {
	if h.oldIsDown {
		return
	}
	paths := []model.Path{h.move.From}
	answer, _ := h.cfg.Router.Execute(ctx, h.who, router.SecretsRequest(paths))
	known := router.SecretsIn(&answer, paths)
	h.secrets = slices.DeleteFunc(h.secrets, func(name string) bool {
		set, isKnown := known[model.Address{Path: h.move.From, Name: name}]
		return isKnown && !set
	})
}

// copyOf returns the edit that creates a context again, without its secrets.
func (h *handover) copyOf(c *tree.Context, at model.Path) router.Edit {
	e := router.Edit{Op: controller.OpCreate, Path: at, Kind: c.Schema.Kind, Label: &c.Label, Tags: proto.TagsOf(c.Extra)}
	for i, value := range c.Settings {
		if s := &c.Schema.Settings[i]; !s.Secret && !value.IsNone() && !devices.IsOfSuccession(s.Name) {
			e.Settings = append(e.Settings, model.Argument{Name: s.Name, Value: value})
		}
	}
	return e
}

// takeMasked takes the settings out of the new device that the old node has masked, and returns their names.
// They are asked for like secrets.
func (h *handover) takeMasked() (names []string) {
	h.create.Settings = slices.DeleteFunc(h.create.Settings, func(a model.Argument) bool {
		if !secrettext.HasMask(a.Value) {
			return false
		}
		names = append(names, a.Name)
		h.note(&h.old[0], references.Note{Setting: a.Name, Outcome: references.NotRewritten, Before: a.Value.String(), Detail: "it has a secret: give its whole value again"})
		return true
	})
	h.secrets = append(h.secrets, names...)
	return names
}

func (h *handover) addSecrets(masked []string) error {
	given := h.q.GetSecrets()
	schema := h.cfg.Kinds[h.create.Kind].Schema
	answered := len(given) > 0 || h.q.GetNoSecrets()
	if at := slices.IndexFunc(masked, func(name string) bool { return given[name] == "" }); at >= 0 && (answered || !h.q.GetDryRun()) {
		return &model.Error{
			Kind: model.KindInvalid, Detail: masked[at] + " has a secret, which cannot be read from the old node",
			Remedy: "give its whole value, as with --secret " + masked[at] + "=FILE",
		}
	}
	if len(h.secrets) > 0 && !answered && !h.q.GetDryRun() {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "secrets cannot be read from the old node, and the device may have " + strings.Join(h.secrets, ", "),
			Remedy: "give those that it has, or say that it has none",
		}
	}

	for _, name := range slices.Sorted(maps.Keys(given)) {
		i := schema.SettingIndex(name)
		if i < 0 || !schema.Settings[i].Secret && !slices.Contains(masked, name) {
			return model.Errorf(model.KindInvalid, "a device of the kind %s has no secret %.64q", schema.Kind, name)
		}
		value, err := model.ParseText(schema.Settings[i].Type, given[name])
		if err != nil { // its text would quote the secret
			return model.Errorf(model.KindInvalid, "the secret %s is not of the type %s", name, schema.Settings[i].Type)
		}
		h.create.Settings = append(h.create.Settings, model.Argument{Name: name, Value: value})
	}
	return nil
}

// checkCreate has the new owner check the device.
func (h *handover) checkCreate(ctx context.Context) error {
	err := h.apply(ctx, true, h.create)
	if err == nil {
		return nil
	}

	namesOne := func(names []string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return strings.Contains(err.Error(), name) })
	}
	code, _ := model.CodeOf(err)
	given := slices.Collect(maps.Keys(h.q.GetSecrets()))
	secretsComeLater := h.q.GetDryRun() && len(given) == 0
	switch {
	case namesOne(given) && (code == model.CodeUnknownSetting || model.KindOf(err) == model.KindNotFound):
		return &model.Error{
			Kind: model.KindDenied, Detail: "secrets cannot be written to the new node", Remedy: "set secrets to true in each export on the way to it",
		}
	case secretsComeLater && model.KindOf(err) == model.KindInvalid && namesOne(h.secrets):
		return nil
	}
	return &model.Error{Kind: model.KindOf(err), Detail: "the new node refuses it", Err: err}
}
