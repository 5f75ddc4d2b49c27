package changes

import (
	"fmt"
	"testing"

	"banyan/model"
	"banyan/server/internal/core/migration"
)

func TestUndoOfAnEarlierChangeKeepsItsSchedule(t *testing.T) {
	set := func(name string, before, after model.Value) item { return itemOf(field{Name: name}, before, after) }
	none, berlin, two := model.Value{}, model.String("Europe/Berlin"), model.String("02:00")
	today := migration.Latest()
	for _, c := range []struct {
		entry entry
		want  string // the old values
	}{
		{entry{Op: opRemove, Kind: "maintenance", Items: []item{set("at", two, none)}}, " at=02:00 timezone=UTC"},
		{entry{Op: opRemove, Kind: "maintenance", Items: []item{set("at", two, none), set("timezone", berlin, none)}}, " at=02:00 timezone=Europe/Berlin"},
		{entry{Op: opRemove, Kind: "maintenance"}, ""},
		{entry{Op: opSet, Kind: "rota", Items: []item{set("timezone", none, berlin)}}, " timezone=UTC"},
		{entry{Op: opSet, Kind: "checks", Items: []item{set("notify_new", none, model.Bool(true))}}, ""},
		{entry{Op: opRemove, Kind: "syslog"}, ""},
		{entry{Op: opRemove, Kind: "rota", Revision: today}, ""},
	} {
		c.entry.migrate()
		got := ""
		for _, it := range c.entry.Items {
			got += fmt.Sprintf(" %s=%s", it.Name, it.Old.Text())
		}
		if got != c.want {
			t.Errorf("%+v has the old values %q, want %q", c.entry, got, c.want)
		}
	}
}
