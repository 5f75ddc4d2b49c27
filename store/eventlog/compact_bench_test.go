package eventlog

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
)

// BenchmarkCompact is the time that compaction takes for 100,000 syslog events.
func BenchmarkCompact(b *testing.B) {
	l := openEvents(b, Config{})
	l.mustWrite(logLines(rand.New(rand.NewPCG(1, 2)), 100_000, l.node.NewID())...)
	l.mustSeal()
	for file := filepath.Join(l.dir, compactingFile); b.Loop(); _ = os.Remove(file) {
		if _, err := l.writeCompacted(b.Context(), &sealedRows{segment: l.segments[0]}, file); err != nil {
			b.Fatal(err)
		}
	}
}
