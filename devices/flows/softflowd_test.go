package flows

import (
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

// running is a device that listens.
type running struct {
	t       testing.TB
	device  *device
	address string
	record  *devicetest.Recorder
	stop    func() // ends it, and returns when it has ended
}

func run(t testing.TB, settings devices.Settings) *running {
	t.Helper()
	r := &running{t: t, address: porttest.ReserveUDP(t), record: devicetest.NewRecorder(devices.Complete(schema))}
	given := devices.Settings{"listen": model.String(r.address), "window": model.Duration(time.Hour)}
	maps.Copy(given, settings)
	resolved, err := devices.Resolve(devices.Complete(schema), given)
	if err != nil {
		t.Fatal(err)
	}
	opened, err := Driver{}.Open(resolved)
	if err != nil {
		t.Fatal(err)
	}
	r.device = opened.(*device)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.device.Stream(ctx, r.record) }()
	over := false
	r.stop = func() {
		t.Helper()
		cancel()
		if over {
			return
		}
		over = true
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
	t.Cleanup(r.stop)
	waittest.Until(t, "it listens", func() bool { return listens(r.address) })
	return r
}

// listens reports whether the port is in use, without binding it.
func listens(address string) bool {
	_, port, _ := net.SplitHostPort(address)
	return socketsAt(port) != ""
}

func (r *running) counts() counts {
	r.device.mu.Lock()
	defer r.device.mu.Unlock()
	return r.device.collector.counts
}

// conversation is what two hosts say to each other in the recording.
type conversation struct {
	source, destination         string
	protocol                    byte
	sourcePort, destinationPort uint16
	sizes                       []int // of the packets, from the beginning of IP
}

var conversations = append([]conversation{
	{"192.0.2.7", "198.51.100.9", 6, 40001, 443, []int{60, 52, 1400, 1400, 52}},
	{"198.51.100.9", "192.0.2.7", 6, 443, 40001, []int{60, 1500, 1500, 1500}},
	{"192.0.2.8", "192.0.2.53", 17, 5353, 53, []int{71}},
	{"192.0.2.53", "192.0.2.8", 17, 53, 5353, []int{171}},
	{"192.0.2.8", "198.51.100.9", 1, 0, 0x0800, []int{84, 84, 84}},
}, many()...)

// many are so many conversations that they take several datagrams.
func many() []conversation {
	all := make([]conversation, 200)
	for i := range all {
		all[i] = conversation{fmt.Sprintf("10.0.0.%d", i+1), "192.0.2.53", 17, 2000, 53, []int{60 + i}}
	}
	return all
}

// writeRecording writes a file in the format of libpcap: raw IP, a packet each 10 ms.
func writeRecording(t *testing.T) string {
	t.Helper()
	b := binary.LittleEndian.AppendUint32(nil, 0xa1b2c3d4)
	b = binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint16(b, 2), 4)
	for _, n := range []uint32{0, 0, 65535, 1} {
		b = binary.LittleEndian.AppendUint32(b, n)
	}
	at := time.Now().Add(-time.Minute)
	for _, c := range conversations {
		for _, size := range c.sizes {
			at = at.Add(10 * time.Millisecond)
			packet := framed(c, size)
			for _, n := range []uint32{uint32(at.Unix()), uint32(at.Nanosecond() / 1000), uint32(len(packet)), uint32(len(packet))} {
				b = binary.LittleEndian.AppendUint32(b, n)
			}
			b = append(b, packet...)
		}
	}
	file := filepath.Join(t.TempDir(), "recording.pcap")
	if err := os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func framed(c conversation, size int) []byte {
	source, destination := netip.MustParseAddr(c.source).As4(), netip.MustParseAddr(c.destination).As4()
	w := wire{}.u8(make([]byte, 12)...).u16(0x0800, 0x4500, uint16(size), 0, 0).u8(64, c.protocol).u16(0)
	w = append(append(w, source[:]...), destination[:]...)
	if c.protocol == 1 {
		w = w.u16(c.destinationPort)
	} else {
		w = w.u16(c.sourcePort, c.destinationPort)
	}
	if c.protocol == 6 {
		w = w.u32(1, 1).u16(0x5010)
	}
	return append(w, make([]byte, 14+size-len(w))...)
}

// TestSoftflowd checks that the flows that a real exporter reports for a packet capture match its
// contents.
func TestSoftflowd(t *testing.T) {
	softflowd := needs.Program(t, "softflowd")
	recording := writeRecording(t)
	for version, name := range map[string]string{"5": "NetFlow v5", "9": "NetFlow v9", "10": "IPFIX"} {
		t.Run(name, func(t *testing.T) {
			began := model.TimeOf(time.Now())
			r := run(t, devices.Settings{"group_by": model.String("source,destination,protocol,source_port,destination_port")})
			ctx, cancel := context.WithTimeout(t.Context(), 8*time.Second)
			defer cancel()
			exporter := exec.CommandContext(ctx, softflowd, "-d", "-a", "-r", filepath.Base(recording), "-n", r.address, "-v", version, "-p", "pid", "-c", "ctl")
			exporter.Dir = filepath.Dir(recording) // it hangs where the path of its control socket is long
			out, err := exporter.CombinedOutput()
			if err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			waittest.Until(t, "all records have come", func() bool { return r.counts().received >= int64(len(conversations)) })
			r.stop()
			if c := r.counts(); c.received != int64(len(conversations)) || c.stored != c.received || c.unparsed+c.refused+c.lost+c.missed != 0 {
				t.Errorf("%+v\n%s", c, out)
			}
			for _, e := range r.record.Events() {
				if e.First < began-model.Time(2*time.Minute) || e.Last > began || e.First > e.Last {
					t.Errorf("it went from %s to %s", e.First, e.Last)
				}
			}
			for _, c := range conversations {
				if !told(r.record.Events(), c) {
					t.Errorf("nothing tells of %+v", c)
				}
			}
		})
	}
}

func told(events []model.Event, c conversation) bool {
	size := 0
	for _, n := range c.sizes {
		size += n
	}
	for _, e := range events {
		if field(&e, "source_address").Text() == c.source && field(&e, "destination_address").Text() == c.destination &&
			field(&e, "destination_port").Int64() == int64(c.destinationPort) && field(&e, "source_port").Int64() == int64(c.sourcePort) {
			return field(&e, "bytes").Int64() == int64(size) && field(&e, "packets").Int64() == int64(len(c.sizes)) && strings.Contains(e.Message, c.source)
		}
	}
	return false
}
