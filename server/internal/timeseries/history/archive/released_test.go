package archive

import (
	"fmt"
	"hash/crc32"
	"math"
	"os"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// Release 0.2.0 wrote the file, and crashed in the middle of a compaction. The text is what it read
// from it after a restart: the time, a checksum of each series, and hourly rollups.
func TestFileOfReleaseOpensWhole(t *testing.T) {
	r := newRig(t)
	file, err := os.ReadFile("testdata/history-0.2.0.db")
	r.must(err)
	want, err := os.ReadFile("testdata/history-0.2.0.txt")
	r.must(err)
	r.must(os.WriteFile(r.file, file, 0o600))
	var now int64
	_, err = fmt.Sscan(string(want), &now)
	r.must(err)
	r.clock.Store(now)
	copied, received := keyOf(model.TypeFloat64), keyOf(model.TypeFloat64)
	copied.Via, received.Via, received.Kind, received.Context = "peer", disk.ViaReceiver, KindReceived, contextID(7)
	for _, then := range []func(){func() {}, func() { r.must(r.flush(t.Context(), true)) }, r.store, func() {}} {
		r.crash()
		r.start()
		var got strings.Builder
		fmt.Fprintln(&got, now)
		for _, k := range []Key{keyOf(model.TypeFloat64), keyOf(model.TypeString), keyOf(model.TypeInt64), keyOf(model.TypeBool), copied, received} {
			result, err := r.Read(t.Context(), k, Range{From: 1, Until: math.MaxInt64, Limit: 10_000})
			r.must(err)
			printed := strings.ReplaceAll(fmt.Sprint(result.Points), " false}", "}") // the release had no field Float
			fmt.Fprintln(&got, k.Name, k.Via, len(result.Points), crc32.ChecksumIEEE([]byte(printed)))
		}
		result, err := r.Read(t.Context(), keyOf(model.TypeFloat64), Range{From: 1, Until: now, Step: Hour})
		r.must(err)
		for _, b := range result.Buckets {
			fmt.Fprintf(&got, "%d %d %g %g %.6f\n", b.Time, b.Count, b.Min, b.Max, b.Sum)
		}
		if got.String() != string(want) {
			t.Fatalf("got\n%swant\n%s", &got, want)
		}
		if cursors, err := r.Cursors(t.Context(), "sink"); err != nil || cursors[copied.Identity()] != 42 {
			t.Fatalf("cursors %v: %v", cursors, err)
		}
		then()
	}
}
