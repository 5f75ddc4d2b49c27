package mirror

import (
	"database/sql"
	"errors"

	"banyan/model"
	"banyan/store/internal/sqlite"
	"banyan/tree"
)

// createOutages is not a numbered migration, because older members of a cluster ignore an unknown
// table, but would discard a file with a newer layout. Paths are relative to the mount.
const createOutages = `CREATE TABLE IF NOT EXISTS outages
	(path TEXT NOT NULL, since INTEGER NOT NULL, hop TEXT NOT NULL, near BLOB NOT NULL, far BLOB NOT NULL) STRICT`

// KeepOutages queues the outages that the provider reports for its own providers, to replace the
// stored ones. It never blocks.
func (m *Mirror) KeepOutages(outages []tree.Overlay) {
	m.reported.Store(&outages)
	signal(m.wake)
}

// Outages returns the stored outages. If they cannot be read, it returns none.
func (m *Mirror) Outages() []tree.Overlay {
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return nil
	}

	outages, err := readOutages(m.session, *m.path.Load())
	if err != nil {
		m.log.Warn("the outages behind a mount cannot be read", "error", err)
		return nil
	}
	return outages
}

func readOutages(s *sqlite.Session, mount model.Path) (outages []tree.Overlay, err error) {
	var exists bool
	if err := s.Query(sqlite.ScanInto(&exists), "SELECT 1 FROM sqlite_schema WHERE name = 'outages'"); err != nil || !exists {
		return nil, err
	}

	err = s.Query(func(rows *sql.Rows) error {
		var o tree.Overlay
		var path string
		var near, far []byte
		scanned := rows.Scan(&path, &o.Since, &o.Hop, &near, &far)
		copy(o.Nodes[0][:], near)
		copy(o.Nodes[1][:], far)

		below, parsed := model.ParsePath(path)
		var joined error
		o.Path, joined = mount.Join(below)
		outages = append(outages, o)
		return errors.Join(scanned, parsed, joined)
	}, "SELECT path, since, hop, near, far FROM outages ORDER BY rowid")
	return outages, err
}

// flushReported writes what KeepOutages has queued. On a full disk that stays queued.
func (m *Mirror) flushReported() {
	m.io.Lock()
	defer m.io.Unlock()
	outages := m.reported.Load()
	if outages == nil || m.reopen() || m.session == nil {
		return
	}

	err := m.session.Transaction(func() error { return writeOutages(m.session, *m.path.Load(), *outages) })
	if err == nil {
		m.reported.CompareAndSwap(outages, nil)
		m.noteWritten()
	} else if !sqlite.IsFull(err) {
		m.abandon(err)
	}
}

func writeOutages(s *sqlite.Session, mount model.Path, outages []tree.Overlay) error {
	if err := s.Exec(createOutages); err != nil {
		return err
	}

	err := s.Exec("DELETE FROM outages")
	for i := 0; i < len(outages) && err == nil; i++ {
		o := &outages[i]
		below, _ := mount.Below(o.Path)
		err = s.Exec("INSERT INTO outages (path, since, hop, near, far) VALUES (?1, ?2, ?3, ?4, ?5)",
			below.String(), int64(o.Since), o.Hop, o.Nodes[0][:], o.Nodes[1][:])
	}
	return err
}
