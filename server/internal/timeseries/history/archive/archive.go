package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"
	"unique"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/segment"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Config holds the dependencies of an Archive.
type Config struct {
	File string
	Tree *tree.Tree
	Now  func() time.Time
	Log  hclog.Logger
	Role Role
	// Cutoff returns the time before which data is older than age. LastJump returns the newest jump
	// of the clock, and SetBackFrom the latest time from which the clock was set back. If they are
	// nil, the clock is assumed to be correct.
	Cutoff      func(age time.Duration) time.Time
	LastJump    func() (from, to time.Time)
	SetBackFrom func() time.Time
	// Writable returns an error while the disk should not be written to.
	Writable func() error
	// FlushEvery is how much a crash can lose. Default 10 s.
	FlushEvery time.Duration
	// NoCursorLog reports whether a release that does not read the cursor log may yet open this file,
	// or that of another member. It may be nil.
	NoCursorLog func() bool
	// OldFormat is like NoCursorLog, for a release that does not read segments. Once it returns
	// false, the file's format is upgraded permanently.
	OldFormat func(context.Context) bool
	// Remarks may be nil.
	Remarks Remarks
}

// Remarks stores what rollups and copies cannot show. Its methods must not call the archive.
type Remarks interface {
	// NoteSameTime records that readings which share a time were all kept within a range.
	NoteSameTime(key Key, from, until int64)
	// SameTime returns the first time of a range for which that may be so, or 0.
	SameTime(key Key, from, until int64) int64
	// Units returns the declarations for a copy. own are those of this node that match it.
	Units(key Key, own []Declaration) []Declaration
}

// Settings say what is recorded, and within which limits. They are immutable.
type Settings struct {
	MaxBytes  int64 // of the database, its write-ahead log and its segments, at least MinBytes
	MaxSeries int   // variables that are recorded at a time
	MaxRate   int   // samples a second
	// Memory returns the memory limit of the process in bytes. It may be nil.
	Memory func() int64
	// RuleOf returns how a variable is recorded, or how long its copy is stored.
	RuleOf func(Key) *Rule
	// Reaches returns false if nothing at or below a path is recorded.
	Reaches func(model.Path) bool
	// UnitsOf returns what users have declared about the past units of a series. It is nil if there
	// are no declarations.
	UnitsOf func(Key) []Declaration
}

// Rule is how a variable is recorded. Zeros mean every sample, for as long as it fits.
type Rule struct {
	Record                     bool
	Interval                   time.Duration
	Deadband                   float64
	Retention, RollupRetention time.Duration
	// KeepsSameTime keeps all readings that share a timestamp, so that none corrects another. It is
	// for senders with coarse clocks.
	KeepsSameTime bool
	// KeepsPrompt keeps such a reading only if it arrives within seconds of the other. A later one is
	// a correction.
	KeepsPrompt bool
	// DoubtsSameTime is set if readings are kept by default and not by a user's choice. Some of them
	// may then really be corrections.
	DoubtsSameTime bool
	// ExpectsCorrections keeps a series out of Bursts.
	ExpectsCorrections bool
	// Expected is the interval of readings, as in cadence.Question.
	Expected int64
	// RateDigits is how many significant digits of a derived rate are recorded; 0 for all.
	RateDigits int
}

// Archive is the history of one node's own variables, and its copies of mounted ones.
type Archive struct {
	cfg         Config
	replica     replica
	settings    atomic.Pointer[Settings]
	losses      atomic.Pointer[[]Loss]
	added       atomic.Pointer[map[model.ContextID]int64]
	lastAlive   atomic.Int64 // until when an earlier run has recorded into the file
	recorder    recorder
	budgetState budgetState // state of the disk budget and of retention
	intake      intake
	expected    func(Key) int64 // returns Rule.Expected for a key
	compactWake chan struct{}   // wakes the writer when the buffers should be compacted

	scrapes   scrapeLog
	snapshots remoteSnapshots
	cursorLog cursorLog
	segments  segmentState

	damagedAt atomic.Int64            // when a read last failed on a damaged block, in milliseconds
	opened    atomic.Pointer[disk.DB] // db, for readers that do not take the disk lock
	// segmented is set once the file's format has segments and a delta-encoded journal.
	segmented atomic.Bool
	// firstCompaction is set during the first compaction since the start, when only some series may
	// have blocks.
	firstCompaction atomic.Bool
	// scrubs is how many more times the writer must remove traces of erased series from the files.
	scrubs atomic.Int32

	// disk is the disk lock, a channel so that waiting for it can be canceled. It is taken before
	// mu, and guards the fields below. Reads do not need it; see withViews.
	disk       chan struct{}
	db         *disk.DB // nil until there is something to store or read
	closed     bool
	flushed    time.Time
	lastNumber int64 // the highest series number in the journal

	mu            sync.Mutex // guards the fields below, and all series and pulses
	series        map[slot]*series
	pulses        map[uint64]*pulse
	dirty         []*series // the series that have changed since they were last written to the journal
	dirtyPulses   []*pulse  // the same for pulses
	lastDirty     int       // the length of dirty when it last grew
	unbound       []*series // includes all series without a binding; see noteUnbound
	apart         []apartSeries
	checkpointDue bool   // the next flush is a checkpoint, which replaces the journal
	recovered     bool   // the journal of the previous run was read
	buffered      int    // bytes in all buffers
	storeCount    uint64 // counts the transactions that have moved buffers into blocks
	reserved      int    // number of unbound series that still count against MaxSeries
	changes       changeLog
	setBack       setBackTracker
	bursts        map[Key]replacements
	compared      []byte // scratch space for endsWith
	status        Status

	formerUnit bool // the sample being recorded was published before the unit of its series changed
}

