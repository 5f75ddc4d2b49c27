package server

import (
	"slices"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/store"
)

func mustRelease(t *testing.T, text string) releases.Release {
	t.Helper()
	r, err := releases.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// restartAfter commits changes that a module would not make, and restarts the node.
func (n *linkedNode) restartAfter(t *testing.T, name string, changes ...store.Change) {
	t.Helper()
	if _, err := n.commits.Do(t.Context(), store.Commit{Changes: changes}); err != nil {
		t.Fatal(err)
	}
	n.stop()
	n.start(name)
}

// makeUpgradedNode returns a node that has just come straight from a release, which has made some changes.
func makeUpgradedNode(t *testing.T, name, from string, changes ...store.Change) *linkedNode {
	t.Helper()
	n := makeNode(t, name)
	n.restartAfter(t, name, append(changes, releases.History{{Release: mustRelease(t, from)}}.Records()...)...)
	return n
}

// TestHistoryOutlastsTheUpgrade leaves a node as each release does, and starts it twice: the first
// start replaces the schema by which a release is recognized.
func TestHistoryOutlastsTheUpgrade(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	ran := func() (list []string) {
		for _, run := range n.releases.History() {
			list = append(list, run.Release.String())
		}
		return list
	}
	current := releases.Current.String()
	if got := ran(); !slices.Equal(got, []string{current}) {
		t.Errorf("a new node has run %v", got)
	}

	origin := func(value string) store.Change {
		return store.PutRecord{Space: "upgrade", Key: "origin", Value: []byte(value)}
	}
	noOrigin := store.DeleteRecord{Space: "upgrade", Key: "origin"}
	for _, c := range []struct {
		schemaOf string
		origin   store.Change
		want     []string
	}{
		{"0.2.0", noOrigin, []string{"0.2.0", current}},
		{"0.3.0", noOrigin, []string{"0.3.0", current}},
		{"0.4.0", noOrigin, []string{"0.4.0", current}},
		{"0.5.0", origin(""), []string{"0.5.0", current}},
		{"0.5.0", origin("0.3.0"), []string{"0.3.0", "0.5.0", current}},
		{"0.5.0", origin("0.4.0"), []string{"0.4.0", "0.5.0", current}},
	} {
		old := system.NodeSchema
		old.Variables = slices.DeleteFunc(slices.Clone(old.Variables), func(v model.Variable) bool {
			return v.Name == "cluster_diverged" && c.schemaOf < "0.3.0" || v.Name == "disk_written" && c.schemaOf < "0.4.0"
		})
		schema, err := proto.NewSchema(old)
		if err != nil {
			t.Fatal(err)
		}
		n.restartAfter(t, "berlin", c.origin, store.DeleteRecord{Space: "upgrade", Key: "history"},
			store.PutSchema{Schema: schema}, store.Rebind{Target: store.At(controller.SystemPath), Schema: schema.Hash})
		first := n.releases.History()
		n.stop()
		n.start("berlin")

		if got := ran(); !slices.Equal(got, c.want) || !n.releases.History().Reached(releases.Current).Equal(first.Reached(releases.Current)) {
			t.Errorf("the node has run %v and then %v, want %v", first, n.releases.History(), c.want)
		}
	}
}
