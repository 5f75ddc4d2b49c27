package server

import (
	"slices"
	"testing"

	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// TestOriginOutlastsTheUpgrade leaves a node as each release does, and starts it twice: the first
// start replaces the schema by which the release is recognized.
func TestOriginOutlastsTheUpgrade(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	made, err := Init(t.Context(), dir, "berlin", nil)
	if err != nil {
		t.Fatal(err)
	}
	n := runNode(t, dir, made.Password)
	if got := n.env().Origin; got != controller.OriginNew {
		t.Errorf("a new node has the origin %q", got)
	}
	for want, lacking := range map[controller.Origin]string{controller.Origin030: "disk_written", controller.Origin040: ""} {
		old := system.NodeSchema
		old.Variables = slices.DeleteFunc(slices.Clone(old.Variables), func(v model.Variable) bool { return v.Name == lacking })
		schema, err := proto.NewSchema(old)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.commits.Do(t.Context(), store.Commit{Changes: []store.Change{
			store.DeleteRecord{Space: "upgrade", Key: "origin"},
			store.PutSchema{Schema: schema}, store.Rebind{Target: store.At(controller.SystemPath), Schema: schema.Hash},
		}}); err != nil {
			t.Fatal(err)
		}
		for start := range 2 {
			if err := n.stop(); err != nil {
				t.Fatal(err)
			}
			n = runNode(t, dir, made.Password)
			if got := n.env().Origin; got != want {
				t.Errorf("start %d: the origin is %q, want %q", start+1, got, want)
			}
		}
	}
}
