package backups

import (
	"time"

	"banyan/model"
)

// recordGrace is how long the record of revocations may fail before the backups count as incomplete.
const recordGrace = time.Minute

// NoteRevocation says that a backup before the revision with this number lacks a revocation.
func (b *Backups) NoteRevocation(revision uint64) { b.revoked.Store(revision) }

// LacksRevocation reports whether access has been revoked since a backup's revision.
func (b *Backups) LacksRevocation(made model.Revision) bool { return made.Number < b.revoked.Load() }

// NoteRecordFailure reports the outcome of an attempt to write the record of revocations.
func (b *Backups) NoteRecordFailure(err error) {
	b.mu.Lock()
	wasFailing := !b.recordFailing.IsZero()
	b.mu.Unlock()

	switch {
	case err == nil && wasFailing:
		b.updateState(func() { b.recordFailing = time.Time{} })
	case err != nil && wasFailing:
		b.Config.Changed()
	case err != nil:
		b.Log.Error("the record of revocations cannot be written", "error", err)
		b.updateState(func() { b.recordFailing = b.Config.Now() })
	}
}

// recordProblem returns the text for VariableBackupOmitted, or "". The caller holds mu.
func (b *Backups) recordProblem() string {
	if b.recordFailing.IsZero() || b.Config.Now().Sub(b.recordFailing) < recordGrace {
		return ""
	}
	return "the record of revocations, which cannot be written to " + SettingBackupDir
}
