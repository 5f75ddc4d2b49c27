package eventlog

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"banyan/model"
)

// readWhole reads a log page by page, and says what each page has.
func readWhole(t *testing.T, l *eventLog, q Query, read func(Query) (*Page, error)) (pages []string) {
	t.Helper()
	for more := true; more; {
		page, err := read(q)
		if err != nil && !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
		var numbers []string
		for i := range page.Events {
			numbers = append(numbers, fmt.Sprint(page.Events[i].Position.Number))
		}
		pages = append(pages, strings.Join(numbers, " "))
		if more = page.Full; q.Newest {
			q.Before = page.Reached
		} else {
			q.After = page.Reached
		}
	}
	return pages
}

// TestPageIsFullOfBytes checks that a page ends at its byte limit, whatever the number of events, and
// that the next page continues there.
func TestPageIsFullOfBytes(t *testing.T) {
	l := openEvents(t, Config{})
	of := l.node.NewID()
	for _, size := range []int{10, 10, 5000, 10, 5000, 5000} {
		l.mustWrite(model.Event{Context: of, Name: "message", Severity: model.SeverityInfo, Message: strings.Repeat("x", size)})
	}
	for newest, want := range map[bool]string{false: "1 2 3|4 5|6|", true: "6|5|4 3|2 1"} {
		q := Query{Newest: newest, Bytes: 4000}
		pages := readWhole(t, l, q, func(q Query) (*Page, error) { return l.Read(t.Context(), q) })
		if got := strings.Join(pages, "|"); got != want {
			t.Errorf("newest first %v: the pages are %s, not %s", newest, got, want)
		}
	}
}

// TestReadingGoesOnWhereItsTimeWasOver checks that repeated short reads with a slow condition
// eventually return every event once.
func TestReadingGoesOnWhereItsTimeWasOver(t *testing.T) {
	l := openEvents(t, Config{})
	of := l.node.NewID()
	for range 9 {
		l.mustWrite(model.Event{Context: of, Name: "message", Severity: model.SeverityInfo})
	}
	for newest, want := range map[bool]string{false: "3|6|9", true: "9|6|3"} {
		q, asked := Query{Newest: newest}, 0
		pages := readWhole(t, l, q, func(q Query) (*Page, error) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			rest := 3
			q.Where = func(e *model.KeptEvent) bool {
				asked++
				rest--
				if rest == 0 {
					stop()
				}
				return e.Position.Number%3 == 0
			}
			return l.Read(ctx, q)
		})
		if got := strings.Join(pages, "|"); got != want || asked != 9 {
			t.Errorf("newest first %v: the pages are %s, not %s, and the condition was asked %d times", newest, got, want, asked)
		}
	}
}
