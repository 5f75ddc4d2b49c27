package flows

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
)

func (r *running) send(datagrams [][]byte) {
	r.t.Helper()
	conn, err := net.Dial("udp", r.address)
	if err != nil {
		r.t.Fatal(err)
	}
	defer conn.Close()
	for _, d := range datagrams {
		if _, err := conn.Write(d); err != nil {
			r.t.Fatal(err)
		}
	}
}

// TestWindow: a window is recorded at its end, while the device runs on.
func TestWindow(t *testing.T) {
	needs.Time(t)
	r := run(t, devices.Settings{"window": model.Duration(time.Second)})
	all := netFlow5(someFlows(seeded(t), 60, false), 0)
	r.send(all[:1])
	waittest.Until(t, "the first window is recorded", func() bool { return records(r.record.Events()) == 30 })
	r.send(all[1:])
	waittest.Until(t, "the second window is recorded", func() bool { return records(r.record.Events()) == 60 })
	waittest.Until(t, "it is published", func() bool { return r.record.Named("received").Value.Equal(model.Int64(60)) })
}

// TestEnd: what was not recorded is recorded when the device is stopped.
func TestEnd(t *testing.T) {
	r := run(t, nil)
	r.send(netFlow5(someFlows(seeded(t), 300, false), 0))
	waittest.Until(t, "all have come", func() bool { return r.counts().received == 300 })
	if n := len(r.record.Events()); n != 0 {
		t.Errorf("there are %d events before the window ends", n)
	}
	began := time.Now()
	r.stop()
	if took := time.Since(began); took > shutdownTimeout {
		t.Errorf("it took %s", took)
	}
	if c := r.counts(); records(r.record.Events()) != 300 || c.stored != int64(len(r.record.Events())) || c.lost != 0 {
		t.Errorf("%d events, %+v", len(r.record.Events()), c)
	}
}

// TestFullDisk checks that the sums keep growing while nothing can be recorded, so that nothing is
// lost. Whatever is still unrecorded at the end is counted.
func TestFullDisk(t *testing.T) {
	needs.Time(t)
	r := run(t, devices.Settings{"window": model.Duration(time.Second)})
	r.record.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	all := netFlow5(someFlows(seeded(t), 90, false), 0)
	r.send(all[:1])
	waittest.Until(t, "the first window has ended", func() bool {
		r.device.mu.Lock()
		defer r.device.mu.Unlock()
		return r.device.collector.received == 30 && len(r.device.collector.window.groups) == 0
	})
	r.send(all[1:2])
	waittest.Until(t, "more has come", func() bool { return r.counts().received == 60 })
	r.record.Refuse(nil)
	waittest.Until(t, "all of it is recorded", func() bool { return records(r.record.Events()) == 60 })
	r.record.Refuse(model.Errorf(model.KindExhausted, "the disk is full"))
	r.send(all[2:])
	waittest.Until(t, "the rest has come", func() bool { return r.counts().received == 90 })
	r.stop()
	if c := r.counts(); c.lost != 30 || records(r.record.Events()) != 60 {
		t.Errorf("%+v", c)
	}
}

// TestTaken checks that the stream and each poll report a port in use by another program, until it is
// free.
func TestTaken(t *testing.T) {
	other, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	settings, err := devices.Resolve(devices.Complete(schema), devices.Settings{"listen": model.String(other.LocalAddr().String())})
	if err != nil {
		t.Fatal(err)
	}
	d, err := Driver{}.Open(settings)
	if err != nil {
		t.Fatal(err)
	}
	record := devicetest.NewRecorder(devices.Complete(schema))
	for name, err := range map[string]error{"stream": d.(devices.Streamer).Stream(t.Context(), record), "poll": d.Poll(t.Context(), record)} {
		if model.KindOf(err) != model.KindUnavailable {
			t.Errorf("%s: %v", name, err)
		}
	}
	_ = other.Close()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- d.(devices.Streamer).Stream(ctx, record) }()
	waittest.Until(t, "it listens", func() bool { return d.Poll(t.Context(), record) == nil })
	cancel()
	if err := <-ended; err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestKernelLoss: what comes faster than it is read is counted, so that records and losses add up to what was sent.
func TestKernelLoss(t *testing.T) {
	r := run(t, nil)
	datagram := netFlow5(someFlows(seeded(t), 1, false), 0)
	const all = 40_000 // more than fit into the kernel's buffer
	r.device.mu.Lock() // nothing is read meanwhile
	r.send(slices.Repeat(datagram, all))
	r.device.mu.Unlock()
	waittest.Until(t, "all that there is has been read", func() bool {
		_, port, _ := net.SplitHostPort(r.address)
		return queued(port) == 0
	})
	r.send(datagram) // with this one, the kernel reports how many it has dropped
	waittest.Until(t, "the numbers add up", func() bool { c := r.counts(); return c.received+c.lostByKernel == all+1 })
	if r.counts().lostByKernel == 0 {
		t.Error("nothing was lost")
	}
}
