package prometheus

import (
	"bytes"
	"context"

	"banyan/internal/sys/memguard"
	"banyan/internal/sys/memlimit"
)

const (
	// smallScrapeBytes is the size below which an allocation is never refused, so that a user's large query
	// cannot make an ordinary target fail.
	smallScrapeBytes = 8 << 20
	// bytesPerSample is what parsing and grouping take, beside the text of names and labels.
	bytesPerSample = 350
	// samplesPerStep are handled between two measurements of the memory.
	samplesPerStep = 8192
	// sampleBytes and identityBytes are the minimum size of a sample in a list, and in the index of group.
	sampleBytes, identityBytes = 64, 40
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

// withReservation calls work, which is expected to allocate size bytes. Calls that do not fit into memory
// together wait for each other. The estimate never causes a failure: for that, work calls need and step,
// which check the memory that is really left.
func (m *scrapeMemory) withReservation(ctx context.Context, size int64, work func() error) error {
	if size < smallScrapeBytes {
		return work()
	}
	if err := m.room.Reserve(ctx, size); err != nil {
		return err
	}
	defer m.room.Release(size)
	return work()
}

// need returns an error if an allocation of size bytes does not fit into memory.
func (m *scrapeMemory) need(size int) error {
	if size < smallScrapeBytes {
		return nil
	}
	return m.guard.Check(int64(size))
}

// step is called for each sample of a loop. It ends a long loop once the memory is used up.
func (m *scrapeMemory) step(sample int) error {
	if sample < smallScrapeBytes/bytesPerSample || sample%samplesPerStep != 0 {
		return nil
	}
	return m.guard.Check(samplesPerStep * bytesPerSample)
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
