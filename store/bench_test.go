package store

import (
	"fmt"
	"testing"

	"banyan/model"
)

// fillNode makes a directory with so many contexts, two settings each.
func fillNode(b *testing.B, contexts int) string {
	n := openNode(b, Config{Dir: b.TempDir()})
	schema := deviceSchema(b)
	n.do(PutSchema{schema})
	for made := 0; made < contexts; made += 5000 {
		c := Commit{}
		for i := made; i < made+5000; i++ {
			c.Changes = append(c.Changes, Create{
				ID: n.NewID(), Path: model.MustPath(fmt.Sprintf("/devices/line%d/device%d", i/1000, i)), Label: fmt.Sprint("device ", i), Schema: schema.Hash,
				Settings: []Setting{{Name: "points", Value: model.Int64(int64(i))}, {Name: "note", Value: model.String("somewhere")}},
			})
		}
		n.submit(c)
	}
	if err := n.Close(); err != nil {
		b.Fatal(err)
	}
	return n.cfg.Dir
}

// BenchmarkStart100k opens a node with 100,000 own contexts and builds its tree. The target for a
// whole node's cold start is 2 s.
func BenchmarkStart100k(b *testing.B) {
	dir := fillNode(b, 100_000)
	for b.Loop() {
		n := openNode(b, Config{Dir: dir})
		if contexts, _ := n.tree.Count(); contexts != 100_000 {
			b.Fatalf("%d contexts", contexts)
		}
		if err := n.Close(); err != nil {
			b.Fatal(err)
		}
	}
}

// BenchmarkVerifyAudit walks 20,000 rows.
func BenchmarkVerifyAudit(b *testing.B) {
	n := openNode(b, Config{Dir: b.TempDir()})
	for range 20 {
		n.submit(auditRows()...)
	}
	b.ReportAllocs()
	for b.Loop() {
		if report, err := n.VerifyAudit(b.Context(), AuditHead{}); err != nil || report.Last != 20_000 || report.Broken != 0 {
			b.Fatal(report, err)
		}
	}
}
