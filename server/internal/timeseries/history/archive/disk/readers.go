package disk

import (
	"context"
	"errors"
	"sync"

	"banyan/model"
)

// maxReaders is how many reads use the file at once. Each connection has a cache of 1 MB.
const maxReaders = 8

// readers is the pool of connections that read concurrently with the writer. They open on demand.
type readers struct {
	slots chan struct{} // a semaphore, with one element for each connection in use

	mu     sync.Mutex // guards the fields below
	idle   []*DB
	closed bool
}

// ErrStopping is the error for a use of the database after Close.
var ErrStopping = model.Errorf(model.KindUnavailable, "the node is stopping")

// Read calls work with a connection that sees a snapshot of the file, unaffected by later writes.
func (d *DB) Read(ctx context.Context, work func(*DB) error) error {
	select {
	case d.readers.slots <- struct{}{}:
		defer func() { <-d.readers.slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	ctx = context.WithoutCancel(ctx)
	reader, err := d.takeReader(ctx)
	if err != nil {
		return err
	}
	defer d.Pin()()

	var version int64
	if _, err = reader.SQL.ExecContext(ctx, "BEGIN"); err == nil {
		err = reader.SQL.QueryRowContext(ctx, "SELECT edits FROM state").Scan(&version)
	}
	if err == nil && version != reader.version {
		clear(reader.cache)
		reader.version = version
		err = reader.refreshFormat(ctx)
	}
	if err != nil {
		return errors.Join(err, reader.Close())
	}

	err = work(reader)
	if _, rollbackErr := reader.SQL.ExecContext(ctx, "ROLLBACK"); rollbackErr != nil {
		return errors.Join(err, reader.Close())
	}
	d.readers.mu.Lock()
	defer d.readers.mu.Unlock()
	d.readers.idle = append(d.readers.idle, reader)
	return err
}

func (d *DB) takeReader(ctx context.Context) (reader *DB, err error) {
	r := &d.readers
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return nil, ErrStopping
	}
	if n := len(r.idle); n > 0 {
		reader, r.idle = r.idle[n-1], r.idle[:n-1]
		return reader, nil
	}
	return connect(ctx, d, "&_query_only=1")
}

// close waits for the reads that have begun, and refuses later ones.
func (r *readers) close() (err error) {
	for range cap(r.slots) {
		r.slots <- struct{}{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, reader := range r.idle {
		err = errors.Join(err, reader.Close())
	}
	r.idle, r.closed = nil, true
	for range cap(r.slots) {
		<-r.slots
	}
	return err
}
