package disk

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"banyan/model"
	"banyan/tree"
)

func portKey(port, number int) Key {
	return Key{
		Address: model.Address{Path: model.MustPath(fmt.Sprint("/ports/p", port)), Name: "rate"}, Kind: "port", Type: model.TypeInt64,
		Context: model.ContextID{Node: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}, Number: uint64(number + 1)},
	}
}

func storePorts(t testing.TB, count int) *DB {
	d, err := OpenDatabase(t.Context(), filepath.Join(t.TempDir(), "history.db"), tree.New(tree.Config{}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })

	err = d.Write(t.Context(), func(ctx context.Context, tx *Tx) (err error) {
		for i := 0; i < count && err == nil; i++ {
			_, err = tx.Merge(ctx, portKey(i, i), []Point{{Time: int64(i + 1)}}, 0)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func TestPrefetchAgreesWithFindSeries(t *testing.T) {
	const count = 10
	d := storePorts(t, count)
	var views []View
	for i := range count {
		stored, moved, heir, absent := portKey(i, i), portKey(100+i, i), portKey(i, 100+i), portKey(200+i, 200+i)
		views = append(views, View{Asked: stored}, View{Asked: moved}, View{Asked: heir}, View{Asked: absent})
	}

	if err := d.Prefetch(t.Context(), views); err != nil || len(d.cache) != 2*count {
		t.Fatalf("%d series are cached, want the %d stored or absent ones; %v", len(d.cache), 2*count, err)
	}
	for key, got := range d.cache {
		want, err := d.FindSeries(t.Context(), d.SQL, key)
		if want.key = ""; err != nil || got != want {
			t.Errorf("%s is %+v, want %+v; %v", key.Text(), got, want, err)
		}
	}
}

// BenchmarkFindSeries looks up 128 series in a file of 5,000.
func BenchmarkFindSeries(b *testing.B) {
	const count = 5000
	d := storePorts(b, count)
	for name, first := range map[string]int{"stored": 0, "absent": count} {
		views := make([]View, 128)
		for i := range views {
			views[i].Asked = portKey(first+37*i, first+37*i)
		}
		for how, prefetched := range map[string][]View{"singly": nil, "together": views} {
			b.Run(name+" "+how, func(b *testing.B) {
				for b.Loop() {
					err := d.Read(b.Context(), func(reader *DB) error {
						clear(reader.cache)
						err := reader.Prefetch(b.Context(), prefetched)
						for i := 0; i < len(views) && err == nil; i++ {
							_, err = reader.cachedSeries(b.Context(), views[i].Asked)
						}
						return err
					})
					if err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
