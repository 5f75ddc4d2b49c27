package mirror

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/internal/sqlbatch"
	"banyan/store/internal/sqlite"

	"google.golang.org/protobuf/proto"
)

const (
	// mirrorDelay is how long changes are batched, so that frequent changes are written once.
	mirrorDelay = 200 * time.Millisecond
	// maxPending is the number of queued contexts that triggers an immediate write.
	maxPending = 32_768
	// maxPendingRemovals limits queued removals. Queued rows cannot outnumber the contexts, but removals can
	// pile up without limit while a disk hangs.
	maxPendingRemovals = 1_000_000
	// maxMirrorTombstones is how many removals a mirror remembers.
	maxMirrorTombstones = 100_000
	// maxMirrorLog is the WAL size, in bytes, at which a mirror is checkpointed.
	maxMirrorLog = 4 << 20
	// diskFullPause is how long a mirror waits before retrying on a full disk.
	diskFullPause = time.Second
	// maxBusyMirrors is how many mirrors work on their files at once.
	maxBusyMirrors = 8
)

// mirrorBatch holds queued changes, written in this order: removals, each path's latest row, the
// state.
type mirrorBatch struct {
	removals []Removal
	rows     map[model.Path]Row
	state    *State
	forget   bool // first delete everything in the file
}

func (b *mirrorBatch) reset() { *b = mirrorBatch{rows: map[model.Path]Row{}} }

func (b *mirrorBatch) size() int { return len(b.rows) + len(b.removals) }

// Keep queues what was applied to the live tree, removals before rows, and the resulting position.
// It never blocks, and keeps only each context's latest row.
func (m *Mirror) Keep(removals []Removal, rows []Row, state State) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.pending.removals)+len(removals) > maxPendingRemovals {
		m.log.Warn("mirror is not written fast enough; after the next start its provider is asked for what is missing")
		m.stopWriting()
	}
	if m.abandoned {
		return
	}
	for _, removal := range removals {
		delete(m.pending.rows, removal.Path)
		m.pending.removals = append(m.pending.removals, removal)
	}
	for i := range rows {
		m.pending.rows[rows[i].Path] = rows[i]
	}
	m.pending.state, m.lastContact = &state, state.Heard
	signal(m.wake)
}

// Forget deletes the file, and starts a new one for later changes. Tombstones go too, as with
// Set.Drop. It never blocks.
func (m *Mirror) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.abandoned = false
	m.pending.reset()
	m.pending.forget = true
	m.pending.state = &State{}
	m.lastContact = 0
	signal(m.wake)
}

// stopWriting stops writing. The file stays as it is, unless Forget is pending. The caller holds
// mu.
func (m *Mirror) stopWriting() {
	forget := m.pending.forget
	m.abandoned = true
	m.pending.reset()
	m.pending.forget = forget
}

// stopUnlessForgotten stops writing after an error, unless Forget is pending, in which case a new
// file gets the changes since.
func (m *Mirror) stopUnlessForgotten() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.pending.forget {
		m.stopWriting()
	}
}

// Run writes queued changes until ctx ends, and then flushes. On a full disk it retries until there
// is space. After any other error it stops writing until the next start; the file stays valid for
// its older position.
func (m *Mirror) Run(ctx context.Context) error {
	for {
		select {
		case <-m.wake:
		case <-m.scrubTimer():
			m.withSlot(m.scrub)
			continue
		case <-m.idleTimer():
			m.withSlot(m.closeIdle)
			continue
		case <-ctx.Done():
			m.flush()
			m.flushReported()
			return nil
		}
		if m.batchIsSmall() {
			select {
			case <-time.After(mirrorDelay):
			case <-ctx.Done():
			}
		}
		m.withSlot(m.flush)
		m.withSlot(m.flushReported)
		m.withSlot(m.flushOutage)
		if m.scrubDue() { // scrub here too, so that continuous changes cannot postpone it
			m.withSlot(m.scrub)
		}
		if m.diskIsFull() {
			select {
			case <-time.After(diskFullPause):
			case <-ctx.Done():
			}
			signal(m.wake)
		}
	}
}

