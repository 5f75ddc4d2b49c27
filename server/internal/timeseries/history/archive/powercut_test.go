package archive

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
)

// fileWork writes a segment and one of rollups, joins some, rewrites them for a purge and deletes them for
// retention. It ends at the first error.
func (f *fleet) fileWork(ctx context.Context) error {
	if err := f.compact(ctx); err != nil {
		return err
	}
	if err := f.Erase(ctx, f.keys[:1]); err != nil {
		return err
	}
	return f.expire(ctx, f.settings.Load())
}

// faultyDisk holds a fleet's files, in a state in which fileWork has all its jobs.
type faultyDisk struct {
	*fleet
	disk    *disk.Disk
	unmount func() error
}

func (d *faultyDisk) mount() {
	var err error
	d.unmount, err = d.disk.Mount(filepath.Dir(d.file))
	d.must(err)
	d.start()
	d.configure(64 << 20)
}

// end stops the archive, and lets the disk lose what it may.
func (d *faultyDisk) end(lose func()) {
	d.disk.PullThePlug() // closing must not write
	if d.db != nil {
		_ = d.db.Close()
		d.db = nil
	}
	d.must(d.unmount())
	lose()
}

func newFaultyDisk(t *testing.T, seed uint64, prepared *fleet) *faultyDisk {
	f := *prepared
	f.rig = newRig(t)
	f.clock.Store(prepared.now())
	f.told, f.gone = slices.Clone(f.told), slices.Clone(f.gone)
	d := &faultyDisk{fleet: &f, disk: disk.New(seed)}

	d.mount()
	d.must(os.CopyFS(filepath.Dir(d.file), os.DirFS(filepath.Dir(prepared.file))))
	d.end(d.disk.Restart)
	d.mount()
	d.must(filepath.WalkDir(filepath.Dir(d.file), func(name string, _ os.DirEntry, _ error) error {
		file, err := os.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		return file.Sync()
	}))
	d.must(d.withDisk(t.Context(), true, func() error { return nil }))
	return d
}

// TestFaultsAtEachStepOfSegments tries a kill, a power cut and a full disk before each step on a segment or
// its directory, and before each sync of the database. By default it takes every seventh; STEPS=1 takes all.
func TestFaultsAtEachStepOfSegments(t *testing.T) {
	needs.Time(t)
	needs.Root(t)
	stride, err := strconv.Atoi(os.Getenv("STEPS"))
	if err != nil {
		stride = 7
	}

	prepared := newFleet(newRig(t), 1)
	prepared.clock.Add(Day - prepared.now()%Day + 12*Hour)
	prepared.began = prepared.now()
	for range 3 {
		prepared.advance(10)
		prepared.store()
	}
	prepared.advance(10)
	prepared.must(prepared.Sync(t.Context()))
	prepared.reopen()
	prepared.rules = [2]Rule{{Retention: 10 * time.Hour}, {Retention: 10 * time.Hour}}
	for i := range prepared.gone {
		prepared.gone[i] = prepared.now() - 10*Hour
	}

	for i, step := range stepsOfFileWork(t, prepared) {
		for n, fault := range []string{"kill", "power cut", "full disk"} {
			if (i+2*n)%stride == 0 {
				t.Run(fmt.Sprint(fault, " before step ", step), func(t *testing.T) { newFaultyDisk(t, uint64(i), prepared).try(fault, step) })
			}
		}
	}
}

// stepsOfFileWork returns the steps of fileWork that are worth a fault, counted from its beginning.
func stepsOfFileWork(t *testing.T, prepared *fleet) (steps []int) {
	var mu sync.Mutex
	d, seen := newFaultyDisk(t, 0, prepared), map[disk.Op]int{}
	before := d.disk.Steps()
	d.disk.Set(disk.Plan{Each: func(s disk.Step) syscall.Errno {
		mu.Lock()
		defer mu.Unlock()
		isOfSegment := strings.Contains(s.Name, "-blocks") && s.Op != disk.OpRead
		if isOfSegment {
			seen[s.Op]++
		}
		if isOfSegment || s.Op == disk.OpSync {
			steps = append(steps, s.Number-before)
		}
		return 0
	}})
	d.must(d.fileWork(t.Context()))
	d.end(d.disk.Restart)

	mu.Lock()
	defer mu.Unlock()
	if seen[disk.OpCreate] < 4 || seen[disk.OpRemove] < 4 {
		t.Fatalf("the work on segments has only %v", seen)
	}
	return steps
}

func (d *faultyDisk) try(fault string, step int) {
	ctx, from := d.t.Context(), d.disk.Steps()+step
	var full atomic.Bool
	full.Store(true)
	plan := disk.Plan{CutBefore: from}
	if fault == "full disk" {
		plan = disk.Plan{Each: func(s disk.Step) syscall.Errno {
			needsRoom := s.Op == disk.OpWrite || s.Op == disk.OpCreate || s.Op == disk.OpSync
			if full.Load() && s.Number >= from && needsRoom {
				return syscall.ENOSPC
			}
			return 0
		}}
	}
	d.disk.Set(plan)
	_ = d.fileWork(ctx)

	lose := d.disk.Cut
	full.Store(false)
	switch fault {
	case "kill":
		lose = d.disk.Restart
	case "full disk": // it goes on without a restart
		d.checkKept()
		d.must(d.flush(ctx, false))
		d.must(d.fileWork(ctx))
	}
	d.end(lose)
	d.mount()
	defer d.end(d.disk.Restart)

	d.checkKept()
	d.must(d.fileWork(ctx))
	d.told[0] = maps.Clone(d.told[0])
	clear(d.told[0])
	d.checkAll()
	d.checkBooks()
	if p := d.FileProblems(); len(p.Damaged)+p.Unknown > 0 {
		d.t.Errorf("found %+v", p)
	}
}

// checkKept checks some of the series that are not purged.
func (d *faultyDisk) checkKept() {
	for i := 1; i < fleetSize; i += 3 {
		d.check(i, true)
	}
}
