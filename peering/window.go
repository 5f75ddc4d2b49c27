package peering

import (
	"time"

	"banyan/model"
	"banyan/proto/linkv1"

	pb "google.golang.org/protobuf/proto"
)

// window limits unacknowledged bytes to 250 ms of the measured throughput, because anything
// buffered delays alerts. It never shrinks below 256 KiB, so an idle link can start at once.
type window struct {
	total        uint64 // bytes sent
	acked        uint64
	rate         float64 // bytes per second; size uses the greater of rate and previousRate
	previousRate float64
	began        model.Time // start of the current measurement
	ackedAtStart uint64     // value of acked when the measurement began
}

const (
	minWindow   = 256 << 10
	maxWindow   = 32 << 20
	windowTime  = 250 * time.Millisecond
	measureTime = 100 * time.Millisecond
)

func newWindow() window { return window{} }

func (w *window) sent(bytes int, now model.Time) {
	if w.total == w.acked {
		w.began, w.ackedAtStart = now, w.acked
	}
	w.total += uint64(bytes)
}

// acknowledge records how many bytes have arrived, and reports whether that is progress.
func (w *window) acknowledge(bytes uint64, now model.Time) bool {
	if bytes <= w.acked || bytes > w.total {
		return false
	}
	w.acked = bytes
	if took := time.Duration(now - w.began); took >= measureTime {
		w.previousRate, w.rate = w.rate, float64(w.acked-w.ackedAtStart)/took.Seconds()
		w.began, w.ackedAtStart = now, w.acked
	}
	return true
}

func (w *window) size() uint64 {
	return uint64(min(maxWindow, max(minWindow, max(w.rate, w.previousRate)*windowTime.Seconds())))
}

func (w *window) open() bool { return w.total-w.acked < w.size() }

func frameSize(frame *linkv1.ProviderFrame) int { return pb.Size(frame) }
