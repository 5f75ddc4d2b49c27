package links

import (
	"context"
	"strings"

	"banyan/model"
	"banyan/store"
)

// Settings of a link to a cluster.
const (
	SettingFollowMembers = "follow_members"
	SettingPeerMembers   = "peer_members"
)

// MemberSettings declares them.
var MemberSettings = []model.Setting{{
	Name: SettingFollowMembers, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightAdminister,
	Description: "If the other node is a cluster, also dial the addresses that it names for its members.",
}, {
	Name: SettingPeerMembers, Type: model.TypeString, Right: model.RightAdminister, Local: true,
	Description: "The addresses that the other node last named for its members. Set by the node.",
}}

// storeMembers keeps the addresses of a peer's members for the next start.
func (l *Links) storeMembers(ctx context.Context, link string, addresses []string) {
	c, there := l.LinkNamed(link)
	if !there {
		return
	}
	setting := store.Setting{Name: SettingPeerMembers}
	if len(addresses) > 0 {
		setting.Value = model.String(strings.Join(addresses, ","))
	}
	set := store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{setting}}
	if _, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{set}}); err != nil {
		l.Log.Warn("the addresses of the peer's members were not stored", "link", link, "error", err)
	}
}
