package search

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestSearchesTakeTurnsWhileMemoryIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := &Query{Node: &Searcher{}, Reading: Turns{make(chan struct{}, MostSearches)}}
		q.Node.readMemory.Spare = func() int64 { return readingBytes }
		end, err := q.beginReading(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := q.beginReading(ctx); err == nil || len(q.Reading[0]) != 1 {
			t.Errorf("the second ends with %v, and %d have a turn", err, len(q.Reading[0]))
		}
		time.AfterFunc(time.Second, end)
		if _, err := q.beginReading(t.Context()); err != nil {
			t.Errorf("after the first: %v", err)
		}
	})
}