// series is a variable that is being recorded, or whose buffer is not empty yet. A large node has
// half a million of them, so the struct must fit in 256 bytes and groups its small fields.
type series struct {
	key     packedKey
	number  int64  // its ID in the journal; 0 until it is written there. The disk lock guards it too.
	buffer  []byte // points that are not in blocks
	through int64  // as in Addition; 0 if the stored one applies
	trail   codec.Trail

	pulse    *pulse
	until    int64 // time of the point that was buffered last
	runsFrom int64 // no run in the buffer begins before this time; 0 if there is none

	rule     *Rule
	unit     unique.Handle[string] // the zero value before it has one
	since    int64                 // time of the first point since the series was bound; 0 before that
	last     Point                 // the newest point
	source   model.Time            // source time of the newest sample that was seen
	withheld *Point                // the newest sample, if Rule.Interval delays it; otherwise nil or with time 0

	takenUntil uint64 // Take has already handled the samples before this position of the ring
	fence      int64  // late readings may still change the series up to this time, so appends come after it
	ahead      int64  // time of a point that is ahead of the node's clock; see the clock method

	journaled    int32     // how much of the buffer is in the journal
	repeatOffset int32     // buffer offset of the last point's code and value; 0 if that point cannot be repeated
	changed      uint32    // the tick of the last change; see changeLog
	ringSlot     tree.Slot // of its newest binding
	arrival      arrival
	bindings     int16 // number of contexts that record into it: two while one replaces the other
	arrived      uint8 // a digest of the value in arrival, by which a repeat is recognized
	transit      transitState

	dirty     bool // it is in Archive.dirty
	named     bool // the journal has its key and its pulse
	repeating bool // the buffer's last point repeats up to until, and no mark says so yet
	displaced bool // another series has taken its slot
	reserved  bool // it was recorded in the previous run, and counts against MaxSeries for a while
	waiting   bool // it is in recorder.withholding
	inUnbound bool // it is in Archive.unbound
	unitDue   bool // the buffer lacks a mark for the current unit
}

// transitState says how far a buffer is on its way into blocks.
type transitState uint8

const (
	transitNone    transitState = iota
	transitSealing              // a segment is being written with its beginning
	transitStoring              // a transaction is moving it, so reads cannot tell where its points are
)

// admitted reports whether a series counts against MaxSeries.
func (s *series) admitted() bool { return s.bindings > 0 || s.reserved }

// withholds reports whether the series has a sample that Rule.Interval delays.
func (s *series) withholds() bool { return s.withheld != nil && s.withheld.Time != 0 }

func (s *series) withhold(p Point) {
	if s.withheld == nil {
		s.withheld = new(Point)
	}
	*s.withheld = p
}

func (s *series) dropWithheld() {
	if s.withheld != nil {
		*s.withheld = Point{}
	}
}

// Status is the state of recording.
type Status struct {
	Series    int   // variables being recorded
	Full      bool  // MaxSeries keeps other variables from being recorded
	LeftOut   int   // how many variables that is
	Samples   int64 // recorded since the start
	Gaps      int64 // caused by overload or the disk since the start
	Corrected int64 // samples of own variables that were replaced since the start
	LastGap   time.Time
	Bytes     int64 // on disk
	WriteErr  error // why the last write failed; nil if it did not
}

