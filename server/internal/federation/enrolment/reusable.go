package enrolment

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// Limits of reusable invitations.
const (
	maxReusable    = 100
	maxUses        = 10_000
	defaultWaiting = 100
	maxWaiting     = 1000
)

// InviteMany implements /links:invite_many.
func (l *Enrolment) InviteMany(ctx context.Context, args controller.Arguments, by string) ([]model.Argument, error) {
	if err := l.checkClusterVersion(); err != nil {
		return nil, err
	}
	wanted, err := termsOf(args)
	if err != nil {
		return nil, err
	}
	return l.inviteMany(ctx, &wanted, args, by)
}

func (l *Enrolment) inviteMany(ctx context.Context, wanted *terms, args controller.Arguments, by string) ([]model.Argument, error) {
	defer l.HoldJoins()()
	all, err := l.reusables(ctx)
	if err != nil {
		return nil, err
	}
	r, exists := all[wanted.Name]
	exists = exists && !l.isAbandoned(&r)
	switch {
	case !exists:
		if r, err = l.createReusable(ctx, wanted, args, by); err != nil {
			return nil, err
		}
	case r.Revoked: // a playbook that runs again must not undo that
		return nil, &model.Error{Kind: model.KindExists, Detail: "the invitation " + r.Name + " was revoked", Remedy: "give another name"}
	case r.terms != *wanted:
		return nil, &model.Error{Kind: model.KindExists, Detail: "an invitation called " + r.Name + " exists with other terms", Remedy: "give another name"}
	}

	token, err := l.Config.Sealer.Open(r.Token, model.ContextID{}, spaceReusable)
	if err != nil {
		return nil, err
	}
	return []model.Argument{
		{Name: "token", Value: model.String(string(token))}, {Name: "expires", Value: model.Instant(model.TimeOf(r.Until))},
		{Name: "state", Value: model.String(r.state(l.Config.Reached()))}, {Name: "created", Value: model.Bool(!exists)},
	}, nil
}

// checkClusterVersion fails while the cluster has a member that does not know about approvals. As
// the leader, that member would send secrets to any probe.
func (l *Enrolment) checkClusterVersion() error {
	if l.Config.Releases.CanStore(controller.KindLink, links.SettingApproval) {
		return nil
	}
	return &model.Error{Kind: model.KindConflict, Detail: "reusable invitations are newer than the cluster version", Remedy: "upgrade all members first"}
}

func termsOf(args controller.Arguments) (terms, error) {
	t := terms{
		Name: args.Text("name", ""), Uses: args["uses"].Int64(), MaxWaiting: defaultWaiting, Lifetime: pki.TokenLifetime,
		AutoApprove: args["auto_approve"].Bool(), Addresses: args.Text("addresses", ""),
	}
	if v := args["max_waiting"]; !v.IsNone() {
		t.MaxWaiting = v.Int64()
	}
	if v := args["expires"]; !v.IsNone() {
		t.Lifetime = v.Duration()
	}

	folder, isTemplate := strings.CutSuffix(args.Text("mount", ""), "/{name}")
	switch {
	case !validName.MatchString(t.Name):
		return t, model.Errorf(model.KindInvalid, "the name of an invitation has %s", nameRule)
	case t.Uses < 1 || t.Uses > maxUses:
		return t, model.Errorf(model.KindInvalid, "uses must be from 1 to %d", maxUses)
	case t.MaxWaiting < 1 || t.MaxWaiting > maxWaiting:
		return t, model.Errorf(model.KindInvalid, "max_waiting must be from 1 to %d", maxWaiting)
	case !isTemplate || strings.Trim(folder, "/") == "": // at the root, a probe could take a name such as "tenants"
		return t, &model.Error{Kind: model.KindInvalid, Detail: "the mount of a reusable invitation is a folder followed by {name}", Remedy: "write it like '/sites/{name}'"}
	}

	tags, err := mergeTags("", args.Text("tags", ""))
	if err != nil {
		return t, err
	}
	t.Tags = tags
	if t.Asks, err = AsksOf(args); err != nil {
		return t, err
	}
	t.Folder, err = model.ParsePath(folder)
	return t, err
}

