package server

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/porttest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/backups"
	"banyan/store/backup"
	"banyan/store/eventlog"
)

// gapsIn returns the gaps that both a search and a count name, as "NODE PATH REASON".
func (n *linkedNode) gapsIn(who access.Principal, log, path string, from model.Time) (all []string, gaps []*apiv1.EventGap) {
	n.t.Helper()
	ctx, filter := auth.WithCaller(n.t.Context(), auth.Caller{Principal: who}), &apiv1.EventFilter{Path: path, Text: "intruder"}
	page, err := n.api.Search(ctx, &apiv1.SearchRequest{Filter: filter, Log: log, From: from.String(), Newest: true})
	if err != nil {
		n.t.Fatal(err)
	}
	counted, err := n.api.Count(ctx, &apiv1.CountRequest{Filter: filter, Log: log, From: from.String()})
	if err != nil {
		n.t.Fatal(err)
	}
	for i, g := range page.GetGaps() {
		if i < len(counted.GetGaps()) && counted.GetGaps()[i].GetUntil() == g.GetUntil() {
			all = append(all, fmt.Sprint(g.GetNode(), " ", g.GetPath(), " ", g.GetReason()))
		}
	}
	return all, page.GetGaps()
}

func TestRestoreIsAGapInBothLogs(t *testing.T) {
	t.Parallel()
	for _, withEvents := range []bool{true, false} {
		key, err := backup.NewKey()
		if err != nil {
			t.Fatal(err)
		}
		n := makeNode(t, "site")
		n.set("/system", backups.SettingBackupEvery, model.Duration(0))
		n.set("/system", backups.SettingBackupDir, model.String(t.TempDir()))
		n.set("/system", backups.SettingBackupEvents, model.Bool(withEvents))
		n.call("/system", "set_recovery", textArgument("recipient", key.Recipient()))
		n.until("there are events", func() bool { return n.logs.All[model.LogEvent].Kept.Last() > 0 })
		file := n.call("/system", "backup")["file"].Text()
		if all, _ := n.gapsIn(administrator, "event", "", 0); len(all) > 0 {
			t.Errorf("a healthy node has the gaps %v", all)
		}

		n.stop()
		n.dir = filepath.Join(t.TempDir(), "again")
		restored, err := backup.Restore(t.Context(), file, backup.Restoring{Dir: n.dir, Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 { // it outlasts the first start
			n.stop()
			n.start("site")
		}

		for log, path := range map[string]string{"event": "/events", "alert": "/events/alerts"} {
			all, gaps := n.gapsIn(administrator, log, "", 0)
			if !slices.Equal(all, []string{"site / restore"}) || (gaps[0].GetFrom() == restored.Made.String()) != withEvents {
				t.Fatalf("with events %v, the %s log has the gaps %v", withEvents, log, gaps)
			}
			if all, _ := n.gapsIn(administrator, log, "", restored.Restore.Time+1); len(all) > 0 {
				t.Errorf("the time after the restore has the gaps %v", all)
			}
			read, err := n.api.Read(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.ReadRequest{Log: log, Newest: true})
			if err != nil || len(read.GetGaps()) != 1 {
				t.Errorf("a read names the gaps %v: %v", read.GetGaps(), err)
			}
			if rows := n.call(path, "gaps")["gaps"].Table().Rows; len(rows) != 1 {
				t.Errorf("the list of gaps is %v", rows)
			}
			n.call(path, "discard_lost")
		}
		n.stop()
		n.start("site")
		if all, _ := n.gapsIn(administrator, "event", "", 0); len(all) > 0 {
			t.Errorf("discarded gaps are still named: %v", all)
		}
	}
}

func TestStoppedReceiverIsAGapForThoseWhoSearchIt(t *testing.T) {
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	linkUp(site, hq, "site", "/sites/a", "view")
	createFromText(t, site.Node, "/devices/logs", "syslog", "udp="+porttest.Reserve(t))
	createFromText(t, site.Node, "/devices/oven", "simulator")
	guest := hq.confinedUser("guest", rule("/sites/a/devices/oven", model.RightView))
	awaitGaps := func(want ...string) {
		t.Helper()
		hq.until(fmt.Sprint("the gaps are ", want), func() bool {
			all, _ := hq.gapsIn(administrator, "event", "", 0)
			return slices.Equal(all, want)
		})
	}

	site.stop()
	site.start("site")
	awaitGaps("site /sites/a/devices/logs restart")
	for i, search := range []struct {
		who       access.Principal
		log, path string
		from      model.Time
	}{
		{guest, "event", "", 0}, {administrator, "alert", "", 0}, {administrator, "event", "/sites/a/devices/oven", 0},
		{administrator, "event", "", model.TimeOf(time.Now())},
	} {
		if all, _ := hq.gapsIn(search.who, search.log, search.path, search.from); len(all) > 0 {
			t.Errorf("search %d names the gaps %v", i, all)
		}
	}

	// A copy of the files of a running node is what a crash leaves.
	heartbeat := model.ContextID{Epoch: model.Epoch{Ordinal: 1}, Number: 1}
	site.until("the node has noted that it listens", func() bool { return len(site.logs.All[model.LogEvent].Kept.Mark(heartbeat)) == 8 })
	crashed := t.TempDir()
	if err := site.logs.All[model.LogEvent].Kept.CopyTo(t.Context(), crashed); err != nil {
		t.Fatal(err)
	}
	site.stop()
	for _, name := range []string{"events", "events.extent"} {
		if err := os.RemoveAll(filepath.Join(site.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Rename(crashed, filepath.Join(site.dir, "events")); err != nil {
		t.Fatal(err)
	}
	site.start("site")
	site.until("the crash is a gap", func() bool {
		all, _ := site.gapsIn(administrator, "event", "", 0)
		return slices.Contains(all, "site /devices/logs crash")
	})

	page, err := site.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Name == "gap" && e.Source == "logs" }})
	if err != nil || len(page.Events) != 2 {
		t.Fatalf("the gap events are %v: %v", page, err)
	}
	if planned, crash := page.Events[0], page.Events[1]; planned.Severity != model.SeverityInfo || crash.Severity != model.SeverityWarning || !strings.Contains(crash.Message, "crashed") {
		t.Errorf("the gap events are %v", page.Events)
	}
}

func TestGapLastsUntilTheReceiverListens(t *testing.T) {
	t.Parallel()
	n := makeNode(t, "site")
	settings := map[string]string{"syslog": "udp", "snmptrap": "listen", "flows": "listen"}
	addresses := map[string]string{}
	var busy []net.PacketConn
	occupy := func() {
		for _, address := range addresses {
			socket, err := net.ListenPacket("udp", address)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = socket.Close() })
			busy = append(busy, socket)
		}
	}
	release := func() {
		for _, socket := range busy {
			_ = socket.Close() // the receivers show whether the port is free
		}
	}
	// await waits until each receiver has gaps for these reasons, newest first, and returns them by receiver.
	await := func(from model.Time, reasons ...string) (gaps [][]*apiv1.EventGap) {
		t.Helper()
		for kind := range settings {
			n.until(fmt.Sprint(kind, " has the gaps ", reasons), func() bool {
				ctx := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
				page, err := n.api.Search(ctx, &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Path: "/devices/" + kind}, From: from.String()})
				if err != nil || !slices.EqualFunc(page.GetGaps(), reasons, func(g *apiv1.EventGap, reason string) bool { return g.GetReason() == reason }) {
					return false
				}
				gaps = append(gaps, page.GetGaps())
				return true
			})
		}
		return gaps
	}
	now := func() model.Time { return model.TimeOf(time.Now()) }
	awaitListening := func() {
		t.Helper()
		n.until("no gap lasts", func() bool {
			return !slices.ContainsFunc(n.logs.All[model.LogEvent].Outages(), func(o eventrecorder.Outage) bool { return o.Ongoing })
		})
		await(now())
	}

	for kind := range settings {
		addresses[kind] = porttest.ReserveUDP(t)
	}
	occupy()
	for kind, setting := range settings {
		given := []string{setting + "=" + addresses[kind], "poll_interval=1h"}
		if kind == "snmptrap" {
			given = append(given, "any_community=true")
		}
		createFromText(t, n.Node, "/devices/"+kind, kind, given...)
	}
	await(0, "not-listening")
	await(now(), "not-listening")
	release()
	awaitListening()

	stopped := now()
	n.stop()
	occupy()
	n.start("site")
	await(stopped, "not-listening", "restart")
	n.stop()
	n.start("site")
	await(now(), "not-listening")
	released := now()
	release()
	awaitListening()
	for _, gaps := range await(stopped, "not-listening", "restart") {
		until, err := model.ParseTime(gaps[0].GetUntil())
		if err != nil || until < released || gaps[0].GetFrom() != gaps[1].GetUntil() {
			t.Errorf("the port was busy until %s, and the gaps are %v: %v", released, gaps, err)
		}
	}
}
