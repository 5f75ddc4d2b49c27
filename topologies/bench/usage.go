package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"
)

// checkpointMinutes is the period of a node's checkpoints. A window must hold whole periods.
const checkpointMinutes = 10

// Limits of HQ's recent copy of mounted values, in bytes, as in server/internal/timeseries/history/recent.
const (
	recentBudget = 64 << 20
	recentShare  = 2048 // of a variable
)

// windowOf returns the window that -minutes asks for. A window shorter than a checkpoint period is a
// trial run, and gets no verdict on writes.
func windowOf(o *options) (window, error) {
	w := window{time.Duration(o.minutes * float64(time.Minute))}
	trial := o.minutes >= 1 && o.minutes < checkpointMinutes
	if !trial && !w.isMultipleOf(checkpointMinutes*time.Minute) {
		return w, fmt.Errorf("-minutes must be a multiple of %d, the period of checkpoints, or from 1 to %[1]d for a trial run", checkpointMinutes)
	}
	return w, nil
}

// window is how long usage is counted.
type window struct{ time.Duration }

func (w window) isMultipleOf(period time.Duration) bool {
	return w.Duration > 0 && w.Duration%period == 0
}

// daily converts bytes in the window to GB a day.
func (w window) daily(bytes float64) float64 { return bytes / 1e9 * 24 / w.Hours() }

func (w window) hasVerdict() bool { return w.isMultipleOf(checkpointMinutes * time.Minute) }

func (w window) verdict(met bool) string {
	if !w.hasVerdict() {
		return "no verdict, the window is too short"
	}
	return verdictOf(met)
}

// writtenBy returns the bytes that a process has sent to storage.
func writtenBy(pid int) (bytes float64, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
	if err != nil {
		return 0, err
	}

	_, rest, _ := strings.Cut(string(text), "\nwrite_bytes:")
	if _, err := fmt.Sscan(rest, &bytes); err != nil || bytes == 0 {
		return 0, fmt.Errorf("the kernel counts no writes to %s; set TMPDIR to a directory on a disk", os.TempDir())
	}
	return bytes, nil
}

// usage is what a process has used, in bytes.
type usage struct {
	written, sent, received float64
	peak                    int64 // resident memory
}

func usageOf(pid int) (u usage, err error) {
	if u.written, err = writtenBy(pid); err != nil {
		return u, err
	}
	_, u.peak, err = memory(pid)
	return u, err
}

func (u usage) since(before usage) usage {
	return usage{u.written - before.written, u.sent - before.sent, u.received - before.received, u.peak}
}

func (u usage) traffic() float64 { return u.sent + u.received }

// usage counts the traffic of all links with TLS, and without TCP/IP headers.
func (n *node) usage(ctx context.Context) (usage, error) {
	var sentErr, receivedErr error
	u, err := usageOf(n.pid())
	u.sent, sentErr = metricOf(ctx, n, `banyan_link_wire_bytes_total{direction="sent"}`)
	u.received, receivedErr = metricOf(ctx, n, `banyan_link_wire_bytes_total{direction="received"}`)
	if err := errors.Join(err, sentErr, receivedErr); err != nil {
		return u, fmt.Errorf("the usage of %s: %w", n.name, err)
	}
	return u, nil
}

// usageDuring returns what each node uses in the time from now on.
func usageDuring(ctx context.Context, duration time.Duration, nodes ...*node) (used []usage, err error) {
	end := time.Now().Add(duration)
	used = make([]usage, len(nodes))
	for i, n := range nodes {
		if used[i], err = n.usage(ctx); err != nil {
			return nil, err
		}
	}

	if err := pause(ctx, time.Until(end)); err != nil {
		return nil, err
	}

	for i, n := range nodes {
		after, err := n.usage(ctx)
		if err != nil {
			return nil, err
		}
		used[i] = after.since(used[i])
	}
	return used, nil
}

func pause(ctx context.Context, duration time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(duration):
		return nil
	}
}