func (l *Enrolment) createReusable(ctx context.Context, wanted *terms, args controller.Arguments, by string) (reusable, error) {
	if _, exists := l.LinkNamed(wanted.Name); exists {
		return reusable{}, &model.Error{Kind: model.KindExists, Detail: "a link called " + wanted.Name + " exists already", Remedy: "give another name"}
	}
	addresses, err := l.ownAddresses(args)
	if err != nil {
		return reusable{}, err
	}
	forgotten, err := l.admitReusable(ctx, wanted)
	if err != nil {
		return reusable{}, err
	}

	now := l.Config.Reached()
	token, err := pki.NewReusableToken(l.Self.Node, addresses, wanted.Asks, now, wanted.Lifetime)
	if err != nil {
		return reusable{}, err
	}
	r := reusable{
		terms: *wanted, Hash: token.Secret.Hash(), By: by, Until: token.Expires, Restore: l.latestRestore(),
		Token: l.Config.Sealer.Seal([]byte(token.Reveal()), model.ContextID{}, spaceReusable),
	}
	return r, l.saveReusable(ctx, &r, forgotten...)
}

// admitReusable checks the folder and the limits for a new invitation. If the node is at its limit, it returns
// the change that deletes an ended one.
func (l *Enrolment) admitReusable(ctx context.Context, wanted *terms) ([]store.Change, error) {
	all, err := l.reusables(ctx)
	if err != nil {
		return nil, err
	}
	if wanted.ContextID != "" {
		return nil, l.checkTenantsLimit(all, wanted.Folder)
	}

	all = maps.Clone(all)
	maps.DeleteFunc(all, func(_ string, r reusable) bool { return r.ContextID != "" })
	if err := l.checkFolder(wanted.Folder); err != nil || len(all) < maxReusable {
		return nil, err
	}
	for _, r := range slices.SortedFunc(maps.Values(all), func(a, b reusable) int { return a.Until.Compare(b.Until) }) {
		if r.state(l.Config.Reached()) != invitationOpen && len(l.waiting(r.Name)) == 0 {
			return []store.Change{store.DeleteRecord{Space: spaceReusable, Key: r.Name}}, nil
		}
	}
	return nil, &model.Error{Kind: model.KindExhausted, Detail: "a node has at most 100 reusable invitations", Remedy: "revoke one, and approve or reject its probes"}
}

// revokeReusable revokes the reusable invitation of a name, and reports whether there is one.
func (l *Enrolment) revokeReusable(ctx context.Context, name string) (bool, error) {
	defer l.HoldJoins()()
	all, err := l.reusables(ctx)
	r, exists := all[name]
	if !exists || r.Revoked {
		return exists, err
	}
	r.Revoked, r.Token = true, nil
	return true, l.saveReusable(ctx, &r)
}

// checkNotReusable refuses a name that a reusable invitation already has, since both kinds of
// invitation are revoked by name.
func (l *Enrolment) checkNotReusable(ctx context.Context, name string) error {
	all, err := l.reusables(ctx)
	if _, exists := all[name]; exists {
		return &model.Error{Kind: model.KindExists, Detail: "a reusable invitation is called " + name, Remedy: "give another name"}
	}
	return err
}

// reusableRows returns the reusable invitations as rows of /links:invitations.
func (l *Enrolment) reusableRows(ctx context.Context) (rows [][]model.Value, err error) {
	all, err := l.reusables(ctx)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		r, approval := all[name], "manual"
		if l.autoApproves(&r) {
			approval = links.ApprovalAutomatic
		}
		rows = append(rows, []model.Value{
			model.String(name), model.String(links.RoleConsumer), model.String(r.By), model.Instant(model.TimeOf(r.Until)),
			model.String(r.state(l.Config.Reached())), model.String(""), model.Bool(false),
			model.Int64(r.Used), model.Int64(r.Uses), model.String(approval),
		})
	}
	return rows, err
}
