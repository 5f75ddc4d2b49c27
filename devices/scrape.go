package devices

import (
	"context"
	"time"

	"banyan/model"
)

// How far a sample's timestamp may be from the time of its scrape. Both bounds are those of
// Prometheus: its lookback for instant queries, and its limit for samples in the future.
const (
	MaxSampleAge   = 5 * time.Minute
	MaxSampleAhead = 10 * time.Minute
)

// QualityAbsent is the quality of a scraped variable that its target does not, or no longer, expose.
var QualityAbsent = model.Quality{Level: model.Bad, Reason: model.ReasonUnsupported}

// Scraper is a device whose polls are scrapes. A query sees all samples of a scrape, or none.
type Scraper interface {
	Device

	// Scrapes is a marker method, and does nothing.
	Scrapes()
}

// ScrapeSink is a Sink that knows which samples belong to one scrape.
type ScrapeSink interface {
	// BeginScrape returns the time of a scrape that lasts until end is called.
	BeginScrape() (at model.Time, end func())
}

// Scrape is one poll of a Scraper.
type Scrape struct {
	Time   model.Time // the source time of all samples that have no timestamp
	Device string     // the last segment of its path
}

type scrapeKey struct{}

// ScrapeOf returns the scrape that the context of a poll belongs to, or else one that begins now.
func ScrapeOf(ctx context.Context) Scrape {
	if s, there := ctx.Value(scrapeKey{}).(Scrape); there {
		return s
	}
	return Scrape{Time: model.TimeOf(time.Now())}
}

// beginScrape makes a poll a scrape, if the device is a Scraper. The manager ends the scrape, not the
// driver, because the bad qualities set after a failure belong to it too.
func (l *instance) beginScrape(ctx context.Context) (_ context.Context, end func()) {
	end = func() {}
	if _, scrapes := l.device.(Scraper); !scrapes {
		return ctx, end
	}

	s := Scrape{Time: model.TimeOf(time.Now()), Device: l.path.Load().Base()}
	if sink, isolates := l.sink.(ScrapeSink); isolates {
		s.Time, end = sink.BeginScrape()
	}
	return context.WithValue(ctx, scrapeKey{}, s), end
}
