package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/correlation"
)

// TestBehindSaysWhereTheRuleWasChanged checks that the events behind a finding are selected by the
// rule's current definition, and that the response says if the rule has changed since.
func TestBehindSaysWhereTheRuleWasChanged(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	n.makeRule("fails", map[string]any{"when": `message.contains("fail")`, "by": "source", "count": 2, "window": time.Minute})
	n.tells("/devices/hall", "a fail 1", "a fail 2", "a ok")
	n.until("it is found", func() bool { return len(n.found(model.LogEvent)) == 1 })
	behind := func(finding int) string {
		t.Helper()
		results := n.call("/rules/fails", correlation.FunctionBehind, textArgument("position", n.found(model.LogEvent)[finding].Position.String()))
		return fmt.Sprint(len(results["events"].Table().Rows), results["changed"].Bool())
	}
	want := func(when string, finding int, want string) {
		t.Helper()
		if got := behind(finding); got != want {
			t.Errorf("%s: %s, not %s", when, got, want)
		}
	}
	want("as it was", 0, "2 false")
	n.stop()
	n.start("berlin")
	want("after a restart", 0, "2 false")
	n.set("/rules/fails", correlation.SettingLate, model.String(correlation.LateIgnore)) // which the engine does not know
	n.set("/rules/fails", correlation.SettingWhen, model.String(`message.contains("ok")`))
	n.set("/rules/fails", correlation.SettingCount, model.Int64(1))
	want("changed", 0, "1 true")
	sources := 0
	n.until("what it finds now is what it looks for now", func() bool {
		sources++
		n.tells("/devices/hall", fmt.Sprintf("b%d ok", sources))
		last := len(n.found(model.LogEvent)) - 1
		return last > 0 && behind(last) == "1 false"
	})
}

// TestLongEventsBehindAFinding checks that the events behind a finding are returned up to the
// response size limit, and that the rest can be paged.
func TestLongEventsBehindAFinding(t *testing.T) {
	needs.Time(t)
	t.Parallel() // it waits most of the time
	n := makeNode(t, "berlin")
	n.must(router.Request{Op: controller.OpCreate, Path: model.MustPath("/devices/hall"), Kind: controller.KindFolder})
	const long = 20
	n.makeRule("long", map[string]any{"when": `message.startsWith("a ")`, "by": "source", "count": long, "window": time.Minute})
	n.tells("/devices/hall", slices.Repeat([]string{"a " + strings.Repeat("x", 100_000)}, long)...)
	n.until("it is found", func() bool { return len(n.found(model.LogEvent)) == 1 })
	position, after, seen := textArgument("position", n.found(model.LogEvent)[0].Position.String()), int64(0), 0
	for more := true; more; {
		results := n.call("/rules/long", correlation.FunctionBehind, position, model.Argument{Name: "after", Value: model.Int64(after)})
		rows := results["events"].Table().Rows
		if more = results["more"].Bool(); len(rows) == 0 || len(rows) > model.MaxValueBytes/100_000 {
			t.Fatalf("%d of them are shown at once, after %d", len(rows), seen)
		}
		seen, after = seen+len(rows), rows[len(rows)-1][0].Int64()
	}
	if seen != long {
		t.Errorf("%d of %d are shown", seen, long)
	}
}
