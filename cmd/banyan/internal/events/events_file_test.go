package events

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"google.golang.org/protobuf/types/known/structpb"
)

func field(name, typ string, value any) *apiv1.EventField {
	v, err := structpb.NewValue(value)
	if err != nil {
		panic(err)
	}
	return &apiv1.EventField{Name: name, Type: typ, Value: v}
}

// TestEventsAsSheet checks that each field gets a column, whichever events have it, and that quoted
// text round-trips.
func TestEventsAsSheet(t *testing.T) {
	var out bytes.Buffer
	c := &cli.Invocation{Out: &out}
	if err := saveEvents(c, []*apiv1.Event{
		{Committed: "2026-01-02T03:04:05.678Z", Severity: "error", Message: "says \"no\",\nand stops", Fields: []*apiv1.EventField{field("level", "float64", -0.5), field("mac", "bytes", "ABEiM0RV")}, Key: "7"},
		{Time: "2026-01-02T03:04:06Z", Name: "log", Message: "=1+1", Count: 3, Fields: []*apiv1.EventField{field("at", "time", "2026-01-01T00:00:00.5Z"), field("level", "float64", 2)}},
	}, formatCSV); err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(&out).ReadAll()
	if err != nil || len(rows) != 3 {
		t.Fatal(rows, err)
	}
	for _, want := range []struct {
		column, first, second string
	}{
		{"time", "2026-01-02 03:04:05", "2026-01-02 03:04:06"}, {"severity", "error", ""}, {"message", "says \"no\",\nand stops", "'=1+1"}, {"count", "1", "3"}, {"key", "7", ""},
		{"fields.at", "", "2026-01-01 00:00:00"}, {"fields.level", "-0.5", "2"}, {"fields.mac", "0x001122334455", ""},
	} {
		at := slices.Index(rows[0], want.column)
		if at < 0 || rows[1][at] != want.first || rows[2][at] != want.second {
			t.Errorf("%s of %q", want.column, rows)
		}
	}
}

// TestCountsAsSheet has the columns that were asked for.
func TestCountsAsSheet(t *testing.T) {
	var out bytes.Buffer
	c := &cli.Invocation{Out: &out}
	counts := []*apiv1.EventCount{{Value: "press-4", Time: "2026-01-02T00:00:00Z", Count: 2, Sizes: &apiv1.Sizes{Least: 0.125, Median: 0.25, MostOfTen: 0.5, MostOfHundred: 1, Most: 1234.5}}}
	for _, q := range []*apiv1.CountRequest{{}, {By: "source", Every: "24h"}, {Of: "fields.level"}} {
		if err := saveCounts(c, q, counts, formatCSV); err != nil {
			t.Fatal(err)
		}
	}
	const want = "count\n2\ncount,time,source\n2,2026-01-02 00:00:00,press-4\ncount,least,median,most_of_ten,most_of_hundred,most\n2,0.125,0.25,0.5,1,1234.5\n"
	if out.String() != want {
		t.Errorf("%s", &out)
	}
}

// slowSearches has so many pages, each of one event, and needs 20 s for each of them.
type slowSearches struct {
	apiv1connect.EventServiceClient
	pages   int
	printed *bytes.Buffer
	before  int // how many bytes were printed when it was asked last
}

func (s *slowSearches) Search(ctx context.Context, q *apiv1.SearchRequest) (*apiv1.SearchResponse, error) {
	select {
	case <-time.After(20 * time.Second):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	s.before = s.printed.Len()
	answer := &apiv1.SearchResponse{Events: []*apiv1.Event{{Message: "after " + q.GetAfter()}}}
	s.pages--
	if s.pages > 0 {
		answer.Cursor = fmt.Sprint(s.pages)
	}
	return answer, nil
}

// TestAllPagesAreSaved checks that all pages are saved, however many there are and however long they
// take in total. In oldest-first order, none is buffered.
func TestAllPagesAreSaved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, newest := range []bool{false, true} {
			var out bytes.Buffer
			searches := &slowSearches{pages: 30, printed: &out}
			c, at := &cli.Invocation{Out: &out}, &cli.Client{Target: &cli.Target{What: "the node"}, Bearer: "token", Events: searches}
			if err := searchEvents(t.Context(), c, at, &apiv1.SearchRequest{Newest: newest}, &eventFlags{format: formatLines, timeout: 20 * time.Second}); err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(strings.TrimSpace(out.String()), "\n")
			if newest {
				slices.Reverse(lines)
			}
			if len(lines) != 30 || !strings.Contains(lines[0], `"after "`) || !strings.Contains(lines[29], `"after 1"`) || (searches.before == 0) != newest {
				t.Errorf("newest first %v: %d lines, %s, and %d bytes before the last page", newest, len(lines), lines[0], searches.before)
			}
		}
	})
}
