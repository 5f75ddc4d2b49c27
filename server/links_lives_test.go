package server

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/store"
)

// TestFullDiskTakesTheConsumer: a consumer that was started again is taken also where there is no room to note its new life.
func TestFullDiskTakesTheConsumer(t *testing.T) {
	berlin := makeNode(t, "berlin")
	berlin.call("/links", functionInvite, textArgument("name", "hq"), textArgument("role", "provider"))
	link, _ := berlin.Tree().Lookup(model.MustPath("/links/hq"))
	first, second := model.Begin{Epoch: model.Epoch{Ordinal: 1, Random: 7}, First: 1}, model.Begin{Epoch: model.Epoch{Ordinal: 2, Random: 8}, First: 9}
	if _, err := berlin.commits.Do(t.Context(), store.Commit{Changes: []store.Change{store.Set{Target: target(&link), Settings: []store.Setting{
		{Name: settingPeer, Value: model.String(lifeNode.String())}, {Name: settingPeerEpoch, Value: model.String(first.Epoch.String())},
	}}}}); err != nil {
		t.Fatal(err)
	}
	full := &Commits{now: time.Now, room: func([]store.Change) error { return model.Errorf(model.KindExhausted, "the disk is full") }}
	running := berlin.peers
	l := &links{node: running.node, tree: running.tree, log: running.log, commits: full}
	m := peering.Meeting{Link: "hq", Told: peering.Life{Chain: model.Chain{first, second}}, Known: model.Chain{first}}
	if err := l.meet(t.Context(), m); err != nil {
		t.Errorf("with a full disk the consumer is answered %v", err)
	}
	if !strings.Contains(berlin.log.String(), "the disk is full") {
		t.Error("that its life is not noted is not in the log")
	}
}
