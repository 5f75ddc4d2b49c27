package archive

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"banyan/model"
)

// scrape is what one poll of a Prometheus target has published: the samples of the target's
// contexts in the range [first, end) of the ring.
type scrape struct {
	device model.Path
	at     int64
	first  uint64
	commit *Commit // the last commit with late samples of this scrape; belongs to the recorder

	// Guarded by scrapeLog.mu.
	end      uint64                  // math.MaxUint64 while it runs
	grew     bool                    // the scrape has added series
	recorded time.Time               // since when reads can find all its samples; zero before that
	stamped  map[model.Address]int64 // for each series, the first time of a sample that has its own timestamp
	ahead    map[model.Address]int64 // for each series, the last such time, if it is not before at
	lead     time.Duration           // how far the latest time in ahead is after at
}

// scrapeLog holds the recent scrapes, which may have to be hidden from a running query.
type scrapeLog struct {
	mu       sync.RWMutex             // guards the fields below; taken after Archive.mu
	byDevice map[model.Path][]*scrape // oldest first
	ended    []*scrape                // scrapes that have ended but are not fully recorded yet
	pruned   time.Time
}

// BeginScrape starts a scrape, which consists of all that a device and its parts publish until end
// is called. Reads with a snapshot find all of it or nothing. grew says that it has added series.
//
// at is the source time for samples without a timestamp. It is never a whole millisecond, which
// distinguishes them from samples that have one.
func (a *Archive) BeginScrape(device model.Path) (at model.Time, end func(grew bool)) {
	l := &a.scrapes
	l.mu.Lock()
	defer l.mu.Unlock()

	at = model.TimeOf(a.cfg.Now()) | 1
	sc := &scrape{device: device, at: millis(at), first: a.cfg.Tree.Head(), end: math.MaxUint64}
	if l.byDevice == nil {
		l.byDevice = map[model.Path][]*scrape{}
	}
	l.byDevice[device] = append(l.byDevice[device], sc)

	return at, func(grew bool) {
		l.mu.Lock()
		defer l.mu.Unlock()
		sc.end = a.cfg.Tree.Head()
		sc.grew = grew
		l.ended = append(l.ended, sc)
		signal(a.recorder.wake)
	}
}

// scrapesOf returns the scrapes of the device that the context at path belongs to. mu is held.
func (l *scrapeLog) scrapesOf(path model.Path) []*scrape {
	const levels = 3 // DEVICE/METRIC/SERIES
	for i := 0; i < levels && len(l.byDevice) > 0; i++ {
		if found := l.byDevice[path]; found != nil {
			return found
		}
		path = path.Parent()
	}
	return nil
}

// containing returns the scrape that has published to a context at a position of the ring, or nil.
func (l *scrapeLog) containing(path model.Path, position uint64) *scrape {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, sc := range slices.Backward(l.scrapesOf(path)) {
		if sc.first <= position && position < sc.end {
			return sc
		}
	}
	return nil
}

// noteStamped is called before a scrape adds a sample that has its own time.
func (l *scrapeLog) noteStamped(sc *scrape, address model.Address, at int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if sc.stamped == nil {
		sc.stamped = map[model.Address]int64{}
	}
	sc.stamped[address] = cmp.Or(sc.stamped[address], at)
	if at < sc.at {
		return
	}

	if sc.ahead == nil {
		sc.ahead = map[model.Address]int64{}
	}
	sc.ahead[address] = at
	sc.lead = max(sc.lead, time.Duration(at-sc.at)*time.Millisecond)
}

// markRecorded marks the scrapes that are complete, now that the ring is recorded up to position.
// If others wait for a commit, it returns a channel that is closed when it should be called again.
func (l *scrapeLog) markRecorded(position uint64) (again <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()

	now := time.Now()
	l.ended = slices.DeleteFunc(l.ended, func(sc *scrape) bool {
		if sc.end > position {
			return false
		}
		if sc.commit != nil {
			select {
			case <-sc.commit.done:
			default:
				again = sc.commit.done
				return false
			}
		}
		sc.recorded = now
		return true
	})

	if now.Sub(l.pruned) > snapshotLifetime/4 {
		l.prune(now)
	}
	return again
}

// prune drops the scrapes that every snapshot includes, once their samples are past. mu is held.
func (l *scrapeLog) prune(now time.Time) {
	l.pruned = now
	outlived := func(sc *scrape) bool {
		oldest := snapshot{taken: now.Add(-snapshotLifetime - sc.lead), remote: true}
		return oldest.includes(sc)
	}
	for device, list := range l.byDevice {
		if l.byDevice[device] = slices.DeleteFunc(list, outlived); len(l.byDevice[device]) == 0 {
			delete(l.byDevice, device)
		}
	}
}
