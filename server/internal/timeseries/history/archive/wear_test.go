package archive

import (
	"os"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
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
