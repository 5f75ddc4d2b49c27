package index

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

func mounted(site, id string, includes ...string) *Stored {
	c := tree.Context{Path: model.MustPath(site + "/incidents/" + id), Route: tree.Route{{Name: site}}}
	c.ID.Node[0] = site[len(site)-1]
	return &Stored{Incident: timeline.New(timeline.Record{Includes: includes}, nil), ID: id, Context: c, Root: model.MustPath(site)}
}

func TestSiteCannotSwallowAnothersIncident(t *testing.T) {
	greedy := mounted("/a", "one", "two", "own")
	all := newSnapshot([]*Stored{greedy, mounted("/b", "two"), mounted("/a", "own", "one")}, nil)
	if family := all.Family(greedy, all.Nearest); len(family) != 2 || family[1].ID != "own" || len(all.Including("two")) > 0 {
		t.Errorf("its family is %v", family)
	}
}

func TestRepeatedIDReachesNeitherIncident(t *testing.T) {
	all := newSnapshot([]*Stored{mounted("/a", "one"), mounted("/b", "one"), mounted("/other/b", "one")}, nil)
	if len(all.ByID) != 2 || all.Nearest("one") != nil {
		t.Errorf("%v", all.ByID)
	}
}

func FuzzWhatAProviderSends(f *testing.F) {
	f.Add(`{"state":"gone","ticket":{"holder":"a","url":"javascript:a"},"kind":"alert"}`)
	f.Add(`{"kind":"offer","of":"7","alert":{"id":"a"},"steps":["b"]}`)
	schema := &model.Schema{Settings: []model.Setting{{Name: SettingRecord, Type: model.TypeString}}}
	f.Fuzz(func(t *testing.T, text string) {
		var record timeline.Record
		var entry timeline.Entry
		c := &tree.Context{Schema: schema, Settings: []model.Value{model.String(text)}}
		if !read(c, SettingRecord, &record) || !read(c, SettingRecord, &entry) {
			return
		}

		sanitize(&record)
		summary := timeline.New(record, []*timeline.Entry{&entry}).Summary(&entry)
		if timeline.CheckState(record.State) != nil || record.Ticket != nil && record.Ticket.Check() != nil {
			t.Errorf("%+v is shown, with %q", record, summary)
		}
	})
}
