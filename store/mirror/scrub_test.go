package mirror_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store/mirror"
	"banyan/tree"
)

// bytesOf is everything that lies on the disk of a mirror.
func (m *mirrored) bytesOf() []byte {
	m.t.Helper()
	var all []byte
	for _, suffix := range []string{"", "-wal", ".damaged"} {
		raw, err := os.ReadFile(m.mirror.File() + suffix)
		if err != nil && !os.IsNotExist(err) {
			m.t.Fatal(err)
		}
		all = append(all, raw...)
	}
	return all
}

// TestWhatIsWithdrawnIsGoneFromTheBytes checks that a withdrawn path, label, setting, last value,
// schema or route is erased in time from the file, its write-ahead log and its free pages. Old
// versions of changed rows are erased too, and data that is still mirrored stays readable.
func TestWhatIsWithdrawnIsGoneFromTheBytes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMirrored(t)
		secret := *deviceSchema(t)
		secret.Kind, secret.Settings = "canary-kind", append([]model.Setting{}, secret.Settings...)
		secret.Settings[0].Description = "canary-description"
		schema := mustSchema(t, secret)
		done := make(chan error, 1)
		go func() { done <- m.mirror.Run(t.Context()) }()
		const count = 300 // more than a page
		row := func(i int, tale string) mirror.Row {
			return mirror.Row{
				ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: uint64(i + 1)}, Path: model.MustPath(fmt.Sprintf("/devices/%s-path-%03d", tale, i)),
				Label: tale + "-label", Schema: schema, Settings: []model.Value{{}, {}, model.String(tale + "-setting")},
				Version: model.Version{Epoch: remoteEpoch, Number: 7}, Route: tree.Route{{Node: model.NodeID{8}, Name: tale + "-hop"}},
			}
		}
		var rows []mirror.Row
		var values []mirror.SampleRow
		for i := range count {
			tale := "canary"
			if i%3 == 0 {
				tale = "shown"
			}
			rows = append(rows, row(i, tale))
			packed := wire.Samples{Keys: []uint32{2}, Bits: []uint64{0}, Source: []model.Time{1}, Owner: []model.Time{1}, Quality: []uint16{0},
				Boxed: []wire.Boxed{{Index: 0, Value: model.String("canary-value")}}}
			values = append(values, mirror.NewSampleRow(rows[i].Path, rows[i].ID, schema.Hash, packed.Append(nil)))
		}
		m.mirror.Keep(nil, rows, remoteState(5))
		synctest.Wait()
		m.mirror.Flush()
		m.mirror.SaveSamples(values)
		if !bytes.Contains(m.bytesOf(), []byte("canary")) {
			t.Fatal("the test cannot find anything")
		}
		if err := os.WriteFile(m.mirror.File()+".damaged", []byte("canary"), 0o600); err != nil {
			t.Fatal(err)
		}
		var gone []mirror.Removal
		var changed []mirror.Row
		for i := range rows {
			if i%3 == 0 {
				changed = append(changed, row(i, "shown"))
				changed[len(changed)-1].Schema = m.schema
				continue
			}
			gone = append(gone, mirror.Removal{ID: rows[i].ID, Path: rows[i].Path, Change: uint64(1000 + i), Withdrawn: true})
		}
		m.mirror.Keep(gone, changed, remoteState(6))
		time.Sleep(mirror.ScrubTime + time.Second)
		synctest.Wait()
		raw := m.bytesOf()
		for _, what := range []string{"canary-path", "canary-label", "canary-setting", "canary-value", "canary-kind", "canary-description", "canary-hop", "canary"} {
			if n := bytes.Count(raw, []byte(what)); n > 0 {
				t.Errorf("%s is there %d times", what, n)
			}
		}
		if n := bytes.Count(raw, []byte("shown-label")); n < count/3 {
			t.Errorf("of %d contexts that are still mirrored %d are there", count/3, n)
		}
		if m.mirror.Horizon() != 1000+count {
			t.Errorf("who was away since before %d compares, expected %d", m.mirror.Horizon(), 1000+count)
		}
		again := m.restart()
		if found, _, err := again.mirror.Read(t.Context(), again.mount); err != nil || len(found.Puts) != count/3 || len(found.Stones) != 0 {
			t.Errorf("after a restart %d contexts are there and %d removals are remembered: %v", len(found.Puts), len(found.Stones), err)
		}
	})
}

