package mirror

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"banyan/store/internal/sqlite"
)

// idleTime is how long a mirror's file stays open without use. An open file costs three descriptors
// and a few hundred KiB, as much as the rest of an idle link, and a node may have a thousand.
const idleTime = 40 * time.Second

// reopen opens the file if it was closed for idleness, and marks it as used. It reports whether the
// disk was too full for that. The caller holds io.
func (m *Mirror) reopen() (full bool) {
	m.used = time.Now()
	if !m.idle {
		return false
	}
	s, err := sqlite.OpenSession(context.Background(), m.file, sqlite.Cache, "mirror")
	if err != nil && sqlite.IsFullAt(filepath.Dir(m.file), err) {
		return true
	}
	m.session, m.idle = s, false
	if err != nil {
		m.session = nil
		m.log.Warn("mirror can no longer be opened; after the next start its provider is asked for what is missing", "error", err)
		m.mu.Lock()
		m.stopWriting()
		m.mu.Unlock()
	}
	return false
}

// idleTimer fires when the file should be closed. It is nil if the file is closed or must be
// scrubbed first.
func (m *Mirror) idleTimer() <-chan time.Time {
	m.io.Lock()
	defer m.io.Unlock()
	if m.session == nil || !m.unscrubbedSince.IsZero() {
		return nil
	}
	return time.After(time.Until(m.used.Add(idleTime)))
}

// closeIdle closes the file until its next use.
func (m *Mirror) closeIdle() {
	m.io.Lock()
	defer m.io.Unlock()
	if m.session == nil || !m.unscrubbedSince.IsZero() || time.Since(m.used) < idleTime {
		return
	}
	err := errors.Join(m.session.CheckpointWAL(true), m.session.Close())
	m.session, m.idle = nil, true
	if err != nil {
		m.log.Warn("mirror was not closed cleanly", "error", err)
	}
}
