package mirror_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/store"
	"banyan/store/internal/sqlite"
	"banyan/store/mirror"
	"banyan/tree"

	"github.com/google/go-cmp/cmp"
)

var (
	remoteEpoch = model.Epoch{Ordinal: 3, Random: 99}
	remoteNode  = model.NodeID{7}
	mountPath   = model.MustPath("/sites/berlin")
)

// mirrored is a node with one mount.
type mirrored struct {
	*node
	mount  mirror.Mount
	mirror *mirror.Mirror
	schema *model.Schema
}

func openMirrored(t *testing.T, dir string, mount mirror.Mount) *mirrored {
	t.Helper()
	n := openNode(t, store.Config{Dir: dir}, mount)
	m, err := n.Mirrors().Mirror(t.Context(), mount.ID, mount.Path)
	if err != nil {
		t.Fatal(err)
	}
	return &mirrored{n, mount, m, deviceSchema(t)}
}

func newMirrored(t *testing.T) *mirrored { return newMirroredIn(t, t.TempDir()) }

func newMirroredIn(t *testing.T, dir string) *mirrored {
	t.Helper()
	n := openNode(t, store.Config{Dir: dir})
	id := n.create("/mounts/berlin", deviceSchema(t))
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	return openMirrored(t, n.cfg.Dir, mirror.Mount{ID: id, Path: mountPath})
}

func (m *mirrored) restart() *mirrored {
	m.t.Helper()
	if err := m.Close(); err != nil {
		m.t.Fatal(err)
	}
	return openMirrored(m.t.(*testing.T), m.cfg.Dir, m.mount)
}

func remoteState(position uint64) mirror.State {
	return mirror.State{Chain: model.Chain{{Epoch: remoteEpoch, First: 1}}, Position: position, View: 1 << 63, Epoch: remoteEpoch, Heard: 1234}
}

// receive applies a remote context to the tree and hands it to the mirror, as a link does.
func (m *mirrored) receive(path string, number uint64, points int64, state mirror.State) {
	m.t.Helper()
	row := mirror.Row{
		ID:   model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: number},
		Path: model.MustPath(path), Label: "label of " + path, Schema: m.schema,
		Settings: []model.Value{{}, model.Int64(points)}, Version: model.Version{Epoch: remoteEpoch, Number: 70 + number}, ProviderChange: number,
		Route: tree.Route{{Node: model.NodeID{8}, Name: "north"}, {Node: remoteNode, Name: "berlin"}},
	}
	whole, err := m.mount.Path.Join(row.Path)
	if err != nil {
		m.t.Fatal(err)
	}
	row.Change = m.tree.Apply([]tree.Put{{
		ID: row.ID, Path: whole, Label: row.Label, Schema: row.Schema, Settings: row.Settings, Version: row.Version, Route: row.Route,
	}}, nil)
	m.mirror.Keep(nil, []mirror.Row{row}, state)
}

func (m *mirrored) lose(path string, number uint64, state mirror.State) {
	m.t.Helper()
	gone := mirror.Removal{
		ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: number}, Path: model.MustPath(path),
		Version: model.Version{Epoch: remoteEpoch, Number: 90 + number},
	}
	whole, _ := m.mount.Path.Join(gone.Path)
	gone.Change = m.tree.Apply(nil, []tree.Removal{{Path: whole, Version: gone.Version}})
	m.mirror.Keep([]mirror.Removal{gone}, nil, state)
}

