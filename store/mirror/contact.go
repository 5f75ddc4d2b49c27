package mirror

import (
	"time"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// outageSavePause is the minimum time between two saves of a mirror's values for a lost link. It bounds
// what a flapping link writes.
const outageSavePause = 5 * time.Minute

// Confirm notes when the provider was last confirmed alive, from which an outage is counted after a
// restart. While the provider is reachable, that is written only along with last values and when
// the file is closed, so that an idle mirror stays idle. It never blocks.
func (m *Mirror) Confirm(heard model.Time, reachable bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lastContact = max(m.lastContact, heard); !reachable && m.outage != m.lastContact {
		m.outage = m.lastContact
		signal(m.wake)
	}

	lost := m.reachable && !reachable
	m.reachable = reachable
	m.outageUnsaved = lost || m.outageUnsaved && !reachable
	if lost && !time.Now().Before(m.nextOutageSave) {
		signal(m.outages)
	}
}

// takeOutage reports whether the mirror's values are to be saved now because its provider was lost.
func (m *Mirror) takeOutage() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.outageUnsaved || time.Now().Before(m.nextOutageSave) {
		return false
	}

	m.outageUnsaved = false
	m.nextOutageSave = time.Now().Add(outageSavePause)
	return true
}

// noteSaved records whether a save wrote samples to the file, and whether it left any out. After a
// restart, values count as confirmed until the stored time of last contact. So that time advances
// only while no sample is missing.
func (m *Mirror) noteSaved(written, behind bool) {
	m.mu.Lock()
	caughtUp := !behind && (written || m.lacksSamples)
	m.lacksSamples = behind
	m.mu.Unlock()

	if caughtUp {
		m.flushContact(true)
		signal(m.wake) // to close the file when it is idle
	}
}

// storableContact returns the time of last contact that may be written: the given one, but no later
// than the stored one if the file lacks samples. The caller holds io.
func (m *Mirror) storableContact(heard model.Time) model.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.lacksSamples && m.state.Heard != 0 {
		return min(heard, m.state.Heard)
	}
	return heard
}

// flushOutage writes the time at which the provider was lost, unless the file already has it.
func (m *Mirror) flushOutage() { m.flushContact(false) }

// flushContact writes the time of last contact if it is newer than the stored one, and either the
// provider is lost or evenIfReachable is set.
func (m *Mirror) flushContact(evenIfReachable bool) {
	m.io.Lock()
	defer m.io.Unlock()
	m.mu.Lock()
	wanted := evenIfReachable || m.outage == m.lastContact
	due := wanted && !m.lacksSamples && m.lastContact > m.state.Heard
	m.mu.Unlock()
	if !due || m.reopen() || m.session == nil {
		return
	}
	defer m.writes.Add(1)
	if err := sqlite.UnlessFull(m.writeContact()); err != nil {
		m.abandon(err)
	}
}

// writeContact writes the time that Confirm has noted, unless the file lacks changes from before it.
// The caller holds io, and the file is open.
func (m *Mirror) writeContact() error {
	m.mu.Lock()
	heard := m.lastContact
	complete := !m.abandoned && !m.lacksSamples && m.pending.state == nil
	m.mu.Unlock()
	if !complete || heard <= m.state.Heard {
		return nil
	}
	err := m.session.Exec("UPDATE state SET heard = ?1 WHERE key = 1", int64(heard))
	if err == nil {
		m.state.Heard = heard
	}
	return err
}
