package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/store"
)

// TestProcessorsMakeMoreOfEvents: what they find is there for rules and for whoever reads, what they leave out is not kept, and a device goes on behind it all the same.
func TestProcessorsMakeMoreOfEvents(t *testing.T) {
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/hall"), Kind: KindFolder})
	for _, q := range []Request{
		{Path: model.MustPath("/rules/1-read"), Arguments: []model.Argument{textArgument("when", `path == "/devices/hall" && name == "message"`), textArgument("parse", "logfmt")}},
		{Path: model.MustPath("/rules/2-noise"), Arguments: []model.Argument{textArgument("when", `fields.level == "trace"`), {Name: "drop", Value: model.Bool(true)}}},
		{Path: model.MustPath("/rules/3-loud"), Arguments: []model.Argument{textArgument("when", `fields.level == "fatal"`), textArgument("severity", "critical"), textArgument("source", "host")}},
	} {
		q.Op, q.Kind = OpCreate, KindProcessor
		n.must(q)
		n.waits(q.Path.String()+":state", is("active good"))
	}
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/db"), Kind: "snmp", Arguments: []model.Argument{textArgument("address", "db-1:161"), {Name: "enabled", Value: model.Bool(false)}}})
	n.must(Request{Op: OpCreate, Path: model.MustPath("/rules/4-who"), Kind: KindProcessor, Arguments: []model.Argument{
		textArgument("when", "has(fields.host)"), textArgument("contexts", "/devices/**"), textArgument("match", "host"),
	}})
	n.waits("/rules/4-who:state", is("active good"))
	n.makeRule("fatal", map[string]any{"when": `severity == critical && fields.level == "fatal"`, "by": "host", "message": "{host} died"})
	n.tells("/devices/hall", "level=trace x=1", "level=info x=2", "level=fatal x=3 host=db-1", "nothing")
	n.until("the rule sees what was found", func() bool { return len(n.found(model.LogEvent)) == 1 })
	page, err := n.logs.all[model.LogEvent].kept.Read(t.Context(), store.EventQuery{Wanted: func(e *model.KeptEvent) bool { return e.Name == "message" }})
	if err != nil {
		t.Fatal(err)
	}
	var all []string
	for i := range page.Events {
		e := &page.Events[i]
		all = append(all, fmt.Sprint(e.Severity, " ", e.Source, " ", e.Fields))
	}
	if want := "info level=info [{level info} {x 2}] critical db-1 [{level fatal} {x 3} {host db-1} {context /devices/db}] info nothing []"; strings.Join(all, " ") != want {
		t.Errorf("kept are %s", strings.Join(all, " "))
	}
	n.waits("/rules/1-read:unread", is("1 good"))
	n.waits("/rules/2-noise:applied", is("1 good"))
	hall, _ := n.tree.Lookup(model.MustPath("/devices/hall"))
	noise := model.Event{Name: "message", Severity: model.SeverityInfo, Message: "level=trace"}
	news := model.Event{Name: "message", Severity: model.SeverityInfo, Message: "level=info"}
	if kept, err := n.logs.all[model.LogEvent].add(t.Context(), hall.ID, []model.Event{noise, news, noise}, nil); err != nil || kept.count != 1 {
		t.Errorf("of one event and two that are left out %d are kept, %v", kept.count, err)
	}
	if _, err := n.execute(setRequest("/rules/1-read", "parse", model.String("xml"))); err == nil || !strings.Contains(err.Error(), "logfmt") {
		t.Error(err)
	}
}

// TestNamesAreAskedForOnce: nobody waits for DNS, and it is asked once for each address.
func TestNamesAreAskedForOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, asked := newHostNames(time.Now), map[string]int{}
		var mu sync.Mutex
		n.lookup = func(_ context.Context, address string) ([]string, error) {
			time.Sleep(time.Second)
			mu.Lock()
			defer mu.Unlock()
			if asked[address]++; address == "10.0.0.8" {
				return nil, errors.New("no such host")
			}
			return []string{"db-1.example."}, nil
		}
		ctx, cancel := context.WithCancel(t.Context())
		go n.Run(ctx)
		defer synctest.Wait()
		defer cancel()
		for range 3 {
			if got := n.of("10.0.0.7") + n.of("::ffff:10.0.0.7") + n.of("10.0.0.8") + n.of("gate"); got != "" {
				t.Errorf("%q is known already", got)
			}
		}
		time.Sleep(2 * time.Second)
		if got := n.of("10.0.0.7") + " " + n.of("10.0.0.8"); got != "db-1.example " || fmt.Sprint(asked) != "map[10.0.0.7:1 10.0.0.8:1]" {
			t.Errorf("%q, asked were %v", got, asked)
		}
		time.Sleep(2 * time.Hour)
		if got := n.of("10.0.0.7"); got != "db-1.example" {
			t.Errorf("an old name is better than none, and it is %q", got)
		}
		time.Sleep(2 * time.Second)
		if asked["10.0.0.7"] != 2 {
			t.Errorf("it was asked %d times", asked["10.0.0.7"])
		}
	})
}

