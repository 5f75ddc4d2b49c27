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

// Config is what an Archive is made of.
type Config struct {
	File string
	Tree *tree.Tree
	Now  func() time.Time
	Log  hclog.Logger
	Role Role
	// Cutoff returns the time before which data is older than age, LastJump the newest jump of the
	// clock, and SetBackFrom the latest time from which it fell behind. By default it is trusted.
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
	// OldFormat is the same for a release that does not read segments. Once it is false, the file's
	// format is raised for good.
	OldFormat func(context.Context) bool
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
	// Reaches is false where nothing at or below a path is recorded.
	Reaches func(model.Path) bool
	// UnitsOf returns what users have said about the past units of a series. It is nil if that is nothing.
	UnitsOf func(Key) []Declaration
}

// Rule is how a variable is recorded. Zeros mean every sample, for as long as it fits.
type Rule struct {
	Record                     bool
	Interval                   time.Duration
	Deadband                   float64
	Retention, RollupRetention time.Duration
	// KeepsSameTime is for senders with coarse clocks: no reading corrects another.
	KeepsSameTime bool
	// DoubtsSameTime is set besides if no user has chosen that, so that some may be corrections.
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
	cfg       Config
	replica   replica
	settings  atomic.Pointer[Settings]
	losses    atomic.Pointer[[]Loss]
	lastAlive atomic.Int64 // until when an earlier run has recorded into the file
	recorder  recorder
	keeper    keeper
	intake    intake
	expected  func(Key) int64 // Rule.Expected
	crowded   chan struct{}   // wakes the writer when the buffers should be compacted

	scrapes   scrapeLog
	snapshots remoteSnapshots
	cursorLog cursorLog
	filing    filing

	opened atomic.Pointer[disk.DB] // db, for those who do not take the disk lock
	// segmented is set once the file has the format with segments, and with differences in the journal.
	segmented atomic.Bool
	// filling is set during the first compaction since the start, when only some series may have blocks.
	filling atomic.Bool
	// scrubs is how many more times the writer has to remove the remains of erased series from the files.
	scrubs atomic.Int32

	// disk is a lock that can be waited for with a context. It is taken before mu, and guards the
	// fields below. Reads do without it; see withViews.
	disk     chan struct{}
	db       *disk.DB // nil until there is something to store or read
	closed   bool
	flushed  time.Time
	numbered int64 // the last number of a series in the journal

	mu        sync.Mutex // guards the fields below, and all series and pulses
	series    map[slot]*series
	pulses    map[uint64]*pulse
	dirty     []*series // those that have changed since they were in the journal
	beating   []*pulse  // likewise
	lastDirty int       // the length of dirty when it last grew
	unbound   []*series // includes all series without a binding; see noteUnbound
	rewrite   bool      // the next flush is a checkpoint
	recovered bool      // the journal of the previous run was read
	buffered  int       // bytes in all buffers
	stored    uint64    // counts the transactions that have moved buffers into blocks
	reserved  int       // series that have a place but no binding
	changes   changes
	behind    behind
	bursts    map[Key]replacements
	compared  []byte // for repeat
	status    Status

	formerUnit bool // the sample being recorded was published before the unit of its series changed
}

// series is a variable that is being recorded, or whose buffer is not empty yet. A large node has
// half a million, so it is kept within 256 bytes, and the small fields stand together.
type series struct {
	key     packedKey
	number  int64  // stands for the key in the journal; 0 until it is there. The disk lock guards it too.
	buffer  []byte // points that are not in blocks
	through int64  // as in Addition; 0 if the stored one applies
	trail   codec.Trail

	pulse    *pulse
	until    int64 // time of the point that was buffered last
	runsFrom int64 // no run in the buffer begins before this time; 0 if there is none

	rule     *Rule
	unit     unique.Handle[string] // the zero value before it has one
	since    int64                 // time of its first point since it was bound; 0 before that
	last     Point                 // the newest
	source   model.Time            // of the newest sample that was seen
	withheld *Point                // the newest sample, if the interval kept it out; else nil, or its time is 0

	taken uint64 // Take has dealt with its samples before this position of the ring
	fence int64  // late readings may still change it up to this time, so nothing is appended before
	ahead int64  // see clock

	journaled int32     // how much of the buffer is in the journal
	base      int32     // where the code and the value of the buffer's last point begin; 0 if it cannot be repeated
	changed   uint32    // see changes
	ringSlot  tree.Slot // of its newest binding
	arrival   arrival
	bindings  int16 // contexts that record into it: two while one replaces the other
	transit   transit

	dirty, named bool // it is in Archive.dirty; the journal has its key and its pulse
	repeating    bool // the buffer's last point repeats up to until, and no mark says so yet
	displaced    bool // another series has taken its slot
	reserved     bool // it was recorded in the previous run, and keeps its place for a while
	waiting      bool // it is in recorder.withholding
	untimed      bool // a reading was stamped on arrival
	noted        bool // it is in Archive.unbound
	unitDue      bool // the buffer lacks a mark for the unit
}

// transit is how far a buffer is on its way into blocks.
type transit uint8

const (
	resting transit = iota
	sealing         // a segment is being written with its beginning
	storing         // a transaction is moving it, so reads cannot tell where its points are
)

// placed reports whether a series counts against MaxSeries.
func (s *series) placed() bool { return s.bindings > 0 || s.reserved }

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

// Status is how recording goes.
type Status struct {
	Series    int   // variables being recorded
	Full      bool  // others are not, because of MaxSeries
	LeftOut   int   // how many those are
	Samples   int64 // recorded since the start
	Gaps      int64 // caused by overload or the disk since the start
	Corrected int64 // samples of own variables that were replaced since the start
	LastGap   time.Time
	Bytes     int64 // on disk
	WriteErr  error // why the last write failed; nil if it did not
}

// New makes an archive that records what is published from now on, once it runs. It does no I/O.
func New(cfg Config, settings *Settings) *Archive {
	cfg.trustClock()
	cfg.FlushEvery = cmp.Or(cfg.FlushEvery, 10*time.Second)
	a := &Archive{cfg: cfg, crowded: make(chan struct{}, 1), disk: make(chan struct{}, 1), series: map[slot]*series{}}
	a.pulses, a.changes.tick = map[uint64]*pulse{}, 1
	a.filing.turn, a.filing.minSeries = make(chan struct{}, 1), minSegment
	a.filing.failed = map[segment.ID]time.Time{}
	a.filing.untidy.Store(true)
	a.filing.undeleted.Store(true)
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
	// The series of the previous run have the first claim on the places below MaxSeries.
	a.report(ctx, a.withDisk(ctx, false, func() error { return nil }))
	var recording sync.WaitGroup
	recording.Go(func() { a.recorder.run(ctx) })
	a.maintain(ctx)
	recording.Wait()
	ctx = context.WithoutCancel(ctx)
	a.report(ctx, a.finish(ctx))
	a.disk <- struct{}{}
	defer func() { <-a.disk }()
	if a.closed = true; a.db != nil {
		a.report(ctx, a.db.Close())
	}
	return nil
}

// Status returns how recording goes.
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

// withDisk runs work with the disk lock held. Unless create is set, a.db is nil if there is no file.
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

// isCrowded reports whether the buffers are large enough for compaction to pay. mu is held.
func (a *Archive) isCrowded() bool { return a.buffered >= a.crowdedAt() }

func (a *Archive) crowdedAt() int {
	// Appended samples often come in bulk.
	appended := max(0, len(a.series)-a.status.Series)

	// A small node spares its flash memory with hourly compactions. On a large one, memory matters more.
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
