package prometheus

import (
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/sys/memlimit"
)

const (
	// assuredSeries is how many series a target gets however little memory is left.
	assuredSeries = 2000
	// bytesPerSeries is about what a series takes in the tree, in history and in the driver.
	bytesPerSeries = 4 << 10
	// grantsCountFor is how long it may take until new series show in the measured memory.
	grantsCountFor = 30 * time.Second
)

// seriesBudget shares the spare memory among the targets that grow.
type seriesBudget struct {
	spare func() int64

	mu      sync.Mutex // guards the fields below
	since   time.Time
	granted int64 // since then
}

// newSeries is shared by all targets, and leaves an eighth of the memory to queries. Tests replace it.
var newSeries = &seriesBudget{spare: func() int64 { return memlimit.Spare() - memlimit.Size()/8 }}

// grant returns how many of the wanted series may be added.
func (b *seriesBudget) grant(wanted int) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	if time.Since(b.since) > grantsCountFor {
		b.since, b.granted = time.Now(), 0
	}
	n := max(min(int64(wanted), b.spare()/bytesPerSeries-b.granted), 0)
	b.granted += n
	return int(n)
}

// capacityFor returns how many series of a scrape may be shown. At the default of max_series, a target
// grows only while the node has memory to spare. It never loses series for lack of memory.
func (e *seriesView) capacityFor(publish devices.Publisher, all *scraped) int {
	if e.maxSeries < MaxSeries {
		return e.maxSeries
	}
	wanted := 0
	for name, f := range all.families {
		if e.filter.includes(name) {
			wanted += len(f.series)
		}
	}
	wanted = min(wanted, e.maxSeries)

	if e.granted == 0 && wanted > assuredSeries {
		e.granted = min(storedSeries(publish), e.maxSeries)
	}
	e.granted = max(e.granted, assuredSeries)
	if wanted > e.granted {
		e.granted += newSeries.grant(wanted - e.granted)
	}
	e.unsettled = e.unsettled || wanted > e.granted
	return e.granted
}

// storedSeries counts the series that a device has from an earlier run.
func storedSeries(publish devices.Publisher) (n int) {
	for _, c := range devices.StoredChildren(publish) {
		if c.Schema.Kind != devices.FolderSchema.Kind {
			continue
		}
		if folder, err := publish.Child(c.Segment, c.Label, devices.FolderSchema); err == nil {
			n += len(devices.StoredChildren(folder))
		}
	}
	return n
}
