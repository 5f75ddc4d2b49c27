package keeper

import (
	"fmt"
	"slices"
	"testing"

	"banyan/model"
	"banyan/tree"
)

func TestMoveIsFoundAfterTheTreeHasForgottenIt(t *testing.T) {
	live := tree.New(tree.Config{Tombstones: 4})
	folder := &model.Schema{Kind: "folder"}
	place := func(site string) (puts []tree.Put, removed []tree.Removal) {
		for i := range uint64(100) {
			path := model.MustPath(fmt.Sprintf("/%s/d%d", site, i))
			puts = append(puts, tree.Put{ID: model.ContextID{Number: i + 1}, Path: path, Schema: folder})
			removed = append(removed, tree.Removal{Path: path})
		}
		return puts, removed
	}
	before, leaving := place("berlin")
	live.Apply(before, nil)
	_, _, r := removals{}.next(live)
	r.watch(live, model.MustPath("/berlin/d0/fan"))

	after, _ := place("sites/berlin")
	live.Apply(after, leaving)
	isFirst := func(stone tree.Tombstone) bool { return stone.ID == before[0].ID && stone.Path == before[0].Path }
	if slices.ContainsFunc(live.ChangesSince(0, 1000, nil).Tombstones, isFirst) {
		t.Fatal("the tree has not forgotten the removal")
	}

	stones, _, r := r.next(live)
	if !slices.ContainsFunc(stones, isFirst) {
		t.Errorf("the quoted device is not among the removals: %v", stones)
	}
	if again, _, _ := r.next(live); len(again) > 0 {
		t.Errorf("removals are reported twice: %v", again)
	}
}