func TestMirrorComesBack(t *testing.T) {
	m := newMirrored(t)
	for i := range uint64(20) {
		m.receive(fmt.Sprintf("/devices/d%d", i), i+1, int64(i), remoteState(0))
		if i%5 == 0 {
			m.create(fmt.Sprintf("/own%d", i), m.schema) // change numbers interleave with own ones
		}
	}
	m.receive("/devices/d3", 4, -1, remoteState(0))
	m.lose("/devices/d5", 6, remoteState(0))
	m.receive("/devices/d5", 66, 5, remoteState(0))
	m.lose("/devices/d6", 7, remoteState(22))
	want := dump(m.tree)
	m.mirror.Flush()
	again := m.restart()
	if diff := cmp.Diff(want, dump(again.tree)); diff != "" {
		t.Errorf("after a restart (-before +after):\n%s", diff)
	}
	if diff := cmp.Diff(remoteState(22), again.mirror.State()); diff != "" {
		t.Errorf("the state (-want +got):\n%s", diff)
	}
	if again.FirstChange() <= m.tree.ChangeHead() {
		t.Errorf("change numbers begin at %d, the mirror has some up to %d", again.FirstChange(), m.tree.ChangeHead())
	}
	if got := again.tree.Horizon(); got >= again.FirstChange() {
		t.Errorf("the horizon is %d although nothing was lost", got)
	}
}

// TestMirrorStateCoversItsRows: what was not written when the process died is not in the state either.
func TestMirrorStateCoversItsRows(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 1, remoteState(1))
	m.mirror.Flush()
	m.receive("/b", 2, 1, remoteState(2))
	again := m.restart() // without flush
	if got := again.mirror.State().Position; got != 1 {
		t.Errorf("the state is at %d, want 1", got)
	}
	if _, there := again.tree.Lookup(model.MustPath("/sites/berlin/b")); there {
		t.Error("what was not written is there")
	}
}

// TestLostMirroredChanges checks that changes that were forwarded but not written show in the epoch
// chain, so that exactly the consumers that received them do a full comparison.
func TestLostMirroredChanges(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 1, remoteState(1))
	m.mirror.Flush()
	kept := m.tree.ChangeHead()
	m.receive("/b", 2, 1, remoteState(2))
	told := m.tree.ChangeHead()
	m.create("/own", m.schema) // is written, and has a greater number than what is not
	head, before := m.tree.ChangeHead(), m.ChangeChain()
	again := m.restart() // without flush
	if first := again.FirstChange(); first <= head {
		t.Errorf("change numbers begin at %d, %d was given", first, head)
	}
	for at, want := range map[uint64]uint64{kept: kept, told: kept, head: kept} {
		if got := before.Common(at, again.ChangeChain()); got != want {
			t.Errorf("one who is at %d has a common history up to %d, want %d", at, got, want)
		}
	}
	// After a clean stop nobody needs to compare.
	before = again.ChangeChain()
	again.receive("/c", 3, 1, remoteState(3))
	again.mirror.Flush()
	head = again.tree.ChangeHead()
	last := again.restart()
	if got := before.Common(head, last.ChangeChain()); got != head {
		t.Errorf("after a clean stop the common history ends at %d of %d", got, head)
	}
}

func TestDamagedMirror(t *testing.T) {
	damages := map[string]func(t *testing.T, file string){
		"no database": func(t *testing.T, file string) {
			if err := os.WriteFile(file, []byte(strings.Repeat("nonsense", 1000)), 0o600); err != nil {
				t.Fatal(err)
			}
		},
		"of no known layout": func(t *testing.T, file string) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			content[60] = 0xff // user_version is negative
			if err := os.WriteFile(file, content, 0o600); err != nil {
				t.Fatal(err)
			}
		},
		"cut": func(t *testing.T, file string) {
			if err := os.Truncate(file, 5000); err != nil {
				t.Fatal(err)
			}
		},
		"overwritten in the middle": func(t *testing.T, file string) {
			content, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for i := 4096; i < len(content); i++ {
				content[i] = 0xa5
			}
			if err := os.WriteFile(file, content, 0o600); err != nil {
				t.Fatal(err)
			}
		},
		"flipped bit": func(t *testing.T, file string) {
			alter(t, file, "UPDATE contexts SET settings = (SELECT settings FROM contexts WHERE path = '/devices/d91') WHERE path = '/devices/d81'")
		},
		"missing": func(t *testing.T, file string) {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
		},
	}
	for name, damage := range damages {
		t.Run(name, func(t *testing.T) {
			m := newMirrored(t)
			for i := range uint64(200) {
				m.receive(fmt.Sprintf("/devices/d%d", i), i+1, int64(i), remoteState(i+1))
			}
			m.mirror.Flush()
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			damage(t, m.mirror.File())
			again := openMirrored(t, m.cfg.Dir, m.mount)
			if got := again.mirror.State(); got.Position != 0 {
				t.Errorf("the state of a damaged mirror is %v", got)
			}
			if _, there := again.tree.Lookup(model.MustPath("/mounts/berlin")); !there {
				t.Error("own contexts are gone as well")
			}
			if got, want := again.tree.Horizon(), again.FirstChange()+1; got != want {
				t.Errorf("the horizon is %d, want %d: nobody knows what was removed", got, want)
			}
			if _, err := os.Stat(m.mirror.File() + ".damaged"); name != "missing" && err != nil {
				t.Errorf("the damaged file was not kept: %v", err)
			}
			again.receive("/devices/new", 300, 1, remoteState(300))
			again.mirror.Flush()
			if _, there := again.restart().tree.Lookup(model.MustPath("/sites/berlin/devices/new")); !there {
				t.Error("the new mirror does not keep what it got")
			}
		})
	}
}