// TestWhatIsWithdrawnGoesAfterARestart checks that withdrawn data is erased even if the node stops
// between writing the withdrawal and scrubbing, and the provider then stays offline so that nothing
// more is written.
func TestWhatIsWithdrawnGoesAfterARestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMirrored(t)
		secret := *deviceSchema(t)
		secret.Kind = "canary-kind"
		row := mirror.Row{
			ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: 1}, Path: model.MustPath("/devices/canary"), Label: "canary-label",
			Schema: mustSchema(t, secret), Settings: []model.Value{{}, {}, model.String("canary-setting")}, Version: model.Version{Epoch: remoteEpoch, Number: 7},
			Route: tree.Route{{Node: model.NodeID{8}, Name: "canary-hop"}},
		}
		m.mirror.Keep(nil, []mirror.Row{row}, remoteState(5))
		m.mirror.Flush()
		if err := os.WriteFile(m.mirror.File()+".damaged", []byte("canary"), 0o600); err != nil {
			t.Fatal(err)
		}
		m.mirror.Keep([]mirror.Removal{{ID: row.ID, Path: row.Path, Change: 1000, Withdrawn: true}}, nil, remoteState(6))
		m.mirror.Flush()
		again := m.restart()
		if !bytes.Contains(again.bytesOf(), []byte("canary-kind")) {
			t.Fatal("the test cannot find anything")
		}
		done := make(chan error, 1)
		ctx, cancel := context.WithCancel(t.Context())
		go func() { done <- again.mirror.Run(ctx) }()
		time.Sleep(mirror.ScrubTime + time.Second)
		synctest.Wait()
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
		if n := bytes.Count(again.bytesOf(), []byte("canary")); n > 0 {
			t.Errorf("it is there %d times", n)
		}
	})
}

// TestWhatIsWrittenOverIsGoneFromTheBytes checks that a file that has only grown is not scrubbed.
// Overwriting one row makes a scrub necessary, and so does a reset, since last values of the old
// contexts may be written after it.
func TestWhatIsWrittenOverIsGoneFromTheBytes(t *testing.T) {
	for name, change := range map[string]func(m *mirrored, row mirror.Row, values []mirror.SampleRow){
		"another schema": func(m *mirrored, row mirror.Row, _ []mirror.SampleRow) {
			row.Label, row.Schema, row.Settings = "shown", m.schema, nil
			m.mirror.Keep(nil, []mirror.Row{row}, remoteState(6))
		},
		"forgotten, and its values come late": func(m *mirrored, _ mirror.Row, values []mirror.SampleRow) {
			m.mirror.Forget()
			m.mirror.Flush()
			m.mirror.SaveSamples(values)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newMirrored(t)
				secret := *deviceSchema(t)
				secret.Kind = "canary-kind"
				row := mirror.Row{
					ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: 1}, Path: model.MustPath("/devices/one"), Label: "canary-label",
					Schema: mustSchema(t, secret), Version: model.Version{Epoch: remoteEpoch, Number: 7},
				}
				packed := wire.Samples{Keys: []uint32{2}, Bits: []uint64{0}, Source: []model.Time{1}, Owner: []model.Time{1}, Quality: []uint16{0},
					Boxed: []wire.Boxed{{Index: 0, Value: model.String("canary-value")}}}
				values := []mirror.SampleRow{mirror.NewSampleRow(row.Path, row.ID, row.Schema.Hash, packed.Append(nil))}
				done := make(chan error, 1)
				ctx, cancel := context.WithCancel(t.Context())
				go func() { done <- m.mirror.Run(ctx) }()
				m.mirror.Keep(nil, []mirror.Row{row}, remoteState(5))
				m.mirror.Flush()
				m.mirror.SaveSamples(values)
				if !bytes.Contains(m.bytesOf(), []byte("canary-value")) || !bytes.Contains(m.bytesOf(), []byte("canary-kind")) {
					t.Fatal("the test cannot find anything")
				}
				change(m, row, values)
				time.Sleep(mirror.ScrubTime + time.Second)
				synctest.Wait()
				cancel()
				if err := <-done; err != nil {
					t.Error(err)
				}
				if n := bytes.Count(m.bytesOf(), []byte("canary")); n > 0 {
					t.Errorf("it is there %d times", n)
				}
			})
		})
	}
}

// TestOlderCopyLacksWhatWasWithdrawnSince loads a file as a new leader does.
func TestOlderCopyLacksWhatWasWithdrawnSince(t *testing.T) {
	const later = 1 << 20
	hidden := model.MustPath("/devices/hidden")
	for name, c := range map[string]struct {
		withdraw                func(*mirror.Withdrawals)
		showsHidden, showsOther bool
	}{
		"before the copy": {func(w *mirror.Withdrawals) { w.Add(hidden, 1) }, true, true},
		"one context":     {func(w *mirror.Withdrawals) { w.Add(hidden, later) }, false, true},
		"everything":      {func(w *mirror.Withdrawals) { w.AddAll(later) }, false, false},
		"too many to list": {func(w *mirror.Withdrawals) {
			w.Add(hidden, later)
			for i := range uint64(1000) {
				w.Add(model.MustPath(fmt.Sprint("/d", i)), later+i+1)
			}
		}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			m := newMirrored(t)
			m.receive("/devices/hidden", 1, 1, remoteState(1))
			m.receive("/devices/other", 2, 1, remoteState(2))
			m.mirror.Flush()
			c.withdraw(&m.mount.Withdrawals)

			for range 2 {
				m = m.restart()
				_, showsHidden := m.tree.Lookup(model.MustPath("/sites/berlin/devices/hidden"))
				_, showsOther := m.tree.Lookup(model.MustPath("/sites/berlin/devices/other"))
				resumes := m.mirror.State().Chain != nil
				if showsHidden != c.showsHidden || showsOther != c.showsOther || resumes != c.showsHidden {
					t.Errorf("shows the hidden one: %v, the other: %v, resumes without a comparison: %v", showsHidden, showsOther, resumes)
				}
			}
		})
	}
}
