package plan

import "time"

// File is a segment of samples or of hourly rollups. Times are milliseconds.
type File struct {
	Level        int
	Shard, Class int64 // only files with the same values are joined
	Retention    int64 // of its class; 0 if there is none
	Last, Size   int64
	Apart        bool // it is not to be joined
}

// joinRules has a rule for each level. Joining rewrites a file, so large files are left alone.
var joinRules = [...]struct {
	period         time.Duration
	small, largest int64
}{
	Samples: {day, 512 << 10, 8 << 20},
	Hours:   {7 * day, 16 << 20, 64 << 20},
}

// Joins returns the runs of files that should each become one file, as indexes into files, which must
// be ordered by Last. A run lies within one period, and is joined once a later period has begun.
func Joins(files []File, budget int64) (runs [][]int) {
	type kind struct {
		level        int
		shard, class int64
	}
	type run struct {
		files        []int
		period, size int64
	}
	open := map[kind][]run{}

	for i, f := range files {
		rule, k := joinRules[f.Level], kind{f.Level, f.Shard, f.Class}
		length := rule.period.Milliseconds()
		if f.Retention > 0 { // a file expires as a whole
			length = max(1, min(length, f.Retention/4))
		}
		period, waiting := f.Last/length, open[k]
		if len(waiting) > 0 && waiting[0].period != period {
			for _, r := range waiting {
				if len(r.files) > 1 {
					runs = append(runs, r.files)
				}
			}
			waiting = nil
		}

		largest := min(rule.largest, budget/32)
		size := f.Size
		if f.Apart || size > min(rule.small, largest/2) {
			size = largest + 1 // it is a run of its own
		}
		if n := len(waiting); n == 0 || waiting[n-1].size+size > largest {
			waiting = append(waiting, run{period: period})
		}
		last := &waiting[len(waiting)-1]
		last.files = append(last.files, i)
		last.size = last.size + size
		open[k] = waiting
	}
	return runs
}
