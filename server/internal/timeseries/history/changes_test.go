package history

import (
	"testing"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/timeseries/history/transfer"
)

func TestBadListsOfChangesAreRefused(t *testing.T) {
	mount := model.MustPath("/site")
	q := transfer.ChangesQuery{At: model.MustPath("/site/devices/a"), Revision: 5}
	revised := func(number, from int64) []*linkv1.HistoryRevision {
		return []*linkv1.HistoryRevision{{Address: "/devices/a:x", Number: number, From: from, Until: 9}}
	}
	got, err := decodeChanges(mount, q, &linkv1.HistoryChanges{Scope: "/", Revision: 6, Revisions: revised(6, 1)})
	if err != nil || len(got.Revisions) != 1 || got.Revisions[0].At.String() != "/site/devices/a:x" {
		t.Fatalf("got %v, %v", got, err)
	}
	for name, wire := range map[string]*linkv1.HistoryChanges{
		"another scope":       {Scope: "/other", Revision: 6},
		"no position":         {Scope: "/"},
		"a huge position":     {Scope: "/", Revision: 1 << 62},
		"more of the same":    {Scope: "/", Revision: 5, More: true},
		"a time before 1970":  {Scope: "/", Revision: 6, Revisions: revised(6, -1)},
		"beyond the position": {Scope: "/", Revision: 6, Revisions: revised(7, 1)},
	} {
		if _, err := decodeChanges(mount, q, wire); err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}
