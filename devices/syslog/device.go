package syslog

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/model"
)

// shutdownTimeout is how long a stopping device has to store the messages that it has received.
const shutdownTimeout = 100 * time.Millisecond

// device is one syslog server.
//
// Every message received over UDP, TCP or TLS is either stored as an event or counted, in lost or
// lost_by_kernel. A connection is not read further until its last messages are on disk. Only
// messages that are still in the kernel when the device stops, or are sent while it is not
// listening, go uncounted.
type device struct {
	options     options
	counts      counts
	kernel      kernelLoss
	connections connections
}

var _ devices.Streamer = (*device)(nil)

// counts are the counters since the device was opened.
type counts struct {
	received, stored, unparsed, split, lost, refused atomic.Int64
	unknownTime, unknownEncoding, expired            atomic.Int64

	undecodable atomic.Pointer[string] // the sender of the last such message, until it is reported

	listenErr atomic.Pointer[error] // why it cannot listen; nil, or a pointer to nil, if it can
	storeErr  atomic.Pointer[error] // why the last events were not stored; nil, or a pointer to nil, if they were
}

// Poll publishes the counters, and fails if the server cannot listen or store events.
func (d *device) Poll(_ context.Context, publish devices.Publisher) error {
	d.report(publish)
	if err := d.counts.listenErr.Load(); err != nil && *err != nil {
		return *err
	}
	if err := d.counts.storeErr.Load(); err != nil && *err != nil {
		return fmt.Errorf("events cannot be stored at the moment, and are queued: %w", *err)
	}
	return nil
}

func (d *device) report(publish devices.Publisher) {
	now := model.TimeOf(time.Now())
	values := [...]int64{
		variableReceived:        d.counts.received.Load(),
		variableKept:            d.counts.stored.Load(),
		variableUnparsed:        d.counts.unparsed.Load(),
		variableSplit:           d.counts.split.Load(),
		variableLost:            d.counts.lost.Load(),
		variableLostByKernel:    d.kernel.current(),
		variableConnections:     int64(d.connections.count()),
		variableRefused:         d.counts.refused.Load(),
		variableUnknownTime:     d.counts.unknownTime.Load(),
		variableUnknownEncoding: d.counts.unknownEncoding.Load(),
		variableExpired:         d.counts.expired.Load(),
	}
	var updates [len(values)]devices.Update
	for i, v := range values {
		updates[i] = devices.Update{Variable: i, Value: model.Int64(v), Source: now}
	}
	publish.Publish(updates[:])
	if sender := d.counts.undecodable.Swap(nil); sender != nil {
		devices.ReportUndecodable(publish, *sender)
	}
}

// Stream listens and records until ctx ends.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	open, err := d.listen(ctx)
	if ctx.Err() != nil {
		open.close()
		return nil
	}
	d.counts.listenErr.Store(&err)
	if err != nil {
		return err
	}
	return d.run(ctx, open, publish)
}

func (d *device) listen(ctx context.Context) (sockets, error) {
	if c := d.options.tlsConfig; d.options.tls != "" && c.GetCertificate == nil && len(c.Certificates) == 0 {
		return sockets{}, model.Errorf(model.KindUnavailable, "this node has no certificate for TLS: give one in the settings certificate and key")
	}
	return listen(ctx, &d.options)
}

// run receives from the sockets until ctx ends, and closes them.
func (d *device) run(ctx context.Context, open sockets, publish devices.Publisher) error {
	defer open.close()
	d.kernel.watch(open.datagrams)
	defer d.kernel.watch(nil)
	d.counts.storeErr.Store(nil)
	d.report(publish) // publishing clears the stream's previous failure

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	// Storing continues for shutdownTimeout after receiving has stopped.
	storeCtx, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(shutdownTimeout, stop) })()

	datagrams := newBacklog(d.options.maxSize)
	streams := make(chan delivery)
	failures := make(chan error, 3)
	var inputs sync.WaitGroup
	input := func(work func() error) {
		inputs.Go(func() {
			if err := work(); err != nil {
				failures <- err
				cancel()
			}
		})
	}
	if open.datagrams != nil {
		input(func() error { return receiveDatagrams(ctx, open.datagrams, datagrams) })
	}
	if open.plain != nil {
		input(func() error { return d.accept(ctx, open.plain, nil, streams) })
	}
	if open.encrypted != nil {
		input(func() error { return d.accept(ctx, open.encrypted, d.options.tlsConfig, streams) })
	}
	ended := make(chan struct{})
	go func() {
		inputs.Wait()
		close(ended)
	}()

	parser := Parser{Zone: d.options.zone, encodings: &d.options.encodings, unescape: d.options.unescape, counts: &d.counts}
	r := recorder{parser: parser, counts: &d.counts, publish: publish, report: d.report}
	r.run(storeCtx, datagrams, streams, ended)
	d.report(publish) // includes the losses at shutdown
	close(failures)
	return <-failures
}

// Call is never called: no function is declared.
func (*device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "a syslog server has no functions")
}

// Write is never called: no variable is declared writable.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "a syslog server has no writable variable")
}

// Close does nothing: Stream has closed the sockets.
func (*device) Close() error { return nil }
