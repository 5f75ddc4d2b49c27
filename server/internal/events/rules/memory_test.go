package rules

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

// flood gives an engine events with distinct messages of a given length, from a given number of
// sources.
func flood(e *Engine, events, sources, length int) {
	s := happen("1 a x")
	for i := range events {
		s.Message, s.Source = fmt.Sprint(i, strings.Repeat("x", length)), fmt.Sprint("host-", i%sources)
		s.Committed += 1000
		s.Key = model.EventKeyAt(s.Committed)
		e.Observe(s)
	}
}

func hourly(number, count int, by []string, distinct string) Rule {
	return Rule{ID: model.ContextID{Number: uint64(number)}, When: "true", Count: count, By: by, Distinct: distinct, Window: time.Hour, Severity: model.SeverityInfo}
}

// TestMemoryIsCounted checks that the size that rules account for their state is close to its real
// heap use.
func TestMemoryIsCounted(t *testing.T) {
	needs.Time(t)
	for name, c := range map[string]struct {
		rule                    Rule
		events, sources, length int
	}{
		"short keys":             {hourly(1, 1, []string{"source"}, ""), 50_000, 50_000, 1},
		"long keys":              {hourly(1, 2, []string{"message", "source"}, ""), 5000, 10, 3000},
		"many events":            {hourly(1, 10_000, []string{"source"}, ""), 200_000, 25, 1},
		"different ones":         {hourly(1, 256, []string{"source"}, "message"), 50_000, 200, 30},
		"different long ones":    {hourly(1, 256, []string{"source"}, "message"), 5000, 20, 8000},
		"the same ones of a few": {hourly(1, 256, []string{"name"}, "source"), 100_000, 100, 1},
	} {
		t.Run(name, func(t *testing.T) {
			e := &Engine{}
			if err := e.Set([]Rule{c.rule}); err != nil {
				t.Fatal(err)
			}
			before := heapTaken()
			flood(e, c.events, c.sources, c.length)
			e.Findings()
			if took := heapTaken() - before; e.bytes < took-50_000 || e.bytes > 3*took+200_000 {
				t.Errorf("%d bytes are counted, and %d taken", e.bytes, took)
			}
			for !e.Advance(happen("20000 a x").Committed) {
				e.Findings()
			}
			if e.bytes != 0 {
				t.Errorf("%d bytes are counted when all is over", e.bytes)
			}
		})
	}
}

func heapTaken() int {
	// What a sync.Pool holds survives one collection, and would be counted in one reading only.
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

// TestRuleThatRemembersTooMuchIsStopped checks that only the rule over its limit is stopped, and that
// the largest is stopped when the total is over the limit.
func TestRuleThatRemembersTooMuchIsStopped(t *testing.T) {
	e := &Engine{Memory: 1 << 20}
	greedy, modest := hourly(1, 256, []string{"source"}, "message"), hourly(2, 10, []string{"source"}, "")
	if err := e.Set([]Rule{greedy, modest}); err != nil {
		t.Fatal(err)
	}
	flood(e, 1000, 100, 1000)
	if why := e.Stopped(greedy.ID); !strings.HasPrefix(why, "it uses more than 1 MiB of memory") {
		t.Errorf("the greedy one: %q", why)
	}
	if counts, groups := e.Counts(modest.ID); e.Stopped(modest.ID) != "" || counts.Found != 100 || groups != 100 || e.bytes > 1<<20 {
		t.Errorf("the other one: %+v, %d groups, %d bytes, %s", counts, groups, e.bytes, e.Stopped(modest.ID))
	}
	var many []Rule
	for i := range 8 {
		many = append(many, hourly(i+1, 2, []string{"message", "source", "name"}[:1+i/7], ""))
	}
	if err := e.Set(many); err != nil {
		t.Fatal(err)
	}
	flood(e, 600, 100, 500)
	for i, r := range many {
		if why := e.Stopped(r.ID); strings.HasPrefix(why, "all rules together use more than 4 MiB") != (i == 7) {
			t.Errorf("rule %d of many: %q", i+1, why)
		}
	}
}
