package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
	"banyan/store/eventlog"
)

// TestProcessorsMakeMoreOfEvents checks that rules and readers see the fields that processors
// extract, that dropped events are not stored, and that a device's position still advances past them.
func TestProcessorsMakeMoreOfEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	for _, q := range []router.Request{
		{Path: model.MustPath("/rules/1-read"), Arguments: []model.Argument{textArgument("when", `path == "/devices/hall" && name == "message"`), textArgument("parse", "logfmt")}},
		{Path: model.MustPath("/rules/2-noise"), Arguments: []model.Argument{textArgument("when", `fields.level == "trace"`), {Name: "drop", Value: model.Bool(true)}}},
		{Path: model.MustPath("/rules/3-loud"), Arguments: []model.Argument{textArgument("when", `fields.level == "fatal"`), textArgument("severity", "critical"), textArgument("source", "host")}},
	} {
		q.Op, q.Kind = controller.OpCreate, correlation.KindProcessor
		n.must(q)
		n.waits(q.Path.String()+":state", is("active good"))
	}
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/db"), Kind: "snmp", Arguments: []model.Argument{textArgument("address", "db-1:161"), {Name: "enabled", Value: model.Bool(false)}}})
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/rules/4-who"), Kind: correlation.KindProcessor, Arguments: []model.Argument{
		textArgument("when", "has(fields.host)"), textArgument("contexts", "/devices/**"), textArgument("match", "host"),
	}})
	n.waits("/rules/4-who:state", is("active good"))
	n.makeRule("fatal", map[string]any{"when": `severity == critical && fields.level == "fatal"`, "by": "host", "message": "{host} died"})
	n.tells("/devices/hall", "level=trace x=1", "level=info x=2", "level=fatal x=3 host=db-1", "nothing")
	n.until("the rule sees what was found", func() bool { return len(n.found(model.LogEvent)) == 1 })
	page, err := n.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Name == "message" }})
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
	if kept, err := n.logs.All[model.LogEvent].Add(t.Context(), hall.ID, []model.Event{noise, news, noise}, nil); err != nil || kept.Count != 1 {
		t.Errorf("of one event and two that are left out %d are kept, %v", kept.Count, err)
	}
	if _, err := n.execute(setRequest("/rules/1-read", "parse", model.String("xml"))); err == nil || !strings.Contains(err.Error(), "logfmt") {
		t.Error(err)
	}
}

// TestProcessorsAreTried dry-runs a processor on stored events, including ones that it has already
// processed, and checks that they stay unchanged.
func TestProcessorsAreTried(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/rules/read"), Kind: correlation.KindProcessor, Arguments: []model.Argument{
		textArgument("when", `path == "/devices/hall" && name == "message"`), textArgument("parse", "logfmt"),
	}})
	n.waits("/rules/read:state", is("active good"))
	n.tells("/devices/hall", "level=fatal host=db-1", "nothing")
	n.waits("/rules/read:applied", is("2 good"))
	if got := n.call("/rules", correlation.FunctionRules)["processors"].Table().Rows; fmt.Sprint(got) != `[[read active 2 1 path == "/devices/hall" && name == "message" ]]` {
		t.Error(got)
	}
	changes := func(arguments ...model.Argument) string {
		results := n.call("/rules", correlation.FunctionTryProcessor, arguments...)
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
	if _, err := n.execute(router.Request{Op: controller.OpCall, Path: controller.RulesPath, Name: correlation.FunctionTryProcessor, Arguments: []model.Argument{textArgument("processor", "no")}}); err == nil || !strings.Contains(err.Error(), "banyan processors") {
		t.Error(err)
	}
}

// TestSlowProcessorIsStopped checks that a processor whose pattern takes milliseconds per event is
// stopped with a reason. The others continue, and it runs again once it is changed.
func TestSlowProcessorIsStopped(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	for name, pattern := range map[string]string{"slow": "(?P<all>(?:x?){900})$", "quick": "(?P<end>!)$"} {
		n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/rules/" + name), Kind: correlation.KindProcessor, Arguments: []model.Argument{
			textArgument("when", `path == "/devices/hall"`), textArgument("parse", "regexp"), textArgument("pattern", pattern),
		}})
		n.waits("/rules/"+name+":state", is("active good"))
	}
	long := "x " + strings.Repeat("x", 800)
	n.until("it is stopped", func() bool {
		n.tells("/devices/hall", slices.Repeat([]string{long}, 10)...)
		return strings.HasPrefix(n.read("/rules/slow:state"), correlation.RuleStopped)
	})
	if detail := n.read("/rules/slow:detail"); !strings.Contains(detail, "for each event, which is too long") || !strings.Contains(n.log.String(), "processor=/rules/slow") {
		t.Errorf("%s\n%s", detail, n.log.String())
	}
	if applied := n.read("/rules/slow:applied"); strings.HasPrefix(applied, "0 ") {
		t.Errorf("it was applied to %s events", applied)
	}
	n.tells("/devices/hall", "now!")
	page, err := n.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool { return e.Message == "now!" && len(e.Fields) == 1 }})
	if err != nil || len(page.Events) != 1 {
		t.Errorf("the quick one alone does not go on: %v", err)
	}
	n.set("/rules/slow", correlation.SettingPattern, model.String("^x"))
	n.waits("/rules/slow:state", is("active good"))
}