// withSlot runs work once fewer than maxBusyMirrors are busy. A call into SQLite that waits for the
// disk takes an OS thread, and threads never end: after a start, 1,000 mirrors at once left 300
// behind.
func (m *Mirror) withSlot(work func()) {
	m.slots <- struct{}{}
	defer func() { <-m.slots }()
	work()
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

func (m *Mirror) diskIsFull() bool {
	m.io.Lock()
	defer m.io.Unlock()
	return m.full
}

func (m *Mirror) batchIsSmall() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.pending.size() < maxPending
}

// flush writes all queued changes in one transaction.
func (m *Mirror) flush() {
	m.io.Lock()
	defer m.io.Unlock()
	m.mu.Lock()
	batch := m.pending
	m.pending.reset()
	m.mu.Unlock()
	if batch.state != nil && !batch.forget && m.reopen() {
		m.requeue(&batch)
		m.noteFull(true)
		return
	}
	if batch.forget {
		m.recreate()
	}
	if m.session == nil || batch.state == nil {
		return
	}

	err := m.session.Transaction(func() error { return m.write(&batch) })
	if sqlite.IsFull(err) {
		if err = m.load(m.session); err == nil { // reload, since write cached state that was rolled back
			m.requeue(&batch)
			m.noteFull(true)
			return
		}
	}
	if err == nil {
		m.noteFull(false)
		m.noteWritten()
		err = sqlite.UnlessFull(m.keepLogShort())
	}
	if err != nil {
		m.abandon(err)
	}
}

// recreate deletes the file and creates a new one. The caller holds io.
func (m *Mirror) recreate() {
	var err error
	m.idle, m.used, m.appendedOnly = false, time.Now(), false // last values of the old contexts may still arrive
	if m.session != nil {
		err = m.session.Close()
		m.session = nil
	}
	if err = errors.Join(err, m.remove()); err == nil {
		m.created = true
		m.session, _, err = sqlite.OpenCache(context.Background(), m.file, "mirror", m.log, m.load)
	}
	if err != nil {
		m.log.Warn("mirror could not be recreated; after the next start its provider is asked for everything", "error", err)
		m.stopUnlessForgotten()
	}
}

// requeue requeues an unwritten batch ahead of newer changes, unless Forget was called meanwhile.
func (m *Mirror) requeue(b *mirrorBatch) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.abandoned || m.pending.forget {
		return
	}
	for _, removal := range m.pending.removals {
		delete(b.rows, removal.Path)
	}
	maps.Copy(b.rows, m.pending.rows)
	m.pending.rows = b.rows
	m.pending.removals = append(b.removals, m.pending.removals...)
	if m.pending.state == nil {
		m.pending.state = b.state
	}
}

// noteFull records whether the disk is full, and logs changes. The caller holds io.
func (m *Mirror) noteFull(full bool) {
	switch {
	case full && !m.full:
		m.log.Warn("the disk is full; mirrored changes stay in memory until there is space")
	case !full && m.full:
		m.log.Info("the disk has free space again")
	}
	m.full = full
}

// abandon stops writing to the file, since later batches must not follow a missing one. The caller
// holds io.
func (m *Mirror) abandon(cause error) {
	m.log.Warn("mirror can no longer be written; after the next start its provider is asked for what is missing", "error", cause)
	m.stopUnlessForgotten()
	problem := m.session.Close()
	m.session = nil
	if sqlite.IsDamaged(cause) {
		unmoved := sqlite.SetAside(m.file) // even if closing has failed, as it may with a damaged file
		problem = errors.Join(problem, unmoved)
	}
	if problem != nil {
		m.log.Warn("mirror was not closed cleanly", "error", problem)
	}
}

func (m *Mirror) keepLogShort() error {
	if info, err := os.Stat(m.file + "-wal"); err != nil || info.Size() < maxMirrorLog {
		return nil
	}
	return m.session.CheckpointWAL(false)
}

// write applies a batch within a transaction.
func (m *Mirror) write(b *mirrorBatch) error {
	m.appendedOnly = m.appendedOnly && len(b.removals) == 0
	for i := range b.removals {
		if err := m.writeRemoval(&b.removals[i]); err != nil {
			return err
		}
	}
	if err := m.writeRows(b.rows); err != nil {
		return err
	}
	if len(b.removals) > 0 {
		if err := m.trim(); err != nil {
			return err
		}
	}

	heard := m.storableContact(b.state.Heard)
	m.state = *b.state
	m.state.Heard = heard
	chain, err := proto.Marshal(wire.FromChain(m.state.Chain))
	if err != nil {
		return err
	}
	return m.session.Exec(`UPDATE state SET chain = ?1, position = ?2, view = ?3, ordinal = ?4, random = ?5, heard = ?6, change = ?7, horizon = ?8
		WHERE key = 1`, sqlite.NotNil(chain), m.state.Position, int64(m.state.View), int64(m.state.Epoch.Ordinal), int64(m.state.Epoch.Random),
		int64(m.state.Heard), m.change, m.horizon)
}

