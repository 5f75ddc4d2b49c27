package tree

import (
	"fmt"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
)

func TestReadRowsAgreesWithRead(t *testing.T) {
	random := seedtest.Rand(t)
	schemas := []*model.Schema{schemaOf("narrow", model.TypeFloat64), schemaOf("wide", model.TypeFloat64, model.TypeFloat64)}
	names := []string{"v1", "poll_interval", "password", "absent", "v0"}
	samples := []model.Sample{good(1, 1), {Source: 2}, {Value: model.Float64(3), Quality: model.QualityNotRead}}
	paths := []string{"/", "/site", "/else", "/site/rows", "/site/rows/1", "/site/rows/1/below"}
	const rows = 6

	for range 300 {
		tr := New(Config{})
		puts := []Put{put(100, "/site/rows", schemas[0]), put(101, "/site/rows/1/below", schemas[0])}
		for i := range uint64(rows) {
			puts = append(puts, put(i+1, fmt.Sprint("/site/rows/", i), schemas[random.IntN(2)], model.Value{}, model.String("secret")))
		}
		tr.Apply(puts, nil)

		for range 12 {
			run, sample := puts[random.IntN(len(puts))].Slots, samples[random.IntN(len(samples))]
			slot := run.First + Slot(random.IntN(int(run.Count)))
			if random.IntN(3) == 0 {
				tr.Restore(slot, sample, 1)
				continue
			}
			var batch Batch
			batch.Add(slot, sample)
			tr.Publish(&batch)
		}
		for range random.IntN(3) {
			tr.SetOverlay(Overlay{Path: model.MustPath(paths[random.IntN(len(paths))]), Since: 1, Before: 2 * random.Uint64N(4)})
		}

		got := map[model.Address]model.Sample{}
		tr.ReadRows(model.MustPath("/site/rows"), names, func(c *Context, row []model.Sample) {
			for i, name := range names {
				got[model.Address{Path: c.Path, Name: name}] = row[i]
			}
		})
		if len(got) != rows*len(names) {
			t.Fatalf("got %d rows, want %d", len(got)/len(names), rows)
		}
		for at, sample := range got {
			if want, _ := tr.Read(at); sample != want.Sample {
				t.Fatalf("%s is %+v, want %+v", at, sample, want.Sample)
			}
		}
	}
}
