package plan

import "time"

// Blocks describes the newest blocks of one level of a series. Times are Unix milliseconds.
type Blocks struct {
	Blocks, Rows, Bytes int64
	First, Last         int64
	InSegments          bool // Bytes has all that they take on disk
}

const (
	// BlockOverhead is what a block takes on disk besides its data: its row, and two index entries.
	BlockOverhead = 64
	// slack accounts for pages that are not full.
	slack = 1.1
	// Until a series has a day of rollups, a rollup is assumed to cost as much as samplesPerRollup
	// samples, plus timesOfRollup bytes for its times.
	samplesPerRollup, timesOfRollup = 6, 1
	// unstored is how long the newest samples of a series may wait in memory.
	unstored = 8 * time.Hour
)

// Rate returns how many bytes a day a series adds to each level.
func Rate(samples, hours Blocks, numeric bool, now int64) (bytesPerDay [Levels]float64) {
	if samples.Rows < 2 {
		return bytesPerDay
	}
	span := time.Duration(max(samples.Last, now-unstored.Milliseconds())-samples.First) * time.Millisecond
	if samples.Rows < 8 { // so few samples, such as those of a start, say nothing about the rate
		span = max(span, day)
	}
	perDay := float64(samples.Rows-1) * float64(day) / float64(max(span, time.Second))
	cost := func(b Blocks, rowsPerBlock float64) float64 {
		if b.InSegments {
			return float64(b.Bytes) / float64(b.Rows)
		}
		// The newest block is not full yet.
		return slack * (float64(b.Bytes)/float64(b.Rows) + BlockOverhead/max(rowsPerBlock, float64(b.Rows)/float64(b.Blocks)))
	}

	bytesPerDay[Samples] = perDay * cost(samples, min(512, 7*perDay))
	if numeric {
		rollup := min(samplesPerRollup, 1+perDay/24)*float64(samples.Bytes)/float64(samples.Rows) + timesOfRollup
		if hours.Rows >= 24 {
			rollup = cost(hours, 7*min(24, perDay))
		}
		bytesPerDay[Hours] = min(24, perDay) * rollup
		bytesPerDay[Days] = min(1, perDay) * (rollup + timesOfRollup)
	}
	return bytesPerDay
}

// Forecast is how far back each level reaches.
type Forecast struct {
	Time      time.Time             // zero until there has been a forecast
	Known     bool                  // false until something is in blocks
	Age       [Levels]time.Duration // now
	Reach     [Levels]time.Duration // once the budget is used up, at the present rate
	Retention [Levels]time.Duration // the longest that a policy asks for
}

// Predict fills in Reach and Retention. The budget is what is left for blocks.
func (f *Forecast) Predict(budget int64, loads []Load) {
	f.Reach = Reach(budget, loads)
	for _, l := range loads {
		for level, retention := range l.Retention {
			if level == Samples || l.BytesPerDay[level] > 0 {
				f.Retention[level] = max(f.Retention[level], retention)
			}
		}
	}
}

// Short returns the finest level that will not reach as far back as a policy asks, or -1.
func (f *Forecast) Short() int {
	for _, level := range []int{Samples, Hours} {
		if f.Reach[level] < min(f.Retention[level], Horizon) {
			return level
		}
	}
	return -1
}
