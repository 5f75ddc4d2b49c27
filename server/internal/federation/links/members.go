package links

import (
	"context"
	"slices"
	"strings"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// Settings by which a node announces its addresses, and a link learns those of its peer.
const (
	SettingAnnounce      = "announce" // of /links
	SettingFollowMembers = "follow_members"
	SettingPeerMembers   = "peer_members"
)

var announceSetting = model.TextOption(SettingAnnounce, model.Plain,
	"Further addresses of this node, as host:port or https://host, separated by commas. Peers that dial it learn them, and new invitations contain them.").AtItsNode()

// MemberSettings declares those of a link.
var MemberSettings = []model.Setting{model.Option(SettingFollowMembers, model.Plain, model.Bool(true), "Also dial the addresses that the other node announces, such as those of its cluster's members.").ForAdministrators(), model.TextOption(SettingPeerMembers, model.Plain, "The addresses that the other node last announced. Set by the node.").AtItsNode()}

// Announced returns the addresses in /links:announce.
func (l *Links) Announced() []string {
	c, exists := l.Tree.Lookup(controller.LinksPath)
	if !exists {
		return nil
	}
	return SplitAddresses(c.SettingNamed(SettingAnnounce).Text())
}

func (l *Links) memberAddresses() []string {
	if l.Config.Cluster == nil {
		return nil
	}
	return l.Config.Cluster.LinkAddresses()
}

// OwnAddresses returns all addresses that this node announces.
func (l *Links) OwnAddresses() []string { return limited(l.Announced(), l.memberAddresses()) }

// CheckAnnounce validates the value of /links:announce.
func (l *Links) CheckAnnounce(text string) error {
	list, err := l.CheckOwnAddresses(text)
	if err != nil {
		return err
	}
	for _, address := range list {
		if !peering.IsAddress(address) {
			return notAnAddress(address)
		}
	}
	if all := distinct(list, l.memberAddresses()); len(list) > 0 && len(all) > pki.MaxAddresses {
		return model.Errorf(model.KindInvalid, "with those of the cluster's members that makes %d addresses, at most %d are allowed", len(all), pki.MaxAddresses)
	}
	return nil
}

// announceChanges tells the peers when /links:announce has changed. Only the reconcile loop calls it.
func (l *Links) announceChanges() {
	if now := l.Announced(); !slices.Equal(now, l.lastAnnounced) {
		l.lastAnnounced = now
		l.Hub.AnnounceMembers()
	}
}

// storeMembers stores the addresses that a peer has announced, for use after a restart.
func (l *Links) storeMembers(ctx context.Context, link string, addresses []string) {
	c, exists := l.LinkNamed(link)
	if !exists {
		return
	}
	setting := store.Setting{Name: SettingPeerMembers}
	if len(addresses) > 0 {
		setting.Value = model.String(strings.Join(addresses, ","))
	}
	set := store.Set{Target: store.ByID(c.ID), Settings: []store.Setting{setting}}
	if _, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{set}}); err != nil {
		l.Log.Warn("the addresses that the peer announces were not stored", "link", link, "error", err)
	}
}

func (l *Links) storedMembers(link string) []string {
	c, exists := l.LinkNamed(link)
	if !exists {
		return nil
	}
	return controller.SplitList(c.SettingNamed(SettingPeerMembers).Text())
}
