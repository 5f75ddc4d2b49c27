package server

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// TestFullDiskTakesTheConsumer checks that a restarted consumer is accepted even if the disk is too
// full to record its new epoch.
func TestFullDiskTakesTheConsumer(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	berlin := makeNode(t, "berlin")
	berlin.call("/links", links.FunctionInvite, textArgument("name", "hq"), textArgument("role", "provider"))
	link, _ := berlin.Tree().Lookup(model.MustPath("/links/hq"))
	first, second := model.Begin{Epoch: model.Epoch{Ordinal: 1, Random: 7}, First: 1}, model.Begin{Epoch: model.Epoch{Ordinal: 2, Random: 8}, First: 9}
	if _, err := berlin.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Set{Target: controller.Target(&link), Settings: []store.Setting{
		{Name: links.SettingPeer, Value: model.String(lifeNode.String())}, {Name: links.SettingPeerEpoch, Value: model.String(first.Epoch.String())},
	}}}}); err != nil {
		t.Fatal(err)
	}
	full := &controller.Commits{Now: time.Now, Room: func([]store.Change) error { return model.Errorf(model.KindExhausted, "the disk is full") }}
	running := berlin.peers
	l := &links.Links{Config: running.Config, Store: running.Store, Tree: running.Tree, Log: running.Log, Commits: full}
	m := peering.Meeting{Link: "hq", Told: peering.Life{Chain: model.Chain{first, second}}, Known: model.Chain{first}}
	if err := l.Meet(t.Context(), m); err != nil {
		t.Errorf("with a full disk the consumer is answered %v", err)
	}
	if !strings.Contains(berlin.log.String(), "the disk is full") {
		t.Error("that its life is not noted is not in the log")
	}
}
