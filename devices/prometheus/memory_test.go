package prometheus

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/internal/sys/memguard"
	"banyan/model"
)

func grouped(t *testing.T, e *exposition) *scraped {
	t.Helper()
	all, err := e.group()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestAScrapeThatDoesNotFitIntoMemoryFails(t *testing.T) {
	before := largeScrapes
	defer func() { largeScrapes = before }()
	const endless = -1

	for name, c := range map[string]struct {
		series   int
		headroom int64
		refused  bool
	}{
		"an ordinary target without any headroom":   {series: 2000},
		"many series that fit despite the estimate": {series: 60_000, headroom: 4 << 20},
		"many series that use up the memory":        {series: 30_000, headroom: 1 << 20, refused: true},
		"an endless body":                           {series: endless, headroom: 4 << 20, refused: true},
	} {
		largeScrapes = newScrapeMemory(memguard.Memory{Headroom: func() int64 { return c.headroom }, Collect: func() {}})
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			for i := 0; i != c.series; i++ {
				if _, err := fmt.Fprintf(w, "requests_total{path=\"/users/%d\"} 1\n", i); err != nil {
					return
				}
			}
		}))

		all, _, err := open(t, s.URL, nil).scrape(t.Context(), &buffers{})
		explained := errors.Is(err, memguard.ErrNoMemory) && strings.Contains(err.Error(), "send fewer metrics")
		switch {
		case c.refused && (!explained || model.KindOf(err) != model.KindExhausted):
			t.Errorf("%s: got %v, want a refusal for lack of memory", name, err)
		case !c.refused && (err != nil || all.series != c.series):
			t.Errorf("%s: not all series were read: %v", name, err)
		}
		s.Close()
	}
}

func TestTheLargestBodyIsAllocatedOnce(t *testing.T) {
	b := &buffers{}
	b.body.Grow(maxBody / 2)
	if err := b.grow(t.Context()); err != nil || b.body.Cap() != maxBody+1 {
		t.Errorf("the capacity is %d, want %d: %v", b.body.Cap(), maxBody+1, err)
	}
}