func (m *Mirror) writeRemoval(r *Removal) error {
	m.change = max(m.change, r.Change)
	for _, table := range []string{"contexts", "samples"} {
		if err := m.session.Exec("DELETE FROM "+table+" WHERE path = ?1", r.Path.String()); err != nil {
			return err
		}
	}
	if r.Withdrawn {
		m.withdrawn, m.horizon = true, max(m.horizon, r.Change+1)
		return nil
	}

	origin, err := m.interned.origin(m.session, r.ID)
	if err != nil {
		return err
	}
	return m.session.Exec(`INSERT INTO tombstones (change, path, origin, number, version_ordinal, version_random, version)
		VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7) ON CONFLICT (change) DO NOTHING`,
		r.Change, r.Path.String(), origin, r.ID.Number, int64(r.Version.Epoch.Ordinal), int64(r.Version.Epoch.Random), r.Version.Number)
}

// keyedRow is a row with the keys of its lookup entries.
type keyedRow struct {
	Row
	origin, route int64
}

// writeRows writes contexts in path order, so that consecutive rows share a page.
func (m *Mirror) writeRows(by map[model.Path]Row) error {
	rows := make([]keyedRow, 0, len(by))
	for _, row := range by {
		r, err := m.interned.keyed(m.session, row)
		if err != nil {
			return err
		}
		rows = append(rows, r)
		m.change = max(m.change, row.Change)
	}

	slices.SortFunc(rows, func(a, b keyedRow) int { return strings.Compare(a.Path.String(), b.Path.String()) })
	before, err := m.lastKey()
	if err != nil {
		return err
	}
	table := m.session.Bulk(`INSERT INTO contexts
		(path, origin, number, label, schema, settings, version_ordinal, version_random, version, provider_change, change, route, extra, checksum)`, 14,
		`ON CONFLICT (path) DO UPDATE SET
		origin = excluded.origin, number = excluded.number, label = excluded.label, schema = excluded.schema, settings = excluded.settings,
		version_ordinal = excluded.version_ordinal, version_random = excluded.version_random, version = excluded.version,
		provider_change = excluded.provider_change, change = excluded.change, route = excluded.route, extra = excluded.extra, checksum = excluded.checksum`)
	err = table.Write(len(rows), func(i int, to *sqlbatch.Values) error {
		r := &rows[i]
		settings, err := encodeSettings(r.Settings)
		to.AddText(r.Path.String())
		to.AddInts(r.origin, int64(r.ID.Number))
		to.AddText(r.Label)
		to.AddBlob(r.Schema.Hash[:])
		to.AddBlob(settings)
		to.AddInts(int64(r.Version.Epoch.Ordinal), int64(r.Version.Epoch.Random), int64(r.Version.Number), int64(r.ProviderChange), int64(r.Change), r.route)
		to.AddBlob([]byte(r.Extra))
		to.AddInts(r.checksum(settings))
		return err
	})
	if err != nil {
		return err
	}
	after, err := m.lastKey() // each new row takes the next key, so this reveals overwrites
	m.appendedOnly = m.appendedOnly && after-before == int64(len(rows))
	return err
}

// lastKey returns the highest row key.
func (m *Mirror) lastKey() (key int64, err error) {
	err = m.session.Query(sqlite.ScanInto(&key), "SELECT coalesce(max(key), 0) FROM contexts")
	return key, err
}

// trim drops the oldest tombstones.
func (m *Mirror) trim() error {
	var last uint64
	err := m.session.Query(sqlite.ScanInto(&last), "SELECT change FROM tombstones ORDER BY change DESC LIMIT 1 OFFSET ?1", maxMirrorTombstones)
	if err != nil || last == 0 {
		return err
	}
	m.horizon = max(m.horizon, last+1)
	return m.session.Exec("DELETE FROM tombstones WHERE change <= ?1", last)
}
