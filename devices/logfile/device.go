package logfile

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"banyan/devices"
	"banyan/internal/sys/sandbox"
	"banyan/model"
)

// device reads the files that match one path.
type device struct {
	options options
	counts  counts
}

var _ devices.Streamer = (*device)(nil)

// counts are the stream's counters, which Poll publishes.
type counts struct {
	received, stored, unparsed, files, waiting, truncated, lost atomic.Int64
	unknownTime, unknownEncoding                                atomic.Int64

	storeErr atomic.Pointer[error] // why events cannot be stored now; nil if they can
}

func (c *counts) publish(to devices.Publisher) {
	to.PublishScalars(variableReceived, model.TimeOf(time.Now()), []uint64{
		variableReceived: uint64(c.received.Load()), variableKept: uint64(c.stored.Load()), variableUnparsed: uint64(c.unparsed.Load()),
		variableFiles: uint64(c.files.Load()), variableWaiting: uint64(c.waiting.Load()),
		variableTruncated: uint64(c.truncated.Load()), variableLost: uint64(c.lost.Load()),
		variableUnknownTime: uint64(c.unknownTime.Load()), variableUnknownEncoding: uint64(c.unknownEncoding.Load()),
	})
}

// Poll publishes the counters and says whether the files can be read.
func (d *device) Poll(_ context.Context, publish devices.Publisher) error {
	d.counts.publish(publish)
	if storeErr := d.counts.storeErr.Load(); storeErr != nil {
		return model.Errorf(model.KindUnavailable, "reading is paused, because events cannot be stored: %w", *storeErr)
	}
	return d.readable()
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// readable checks that each file can be opened.
func (d *device) readable() error {
	o := &d.options
	names := []string{o.name}
	if o.hasWildcard() {
		all, err := entries(o.folder, func(name string) bool { return matches(o.name, name) && !compressed(name) })
		if err != nil {
			return explain(o.folder, err)
		}
		names = names[:0]
		if len(all) > maxFiles {
			return model.Errorf(model.KindUnavailable, "%d files match the path, but at most %d are followed: use a narrower pattern", len(all), maxFiles)
		}
		for _, e := range all {
			names = append(names, e.name)
		}
	}
	for _, name := range names {
		f, err := openFile(filepath.Join(o.folder, name))
		if err == nil {
			f.close()
			continue
		}
		if !errors.Is(err, fs.ErrNotExist) || d.counts.files.Load() == 0 && !o.hasWildcard() {
			return explain(filepath.Join(o.folder, name), err)
		}
	}
	return nil
}

func explain(path string, err error) error {
	failure := model.Errorf(model.KindUnavailable, "%s cannot be read: %w", path, err)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		failure = model.Errorf(model.KindUnavailable, "%s does not exist; it will be followed when it appears", path)
	case errors.Is(err, fs.ErrPermission):
		failure = model.Errorf(model.KindUnavailable, "the node may not read %s: grant its user read access, for example through the file's group", path)
	}
	failure.Remedy = sandbox.Hint(path, err)
	return failure
}

// Stream follows the files.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	f, err := newFollower(ctx, &d.options, &d.counts, publish)
	if err != nil {
		return err
	}
	d.counts.publish(publish) // publishing clears the stream's previous failure
	ctx, cancel := context.WithCancel(ctx)
	changes := make(chan folderChange, 1)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() {
		watch(ctx, d.options.folder, func(name string) bool { return matches(d.options.name, name) }, changes)
	})
	background.Go(func() { d.publishChanges(ctx, publish) })
	return f.run(ctx, changes)
}

// publishChanges publishes the counters once a second while they change.
func (d *device) publishChanges(ctx context.Context, publish devices.Publisher) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for before := int64(0); ; {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		if now := d.counts.stored.Load(); now != before {
			before = now
			d.counts.publish(publish)
		}
	}
}

// Call is never called: no function is declared.
func (*device) Call(context.Context, int, []model.Argument, devices.Publisher) ([]model.Argument, error) {
	return nil, model.Errorf(model.KindUnsupported, "log files have no functions")
}

// Write is never called: no variable is declared writable.
func (*device) Write(context.Context, int, model.Value, devices.Publisher) error {
	return model.Errorf(model.KindUnsupported, "log files have no writable variable")
}

// Close does nothing: the files were closed with the stream.
func (*device) Close() error { return nil }
