package server

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store/eventlog"

	"github.com/parquet-go/parquet-go"
)

// sinkRows returns the given columns of what a Parquet sink has written, one text for each row.
func sinkRows(t *testing.T, dir, sink string, columns ...string) (rows []string) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(dir, sink+"-*.parquet"))
	for _, name := range names {
		file, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		reader := parquet.NewReader(file)
		all := make([]parquet.Row, reader.NumRows())
		for done := 0; done < len(all); {
			n, err := reader.ReadRows(all[done : done+1])
			if n == 0 {
				t.Fatal(err)
			}
			var texts []string
			for _, name := range columns {
				column, _ := reader.Schema().Lookup(name)
				texts = append(texts, all[done][column.ColumnIndex].String())
			}
			rows, done = append(rows, strings.Join(texts, " ")), done+1
		}
		_ = file.Close()
	}
	return rows
}

func waitForRows(t *testing.T, dir, sink string, columns []string, want ...string) {
	t.Helper()
	var got []string
	for began := time.Now(); !slices.Equal(got, want); <-time.After(20 * time.Millisecond) {
		if got = sinkRows(t, dir, sink, columns...); time.Since(began) > time.Minute {
			t.Fatalf("the sink %s has written %q, want %q", sink, got, want)
		}
	}
}

func waitForSink(t *testing.T, n *Node, sink, variable, want string) {
	t.Helper()
	env := n.env()
	for began := time.Now(); ; <-time.After(20 * time.Millisecond) {
		path := model.MustPath("/sinks/" + sink)
		if got := env.Variable(path, variable).String(); got == want {
			return
		} else if time.Since(began) > time.Minute {
			t.Fatalf("%s:%s stays %s, want %s: %s", path, variable, got, want, env.Variable(path, "detail"))
		}
	}
}