// TestProcessorsAreTried: on stored events, which stay as they are, also on those that the same processor has changed already.
func TestProcessorsAreTried(t *testing.T) {
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/hall"), Kind: KindFolder})
	n.must(Request{Op: OpCreate, Path: model.MustPath("/rules/read"), Kind: KindProcessor, Arguments: []model.Argument{
		textArgument("when", `path == "/devices/hall" && name == "message"`), textArgument("parse", "logfmt"),
	}})
	n.waits("/rules/read:state", is("active good"))
	n.tells("/devices/hall", "level=fatal host=db-1", "nothing")
	n.waits("/rules/read:applied", is("2 good"))
	if got := n.call("/rules", functionRules)["processors"].Table().Rows; fmt.Sprint(got) != `[[read active 2 1 path == "/devices/hall" && name == "message" ]]` {
		t.Error(got)
	}
	changes := func(arguments ...model.Argument) string {
		results := n.call("/rules", functionTryProcessor, arguments...)
		text := fmt.Sprint(results["applied"], " for, ", results["unread"], " unread:")
		for _, row := range results["changes"].Table().Rows {
			text += fmt.Sprint(" ", row[1:])
		}
		return text
	}
	for want, given := range map[string][]model.Argument{
		`2 for, 1 unread: [unread info critical nothing - nothing -] [changed info critical level=fatal db-1 level=fatal host=db-1 {"level":"fatal","host":"db-1"}]`: {
			textArgument("processor", "read"), textArgument("severity", "critical"), textArgument("source", "host"),
		},
		`1 for, 0 unread: [unchanged info - nothing - nothing -]`:                 {textArgument("when", `message == "nothing"`), textArgument("severity", "info")},
		`1 for, 0 unread: [dropped info - level=fatal - level=fatal host=db-1 -]`: {textArgument("when", `fields.level == "fatal"`), {Name: "drop", Value: model.Bool(true)}},
	} {
		if got := changes(given...); got != want {
			t.Errorf("\n got %s\nwant %s", got, want)
		}
	}
	if _, err := n.execute(Request{Op: OpCall, Path: rulesPath, Name: functionTryProcessor, Arguments: []model.Argument{textArgument("processor", "no")}}); err == nil || !strings.Contains(err.Error(), "banyan processors") {
		t.Error(err)
	}
}

// TestSlowProcessorIsStopped: a processor whose pattern takes milliseconds for each event is stopped and says why; the others go on, and it may try again once it is another one.
func TestSlowProcessorIsStopped(t *testing.T) {
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(Request{Op: OpCreate, Path: model.MustPath("/devices/hall"), Kind: KindFolder})
	for name, pattern := range map[string]string{"slow": "(?P<all>(?:x?){900})$", "quick": "(?P<end>!)$"} {
		n.must(Request{Op: OpCreate, Path: model.MustPath("/rules/" + name), Kind: KindProcessor, Arguments: []model.Argument{
			textArgument("when", `path == "/devices/hall"`), textArgument("parse", "regexp"), textArgument("pattern", pattern),
		}})
		n.waits("/rules/"+name+":state", is("active good"))
	}
	long := "x " + strings.Repeat("x", 800)
	n.until("it is stopped", func() bool {
		n.tells("/devices/hall", slices.Repeat([]string{long}, 10)...)
		return strings.HasPrefix(n.read("/rules/slow:state"), ruleStopped)
	})
	if detail := n.read("/rules/slow:detail"); !strings.Contains(detail, "for each event, which is too long") || !strings.Contains(n.log.String(), "processor=/rules/slow") {
		t.Errorf("%s\n%s", detail, n.log.String())
	}
	if applied := n.read("/rules/slow:applied"); strings.HasPrefix(applied, "0 ") {
		t.Errorf("it was applied to %s events", applied)
	}
	n.tells("/devices/hall", "now!")
	page, err := n.logs.all[model.LogEvent].kept.Read(t.Context(), store.EventQuery{Wanted: func(e *model.KeptEvent) bool { return e.Message == "now!" && len(e.Fields) == 1 }})
	if err != nil || len(page.Events) != 1 {
		t.Errorf("the quick one alone does not go on: %v", err)
	}
	n.set("/rules/slow", settingPattern, model.String("^x"))
	n.waits("/rules/slow:state", is("active good"))
}
