package failover_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/store/eventlog"
)

// eventsDir is the directory of the process that records events, in its environment.
const eventsDir = "BANYAN_EVENTS_DIR"

// smallSegments lets a one-second process start, seal and drop many segments.
var smallSegments = eventlog.Config{SegmentBytes: 128 << 10}

// TestPowerCutsOfEvents cuts the power at a random disk step of an event log, 20 times or as often as
// the environment variable CUTS says: during a write, while a segment is started, sealed or dropped,
// and during recovery from the previous cut. Each confirmed event must be there once with its number,
// unless it was dropped. The injected bug synchronous-normal makes it fail.
func TestPowerCutsOfEvents(t *testing.T) {
	needs.Time(t)
	cuts := int(number(t, "CUTS", 20))
	random := seedtest.Rand(t)
	var l *lossy
	var confirmed map[string]uint64 // numbers by message
	all, dropped := 0, uint64(0)
	for cut := 0; cut < cuts || dropped == 0 && cut < 5*cuts; cut++ { // it can take more until something is dropped
		if cut%5 == 0 {
			all += len(confirmed)
			l, confirmed = newLossy(t, random), map[string]uint64{}
		}
		before := int(math.Pow(10, 1.5+2.1*random.Float64())) // 30 to 4,000
		environment := []string{eventsDir + "=" + filepath.Join(l.dir, "data", "node"), killNext + "=" + fmt.Sprint(cut)}
		output, err := l.run(disk.Plan{CutBefore: before}, "TestEventProcess", environment, func(line string) {
			var first uint64
			var count int
			var text string
			if _, err := fmt.Sscan(line, &first, &count, &text); err != nil {
				t.Errorf("%q: %v", line, err)
			}
			for i := range count {
				confirmed[fmt.Sprintf("%s/%d", text, i)] = first + uint64(i)
			}
		})
		if l.disk.Steps() < before {
			t.Fatalf("cut %d: the process ended by itself: %v\n%s", cut, err, output)
		}
		l.disk.Cut()
		dropped = max(dropped, checkEvents(t, l.copy(), confirmed))
		if t.Failed() {
			t.Fatalf("after cut %d before step %d, with %d events confirmed", cut+1, before, len(confirmed))
		}
	}
	all += len(confirmed)
	t.Logf("%d cuts, %d events confirmed, up to %d dropped", cuts, all, dropped)
	if all < 100*cuts || dropped == 0 {
		t.Error("hardly anything was confirmed, or nothing dropped: this proves nothing")
	}
}

// checkEvents looks for what was confirmed, and says how many of them were dropped.
func checkEvents(t *testing.T, dir string, confirmed map[string]uint64) (dropped uint64) {
	t.Helper()
	_, events, stop := recorderWith(t, dir, smallSegments, eventlog.Retention{})
	stats, err := events.Stats(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range stats.Dropped {
		dropped += n
	}
	found := map[string]uint64{}
	for text, number := range messages(t, events) {
		text, _, _ = strings.Cut(text, " ")
		found[text] = number
	}
	for text, number := range confirmed {
		if found[text] != number && number > dropped {
			t.Errorf("%s has the number %d, and %d was confirmed", text, found[text], number)
			break
		}
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
	return dropped
}

// TestEventProcess is the child process that records events, not a test by itself.
func TestEventProcess(t *testing.T) {
	dir := os.Getenv(eventsDir)
	if dir == "" {
		t.Skip("TestPowerCutsOfEvents runs this in a process of its own")
	}
	confirmed := os.NewFile(3, "confirmed")
	keep := eventlog.Retention{}
	if number(t, killNext, 0)%4 == 3 { // everything is older than that: segments go as soon as they are sealed
		keep.Age = time.Minute
	}
	solo, _, _ := recorderWith(t, dir, smallSegments, keep)
	var producers sync.WaitGroup
	for producer := range 4 {
		producers.Go(func() {
			for batch := 0; ; batch++ {
				text := fmt.Sprintf("%s/%d/%d", os.Getenv(killNext), producer, batch)
				messages := make([]string, 1+(batch*batch+producer)%300)
				for i := range messages {
					messages[i] = fmt.Sprintf("%s/%d %s", text, i, strings.Repeat("x", 300))
				}
				first, err := solo.Record(context.Background(), happened(messages...))
				if err != nil {
					t.Error(err)
					return
				}
				if _, err := fmt.Fprintln(confirmed, first.Number, len(messages), text); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	producers.Wait()
}