func alter(t *testing.T, file, statements string) {
	t.Helper()
	db := sqlite.Cache.Open(file, 1, false)
	defer db.Close()
	if _, err := db.Exec(statements); err != nil {
		t.Fatal(err)
	}
}

func TestRowsOfAReleaseWithoutChecksumsGetThem(t *testing.T) {
	for _, write := range []string{"ALTER TABLE contexts DROP COLUMN checksum", "UPDATE contexts SET label = 'new', change = change + 1"} {
		m := newMirrored(t)
		m.receive("/a", 1, 1, remoteState(1))
		m.mirror.Flush()
		for i, statement := range []string{write, "UPDATE contexts SET label = 'damaged'"} {
			if err := m.Close(); err != nil {
				t.Fatal(err)
			}
			alter(t, m.mirror.File(), statement)
			m = openMirrored(t, m.cfg.Dir, m.mount)
			if _, kept := m.tree.Lookup(model.MustPath("/sites/berlin/a")); kept != (i == 0) {
				t.Errorf("after %q, the context is kept: %v", statement, kept)
			}
		}
	}
}

func TestMirrorOfNoMountIsDropped(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 1, remoteState(1))
	m.mirror.Flush()
	if err := os.WriteFile(m.mirror.File()+".damaged", []byte("what was there before"), 0o600); err != nil {
		t.Fatal(err)
	}
	again := m.reopen() // without the mount
	if left, err := filepath.Glob(m.mirror.File() + "*"); err != nil || len(left) > 0 {
		t.Errorf("still there are %q (%v)", left, err)
	}
	if got, want := again.tree.Horizon(), again.FirstChange()+1; got != want {
		t.Errorf("the horizon is %d, want %d", got, want)
	}
}

// TestForgottenWhileItIsWritten checks that data forgotten during a write does not come back, however
// that write ends.
func TestForgottenWhileItIsWritten(t *testing.T) {
	for name, end := range map[string]func(*mirror.Mirror, *mirror.MirrorBatch){
		"the disk is full": (*mirror.Mirror).Requeue,
		"the file breaks": func(m *mirror.Mirror, _ *mirror.MirrorBatch) {
			m.Abandon(errors.New("broken"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMirrored(t)
			m.receive("/before", 1, 1, remoteState(1))
			m.mirror.Flush()
			m.receive("/meanwhile", 2, 1, remoteState(2))
			writing := *m.mirror.Pending()
			m.mirror.Pending().Reset()
			m.mirror.Forget()
			end(m.mirror, &writing)
			m.receive("/after", 3, 1, remoteState(3))
			m.mirror.Flush()
			again := m.restart()
			children, _ := again.tree.Children(mountPath, "", 10)
			if len(children) != 1 || children[0].Path != model.MustPath("/sites/berlin/after") || again.mirror.State().Position != 3 {
				t.Errorf("after a restart there are %v, up to %d", children, again.mirror.State().Position)
			}
		})
	}
}

func TestMirrorGivesUp(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 1, remoteState(1))
	m.mirror.Flush()
	if err := m.mirror.Session().Exec("PRAGMA query_only = 1"); err != nil { // a disk that is full is another matter: TestMirrorWaitsForRoom
		t.Fatal(err)
	}
	for i := range uint64(500) {
		m.receive(fmt.Sprintf("/devices/d%d", i), i+10, int64(i), remoteState(i+10))
	}
	m.mirror.Flush()
	m.receive("/late", 1000, 1, remoteState(1000)) // goes nowhere, and blocks nobody
	m.mirror.Flush()
	again := m.restart()
	if got := again.mirror.State().Position; got != 1 {
		t.Errorf("the state is at %d, want 1: what came later is not in the file", got)
	}
	if _, there := again.tree.Lookup(model.MustPath("/sites/berlin/a")); !there {
		t.Error("what was written before is gone")
	}
}

