package enrolment

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

// maxListed keeps the table of probes below the size limit of a value.
const maxListed = 1000

// withApproval returns the unrevoked links in one state of approval.
func (l *Enrolment) withApproval(state string) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(l.Tree, controller.LinksPath), func(c tree.Context) bool {
		return links.ApprovalOf(&c) != state || c.SettingNamed(links.SettingRevoked).Bool()
	})
}

// waiting returns the links of an invitation's probes that await approval. An empty name means all
// invitations.
func (l *Enrolment) waiting(invitation string) []tree.Context {
	return slices.DeleteFunc(l.withApproval(links.ApprovalWaiting), func(c tree.Context) bool {
		return invitation != "" && c.SettingNamed(links.SettingJoinedWith).Text() != invitation
	})
}

// ListProbes implements /links:probes.
func (l *Enrolment) ListProbes() []model.Argument {
	t := &model.Table{Columns: []model.Column{
		{Name: "link", Type: model.TypeString}, {Name: "state", Type: model.TypeString}, {Name: "invitation", Type: model.TypeString},
		{Name: "mount", Type: model.TypeString}, {Name: "address", Type: model.TypeString}, {Name: "joined", Type: model.TypeTime}, {Name: "id", Type: model.TypeString},
	}}
	points := map[string]model.Value{}
	for _, mount := range controller.DirectlyBelow(l.Tree, controller.MountsPath) {
		points[mount.SettingNamed(controller.SettingLink).Text()] = mount.SettingNamed(controller.SettingPath)
	}

	waiting := l.waiting("")
	all := slices.Concat(waiting, l.withApproval(links.ApprovalAutomatic))
	for _, c := range all[:min(len(all), maxListed)] {
		point, mounted := points[c.Path.Base()]
		if !mounted {
			point = c.SettingNamed(links.SettingPendingMount)
		}
		t.Rows = append(t.Rows, []model.Value{
			model.String(c.Path.Base()), c.SettingNamed(links.SettingApproval), c.SettingNamed(links.SettingJoinedWith),
			point, c.SettingNamed(links.SettingJoinedFrom), c.SettingNamed(links.SettingJoinedAt), c.SettingNamed(links.SettingPeer),
		})
	}
	return []model.Argument{
		{Name: "probes", Value: model.TableValue(t)}, {Name: "more", Value: model.Int64(int64(len(all) - len(t.Rows)))},
		{Name: "waiting", Value: model.Int64(int64(len(waiting)))},
	}
}

// selected returns the links that a call of approve or reject selects, and the names that match none.
func (l *Enrolment) selected(ctx context.Context, args controller.Arguments) (found []tree.Context, unknown []string, err error) {
	names := controller.SplitList(args.Text("probes", ""))
	invitation := args.Text("invitation", "")
	all, err := l.reusables(ctx)
	switch _, known := all[invitation]; {
	case err != nil:
		return nil, nil, err
	case args["all"].Bool() == (len(names) > 0), len(names) > 0 && invitation != "":
		return nil, nil, model.Errorf(model.KindInvalid, "either name the probes, or choose all that are waiting")
	case invitation != "" && !known:
		return nil, nil, model.Errorf(model.KindNotFound, "there is no reusable invitation %.80q", invitation)
	case len(names) == 0:
		return l.waiting(invitation), nil, nil
	}

	unknown = slices.Clone(names)
	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		link := c.Path.Base()
		peer := c.SettingNamed(links.SettingPeer).Text()
		matches := func(name string) bool { return name == link || name == peer }
		if slices.ContainsFunc(names, matches) {
			found = append(found, c)
			unknown = slices.DeleteFunc(unknown, matches)
		}
	}
	return found, unknown, nil
}

// Approve implements /links:approve.
func (l *Enrolment) Approve(ctx context.Context, args controller.Arguments, by string) ([]model.Argument, error) {
	defer l.Settle(ctx)
	defer l.HoldJoins()()
	probes, unknown, err := l.selected(ctx, args)
	if err != nil {
		return nil, err
	}
	if len(unknown) > 0 {
		return nil, &model.Error{Kind: model.KindNotFound, Detail: "there is no probe " + controller.Clip(unknown[0], audit.MostShown), Remedy: "`banyan probes` lists them"}
	}
	all, err := l.reusables(ctx)
	if err != nil {
		return nil, err
	}

	return l.applyDecision(ctx, probes, FunctionApprove, by, func(c *tree.Context) ([]store.Change, error) {
		return l.approval(ctx, c, all[c.SettingNamed(links.SettingJoinedWith).Text()].Tags)
	})
}

