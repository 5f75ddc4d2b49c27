package trials

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// flooded is a node that gets more syslog messages than it can store, while it sends a peer a
// thousand updates a second.
type flooded struct {
	*trial
	address string
	room    int64 // that events took at most, in bytes
}

// floodRoom is the node's space for events in bytes, which a flood exceeds.
var floodRoom = int64(times(32, 256)) << 20

const floodWatched = "/site/devices/moves/group-000:p000"

const floodNetwork = `network: flooded
nodes:
  hq: {}
  site:
    devices:
      /devices/log: {kind: syslog, udp: %q}
      /devices/moves: {kind: simulator, points: 1, rate: 1000, poll_interval: 24h}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /site}
`

func startFlooded(t *testing.T) *flooded {
	free, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	f := &flooded{address: free.LocalAddr().String()}
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	f.trial = start(t, fmt.Sprintf(floodNetwork, f.address), nil)
	f.until("updates come to the node above", time.Minute, func() bool { return f.get("hq", floodWatched).GetQuality() == "good" })
	if _, err := f.at("site").Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/events:max_bytes", Text: fmt.Sprint(floodRoom)}); err != nil {
		t.Fatal(err)
	}
	return f
}

func (f *flooded) count(address string) (n int64) {
	f.Helper()
	reading := f.get("site", address)
	if _, err := fmt.Sscan(reading.GetValue().GetStringValue(), &n); err != nil {
		f.Fatalf("%s cannot be read: %v, %v", address, reading, err)
	}
	return n
}

// measure measures the disk space that events take. The node's own figure is some seconds old during
// a flood.
func (f *flooded) measure() {
	f.Helper()
	files, err := filepath.Glob(f.nodeFile("site", "events/*"))
	if err != nil || len(files) == 0 {
		f.Fatalf("there are no events: %v", err)
	}
	taken := int64(0)
	for _, file := range files {
		if info, err := os.Stat(file); err == nil { // else it was dropped in this moment
			taken += info.Size()
		}
	}
	f.room = max(f.room, taken)
}

// withstand floods the node for a duration. Each datagram must be stored or counted as lost, the log
// must stay within its limit, and other clients must still be served.
func (f *flooded) withstand(lasts time.Duration) {
	f.Helper()
	quiet := f.feels(min(lasts/5, time.Minute))
	before, end := f.count("/events:info"), startFlood(f.T, f.address)
	loud := f.feels(lasts)
	sent := end()
	var kept, lost, dropped int64
	f.until("each datagram is kept or counted", time.Minute, func() bool {
		f.measure() // much of what came is written only now
		kept, lost, dropped = f.count("/devices/log:kept"), f.count("/devices/log:lost"), f.count("/devices/log:lost_by_kernel")
		return kept+lost+dropped == sent
	})
	f.Logf("%d datagrams in %s, %.1f times what was kept = %d kept + %d lost + %d lost by the kernel", sent, lasts, float64(sent)/float64(max(kept, 1)), kept, lost, dropped)
	f.Logf("median, 99 of 100 and worst: a value after %s (before %s)", loud.values, quiet.values)
	f.Logf("%d alerts after %s (%s)", len(loud.alerts), loud.alerts, quiet.alerts)
	f.Logf("%d updates at the node above after %s (%s)", len(loud.updates), loud.updates, quiet.updates)
	f.until("each alert is at the node above", time.Minute, func() bool {
		return f.get("hq", "/events/alerts:critical").GetValue().GetStringValue() == fmt.Sprint(len(quiet.alerts)+len(loud.alerts))
	})
	f.until("the log, which measures itself each second, has as many as the device counts", time.Minute, func() bool { return f.count("/events:info")-before == kept })
	f.until("room was made", time.Minute, func() bool { return f.count("/events:dropped")+f.count("/events:compacted") > 0 })
	gone := f.count("/events:dropped")
	f.Logf("events took %d MiB at most, as the node says %d, and %d were dropped to make room", f.room>>20, f.count("/events:bytes")>>20, gone)
	if f.room > floodRoom {
		f.Errorf("events took %d MiB, and %d are allowed; %d were dropped", f.room>>20, floodRoom>>20, gone)
	}
	if dropped+lost == 0 {
		f.Error("the node took all of it: that was no flood")
	}
	if worst := slices.Max(loud.alerts); worst > 2*time.Second {
		f.Errorf("an alert was confirmed after %s", worst)
	}
}

func TestFloodIsAccountedFor(t *testing.T) {
	needs.Time(t)
	startFlooded(t).withstand(time.Duration(times(5, 60)) * time.Second)
}

// TestSoakFlood does so for as long as BANYAN_SOAK says.
func TestSoakFlood(t *testing.T) {
	lasts, err := time.ParseDuration(os.Getenv("BANYAN_SOAK"))
	if err != nil {
		t.Skip("BANYAN_SOAK does not say for how long")
	}
	startFlooded(t).withstand(lasts)
}
