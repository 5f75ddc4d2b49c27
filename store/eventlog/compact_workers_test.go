package eventlog

import (
	"context"
	"fmt"
	"reflect"
	"runtime"
	"sync/atomic"
	"testing"

	"banyan/model"
)

func TestCompactionLeavesSpareThreadsAlone(t *testing.T) {
	cpus := runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + 3) // as a node does
	defer runtime.GOMAXPROCS(cpus)

	var workers atomic.Int64
	err := onSpareCPUs(t.Context(), func(context.Context) error {
		workers.Add(1)
		return nil
	})
	if got := int(workers.Load()); err != nil || got < 1 || got > max(cpus-1, 1) {
		t.Errorf("%d workers for %d CPUs: %v", got, cpus, err)
	}
}

func TestCompactionWithAllWorkers(t *testing.T) {
	usual := compactors
	t.Cleanup(func() { compactors = usual })
	compactors = maxCompactors

	l := openEvents(t, Config{BlockRows: 7})
	events := make([]model.Event, 1000)
	for i := range events {
		events[i] = model.Event{Name: "message", Severity: model.SeverityInfo, Message: fmt.Sprint("line ", i)}
	}
	l.mustWrite(events...)
	before := l.all(Query{})

	if err := l.Compact(t.Context()); err != nil {
		t.Fatal(err)
	}
	if after := l.all(Query{}); len(after) != len(events) || !reflect.DeepEqual(before, after) {
		t.Errorf("the %d compacted events differ from the %d before", len(after), len(before))
	}
}