// approval returns the changes that approve a probe; none if it needs no approval.
func (l *Enrolment) approval(ctx context.Context, c *tree.Context, siteTags string) ([]store.Change, error) {
	set := store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{{Name: links.SettingApproval, Value: model.String(links.ApprovalGiven)}}}
	switch {
	case c.SettingNamed(links.SettingRevoked).Bool():
		return nil, model.Errorf(model.KindUnsupported, "the link %s was revoked", c.Path.Base())
	case links.ApprovalOf(c) == links.ApprovalAutomatic:
		return []store.Change{set}, nil
	case links.ApprovalOf(c) != links.ApprovalWaiting:
		return nil, nil
	}

	set.Settings = append(set.Settings, store.Setting{Name: auth.SettingEnabled}, store.Setting{Name: links.SettingPendingMount})
	commit := store.Commit{Changes: []store.Change{set}}
	if _, ofTenant := isolation.ProbeOfLink(l.Tree, c.Path.Base()); ofTenant { // it has its mount
		return commit.Changes, nil
	}
	point, err := model.ParsePath(c.SettingNamed(links.SettingPendingMount).Text())
	if err == nil {
		err = l.checkFolder(point.Parent())
	}
	if err == nil {
		err = l.CheckSuccessor(ctx, point)
	}
	if err == nil {
		err = l.addProbeMount(&commit, c.Path.Base(), point, siteTags)
	}
	if err != nil {
		return nil, &model.Error{
			Kind: model.KindOf(err), Detail: c.Path.Base() + " cannot be mounted: " + err.Error(),
			Remedy: "to mount it elsewhere, set " + c.Path.String() + ":" + links.SettingPendingMount,
		}
	}
	return commit.Changes, nil
}

// addProbeMount adds a probe's mount to a commit. The mount accepts no nodes behind the probe,
// because nobody has approved those.
func (l *Enrolment) addProbeMount(commit *store.Commit, link string, point model.Path, siteTags string) error {
	if err := links.CheckMount(l.Tree, point.String(), model.Root); err != nil {
		return err
	}
	if err := l.CheckEnrol(point); err != nil {
		return err
	}

	path, _ := controller.MountsPath.Child(link) // it is the name of a link
	l.addContext(commit, controller.KindMount, path, []store.Setting{
		{Name: controller.SettingLink, Value: model.String(link)}, {Name: controller.SettingPath, Value: model.String(point.String())},
		{Name: links.SettingEnrol, Value: model.Bool(false)},
		{Name: tags.SettingIgnoreTags, Value: model.Bool(true)}, {Name: tags.SettingSiteTags, Value: model.String(siteTags)},
	})
	return nil
}

// Reject implements /links:reject. A name without a link is no error, so that it can be repeated.
func (l *Enrolment) Reject(ctx context.Context, args controller.Arguments, by string) ([]model.Argument, error) {
	defer l.Settle(ctx)
	defer l.HoldJoins()()
	probes, _, err := l.selected(ctx, args)
	if err != nil {
		return nil, err
	}

	return l.applyDecision(ctx, probes, FunctionReject, by, func(c *tree.Context) ([]store.Change, error) {
		if links.ApprovalOf(c) != links.ApprovalWaiting {
			return nil, &model.Error{Kind: model.KindUnsupported, Detail: c.Path.Base() + " is not waiting for approval", Remedy: "remove a mounted site with `banyan retire`"}
		}
		changes := []store.Change{store.Remove{Target: store.ByID(c.ID)}}
		if _, ofTenant := isolation.ProbeOfLink(l.Tree, c.Path.Base()); ofTenant {
			for _, mount := range links.MountsOf(l.Tree, c.Path.Base()) {
				changes = append(changes, store.Remove{Target: store.ByID(mount.ID)})
			}
		}
		return changes, nil
	})
}

// applyDecision commits the planned changes for each probe, with an audit record. A failure for one
// probe does not stop the others.
func (l *Enrolment) applyDecision(ctx context.Context, probes []tree.Context, operation, by string, plan func(*tree.Context) ([]store.Change, error)) ([]model.Argument, error) {
	var changed []string
	var failures []error
	for i := range probes {
		c := &probes[i]
		changes, err := plan(c)
		if len(changes) > 0 {
			row := store.Audit{
				Who: audit.Text(by), Operation: operation, Path: c.Path.String(), What: "node " + c.SettingNamed(links.SettingPeer).Text(), Outcome: audit.OutcomeDone,
			}
			_, err = l.Commits.Do(ctx, store.Commit{Changes: append(changes, row)})
		}
		if err != nil {
			failures = append(failures, err)
		} else if len(changes) > 0 {
			changed = append(changed, c.Path.Base())
		}
	}

	switch {
	case len(failures) == 0:
		return []model.Argument{{Name: "changed", Value: model.String(strings.Join(changed, ","))}}, nil
	case len(probes) == 1:
		return nil, failures[0]
	}
	return nil, model.Errorf(model.KindOf(failures[0]), "%d of %d probes failed, and the rest are done; the first: %w", len(failures), len(probes), failures[0])
}
