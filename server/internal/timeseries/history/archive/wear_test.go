package archive

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/tree"
)

func TestLogIndexIsNoFile(t *testing.T) {
	r := newRig(t)
	r.number(1, 7)
	r.store()
	r.expect("[7]")
	if _, err := os.Stat(r.file + "-shm"); err == nil {
		t.Error("the index of the write-ahead log is on the disk")
	}
}

// TestCompactionRewritesLittle polls every 10 s and compacts hourly, and counts the rows that are written.
func TestCompactionRewritesLittle(t *testing.T) {
	needs.Time(t)
	const hours, polls = 100, 360
	r := newRig(t)
	r.number(1, 0)
	r.store()
	_, err := r.db.SQL.ExecContext(t.Context(), `CREATE TABLE written (level, count);
		CREATE TRIGGER counted AFTER INSERT ON blocks BEGIN INSERT INTO written VALUES (new.level, new.count); END`)
	r.must(err)

	for range hours {
		for i := range polls {
			r.number(Hour/polls, float64(i))
		}
		r.store()
	}

	rows := func(table string, level int) (sum, blocks int) {
		r.must(r.db.SQL.QueryRowContext(t.Context(), "SELECT sum(count), count(*) FROM "+table+" WHERE level = ?", level).Scan(&sum, &blocks))
		return sum, blocks
	}
	if n, _ := rows("written", disk.LevelSamples); n != hours*polls+1 || len(r.all(model.TypeFloat64, 10_000)) != n {
		t.Errorf("%d samples were written, want each once", n)
	}
	if n, _ := rows("written", disk.LevelRollups); n > 6*hours {
		t.Errorf("%d rollups were written in %d hours", n, hours)
	}
	if n, blocks := rows("blocks", disk.LevelRollups); n < hours-6 || blocks != 2 {
		t.Errorf("%d rollups are stored in %d blocks", n, blocks)
	}
}

func (r *rig) count(query string) (n int) {
	r.t.Helper()
	r.must(r.db.SQL.QueryRowContext(r.t.Context(), query).Scan(&n))
	return n
}

// TestUnchangedValuesAreWrittenOnce stores eight hours of polls at a time, with the jitter that makes
// their times worth sharing.
func TestUnchangedValuesAreWrittenOnce(t *testing.T) {
	const rounds, polls = 3, 2880
	r, rng := newRig(t), rand.New(rand.NewPCG(1, 1))
	keys := r.put(2, "/devices/p", ports(2, ""))
	r.must(r.withDisk(t.Context(), true, func() error { return nil }))
	_, err := r.db.SQL.ExecContext(t.Context(), `CREATE TABLE written (count);
		CREATE TRIGGER counted AFTER INSERT ON blocks WHEN new.level = 0 BEGIN INSERT INTO written VALUES (new.count); END`)
	r.must(err)

	for range rounds {
		for range polls {
			r.poll(10_000+rng.Int64N(20), keys[0].Path, 1, 2)
		}
		r.store()
	}

	if n := r.count("SELECT sum(count) FROM written"); n != rounds*polls*len(keys) {
		t.Errorf("%d samples were written, want each once", n)
	}

	// The order may wrap around once.
	const steps = `SELECT count(*) FROM (SELECT common - lag(common) OVER (ORDER BY rowid) AS step
		FROM blocks WHERE level = 0 AND common IS NOT NULL) WHERE `
	if up, down := r.count(steps+"step > 0"), r.count(steps+"step < 0"); up < 15 || down > 1 {
		t.Errorf("the IDs of shared times rise %d times and fall %d times, want them in the order of writing", up, down)
	}
}

// TestFlushWritesLittle polls ports with a counter, a rate and two constants. What a row of the journal
// has beyond the new values is its overhead.
func TestFlushWritesLittle(t *testing.T) {
	needs.Time(t)
	const count, valueBytes, maxOverhead = 1000, 8 + 4, 1
	r, rng, schema := newRig(t), rand.New(rand.NewPCG(1, 1)), ports(4, "")
	schema.Variables[0].Type = model.TypeInt64
	r.limit(4 * count)
	var keys [][]Key
	for i := range count {
		keys = append(keys, r.put(uint64(2+i), fmt.Sprint("/devices/p", i), schema))
	}

	want := map[Key][]Point{}
	for range 4 {
		var batch tree.Batch
		now := r.clock.Add(10_000)
		for _, port := range keys {
			c, _ := r.cfg.Tree.Lookup(port[0].Path)
			for i, v := range []model.Value{model.Int64(rng.Int64N(1 << 28)), model.Float64(math.Exp(10 * rng.Float64())), model.Float64(1), model.Float64(2)} {
				batch.Add(c.Slots.First+tree.Slot(i), model.Sample{Value: v, Source: model.Time(now * 1e6)})
				want[port[i]] = append(want[port[i]], PointOf(now, v, model.QualityGood))
			}
		}
		r.cfg.Tree.Publish(&batch)
		r.recorder.drain()
		r.must(r.flush(t.Context(), false))
	}

	size := r.count("SELECT length(data) FROM journal ORDER BY id DESC LIMIT 1")
	if size > count*(valueBytes+maxOverhead) {
		t.Errorf("%.1f bytes for each port", float64(size)/count)
	}

	r.restart()
	for key, points := range want {
		if got := r.result(key, always).Points; len(got) != len(points)+1 || !slices.Equal(got[:len(points)], points) {
			t.Fatalf("%s after a crash: got %v, want %v and a gap", key.Address, got, points)
		}
	}
}