func TestSinkSendsWhatItsAuthorSees(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir := startNode(t), t.TempDir()
	n.simulator("/devices/open")
	n.simulator("/devices/closed")
	say := func(path, name, message string) {
		t.Helper()
		q := &apiv1.AppendRequest{Path: path, Events: []*apiv1.Event{{Name: name, Message: message}}}
		if _, err := n.eventsAPI(n.token).Append(t.Context(), q); err != nil {
			t.Fatal(err)
		}
	}
	set := func(who access.Principal, sink, name string, v model.Value) error {
		_, err := n.execute(who, router.Request{Op: controller.OpSet, Path: model.MustPath("/sinks/" + sink), Name: name, Value: v})
		return err
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	say("/devices/open", "note", "one")
	say("/devices/closed", "note", "hidden")
	bob := n.user("bob", rule("/sinks/**", model.RightAdminister), rule("/devices/open", model.RightView))
	carol := n.user("carol", rule("/**", model.RightConfigure))
	for sink, settings := range map[string][]string{"notes": {`where=name == "note"`}, "samples": {"data=history", "variables=setpoint"}} {
		createFromText(t, n.Node, "/sinks/"+sink, "parquet-sink", append(settings, "directory="+dir, "enabled=false")...)
		must(set(bob, sink, "every", model.Duration(100*time.Millisecond)))
		must(set(carol, sink, "enabled", model.Bool(true))) // which does not make her the author
	}
	notes := []string{"node", "path", "message"}
	waitForRows(t, dir, "notes", notes, "berlin /devices/open one")
	waittest.Until(t, "a sample is sent", func() bool { return len(sinkRows(t, dir, "samples", "path")) > 0 })

	for what, c := range map[string]struct {
		err  error
		kind model.ErrorKind
	}{
		"a directory without /system": {set(bob, "notes", "directory", model.String(t.TempDir())), model.KindDenied},
		"a filter with configure":     {set(carol, "notes", "where", model.String("true")), model.KindDenied},
		"an author":                   {set(bob, "notes", "author", model.String("admin")), model.KindInvalid},
		"other data":                  {set(bob, "notes", "data", model.String("alerts")), model.KindInvalid},
		"a filter for other data":     {set(bob, "samples", "path", model.String("/devices")), model.KindInvalid},
		"a missing directory":         {set(n.admin(), "notes", "directory", model.String(dir+"/missing")), model.KindInvalid},
	} {
		if model.KindOf(c.err) != c.kind {
			t.Errorf("%s: got %v, want %s", what, c.err, c.kind)
		}
	}

	// A sink that is stopped with its author waits. It passes over nothing, and the next author continues.
	n.must(stopOf("bob"))
	say("/devices/open", "note", "two")
	waitForSink(t, n.Node, "notes", "state", "failing")
	waitForSink(t, n.Node, "samples", "state", "failing")
	if paths := slices.Compact(sinkRows(t, dir, "samples", "path")); !slices.Equal(paths, []string{"/devices/open"}) {
		t.Errorf("samples were sent of %v", paths)
	}
	env := n.env()
	waittest.Until(t, "the lag shows", func() bool {
		return env.Variable(model.MustPath("/sinks/notes"), "lag").Duration() > 0 && env.Variable(model.MustPath("/sinks/notes"), "pending").Int64() > 0
	})
	must(set(n.admin(), "notes", "every", model.Duration(101*time.Millisecond)))
	waitForRows(t, dir, "notes", notes, "berlin /devices/open one", "berlin /devices/open two")
	waitForSink(t, n.Node, "notes", "sent", "2")
	waitForSink(t, n.Node, "notes", "pending", "0")

	createFromText(t, n.Node, "/sinks/late", "parquet-sink", "directory="+dir, "every=100ms", "start=now", `where=name == "note"`)
	say("/devices/closed", "note", "three")
	waitForRows(t, dir, "late", notes, "berlin /devices/closed three")

	// Only a definition's events are transitions.
	say("/devices/open", "alert_raised", "forged")
	createFromText(t, n.Node, "/sinks/alerts", "parquet-sink", "directory="+dir, "every=100ms", "data=alerts", `where=!path.below("/alerts") || path == "/alerts/hot"`)
	createFromText(t, n.Node, "/alerts/hot", "alert", "watch=/devices/open:setpoint", "when=value > 80", "severity=critical")
	want := []string{"raised critical /alerts/hot /devices/open", "cleared <null> /alerts/hot /devices/open"}
	for i, v := range []float64{91, 1} {
		n.must(router.Request{Op: controller.OpSet, Path: model.MustPath("/devices/open"), Name: "setpoint", Value: model.Float64(v)})
		waitForRows(t, dir, "alerts", []string{"transition", "severity", "definition", "subject"}, want[:i+1]...)
	}

	n.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/sinks/samples")})
	waittest.Until(t, "the position of a removed sink is deleted", func() bool {
		count := 0
		must(n.store.Records(t.Context(), "sinks", "", func(string, []byte) error { count++; return nil }))
		return count == 3
	})
}

// TestHeavySinkResumesAndReportsExpiredSamples waits for a sweep of the site's history, up to 10 s.
func TestHeavySinkResumesAndReportsExpiredSamples(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site, dir := makeNode(t, "hq"), makeNode(t, "site"), t.TempDir()
	createFromText(t, site.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	linkUp(site, hq, "site", "/site", "view")
	hq.waits("/site/devices/sim:all_bool", is("true good"))
	has := func(v float64) bool {
		for _, p := range pastOf(t, site.Node, "/devices/sim", "setpoint", time.Now(), 0).Points {
			if p.Good() && p.Number(model.TypeFloat64) == v {
				return true
			}
		}
		return false
	}
	record := func(v float64) {
		site.set("/devices/sim", "setpoint", model.Float64(v))
		waittest.Until(t, fmt.Sprint(v, " is recorded"), func() bool { return has(v) })
		for now := time.Now().UnixMilli(); time.Now().UnixMilli() < now+2; { // samples are a millisecond apart
			<-time.After(time.Millisecond)
		}
	}
	record(1)
	createFromText(t, hq.Node, "/sinks/samples", "parquet-sink", "directory="+dir, "every=100ms", "data=history", "variables=setpoint", "start=now")
	createFromText(t, hq.Node, "/sinks/events", "parquet-sink", "directory="+dir, "every=100ms", `where=name == "note"`)
	note := func(message string) {
		c, _ := site.Tree().Lookup(model.MustPath("/devices/sim"))
		e := model.Event{Context: c.ID, Name: "note", Severity: model.SeverityError, Message: message}
		if _, err := site.logs.All[model.LogEvent].Append(t.Context(), eventlog.Recording{Events: []model.Event{e}}); err != nil {
			t.Fatal(err)
		}
	}
	note("before")
	record(2)
	waitForSink(t, hq.Node, "samples", "sent", "1")
	waitForSink(t, hq.Node, "events", "sent", "1")

	address := hq.LinksAddress()
	hq.stop()
	note("meanwhile")
	record(3)
	record(4)
	createFromText(t, site.Node, "/history/short", "history-policy", "retention=1ms")
	waittest.Until(t, "the samples expire", func() bool { return !has(3) })
	site.must(router.Request{Op: controller.OpRemove, Path: model.MustPath("/history/short")})
	record(5)
	hq.startAt("hq", address)
	waitForRows(t, dir, "samples", []string{"node", "path", "value", "quality", "reason"},
		"site /site/devices/sim 2 good <null>", "site /site/devices/sim <null> gap expired",
		"site /site/devices/sim 4 good <null>", "site /site/devices/sim 5 good <null>") // 4 still held when its retention ended
	waitForSink(t, hq.Node, "samples", "dropped", "1")
	waitForRows(t, dir, "events", []string{"node", "path", "message"}, "site /site/devices/sim before", "site /site/devices/sim meanwhile")
}
