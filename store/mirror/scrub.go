package mirror

import (
	"errors"
	"os"
	"time"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// scrubTime is how long deleted or overwritten data may linger in a mirror's file. SQLite zeroes
// deleted data (secure_delete), but only once the WAL is checkpointed and truncated, and
// unreferenced rows have to be searched for.
const scrubTime = 15 * time.Second

// scrubTimer fires when the file should be scrubbed. It is nil if nothing was written since the last
// scrub.
func (m *Mirror) scrubTimer() <-chan time.Time {
	m.io.Lock()
	defer m.io.Unlock()
	if m.unscrubbedSince.IsZero() {
		return nil
	}
	return time.After(time.Until(m.unscrubbedSince.Add(scrubTime)))
}

func (m *Mirror) scrubDue() bool {
	m.io.Lock()
	defer m.io.Unlock()
	return !m.unscrubbedSince.IsZero() && time.Since(m.unscrubbedSince) >= scrubTime
}

// noteWritten records that the file needs scrubbing. The caller holds io.
func (m *Mirror) noteWritten() {
	m.writes.Add(1)
	if m.unscrubbedSince.IsZero() {
		m.unscrubbedSince = time.Now()
	}
}

// scrub erases everything from the file and its WAL except current contexts and tombstones.
func (m *Mirror) scrub() {
	m.flush()
	m.io.Lock()
	defer m.io.Unlock()
	m.unscrubbedSince = time.Time{}
	m.reopen()
	if m.session == nil {
		return
	}

	var err error
	if !m.appendedOnly {
		err = m.session.Transaction(m.dropUnused)
	}
	emptied := false
	if err == nil {
		emptied, err = m.session.TruncateLog()
	}
	switch {
	case err == nil && !emptied:
		m.noteWritten() // a reader holds old pages in the log: try again later
	case sqlite.IsFull(err):
		m.noteWritten() // retry later
		err = m.load(m.session)
	case err == nil && m.withdrawn:
		m.withdrawn = false
		if problem := os.Remove(m.file + ".damaged"); problem != nil && !errors.Is(problem, os.ErrNotExist) {
			err = problem
		}
	}
	if err != nil {
		m.abandon(err)
	}
}

// dropUnused deletes the values of removed or redefined contexts, and unreferenced schemas, routes
// and origins.
func (m *Mirror) dropUnused() error {
	err := m.session.Exec(`DELETE FROM samples WHERE NOT EXISTS
		(SELECT 1 FROM contexts WHERE contexts.path = samples.path AND contexts.schema = samples.schema)`)
	if err != nil {
		return err
	}
	t := &m.interned
	var schemas [][]byte
	err = m.session.Query(sqlite.Collect(&schemas), "SELECT hash FROM schemas WHERE hash NOT IN (SELECT schema FROM contexts)")
	if err != nil {
		return err
	}

	for _, hash := range schemas {
		delete(t.schemas, model.SchemaHash(hash))
		if err := m.session.Exec("DELETE FROM schemas WHERE hash = ?1", hash); err != nil {
			return err
		}
	}
	var routes []int64
	err = m.session.Query(sqlite.Collect(&routes), "SELECT key FROM routes WHERE key NOT IN (SELECT route FROM contexts)")
	if err != nil {
		return err
	}

	t.last.key = 0
	for _, key := range routes {
		hops, err := encodeRoute(t.routes[key])
		if err != nil {
			return err
		}
		delete(t.routes, key)
		delete(t.routeKey, string(hops))
		if err := m.session.Exec("DELETE FROM routes WHERE key = ?1", key); err != nil {
			return err
		}
	}

	var origins []int64
	err = m.session.Query(sqlite.Collect(&origins), `SELECT key FROM origins WHERE key NOT IN (SELECT origin FROM contexts)
		AND key NOT IN (SELECT origin FROM tombstones)`)
	if err != nil {
		return err
	}
	for _, key := range origins {
		delete(t.originKey, t.origins[key])
		delete(t.origins, key)
		if err := m.session.Exec("DELETE FROM origins WHERE key = ?1", key); err != nil {
			return err
		}
	}
	return nil
}

// EraseTombstones deletes the tombstones with the given change numbers. Consumers that have not
// seen the change number last must compare.
func (m *Mirror) EraseTombstones(changes map[uint64]bool, last uint64) error {
	m.flush()
	m.io.Lock()
	defer m.io.Unlock()
	m.reopen()
	if m.session == nil {
		return model.Errorf(model.KindUnavailable, "%s cannot be written", m.file)
	}

	m.change, m.horizon = max(m.change, last), max(m.horizon, last+1)
	m.withdrawn, m.appendedOnly = true, false
	m.noteWritten()
	signal(m.wake)
	return m.session.Transaction(func() error {
		for change := range changes {
			if err := m.session.Exec("DELETE FROM tombstones WHERE change = ?1", change); err != nil {
				return err
			}
		}
		return m.session.Exec("UPDATE state SET change = ?1, horizon = ?2 WHERE key = 1", m.change, m.horizon)
	})
}
