package mirror_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store"
	"banyan/store/internal/sqlite"
	"banyan/store/mirror"
	"banyan/tree"
)

const ownPath, sitePath = "/own", "/sites/berlin/a"

// checkpointed is a node whose checkpoint runs in virtual time.
type checkpointed struct {
	*mirrored
	checkpoint *mirror.Checkpoint
	own        model.ContextID
}

// withCheckpoint calls f after 31 s, when a local and a mirrored context have a saved load of 1.
func withCheckpoint(t *testing.T, f func(*testing.T, *checkpointed)) {
	synctest.Test(t, func(t *testing.T) {
		m := newMirrored(t)
		c := &checkpointed{m, mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: m.Mirrors(), Tree: m.tree}), m.create(ownPath, m.schema)}
		m.receive("/a", 1, 0, remoteState(1))

		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { _ = c.checkpoint.Run(ctx) })
		running.Go(func() { _ = m.mirror.Run(ctx) })

		c.poll(1)
		c.expectAfter(31*time.Second, 1, 1)
		f(t, c)
	})
}

func (c *checkpointed) publish(path string, variable tree.Slot, value model.Value) {
	at, _ := c.tree.Lookup(model.MustPath(path))
	var batch tree.Batch
	batch.Add(at.Slots.First+variable, model.Sample{Value: value, Source: model.TimeOf(time.Now())})
	c.tree.Publish(&batch)
}

func (c *checkpointed) poll(load float64) model.Time {
	c.publish(ownPath, 0, model.Float64(load))
	c.publish(sitePath, 0, model.Float64(load))
	now := model.TimeOf(time.Now())
	c.mirror.Confirm(now, true)
	return now
}

// expectAfter waits, and compares the loads that a crash would leave.
func (c *checkpointed) expectAfter(wait time.Duration, own, site float64) {
	c.t.Helper()
	time.Sleep(wait)
	synctest.Wait()

	for file, want := range map[string]float64{c.Mirrors().Values().File(): own, c.mirror.File(): site} {
		db := sqlite.Cache.Open(file, 1, true)
		var body []byte
		var saved wire.Samples
		err := db.QueryRowContext(c.t.Context(), "SELECT body FROM samples").Scan(&body)
		_ = db.Close()
		if err != nil || saved.Decode(body) != nil {
			c.t.Fatalf("%s has no values: %v", file, err)
		}
		if got := math.Float64frombits(saved.Bits[0]); got != want {
			c.t.Fatalf("%s has %v, want %v", file, got, want)
		}
	}
}

func TestValuesAreSavedEveryTenMinutes(t *testing.T) {
	withCheckpoint(t, func(t *testing.T, c *checkpointed) {
		c.poll(2)
		c.expectAfter(9*time.Minute, 1, 1)
		c.expectAfter(30*time.Second, 2, 2)
		c.poll(3)
		c.expectAfter(10*time.Minute, 3, 3)

		writes := c.Mirrors().Values().Writes() + c.mirror.Writes()
		c.mirror.Confirm(model.TimeOf(time.Now()), true)
		c.expectAfter(time.Hour, 3, 3)
		if c.Mirrors().Values().Writes()+c.mirror.Writes() != writes {
			t.Error("an idle node writes")
		}
	})
}

func TestNewAndConfirmedValuesAreSavedSoon(t *testing.T) {
	withCheckpoint(t, func(_ *testing.T, c *checkpointed) {
		c.poll(2)
		c.publish(ownPath, 1, model.String("its first value"))
		c.expectAfter(30*time.Second, 2, 1)

		c.poll(3)
		c.receive("/a", 1, 5, remoteState(2))
		c.expectAfter(30*time.Second, 2, 3)

		c.checkpoint.SaveSoon(c.own)
		c.expectAfter(30*time.Second, 3, 3)
		c.poll(4)
		c.expectAfter(30*time.Second, 4, 3)
		c.poll(5)
		c.expectAfter(time.Minute, 4, 3)
	})
}

func TestLostLinkSavesValuesUnlessItFlaps(t *testing.T) {
	withCheckpoint(t, func(_ *testing.T, c *checkpointed) {
		c.mirror.Confirm(c.poll(2), false)
		c.expectAfter(0, 1, 2)
		for range 10 {
			c.mirror.Confirm(c.poll(3), false)
			c.expectAfter(20*time.Second, 1, 2)
		}
		c.expectAfter(130*time.Second, 1, 3)
	})
}

func TestUnsavedValuesAreNotConfirmed(t *testing.T) {
	withCheckpoint(t, func(t *testing.T, c *checkpointed) {
		saved := c.mirror.State().Heard
		c.poll(2)
		time.Sleep(5 * time.Minute)

		state := remoteState(2)
		state.Heard = c.poll(3)
		c.receive("/b", 2, 0, state)
		c.expectAfter(time.Second, 1, 1)
		if got := c.mirror.State(); got.Position != 2 || got.Heard != saved {
			t.Errorf("the file is at %d and confirmed until %s, want 2 and %s", got.Position, got.Heard, saved)
		}

		c.mirror.Confirm(state.Heard, false)
		c.expectAfter(time.Second, 1, 3)
		if got := c.mirror.State().Heard; got != state.Heard {
			t.Errorf("the outage began at %s, want %s", got, state.Heard)
		}
	})
}

func TestSavedPortsSharePages(t *testing.T) {
	f := openNode(t, store.Config{Dir: t.TempDir()}).Mirrors().Values()
	if err := f.Session().Exec("INSERT INTO samples VALUES ('/of-0.3.0', x'', x'', x'')"); err != nil {
		t.Fatal(err)
	}
	rows := make([]mirror.SampleRow, 300)
	for i := range rows {
		rows[i] = mirror.NewSampleRow(model.MustPath(fmt.Sprint("/port-", i)), model.ContextID{}, model.SchemaHash{}, []byte(strings.Repeat("x", 1100)))
	}
	f.Write(rows)

	var count int
	if err := f.Session().Query(sqlite.ScanInto(&count), "SELECT count(*) FROM samples"); err != nil || count != len(rows)+1 {
		t.Errorf("it has %d rows: %v", count, err)
	}
	info, err := os.Stat(f.File() + "-wal")
	if err != nil {
		t.Fatal(err)
	}
	if each := int(info.Size()) / len(rows); each > 1700 {
		t.Errorf("%d bytes were written for each row", each)
	}
}
