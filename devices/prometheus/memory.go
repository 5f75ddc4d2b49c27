package prometheus

import (
	"bytes"
	"context"

	"banyan/internal/memguard"
	"banyan/internal/memlimit"
)

const (
	// smallScrapeBytes of memory are never refused, so that a user's query fails no ordinary target.
	smallScrapeBytes = 8 << 20
	// bytesPerSample is what parsing and grouping take, beside the text of names and labels.
	bytesPerSample = 350
	// protobufSampleBytes is the usual size of a sample in that format, which has no lines to count.
	protobufSampleBytes = 50
)

// scrapeMemory fails the scrapes that would take the node beyond its memory limit. max_series does
// not prevent that, since it applies to what has been parsed.
type scrapeMemory struct {
	guard *memguard.Guard
	room  memguard.Room
}

// largeScrapes is shared by all targets. Tests replace it.
var largeScrapes = newScrapeMemory(memguard.Process)

func newScrapeMemory(memory memguard.Memory) *scrapeMemory {
	return &scrapeMemory{
		guard: memguard.New(memory, "the scrape", "have the target send fewer metrics"),
		room:  memguard.Room{Spare: memlimit.Spare},
	}
}

// use calls work, which allocates size bytes, if they fit. Calls that do not fit together take turns.
func (m *scrapeMemory) use(ctx context.Context, size int64, work func() error) error {
	if size < smallScrapeBytes {
		return work()
	}
	if err := m.room.Reserve(ctx, size); err != nil {
		return err
	}
	defer m.room.Release(size)

	if err := m.guard.Check(size); err != nil {
		return err
	}
	return work()
}

// memoryToParse estimates what parse and group allocate and hold at once: a copy of the text, and
// the samples with their labels.
func memoryToParse(body []byte, contentType string) int64 {
	samples := bytes.Count(body, []byte{'\n'})
	if mediaType(contentType) == protobufFormat {
		samples = len(body) / protobufSampleBytes
	}
	return 2*int64(len(body)) + int64(samples)*bytesPerSample
}
