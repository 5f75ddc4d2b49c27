// Package plan divides a disk budget among samples, hourly rollups and daily rollups, and predicts
// how far back each will reach. It does not measure or delete anything: package archive does.
package plan

import "time"

// The levels of history.
const (
	Samples = iota
	Hours
	Days
	Levels
)

const day = 24 * time.Hour

const (
	// Horizon is the longest reach that is predicted. The reach of a level is the age of its oldest data.
	Horizon = 3650 * day
	// When samples and hourly rollups compete, their reaches are kept in this proportion.
	sampleDays, hourDays = 14, 400
	// Hourly rollups are evicted only after samples while they take less than half of the budget, and
	// daily ones while they take less than a thirty-second.
	hourShare, dayShare = 2, 32
)

// Usage is what a level has on disk.
type Usage struct {
	Bytes int64         // not needed for samples
	Age   time.Duration // of its oldest block
	Empty bool          // it has nothing that can be deleted
}

// Next returns the level to evict from when a budget is used up, or -1 if all are empty.
func Next(budget int64, levels [Levels]Usage) int {
	samples := levels[Samples]
	hours := levels[Hours]
	days := levels[Days]
	switch {
	case !days.Empty && days.Bytes > budget/dayShare:
		return Days
	case !hours.Empty && hours.Bytes > budget/hourShare && hours.Age/hourDays >= samples.Age/sampleDays:
		return Hours
	}
	for level, usage := range levels {
		if !usage.Empty {
			return level
		}
	}
	return -1
}

// Load is the growth of the series that have the same retentions.
type Load struct {
	BytesPerDay [Levels]float64
	Retention   [Levels]time.Duration // 0 for as long as they fit
}

// Reach returns how far back each level reaches once a budget is used up, at most Horizon.
func Reach(budget int64, loads []Load) (reach [Levels]time.Duration) {
	// need returns the bytes that a level takes if it goes back to an age.
	need := func(level int, age time.Duration) (bytes float64) {
		for _, l := range loads {
			retained := age
			if l.Retention[level] > 0 {
				retained = min(age, l.Retention[level])
			}
			bytes += l.BytesPerDay[level] * float64(retained) / float64(day)
		}
		return bytes
	}

	// Divide the budget as Next does.
	total := float64(max(budget, 0))
	forDays := min(total/dayShare, need(Days, Horizon))
	proportion := func(hours time.Duration) time.Duration { return hours / hourDays * sampleDays }
	inProportion := longest(func(hours time.Duration) bool {
		return need(Samples, proportion(hours))+need(Hours, hours) <= total-forDays
	})
	forHours := max(need(Hours, inProportion), min(total/hourShare, need(Hours, Horizon)))
	reach[Samples] = longest(func(age time.Duration) bool { return need(Samples, age) <= total-forDays-forHours })
	// Rollups can be computed for as long as the samples of all series exist.
	ofAll := reach[Samples]
	for _, l := range loads {
		if l.Retention[Samples] > 0 {
			ofAll = min(ofAll, l.Retention[Samples])
		}
	}

	reach[Hours] = max(ofAll, longest(func(age time.Duration) bool { return need(Hours, age) <= forHours }))
	if reach[Hours] == Horizon { // no daily rollups are made
		reach[Samples] = longest(func(age time.Duration) bool { return need(Samples, age) <= total-forHours })
	}

	// Daily rollups begin where hourly ones end.
	reach[Days] = max(reach[Hours], longest(func(age time.Duration) bool { return need(Days, age)-need(Days, reach[Hours]) <= forDays }))
	return reach
}

// longest returns the longest age up to Horizon that fits, to the minute.
func longest(fits func(time.Duration) bool) time.Duration {
	if fits(Horizon) {
		return Horizon
	}
	low, high := time.Duration(0), Horizon
	for high-low > time.Second {
		if middle := low + (high-low)/2; fits(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return high.Truncate(time.Minute)
}
