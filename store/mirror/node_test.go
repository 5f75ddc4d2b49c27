package mirror_test

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"testing"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store"
	"banyan/store/mirror"
	"banyan/tree"
)

var nodeA = model.NodeID(sha256.Sum256([]byte("a")))

func mustSchema(t testing.TB, s model.Schema) *model.Schema {
	t.Helper()
	schema, err := wire.NewSchema(s)
	if err != nil {
		t.Fatal(err)
	}
	return schema
}

func deviceSchema(t testing.TB) *model.Schema {
	return mustSchema(t, model.Schema{
		Kind: "device",
		Settings: []model.Setting{
			{Name: "interval", Type: model.TypeDuration, Default: model.Duration(5), Right: model.RightConfigure},
			{Name: "points", Type: model.TypeInt64, Right: model.RightConfigure},
			{Name: "note", Type: model.TypeString, Right: model.RightConfigure},
			{Name: "password", Type: model.TypeString, Secret: true, Right: model.RightConfigure},
			{Name: "where", Type: model.TypeRef, Right: model.RightConfigure},
		},
		Variables: []model.Variable{{Name: "load", Type: model.TypeFloat64}, {Name: "state", Type: model.TypeString}},
	})
}

// node is a store with its tree, without a committer.
type node struct {
	*store.Store
	cfg  store.Config
	tree *tree.Tree
	t    testing.TB
}

func openNode(t testing.TB, cfg store.Config, mounts ...mirror.Mount) *node {
	t.Helper()
	cfg.Node = nodeA
	s, err := store.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.Close() })
	n := &node{s, cfg, tree.New(tree.Config{FirstChange: s.FirstChange()}), t}
	own, err := s.Own(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Load(t.Context(), own, mounts, n.tree); err != nil {
		t.Fatal(err)
	}
	return n
}

// reopen closes the node and opens its directory again, without mounts.
func (n *node) reopen() *node {
	n.t.Helper()
	if err := n.Close(); err != nil {
		n.t.Fatal(err)
	}
	return openNode(n.t, n.cfg)
}

// do commits changes, and applies them to the tree.
func (n *node) do(changes ...store.Change) {
	n.t.Helper()
	tx, err := n.Begin()
	if err != nil {
		n.t.Fatal(err)
	}
	defer tx.Rollback()
	if _, err := tx.Apply(&store.Commit{Class: store.ClassSettings, Changes: changes}); err != nil {
		n.t.Fatal(err)
	}
	first := n.tree.Reserve(tx.Changes())
	defer n.tree.Release()
	shown, err := tx.Commit(first)
	if err != nil {
		n.t.Fatal(err)
	}
	n.tree.Apply(shown.Puts, shown.Removals)
}

func (n *node) create(path string, schema *model.Schema) model.ContextID {
	n.t.Helper()
	id := n.NewID()
	n.do(store.PutSchema{Schema: schema}, store.Create{ID: id, Path: model.MustPath(path), Label: "label of " + path, Schema: schema.Hash})
	return id
}

// dump is what a tree's readers can learn of its contexts, from the beginning.
func dump(t *tree.Tree) string {
	var out strings.Builder
	delta := t.ChangesSince(0, 1<<30, nil)
	for _, c := range delta.Contexts {
		fmt.Fprintf(&out, "%d put %s %s %q %s %s", c.Change, c.ID, c.Path, c.Label, c.Schema.Kind, c.Version)
		for i := range c.Schema.Settings {
			fmt.Fprintf(&out, " %s", c.Setting(i))
		}
		fmt.Fprintf(&out, " %s\n", c.Route.Names())
	}
	for _, s := range delta.Tombstones {
		fmt.Fprintf(&out, "%d gone %s %s %s\n", s.Change, s.ID, s.Path, s.Version)
	}
	return out.String()
}

func settingOf(t *testing.T, n *node, id model.ContextID, name string) int64 {
	t.Helper()
	found := int64(-1)
	n.tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.ID == id {
			found = c.SettingNamed(name).Int64()
		}
		return true
	})
	return found
}
