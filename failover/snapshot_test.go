package failover

import (
	"database/sql"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// replicaThatCannotStoreItsFloor returns a member whose Raft log refuses that one write.
func replicaThatCannotStoreItsFloor(t *testing.T) *replica {
	t.Helper()
	r := &replica{dir: t.TempDir(), testHook: func(string) {}}
	if err := os.MkdirAll(r.path(incomingFolder), 0o700); err != nil {
		t.Fatal(err)
	}
	var err error
	if r.raftLog, err = openRaftLog(t.Context(), r.path(logFile), func(error) {}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.raftLog.file.Close() })

	db, err := sql.Open("sqlite3", r.path(logFile))
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	const refusal = "CREATE TRIGGER refusal BEFORE INSERT ON meta WHEN new.key = '" + floorKey + "' BEGIN SELECT raise(ABORT, 'write refused'); END"
	if _, err := db.ExecContext(t.Context(), refusal); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestNothingIsInstalledAfterAFailedWrite(t *testing.T) {
	r := replicaThatCannotStoreItsFloor(t)
	contents := map[string]string{
		filepath.Join(r.dir, databaseFile):   "the member's own",
		r.path(incomingFolder, databaseFile): "the leader's",
	}
	for name, content := range contents {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := saveJSON(r.path(incomingFolder, snapshotFile), raft.SnapshotMeta{Index: 7, Term: 1}); err != nil {
		t.Fatal(err)
	}

	if err := r.install(); err == nil || !strings.Contains(err.Error(), "write refused") {
		t.Fatalf("install returned %v, want the failed write", err)
	}
	for name, want := range contents {
		if got, err := os.ReadFile(name); err != nil || string(got) != want {
			t.Errorf("%s holds %q, %v; want %q", name, got, err, want)
		}
	}
}

func TestNoSnapshotIsRecordedAfterAFailedWrite(t *testing.T) {
	r := replicaThatCannotStoreItsFloor(t)
	for i := range r.progress {
		r.progress[i].Store(&progress{})
	}

	sink := snapshotSink{group: &Group{replica: r}, meta: raft.SnapshotMeta{Index: 7, Term: 1}, own: true}
	if err := sink.Close(); err == nil || !strings.Contains(err.Error(), "write refused") {
		t.Fatalf("Close returned %v, want the failed write", err)
	}
	if got, err := r.raftLog.snapshot(); err != nil || got.Index != 0 {
		t.Errorf("the log has a snapshot at %d, %v; want none", got.Index, err)
	}
}
