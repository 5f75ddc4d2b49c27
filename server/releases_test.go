package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/cluster"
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

// makeUpgradedNode returns a node that has just come straight from a release.
func makeUpgradedNode(t *testing.T, name, from string) *linkedNode {
	t.Helper()
	n := makeNode(t, name)
	n.restartAfter(t, name, releases.History{{Release: mustRelease(t, from)}}.Records()...)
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
		schemaOf   string
		origin     store.Change
		want       []string
		wantOrigin string // which 0.5.0 reads if it runs the node again
	}{
		{"0.2.0", noOrigin, []string{"0.2.0", current}, "0.3.0"},
		{"0.3.0", noOrigin, []string{"0.3.0", current}, "0.3.0"},
		{"0.4.0", noOrigin, []string{"0.4.0", current}, "0.4.0"},
		{"0.5.0", origin(""), []string{"0.5.0", current}, ""},
		{"0.5.0", origin("0.3.0"), []string{"0.3.0", "0.5.0", current}, "0.3.0"},
		{"0.5.0", origin("0.4.0"), []string{"0.4.0", "0.5.0", current}, "0.4.0"},
	} {
		old := system.NodeSchema
		old.Variables = slices.DeleteFunc(slices.Clone(old.Variables), func(v model.Variable) bool {
			return releases.OfVariable(old.Kind, v.Name, releases.Device{}) > mustRelease(t, c.schemaOf)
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
		if got, found, err := n.store.Record(t.Context(), "upgrade", "origin"); !found || string(got) != c.wantOrigin {
			t.Errorf("%v: the origin is %q, want %q: %v", c.want, got, c.wantOrigin, err)
		}
	}
}

func TestWhatWasNewInTheReleaseBeforeStaysNewForItsDay(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	upgraded := time.Now().Add(-time.Hour).Truncate(time.Second)
	n.restartAfter(t, "berlin", store.DeleteRecord{Space: "upgrade", Key: "history"},
		store.PutRecord{Space: "upgrade", Key: "origin", Value: []byte("0.4.0")},
		store.PutRecord{Space: "alerts-added", Key: "seconds", Value: []byte(upgraded.Format(time.RFC3339))})
	if got := n.releases.NewSince(releases.NodeAlerts); !got.Equal(upgraded) {
		t.Errorf("new since %s, want %s", got, upgraded)
	}
}

// TestTableOfReleasesNamesWhatExists: the table comes before the modules, and so spells their names out.
func TestTableOfReleasesNamesWhatExists(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	for _, row := range releases.Table() {
		for _, alert := range row.Alerts {
			if builtin.Definitions[alert] == nil {
				t.Errorf("there is no built-in alert %s", alert)
			}
		}
		for _, name := range row.Settings {
			for kind, declared := range n.kinds {
				at := declared.Schema.SettingIndex(name)
				switch {
				case !slices.Contains(row.Kinds, kind):
					if at >= 0 && name == "shipper_formats" {
						t.Errorf("the row of %s lacks the kind %s", name, kind)
					}
				case at < 0 || declared.Schema.Settings[at].Type != row.Old.Type():
					t.Errorf("the kind %s has no setting %s of the type %s", kind, name, row.Old.Type())
				case row.Effect == releases.SetOnNewNodes && !declared.Schema.Settings[at].Default.Equal(row.Old):
					t.Errorf("the default of %s:%s is not the old value", kind, name)
				}
			}
		}
		for _, kind := range row.Kinds {
			if n.kinds[kind].Schema == nil {
				t.Errorf("there is no kind %s", kind)
			}
		}
	}
	if !strings.HasPrefix(cluster.OnlyPaths, releases.MissingPaths.Row().Finding) {
		t.Errorf("the finding of missing paths begins with %q", cluster.OnlyPaths)
	}
}

// TestEachNodeKeepsItsOwnDefaultThroughAFurtherRelease makes up a release that changes the default of a
// route's gather once more, and upgrades nodes to it by every way through the releases before.
func TestEachNodeKeepsItsOwnDefaultThroughAFurtherRelease(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	route := *startNode(t).kinds["route"].Schema
	at := route.SettingIndex("gather")
	today, madeUp := route.Settings[at].Default, model.Duration(7*time.Minute)
	withDefault := func(v model.Value) *model.Schema {
		schema := route
		schema.Settings = slices.Clone(route.Settings)
		schema.Settings[at].Default = v
		return &schema
	}
	lacking := route
	lacking.Settings = slices.Delete(slices.Clone(route.Settings), at, at+1)

	next := mustRelease(t, "9.0.0")
	rows := append(releases.Table(), releases.Row{Release: next, Effect: releases.KeptByContext, Kinds: []string{"route"}, Settings: []string{"gather"}, Old: today})
	never := model.Duration(0)
	for _, c := range []struct {
		ran    string
		stored *model.Schema
		want   model.Value
	}{
		{"0.2.0", &lacking, never},
		{"0.3.0", &lacking, never},
		{"0.3.0 0.5.0", withDefault(never), never},
		{"0.3.0 0.5.0", withDefault(today), today}, // created after the first upgrade
		{"0.3.0 0.4.0", withDefault(today), today},
		{"0.3.0 0.4.0", &lacking, today}, // an older member of its cluster has led since
		{"0.4.0", withDefault(today), today},
		{"0.4.0 0.5.0 0.6.0", withDefault(today), today},
		{"0.5.0", withDefault(today), today},
		{"0.3.0", withDefault(madeUp), madeUp}, // created after the last upgrade
		{"", withDefault(madeUp), madeUp},
	} {
		var history releases.History
		for release := range strings.FieldsSeq(c.ran + " 9.0.0") {
			history = history.With(releases.Run{Release: mustRelease(t, release)})
		}
		kinds := controller.Kinds{}
		if err := controller.DeclareKinds(kinds, []controller.Declaration{{Schema: *withDefault(madeUp)}}, releases.NewNode(history, rows)); err != nil {
			t.Fatal(err)
		}

		schema := c.stored
		for start := range 2 {
			schema = kinds["route"].SchemaFor(schema)
			if got := schema.Settings[at].Default; !got.Equal(c.want) {
				t.Errorf("after %q, start %d: the default is %v, want %v", c.ran, start+1, got, c.want)
			}
		}
	}
}
