package server

import (
	"context"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// finishRestore runs at the first start after a restore from a backup. It reports the restore in the
// log and the audit log. It also expires the invitations in the backup, because each works only once
// and may have been used since.
func (n *Node) finishRestore(ctx context.Context) error {
	r, just := n.store.JustRestored()
	if !just {
		return nil
	}
	n.log.Warn("this node was restored from a backup: what was confirmed after the backup is not here",
		"backup", r.Backup, "restored", r.Time, "restore", r.ID, "epoch", n.store.Epoch())
	commit := store.Commit{Changes: []store.Change{store.Audit{
		Who: "banyan restore", From: "this host", Operation: "restore", Path: controller.SystemPath.String(),
		What: "restored at " + r.Time.String() + " from the backup of " + r.Backup.String(), Outcome: "done",
	}}}
	commit.Changes = append(commit.Changes, links.AddressesAfterRestore(n.tree, &r)...)
	now := model.TimeOf(n.cfg.Now())
	for _, c := range controller.DirectlyBelow(n.tree, controller.LinksPath) {
		if c.SettingNamed(links.SettingInvitedTill).Time() > now {
			commit.Changes = append(commit.Changes, store.Set{
				Target: store.ByID(c.ID), Settings: []store.Setting{{Name: links.SettingInvitedTill, Value: model.Instant(now)}},
			})
		}
	}
	_, err := n.commits.Do(ctx, commit)
	return err
}

// lastRestoreOfDevice returns the ID of the latest restore, unless the device whose Stream was given
// ctx was created after it.
func (n *Node) lastRestoreOfDevice(ctx context.Context) string {
	restores := n.store.Restores()
	if len(restores) == 0 {
		return ""
	}
	last := restores[len(restores)-1]
	device, found := n.tree.Lookup(devices.PathOf(ctx))
	if !found || device.ID.Epoch.Ordinal > last.After.Ordinal {
		return ""
	}
	return last.ID.String()
}
