package server

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// A link that is removed after it was listed, for example because its invitation expired, is not
// published: its slots may belong to another context by then.
func TestLinkThatHasGoneIsNotPublished(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq := makeNode(t, "hq")
	hq.call("/links", "invite", textArgument("name", "open"), textArgument("role", "consumer"), textArgument("mount", "/sites/open"))
	gone, _ := hq.tree.Lookup(model.MustPath("/links/open"))
	hq.call("/links", "withdraw", textArgument("name", "open"))
	running := hq.peers
	reader := hq.tree.NewReader()
	defer reader.Close()
	l := &links.Links{Config: running.Config, Tree: running.Tree, Hub: running.Hub}
	l.PublishChanged([]tree.Context{gone}, nil)
	for run, some := reader.Next(); some; run, some = reader.Next() {
		for _, slot := range run.Slots {
			if slot >= gone.Slots.First && slot < gone.Slots.First+tree.Slot(gone.Slots.Count) {
				t.Fatal("something was published into the slots of a link that is gone")
			}
		}
	}
}
