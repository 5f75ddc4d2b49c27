package sqlite

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"banyan/model"

	"github.com/mattn/go-sqlite3"
)

func TestOldSQLiteIsRefused(t *testing.T) {
	if err := newEnough("3.51.2", 3051002); err == nil || model.KindOf(err) != model.KindUnsupported {
		t.Errorf("got the error %v, want one of kind %s", err, model.KindUnsupported)
	}
	if err := newEnough("3.51.3", 3051003); err != nil {
		t.Error(err)
	}
}

func TestWeakerSettingsAreRefused(t *testing.T) {
	db := Cache.Open(filepath.Join(t.TempDir(), "x.db"), 1, false)
	defer db.Close()
	conn, err := db.Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := Cache.check(t.Context(), conn); err != nil {
		t.Error(err)
	}
	if err := Authoritative.check(t.Context(), conn); err == nil || !strings.Contains(err.Error(), "synchronous=NORMAL") {
		t.Errorf("a database with synchronous=NORMAL was taken for durable: %v", err)
	}
}

// TestBrokenIndexIsNoFullDisk checks that an I/O error while growing the write-ahead log's index
// stops the node, like any other failed write.
func TestBrokenIndexIsNoFullDisk(t *testing.T) {
	for reason, full := range map[syscall.Errno]bool{syscall.ENOSPC: true, syscall.EDQUOT: true, syscall.EIO: false, 0: false} {
		err := sqlite3.Error{Code: sqlite3.ErrIoErr, ExtendedCode: sqlite3.ErrIoErrSHMSize, SystemErrno: reason}
		if IsFull(err) != full || IsIndexFull(err) != full {
			t.Errorf("%v counts as full: %v", reason, IsFull(err))
		}
	}
}