// New makes an archive that records what is published from now on, once it runs. It does no I/O.
func New(cfg Config, settings *Settings) *Archive {
	cfg.defaultClockFuncs()
	cfg.FlushEvery = cmp.Or(cfg.FlushEvery, 10*time.Second)
	a := &Archive{cfg: cfg, compactWake: make(chan struct{}, 1), disk: make(chan struct{}, 1), series: map[slot]*series{}}
	a.pulses, a.changes.tick = map[uint64]*pulse{}, 1
	a.segments.lock = make(chan struct{}, 1)
	a.segments.minSeries = minSegment
	a.segments.failed = map[segment.ID]time.Time{}
	a.segments.cleanUpDue.Store(true)
	a.segments.hasObsoleteFiles.Store(true)
	a.cursorLog.encoders = map[string]*disk.CursorEncoder{}
	a.settings.Store(settings)
	a.expected = func(key Key) int64 { return a.settings.Load().RuleOf(key).Expected }
	a.recorder.init(a)
	return a
}

// Configure replaces the settings.
func (a *Archive) Configure(settings *Settings) {
	a.settings.Store(settings)
	a.TreeChanged()
}

// Run records until ctx ends. Storage errors are retried and shown in Status; they never end it.
func (a *Archive) Run(ctx context.Context) error {
	// Load the journal first, so that the series of the previous run have priority under MaxSeries.
	a.report(ctx, a.withDisk(ctx, false, func() error { return nil }))
	var recording sync.WaitGroup
	recording.Go(func() { a.recorder.run(ctx) })
	recording.Go(func() { a.recorder.watchStalls(ctx) })
	a.maintain(ctx)
	recording.Wait()
	ctx = context.WithoutCancel(ctx)
	a.report(ctx, a.finish(ctx))
	a.disk <- struct{}{}
	defer func() { <-a.disk }()
	a.closed = true
	if a.db != nil {
		a.report(ctx, a.db.Close())
	}
	return nil
}

// Status returns the state of recording.
func (a *Archive) Status() Status {
	a.mu.Lock()
	status := a.status
	a.mu.Unlock()

	status.Bytes = a.segmentBytes()
	for _, suffix := range []string{"", "-wal", "-shm"} {
		if info, err := os.Stat(a.cfg.File + suffix); err == nil {
			status.Bytes += info.Size()
		}
	}
	return status
}

// withDisk runs work with the disk lock held. It opens the file if necessary. If there is no file
// and create is false, a.db stays nil.
func (a *Archive) withDisk(ctx context.Context, create bool, work func() error) error {
	select {
	case a.disk <- struct{}{}:
		defer func() { <-a.disk }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if a.closed {
		return disk.ErrStopping
	}
	if a.db == nil {
		if _, err := os.Stat(a.cfg.File); create || !errors.Is(err, fs.ErrNotExist) {
			if err := a.open(ctx); err != nil {
				return fmt.Errorf("open history.db: %w", err)
			}
		}
	}
	return work()
}

func (a *Archive) open(ctx context.Context) error {
	db, err := disk.OpenDatabase(ctx, a.cfg.File, a.cfg.Tree)
	if err != nil {
		return err
	}
	db.Expected = a.expected
	_ = a.raiseFormat(ctx, db) // history can be read without it, and the writer tries again

	continues, err := a.openReplica(ctx, db)
	if err == nil {
		err = a.recoverFrom(ctx, db, continues)
	}
	if err != nil {
		return errors.Join(err, db.Close())
	}
	a.db = db
	a.opened.Store(db)
	a.segmented.Store(db.IsSegmented())
	return nil
}

// report logs a storage error when it begins and when it ends.
func (a *Archive) report(ctx context.Context, err error) {
	if ctx.Err() != nil {
		return
	}
	a.mu.Lock()
	before := a.status.WriteErr
	a.status.WriteErr = err
	a.mu.Unlock()
	if err != nil && before == nil {
		a.cfg.Log.Warn("history cannot be written", "error", err)
	} else if err == nil && before != nil {
		a.cfg.Log.Info("history is written again")
	}
}

func (a *Archive) now() int64 { return a.cfg.Now().UnixMilli() }

// bufferLimit is the size of all buffers at which samples are shed.
func (s *Settings) bufferLimit() int {
	return min(int(min(256<<20, s.MaxBytes/8)), s.memoryShare(shedShare))
}

// needsCompaction reports whether the buffers are large enough to be worth compacting. mu is held.
func (a *Archive) needsCompaction() bool { return a.buffered >= a.compactThreshold() }

// compactThreshold returns the total size of the buffers from which they are compacted. mu is held.
func (a *Archive) compactThreshold() int {
	// Appended samples often come in bulk.
	appended := max(0, len(a.series)-a.status.Series)

	// A small node compacts only hourly, to limit wear on its flash memory. On a large node, memory
	// matters more.
	const small = 32 << 10
	recorded := 1024*min(a.status.Series, small) + 128*max(0, a.status.Series-small)
	return min(2<<20+recorded+4096*appended, a.settings.Load().compactLimit())
}

func signal(wake chan struct{}) {
	select {
	case wake <- struct{}{}:
	default:
	}
}

// sleep returns false if ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
