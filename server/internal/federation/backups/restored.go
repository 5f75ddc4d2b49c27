package backups

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

const (
	recordSpace = "backups"
	// recordHostsAdded holds the ID of the last restore whose host names were added.
	recordHostsAdded = "hosts-added"
	maxHosts         = 64 // of a certificate
)

// addRestoredHosts adds the names that were given to `banyan restore --host` to /system:api_hosts,
// once. They come first, since invitations list the names in that order.
func (b *Backups) addRestoredHosts(ctx context.Context) error {
	restores := b.Config.Store.Restores()
	if len(restores) == 0 || restores[len(restores)-1].Hosts == "" {
		return nil
	}
	last := restores[len(restores)-1]
	added, _, err := b.Config.Store.Record(ctx, recordSpace, recordHostsAdded)
	if err != nil || string(added) == last.ID.String() {
		return err
	}
	var hosts []string
	for _, host := range append(controller.SplitList(last.Hosts), controller.APIHosts(b.Config.Tree)...) {
		if !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	if len(hosts) > maxHosts {
		b.Log.Warn("the API's certificate has no room for some of its former names", "removed", hosts[maxHosts:])
		hosts = hosts[:maxHosts]
	}
	setting := store.Setting{Name: controller.SettingHosts, Value: model.String(strings.Join(hosts, ","))}
	_, err = b.Config.Commits.Do(ctx, store.Commit{Changes: []store.Change{
		store.Set{Target: store.At(controller.SystemPath), Settings: []store.Setting{setting}},
		store.PutRecord{Space: recordSpace, Key: recordHostsAdded, Value: []byte(last.ID.String())},
		store.Audit{
			Who: "banyan restore", From: "this host", Operation: controller.OpSet.String(), Path: controller.SystemPath.String(), Name: setting.Name,
			What: controller.Clip(setting.Value.Text(), 500), Outcome: "done",
		},
	}})
	return err
}
