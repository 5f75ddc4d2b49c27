package store

import (
	"time"

	"banyan/model"
)

// dropPause is the minimum time between two saves of a mirror's values for a lost link. It bounds
// what a flapping link writes.
const dropPause = 5 * time.Minute

// Confirm notes when the provider was last confirmed alive, from which an outage is counted after a
// restart. While the provider is reachable, that is written only along with last values and when
// the file is closed, so that an idle mirror stays idle. It never blocks.
func (m *Mirror) Confirm(heard model.Time, reachable bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.heard = max(m.heard, heard); !reachable && m.outage != m.heard {
		m.outage = m.heard
		signal(m.wake)
	}

	lost := m.reachable && !reachable
	m.reachable = reachable
	m.dropped = lost || m.dropped && !reachable
	if lost && !time.Now().Before(m.nextDrop) {
		signal(m.outages)
	}
}

// takeOutage reports whether the mirror's values are to be saved now because its provider was lost.
func (m *Mirror) takeOutage() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.dropped || time.Now().Before(m.nextDrop) {
		return false
	}

	m.dropped = false
	m.nextDrop = time.Now().Add(dropPause)
	return true
}

// noteSaved records whether a save wrote samples to the file, and whether it left any out. Restored
// values count as confirmed until the stored time, which therefore advances only while none is missing.
func (m *Mirror) noteSaved(written, behind bool) {
	m.mu.Lock()
	caughtUp := !behind && (written || m.behind)
	m.behind = behind
	m.mu.Unlock()

	if caughtUp {
		m.flushHeard(true)
		signal(m.wake) // to close the file when it is idle
	}
}

// storableHeard returns heard, or the stored time if the file lacks samples. The caller holds io.
func (m *Mirror) storableHeard(heard model.Time) model.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.behind && m.state.Heard != 0 {
		return min(heard, m.state.Heard)
	}
	return heard
}

// flushOutage writes when the provider was lost, unless the file has that.
func (m *Mirror) flushOutage() { m.flushHeard(false) }

func (m *Mirror) flushHeard(evenIfReachable bool) {
	m.io.Lock()
	defer m.io.Unlock()
	m.mu.Lock()
	wanted := evenIfReachable || m.outage == m.heard
	due := wanted && !m.behind && m.heard > m.state.Heard
	m.mu.Unlock()
	if !due || m.reopen() || m.session == nil {
		return
	}
	defer m.writes.Add(1)
	if err := unlessFull(m.writeHeard()); err != nil {
		m.giveUp(err)
	}
}

// writeHeard writes the time that Confirm has noted, unless the file lacks changes from before it.
// The caller holds io, and the file is open.
func (m *Mirror) writeHeard() error {
	m.mu.Lock()
	heard, whole := m.heard, !m.givenUp && !m.behind && m.pending.state == nil
	m.mu.Unlock()
	if !whole || heard <= m.state.Heard {
		return nil
	}
	err := m.session.exec("UPDATE state SET heard = ?1 WHERE key = 1", int64(heard))
	if err == nil {
		m.state.Heard = heard
	}
	return err
}
