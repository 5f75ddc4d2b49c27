package server

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

func TestHeavySiteTwoLinksAwayThatCannotListRemovedDevicesIsNamed(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, berlin, hamburg := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "berlin"), makeNode(t, "hamburg")
	berlin.stop()
	for _, suffix := range []string{"-wal", "-shm"} {
		_ = os.Remove(filepath.Join(berlin.dir, "history.db"+suffix)) // if it is there
	}
	if err := os.WriteFile(filepath.Join(berlin.dir, "history.db"), []byte(strings.Repeat("damaged ", 1024)), 0o600); err != nil {
		t.Fatal(err)
	}
	berlin.start("berlin")
	for name, site := range map[string]*linkedNode{"berlin": berlin, "hamburg": hamburg} {
		createFromText(t, site.Node, "/devices/sim", "simulator", "poll_interval=100ms")
		linkUp(site, north, name, "/"+name, "view")
	}
	linkUp(north, hq, "north", "/north", "view")
	for _, name := range []string{"berlin", "hamburg"} {
		hq.waits("/north/"+name+"/devices/sim:all_bool", is("true good"))
	}
	waittest.Until(t, "berlin is named, and no other", func() bool {
		var named []string
		for _, gap := range queryAt(t, hq.Node, administrator, "count(count_over_time(setpoint[1h]))", time.Now()).GetGaps() {
			if gap.GetReason() == "removed-unknown" {
				named = append(named, gap.GetLabels()["node"])
			}
		}
		return slices.Equal(named, []string{"berlin"})
	})
}

func TestHeavyCopyThatLeavesVariablesOutRaisesAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	createFromText(t, site.Node, "/devices/b", "simulator", "poll_interval=1h")
	linkUp(site, hq, "site", "/site", "view")
	createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=setpoint", "max_series=1", "every=100ms")
	hq.waits("/history/copy:series", is("1 good"))
	createFromText(t, site.Node, "/devices/a", "simulator", "poll_interval=1h")
	hq.waits("/history/copy:left_out", is("1 good"))
	hq.set("/alerts/history-left-out", "delay", model.Duration(0))
	waittest.Until(t, "the alert is raised", func() bool { return hq.alertsOf("history-left-out", "leaves out 1 variables") })

	// The new device comes first in the tree, but must not take the place of the one that has a copy.
	address := hq.LinksAddress()
	hq.stop()
	hq.startAt("hq", address)
	hq.waits("/history/copy:left_out", is("1 good"))
	changed := time.Now().UnixMilli()
	site.set("/devices/b", "setpoint", model.Float64(42))
	waittest.Until(t, "the copy goes on", func() bool {
		c, _ := hq.Tree().Lookup(model.MustPath("/site/devices/b"))
		tail, err := hq.history.Archive().Tail(t.Context(), archive.KeyOf(&c, &c.Schema.Variables[c.Schema.VariableIndex("setpoint")]))
		return err == nil && tail.Time >= changed
	})
	if !hq.alertsOf("history-left-out", "") {
		t.Error("the restart has cleared the alert")
	}
}
