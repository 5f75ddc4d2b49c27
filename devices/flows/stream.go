package flows

import (
	"context"
	"errors"
	"net"
	"os"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
)

const (
	drainTimeout    = 20 * time.Millisecond // time to drain the socket when the stream ends
	shutdownTimeout = 2 * time.Second       // time to store the last window
	batchEvents     = 2000                  // events per batch
)

// storeBackoff spaces the attempts to store events.
var storeBackoff = backoff.Policy{First: 100 * time.Millisecond, Max: 10 * time.Second}

// Stream listens until ctx ends. One goroutine fills windows and another stores them. While the
// disk is slow or full, the current window is extended, which loses detail but no flow records.
// When ctx ends, the current window is stored at once.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	listening := net.ListenConfig{Control: prepare}
	socket, err := listening.ListenPacket(ctx, "udp", d.options.listen)
	if err != nil {
		err = model.Errorf(model.KindUnavailable, "cannot listen on UDP %s; choose another host or port with the setting listen, or stop the program that uses it: %w", d.options.listen, err)
		d.setListenErr(err)
		return err
	}
	d.setListenErr(nil)
	conn := socket.(*net.UDPConn)
	defer func() { _ = conn.Close() }()
	publish.Publish(nil) // tells the node that it listens

	storeCtx, stop := context.WithCancel(context.WithoutCancel(ctx)) // outlives ctx by shutdownTimeout
	defer stop()
	defer context.AfterFunc(ctx, func() {
		_ = conn.SetReadDeadline(time.Now().Add(drainTimeout))
		time.AfterFunc(shutdownTimeout, stop)
	})()

	var reading sync.WaitGroup
	failed := make(chan error, 1)
	reading.Go(func() { failed <- d.read(conn) })
	err = d.recordWindows(ctx, storeCtx, publish, failed)
	_ = conn.SetReadDeadline(time.Now().Add(drainTimeout))
	reading.Wait()
	d.record(ctx, storeCtx, publish)
	d.publishChanges(publish)
	return err
}

// recordWindows records each window at its end, until ctx ends or reading fails.
func (d *device) recordWindows(ctx, storeCtx context.Context, publish devices.Publisher, failed <-chan error) error {
	window := time.NewTicker(d.options.window)
	defer window.Stop()
	second := time.NewTicker(time.Second)
	defer second.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			if ctx.Err() != nil {
				return nil
			}
			err = model.Errorf(model.KindUnavailable, "cannot read from UDP %s: %w", d.options.listen, err)
			d.setListenErr(err)
			return err
		case <-window.C:
			d.record(ctx, storeCtx, publish)
		case now := <-second.C:
			d.mu.Lock()
			d.collector.tick(model.TimeOf(now))
			d.mu.Unlock()
			d.publishChanges(publish)
		}
	}
}

// read processes datagrams until the socket's deadline passes.
func (d *device) read(conn *net.UDPConn) error {
	buffer, control := make([]byte, 1<<16), make([]byte, 64)
	before := uint32(0)
	for {
		n, extra, _, from, err := conn.ReadMsgUDPAddrPort(buffer, control)
		if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, net.ErrClosed) {
			return nil
		}
		if err != nil {
			return err
		}
		now := model.TimeOf(time.Now())
		d.mu.Lock()
		if extra > 0 {
			if total, ok := dropped(control[:extra]); ok {
				d.collector.lostByKernel += int64(total - before)
				before = total
			}
		}
		d.collector.handle(from.Addr().Unmap().WithZone(""), buffer[:n], now)
		d.mu.Unlock()
	}
}

// record ends the window and stores it. It retries until ctx ends, and then once more.
func (d *device) record(ctx, storeCtx context.Context, publish devices.Publisher) {
	d.mu.Lock()
	window := d.collector.endWindow()
	d.mu.Unlock()
	events := window.events()
	for len(events) > 0 {
		some := events[:min(len(events), batchEvents)]
		events = events[len(some):]
		err := store(ctx, storeCtx, publish, some)
		d.mu.Lock()
		if err == nil {
			d.collector.stored += int64(len(some))
		} else {
			d.collector.lost += records(some)
		}
		d.mu.Unlock()
	}
}

// store records events. It retries until ctx ends, and then once more.
func store(ctx, storeCtx context.Context, publish devices.Publisher, events []model.Event) error {
	for failures := 1; ; failures++ {
		last := ctx.Err() != nil
		err := publish.Record(storeCtx, events, nil)
		if err == nil || last || model.KindOf(err) == model.KindInvalid {
			return err
		}
		storeBackoff.Wait(ctx, failures)
	}
}

func (d *device) setListenErr(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.listenErr = err
}
