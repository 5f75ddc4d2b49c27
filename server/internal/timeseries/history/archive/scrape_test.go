package archive

import (
	"context"
	"fmt"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// scrapeRig has one scraped series. Its times are seconds since the start.
type scrapeRig struct {
	*rig
	key   Key
	start int64
}

func newScrapeRig(t *testing.T) *scrapeRig {
	r := &scrapeRig{rig: newRig(t)}
	schema := ports(1, "")
	schema.Kind = devices.KindScraped
	schema.Variables[0].Name = "value"
	r.key = r.put(2, "/devices/host/metric/value", schema)[0]
	r.start = r.clock.Load()
	return r
}

// scraped is the outcome of a scrape. A stamp of 0 is none, and a value of 0 a failure.
type scraped struct {
	at, stamp int64
	value     float64
}

// begin publishes as the driver and the node do, 2 s after the scrape has begun.
func (r *scrapeRig) begin(s scraped) (end func(grew bool)) {
	r.clock.Store(r.start + s.at*1000)
	at, ended := r.BeginScrape(model.MustPath("/devices/host"))
	r.clock.Add(2000)

	sample := model.Sample{Value: model.Float64(s.value), Source: at}
	if s.stamp != 0 {
		sample.Source = model.Time((r.start + s.stamp*1000) * 1e6)
	}
	switch last, _ := r.cfg.Tree.Read(r.key.Address); {
	case s.value == 0:
		sample = model.Sample{Value: last.Sample.Value, Source: last.Sample.Source, Quality: model.Quality{Level: model.Bad, Reason: model.ReasonFailed}}
	case math.IsNaN(s.value):
		sample = model.Sample{Source: sample.Source, Quality: model.QualityNotRead}
	case time.Duration(at-sample.Source) > devices.MaxSampleAge:
		sample.Quality = model.QualityStale
	}

	var batch tree.Batch
	c, _ := r.cfg.Tree.Lookup(r.key.Path)
	batch.Add(c.Slots.First, sample)
	r.cfg.Tree.Publish(&batch)
	r.recorder.drain()
	list := r.scrapes.scrapesOf(r.key.Path)
	if commit := list[len(list)-1].commit; commit != nil {
		r.must(commit.Wait(r.t.Context()))
	}
	return func(grew bool) {
		ended(grew)
		r.recorder.housekeep(false)
	}
}

func (r *scrapeRig) finds(ctx context.Context, from int64, want string) {
	r.t.Helper()
	result, err := r.Read(ctx, r.key, Range{From: r.start + from*1000, Until: math.MaxInt64, Limit: 100})
	r.must(err)

	var got []string
	for _, p := range result.Points {
		_, text := p.Quality()
		if p.Good() {
			text = fmt.Sprint(p.Number(model.TypeFloat64))
		}
		got = append(got, fmt.Sprint(text, "@", (p.Time-r.start)/1000))
	}
	if fmt.Sprint(got) != want {
		r.t.Errorf("got %v, want %s", got, want)
	}
}

func TestScrapedSamplesFollowTheRulesOfPrometheus(t *testing.T) {
	for name, test := range map[string]struct {
		scrapes []scraped
		want    string
	}{
		"a failure has the time of its scrape": {[]scraped{{10, 0, 1}, {20, 0, 0}, {30, 0, 2}}, "[1@10 device-error@20 2@30]"},
		"NaN is a sample":                      {[]scraped{{10, 0, math.NaN()}, {20, 15, math.NaN()}}, "[NaN@10 NaN@15]"},
		"from before the start":                {[]scraped{{10, -110, 1}, {70, -50, 2}, {130, 10, 3}}, "[1@-110 2@-50 3@10]"},
		"delayed":                              {[]scraped{{10, -590, 1}, {40, -590, 9}, {70, -530, 2}}, "[1@-590 2@-530 no-data@-230]"},
		"ahead":                                {[]scraped{{10, 130, 1}, {20, 0, 0}}, "[1@130 stale@130]"},
		"too old":                              {[]scraped{{10, -4000, 1}, {20, -3990, 2}}, "[stale@10]"},
		"repeated and out of order":            {[]scraped{{10, 5, 1}, {20, 5, 2}, {30, 4, 3}, {40, 6, 4}}, "[1@5 4@6]"},
		"older than one without a timestamp":   {[]scraped{{10, 0, 1}, {20, 5, 2}}, "[1@10 stale@20]"},
		"it expires":                           {[]scraped{{10, 5, 1}, {400, 5, 1}, {500, 490, 2}}, "[1@5 stale@305 2@490]"},
		"its successor comes late":             {[]scraped{{10, 5, 1}, {400, 5, 1}, {500, 300, 2}}, "[1@5 2@300]"},
		"a failure ends it":                    {[]scraped{{100, 5, 1}, {110, 0, 0}}, "[1@5 stale@110]"},
		"back with the same timestamp":         {[]scraped{{100, 5, 1}, {110, 0, 0}, {120, 5, 9}}, "[1@5]"},
		"back with later ones":                 {[]scraped{{100, 5, 1}, {110, 0, 0}, {120, 25, 2}, {130, 35, 3}, {140, 0, 0}}, "[1@5 2@25 3@35 stale@140]"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newScrapeRig(t)
			for _, s := range test.scrapes {
				r.begin(s)(false)
			}
			r.finds(t.Context(), -5000, test.want)
		})
	}
}

func TestASnapshotHidesLaterScrapes(t *testing.T) {
	for _, test := range []struct {
		first, second scraped
		before, after string
	}{
		{scraped{10, 0, 1}, scraped{20, 0, 2}, "[1@10]", "[2@20]"},
		{scraped{10, 0, 1}, scraped{20, 0, 0}, "[1@10]", "[device-error@20]"},
		{scraped{10, 5, 1}, scraped{20, 6, 2}, "[1@5 no-data@305]", "[2@6]"},
		{scraped{10, -590, 1}, scraped{20, -580, 2}, "[no-data@-290]", "[no-data@-280]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newScrapeRig(t)
			r.begin(test.first)(false)
			end := r.begin(test.second)
			local := WithSnapshot(t.Context())
			r.finds(r.JoinSnapshot(t.Context(), 1), 30, test.before)

			time.Sleep(time.Second)
			end(true)
			r.finds(local, 30, test.before)
			r.finds(WithSnapshot(t.Context()), 30, test.after)
			r.finds(r.JoinSnapshot(t.Context(), 2), 30, test.before) // a mirror may lack its new series

			time.Sleep(mirrorDelay)
			r.finds(r.JoinSnapshot(t.Context(), 1), 30, test.before)
			r.finds(r.JoinSnapshot(t.Context(), 3), 30, test.after)

			time.Sleep(snapshotLifetime)
			r.recorder.housekeep(false)
			if len(r.scrapes.byDevice) > 0 {
				t.Error("old scrapes stay in memory")
			}
		})
	}
}

func TestAHiddenScrapeSparesEarlierSamplesThatAreAhead(t *testing.T) {
	for _, second := range []scraped{{70, 130, 1}, {70, 190, 2}, {70, 0, 0}} {
		synctest.Test(t, func(t *testing.T) {
			r := newScrapeRig(t)
			r.begin(scraped{10, 130, 1})(false)
			time.Sleep(time.Minute)
			r.recorder.housekeep(false)

			defer r.begin(second)(false)
			r.finds(WithSnapshot(t.Context()), 200, "[1@130]")
		})
	}
}
