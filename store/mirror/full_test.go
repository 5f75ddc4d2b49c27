package mirror_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/store"
	"banyan/store/internal/disktest"
	"banyan/store/mirror"
	"banyan/tree"
)

// TestStartWithoutRoom checks that a start on a full disk is refused without harm: no cache is
// treated as damaged, and all data is there once there is space. The same holds when inodes run out.
func TestStartWithoutRoom(t *testing.T) {
	for _, what := range []string{"blocks", "inodes"} {
		t.Run(what, func(t *testing.T) {
			d := newSmallDisk(t, "size=8m,nr_inodes=200")
			m := newMirroredIn(t, filepath.Join(d.Dir, "node"))
			m.receive("/a", 1, 1, remoteState(1))
			m.mirror.Flush()
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			free := d.Free
			if what == "blocks" {
				d.Fill(0)
			} else {
				free = d.TakeInodes()
			}
			_, err := store.Open(t.Context(), store.Config{Dir: filepath.Join(d.Dir, "node"), Node: nodeA})
			var told *model.Error
			if !errors.As(err, &told) || told.Kind != model.KindExhausted || told.Remedy == "" {
				t.Errorf("starting: %v", err)
			}
			free()
			again := openMirrored(t, filepath.Join(d.Dir, "node"), m.mount)
			if got := again.mirror.State().Position; got != 1 {
				t.Errorf("the mirror is at %d", got)
			}
			if found, _ := filepath.Glob(filepath.Join(d.Dir, "node", "*", "*.damaged")); len(found) > 0 {
				t.Errorf("set aside: %v", found)
			}
		})
	}
}

// TestMirrorWaitsForRoom checks that changes received while the disk was full are written once there
// is space, the latest for each context.
func TestMirrorWaitsForRoom(t *testing.T) {
	d := newSmallDisk(t, "size=8m")
	m := newMirroredIn(t, filepath.Join(d.Dir, "node"))
	m.receive("/a", 1, 1, remoteState(1))
	m.receive("/gone", 2, 1, remoteState(2))
	m.mirror.Flush()
	d.Fill(0)
	for round := range uint64(3) {
		for i := range uint64(50) {
			m.receive(fmt.Sprintf("/devices/d%d", i), 10+i, int64(round), remoteState(10+round))
		}
		if round == 1 {
			m.lose("/gone", 2, remoteState(10+round))
			m.lose("/devices/d7", 17, remoteState(10+round))
		}
		m.mirror.Flush()
		if !m.mirror.DiskIsFull() {
			t.Fatal("there was room")
		}
	}
	if got := m.mirror.State().Position; got != 2 {
		t.Errorf("the file says that it is at %d", got)
	}
	d.Free()
	m.mirror.Flush()
	if m.mirror.DiskIsFull() {
		t.Error("it still waits")
	}
	again := m.restart()
	if got := again.mirror.State().Position; got != 12 {
		t.Errorf("the state is at %d, want 12", got)
	}
	for path, want := range map[string]int64{"/a": 1, "/gone": -1, "/devices/d3": 2, "/devices/d7": 2} {
		got := int64(-1)
		if c, there := again.tree.Lookup(model.MustPath("/sites/berlin" + path)); there {
			got = c.Settings[1].Int64()
		}
		if got != want {
			t.Errorf("%s has %d, want %d", path, got, want)
		}
	}
}

// TestValuesWaitForRoom: last values that could not be saved are saved when there is room.
func TestValuesWaitForRoom(t *testing.T) {
	d := newSmallDisk(t, "size=8m")
	dir := filepath.Join(d.Dir, "node")
	n := openNode(t, store.Config{Dir: dir})
	n.create("/a", deviceSchema(t))
	c := mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: n.Mirrors(), Tree: n.tree})
	c.Restore()
	at, _ := n.tree.Lookup(model.MustPath("/a"))
	var batch tree.Batch
	batch.Add(at.Slots.First, model.Sample{Value: model.Float64(7), Source: 1})
	n.tree.Publish(&batch)
	d.Fill(0)
	c.Save()
	if c.Since() == n.tree.Head() {
		t.Fatal("there was room")
	}
	d.Free()
	c.Save()
	if c.Since() != n.tree.Head() {
		t.Error("there was no room")
	}
	n = n.reopen()
	if mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: n.Mirrors(), Tree: n.tree}).Restore() != 1 {
		t.Error("the value did not come back")
	}
}

// TestCloseOnAFullDisk checks that closing succeeds on a full disk, with unmerged data left in the
// write-ahead log.
func TestCloseOnAFullDisk(t *testing.T) {
	d := newSmallDisk(t, "size=8m")
	m := newMirroredIn(t, filepath.Join(d.Dir, "node"))
	n := m.node
	id := n.create("/a", deviceSchema(t))
	n.do(store.Set{Target: store.ByID(id), Settings: []store.Setting{{Name: "points", Value: model.Int64(5)}}})
	m.receive("/b", 1, 1, remoteState(1))
	d.Fill(0)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := m.mirror.Run(ctx); err != nil {
		t.Error(err)
	}
	if err := n.Close(); err != nil {
		t.Error(err)
	}
	d.Free()
	if got := settingOf(t, openNode(t, store.Config{Dir: n.cfg.Dir}), id, "points"); got != 5 {
		t.Errorf("%d came back", got)
	}
}

func newSmallDisk(t *testing.T, options string) *disktest.Disk {
	t.Helper()
	needs.Root(t)
	return disktest.Mount(t, options)
}
