package enrolment

import (
	"context"
	"regexp"
	"strconv"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// validName matches what a probe may call itself. It cannot be taken for a flag or a node ID.
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,62}$`)

const nameRule = "up to 63 of A-Z a-z 0-9 _ . - and starts with a letter or a digit"

// checkFolder refuses a folder in which no probe of a reusable invitation can be mounted.
func (l *Enrolment) checkFolder(folder model.Path) error {
	if isolation.Root.Contains(folder) || isolation.Workers.Contains(folder) {
		return &model.Error{
			Kind: model.KindInvalid, Detail: "a reusable invitation cannot mount below /tenants or /workers",
			Remedy: "invite workers one by one, and a tenant's probes with banyan tenants probes invite TENANT NAME --uses N",
		}
	}
	example, err := folder.Child("_name_") // which no probe can have
	if err != nil {
		return err
	}
	return links.CheckMount(l.Tree, example.String(), model.Root)
}

// freePoint returns the mount point for a new probe. Its last element, which also names the link, is
// the probe's name with a numeric suffix if that is taken.
func (l *Enrolment) freePoint(ctx context.Context, folder model.Path, claimed string) (model.Path, error) {
	if !validName.MatchString(claimed) {
		return model.Root, &model.Error{Kind: model.KindInvalid, Detail: "the name of a probe has " + nameRule, Remedy: "change name in its node.yaml"}
	}
	if l.InTenant(folder) {
		return l.freePointInTenant(ctx, folder, claimed)
	}
	taken, err := l.takenNames(ctx, folder)
	if err != nil {
		return model.Root, err
	}

	for name, n := claimed, 2; ; name, n = claimed+"-"+strconv.Itoa(n), n+1 {
		if taken[name] {
			continue
		}
		point, err := folder.Child(name)
		if err != nil {
			return model.Root, err
		}
		if used, err := l.isOrWasUsed(ctx, point); err != nil || !used {
			return point, err
		}
	}
}

// takenNames returns the names of this node and its invitations, links, peers, exports and mounts,
// those that they refer to, and those of the mount points in a folder.
func (l *Enrolment) takenNames(ctx context.Context, folder model.Path) (map[string]bool, error) {
	taken := map[string]bool{l.Self.Name: true, controller.SystemPath.Base(): true} // FOLDER/system would make the folder look like a node
	takePoint := func(setting model.Value) {
		point, _ := model.ParsePath(setting.Text()) // the root if there is none
		for ; !point.IsRoot(); point = point.Parent() {
			if point.Parent() == folder {
				taken[point.Base()] = true
			}
		}
	}

	for _, c := range controller.DirectlyBelow(l.Tree, controller.LinksPath) {
		taken[c.Path.Base()] = true
		taken[c.SettingNamed(links.SettingPeerName).Text()] = true
		takePoint(c.SettingNamed(links.SettingPendingMount))
	}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.MountsPath) {
		taken[c.Path.Base()] = true
		taken[c.SettingNamed(controller.SettingLink).Text()] = true
		takePoint(c.SettingNamed(controller.SettingPath))
	}
	for _, c := range controller.DirectlyBelow(l.Tree, controller.ExportsPath) {
		taken[c.Path.Base()] = true
		for _, link := range controller.ExportedTo(c.SettingNamed) {
			taken[link] = true
		}
	}

	all, err := l.reusables(ctx)
	for name := range all {
		taken[name] = true
	}
	return taken, err
}

// isOrWasUsed reports whether a path has contexts, or belonged to a retired site.
func (l *Enrolment) isOrWasUsed(ctx context.Context, point model.Path) (bool, error) {
	if l.hasContexts(point) {
		return true, nil
	}

	if _, retired, err := l.Store.Record(ctx, spaceRetired, point.String()); err != nil || retired {
		return retired, err
	}
	return l.HasHistory(ctx, point) // older releases left no record
}

func (l *Enrolment) hasContexts(below model.Path) (found bool) {
	l.Tree.Walk(below, nil, func(*tree.Context) bool {
		found = true
		return false
	})
	return found
}
