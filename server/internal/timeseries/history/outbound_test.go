package history

import (
	"database/sql"
	"path/filepath"
	"testing"
	"time"

	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// On trial, and in a cluster with an older member, the node shares the version before.
func TestCursorsStayWhereTheSharedVersionReadsThem(t *testing.T) {
	before, err := releases.Parse("0.5.0")
	if err != nil {
		t.Fatal(err)
	}

	for shared, want := range map[releases.Release]int{before: 1, releases.Current: 0} {
		env := controller.Env{Dir: t.TempDir(), Now: time.Now, Log: hclog.NewNullLogger(), Tree: tree.New(tree.Config{Now: time.Now})}
		env.Releases = releases.NewNode(nil)
		env.Releases.SetShared(&releases.Version{Release: shared})
		if err := New(Config{Env: env}).Archive().RaiseCursors(t.Context(), "sink", []archive.Cursor{{Time: 7}}); err != nil {
			t.Fatal(err)
		}

		db, err := sql.Open("sqlite3", disk.DataSource(filepath.Join(env.Dir, "history.db")))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		var rows int
		if err := db.QueryRow("SELECT count(*) FROM cursors WHERE time = 7").Scan(&rows); err != nil || rows != want {
			t.Errorf("beside %s, the table has %d cursors (%v), want %d", shared, rows, err, want)
		}
	}
}