// TestMirrorIsWrittenBehind: a burst is written once, after a while, and what is left when the process stops as well.
func TestMirrorIsWrittenBehind(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 0, remoteState(1))
	row := m.mirror.Pending().Rows()[model.MustPath("/a")]
	synctest.Test(t, func(t *testing.T) {
		m.mirror.RenewWake() // the one that was made outside of this bubble cannot be waited for in it
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- m.mirror.Run(ctx) }()
		write := func(points int64, position uint64) {
			next := row
			next.Settings = []model.Value{{}, model.Int64(points)}
			m.mirror.Keep(nil, []mirror.Row{next}, remoteState(position))
		}
		for i := range uint64(100) {
			write(int64(i), i+2)
		}
		synctest.Wait()
		if got := m.mirror.State().Position; got != 0 {
			t.Errorf("written at once, up to %d", got)
		}
		time.Sleep(mirror.MirrorDelay)
		synctest.Wait()
		if got := m.mirror.State().Position; got != 101 {
			t.Errorf("after a while it is written up to %d, want 101", got)
		}
		write(7, 200)
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	if got := m.mirror.State().Position; got != 200 {
		t.Errorf("at the end it is written up to %d, want 200", got)
	}
}

// TestMirrorRests checks that an idle mirror's file is closed and reopened on demand, and that
// closing the store marks the file as complete.
func TestMirrorRests(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 0, remoteState(1))
	row := m.mirror.Pending().Rows()[model.MustPath("/a")]
	synctest.Test(t, func(t *testing.T) {
		m.mirror.RenewWake() // as above
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- m.mirror.Run(ctx) }()
		for position := uint64(2); position < 5; position++ {
			row.Label = fmt.Sprint(position)
			m.mirror.Keep(nil, []mirror.Row{row}, remoteState(position))
			time.Sleep(mirror.MirrorDelay)
			synctest.Wait()
			idle := m.mirror.Idle()
			if got := m.mirror.State().Position; got != position || idle {
				t.Errorf("written up to %d, want %d; it rests: %v", got, position, idle)
			}
			time.Sleep(mirror.ScrubTime + mirror.IdleTime + mirror.MirrorDelay)
			synctest.Wait()
			if !m.mirror.Idle() || m.mirror.Session() != nil {
				t.Error("the file is open though nothing happens")
			}
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	want := m.mirror.ID()
	again := m.restart()
	if got := again.mirror.State().Position; got != 4 || again.mirror.ID() != want || again.mirror.Closed() == 0 {
		t.Errorf("after a restart the state is at %d, want 4; closed in epoch %d", got, again.mirror.Closed())
	}
}

// TestFloodOfRemovals checks that churn does not exhaust memory while the disk hangs.
func TestFloodOfRemovals(t *testing.T) {
	m := newMirrored(t)
	m.receive("/a", 1, 1, remoteState(1))
	m.mirror.Flush()
	m.mirror.Keep(make([]mirror.Removal, mirror.MaxPendingRemovals+1), nil, remoteState(5))
	m.receive("/b", 2, 1, remoteState(6))
	if m.mirror.Pending().Size() != 0 {
		t.Errorf("%d still wait", m.mirror.Pending().Size())
	}
	m.mirror.Flush()
	if got := m.restart().mirror.State().Position; got != 1 {
		t.Errorf("the state is at %d, want 1", got)
	}
}

func TestCheckpoint(t *testing.T) {
	m := newMirrored(t)
	own := m.create("/own", m.schema)
	m.create("/silent", m.schema)
	m.receive("/a", 1, 0, remoteState(1))
	m.mirror.Flush()
	checkpoint := mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: m.Mirrors(), Tree: m.tree})
	if n := checkpoint.Restore(); n != 0 {
		t.Errorf("restored %d samples where none were saved", n)
	}
	publish := func(path string, load float64, state string, quality model.Quality, source model.Time) {
		c, there := m.tree.Lookup(model.MustPath(path))
		if !there {
			t.Fatalf("there is no %s", path)
		}
		var batch tree.Batch
		batch.Add(c.Slots.First, model.Sample{Value: model.Float64(load), Quality: quality, Source: source, Owner: source + 1})
		batch.Add(c.Slots.First+1, model.Sample{Value: model.String(state), Quality: quality, Source: source, Owner: source + 2})
		m.tree.Publish(&batch)
	}
	publish("/own", 1, "old", model.QualityGood, 100)
	checkpoint.Save()
	publish("/own", 2, "new", model.QualityGood, 200)
	publish("/sites/berlin/a", 3, "remote", model.QualityNoReply, 300)
	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	if err := checkpoint.Run(stopped); err != nil { // saves once more when it ends
		t.Fatal(err)
	}

	again := m.restart()
	c := mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: again.Mirrors(), Tree: again.tree})
	if n := c.Restore(); n != 4 {
		t.Errorf("restored %d samples, want 4", n)
	}
	want := map[string]string{
		"/own:load":             "2 uncertain/stale 200 201",
		"/own:state":            "new uncertain/stale 200 202",
		"/sites/berlin/a:load":  "3 bad/no-response 300 301",
		"/sites/berlin/a:state": "remote bad/no-response 300 302",
		"/silent:load":          "- uncertain/not-yet-read 0 0",
		"/mounts/berlin:load":   "- uncertain/not-yet-read 0 0",
	}
	for text, want := range want {
		address, err := model.ParseAddress(text)
		if err != nil {
			t.Fatal(err)
		}
		r, _ := again.tree.Read(address)
		if got := fmt.Sprintf("%s %s %d %d", r.Sample.Value, r.Sample.Quality, r.Sample.Source, r.Sample.Owner); got != want {
			t.Errorf("%s is %s, want %s", text, got, want)
		}
	}
	// Of a context with another schema, or removed, nothing comes back.
	other := mustSchema(t, model.Schema{Kind: "other", Variables: []model.Variable{{Name: "load", Type: model.TypeString}}})
	again.do(store.PutSchema{Schema: other}, store.Rebind{Target: store.ByID(own), Schema: other.Hash})
	last := again.restart()
	if n := mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: last.Mirrors(), Tree: last.tree}).Restore(); n != 2 {
		t.Errorf("restored %d samples, want those of the mirror", n)
	}
}

// TestLostValues: without its file the node starts as if nothing had been saved.
func TestLostValues(t *testing.T) {
	n := openNode(t, store.Config{Dir: t.TempDir()})
	n.create("/a", deviceSchema(t))
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(n.cfg.Dir, "values.db"), []byte("nonsense that is no database"), 0o600); err != nil {
		t.Fatal(err)
	}
	again := openNode(t, store.Config{Dir: n.cfg.Dir})
	if n := mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: again.Mirrors(), Tree: again.tree}).Restore(); n != 0 {
		t.Errorf("restored %d samples", n)
	}
	if _, there := again.tree.Lookup(model.MustPath("/a")); !there {
		t.Error("own contexts are gone")
	}
}
