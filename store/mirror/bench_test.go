package mirror_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"banyan/model"
	wire "banyan/proto"
	"banyan/store"
	"banyan/store/mirror"
	"banyan/tree"
)

// BenchmarkMirror100k is writing a listing of 100,000 contexts, and reading it back.
func BenchmarkMirror100k(b *testing.B) {
	n := openNode(b, store.Config{Dir: b.TempDir()})
	schema := deviceSchema(b)
	id := n.create("/mount", schema)
	m, err := n.Mirrors().Mirror(b.Context(), id, mountPath)
	if err != nil {
		b.Fatal(err)
	}
	rows := make([]mirror.Row, 100_000)
	change := uint64(1000)
	listing := func() {
		for i := range rows {
			change++
			rows[i] = mirror.Row{
				ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: uint64(i + 1)}, Path: model.MustPath(fmt.Sprintf("/line%d/d%d", i/1000, i)),
				Schema: schema, Settings: []model.Value{{}, model.Int64(7)}, Version: model.Version{Epoch: remoteEpoch, Number: 1},
				Change: change, Route: tree.Route{{Node: remoteNode, Name: "berlin"}},
			}
		}
		m.Keep(nil, rows, remoteState(change))
		m.Flush()
	}
	b.Run("write", func(b *testing.B) {
		for b.Loop() {
			listing()
		}
	})
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			found, _, err := m.Read(b.Context(), mirror.Mount{ID: id, Path: mountPath})
			if err != nil || len(found.Puts) != len(rows) {
				b.Fatal(len(found.Puts), err)
			}
		}
	})
}

// BenchmarkFirstMount writes a provider's listing of 100,000 contexts into a new file, and then the
// values of ten variables of each. It reports CPU time per context, which does not depend on other
// load.
func BenchmarkFirstMount(b *testing.B) {
	n := openNode(b, store.Config{Dir: b.TempDir()})
	schema := deviceSchema(b)
	const contexts, told = 100_000, 512
	var rows []mirror.Row
	var values []mirror.SampleRow
	packed := wire.Samples{}
	for i := range 10 {
		mirror.AddLatest(&packed, &tree.Run{Bits: []uint64{7}, Source: []model.Time{1 << 60}, Owner: []model.Time{1 << 60}, Quality: []uint16{0}}, 0, uint32(i))
	}
	for i := range contexts {
		rows = append(rows, mirror.Row{
			ID: model.ContextID{Node: remoteNode, Epoch: remoteEpoch, Number: uint64(i + 1)}, Path: model.MustPath(fmt.Sprintf("/line%d/d%03d", i/1000, i%1000)),
			Schema: schema, Version: model.Version{Epoch: remoteEpoch, Number: 1}, Change: uint64(i + 1000), Route: tree.Route{{Node: remoteNode, Name: "berlin"}},
		})
		values = append(values, mirror.NewSampleRow(rows[i].Path, rows[i].ID, schema.Hash, packed.Append(nil)))
	}
	taken := map[string]time.Duration{}
	measured := func(what string, do func()) {
		before := used(b)
		do()
		taken[what] += used(b) - before
	}
	for round := 0; b.Loop(); round++ {
		id := n.create(model.MustPath(fmt.Sprintf("/mount%d", round)).String(), schema)
		m, err := n.Mirrors().Mirror(b.Context(), id, mountPath)
		if err != nil {
			b.Fatal(err)
		}
		measured("definitions", func() {
			for i := 0; i < contexts; i += told {
				m.Keep(nil, rows[i:min(i+told, contexts)], remoteState(uint64(i+1000)))
				if !m.BatchIsSmall() {
					m.Flush()
				}
			}
			m.Flush()
		})
		measured("values", func() {
			for i := 0; i < contexts; i += mirror.SaveChunk {
				m.SaveSamples(values[i:min(i+mirror.SaveChunk, contexts)])
			}
		})
		measured("scrub", m.Scrub)
	}
	for what, took := range taken {
		b.ReportMetric(float64(took.Microseconds())/contexts/float64(b.N), "us-"+what+"/context")
	}
}

// used returns the CPU time that this process has used.
func used(b *testing.B) time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
