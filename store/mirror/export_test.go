package mirror

import (
	"context"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// The tests need a store, which imports this package. So they are outside it, and reach in through
// these names.

const (
	IdleTime           = idleTime
	MaxPendingRemovals = maxPendingRemovals
	MirrorDelay        = mirrorDelay
	SaveChunk          = saveChunk
	ScrubTime          = scrubTime
)

type (
	MirrorBatch = mirrorBatch
	SampleRow   = sampleRow
)

var AddLatest = addLatest

func NewSampleRow(path model.Path, id model.ContextID, schema model.SchemaHash, body []byte) SampleRow {
	return sampleRow{path, id, schema, body}
}

func (m *Mirror) BatchIsSmall() bool           { return m.batchIsSmall() }
func (m *Mirror) Closed() uint64               { return m.closed }
func (m *Mirror) DiskIsFull() bool             { return m.diskIsFull() }
func (m *Mirror) File() string                 { return m.file }
func (m *Mirror) Flush()                       { m.flush() }
func (m *Mirror) Horizon() uint64              { return m.horizon }
func (m *Mirror) ID() model.ContextID          { return m.id }
func (m *Mirror) Pending() *MirrorBatch        { return &m.pending }
func (m *Mirror) Requeue(b *MirrorBatch)       { m.requeue(b) }
func (m *Mirror) SaveSamples(rows []SampleRow) { m.saveSamples(rows) }
func (m *Mirror) Scrub()                       { m.scrub() }
func (m *Mirror) Writes() uint64               { return m.writes.Load() }

// RenewWake replaces the channel that wakes Run.
func (m *Mirror) RenewWake() { m.wake = make(chan struct{}, 1) }

func (m *Mirror) Read(ctx context.Context, mount Mount) (*Contents, bool, error) {
	return m.read(ctx, mount)
}

func (m *Mirror) Abandon(cause error) {
	m.io.Lock()
	defer m.io.Unlock()
	m.abandon(cause)
}

func (m *Mirror) Idle() bool {
	m.io.Lock()
	defer m.io.Unlock()
	return m.idle
}

func (m *Mirror) Session() *sqlite.Session {
	m.io.Lock()
	defer m.io.Unlock()
	return m.session
}

func (b *mirrorBatch) Reset()                   { b.reset() }
func (b *mirrorBatch) Rows() map[model.Path]Row { return b.rows }
func (b *mirrorBatch) Size() int                { return b.size() }

func (s *Set) Values() *sampleFile { return s.values }

func (f *sampleFile) File() string             { return f.file }
func (f *sampleFile) Session() *sqlite.Session { return f.session }
func (f *sampleFile) Write(rows []SampleRow)   { f.write(rows) }
func (f *sampleFile) Writes() uint64           { return f.writes.Load() }

func (c *Checkpoint) Save()         { c.save() }
func (c *Checkpoint) Since() uint64 { return c.since }
