package engine

import (
	"context"
	"fmt"
	"net"
	"time"

	"banyan/internal/backoff"
	"banyan/server/internal/serving/broker/sessions"
)

const (
	// lazyInterval is how long changes that nobody waits for may stay unwritten.
	lazyInterval = time.Second
	// maxUnwritten is the size of unwritten changes from which publishers wait.
	maxUnwritten = 8 << 20
)

var writeRetries = backoff.Policy{First: 100 * time.Millisecond, Max: 5 * time.Second}

// Disk is where a server stores its changes.
type Disk interface {
	Load(ctx context.Context) (Stored, error)
	// Write stores changes atomically. If whole is set, they are a snapshot that replaces all earlier
	// changes. The server repeats a write until it succeeds.
	Write(ctx context.Context, changes []byte, whole bool) error
	WantsSnapshot() bool
	// CheckSpace returns why no further message may be stored. It is called concurrently with Write.
	CheckSpace() error
}

// Stored is what an earlier run has left.
type Stored struct {
	Changes []byte
	// Outdated, if set, says why clients may have seen a later state than the stored one. Their
	// sessions are then ended, so that they know.
	Outdated         string
	RetainedOutdated bool
}

// writer is the state of the group commit. Server.mu guards it.
type writer struct {
	wake     chan struct{}
	written  sessions.Position
	err      error // of the write that is being repeated
	progress signal
}

// write stores changes until stop ends, and then the last ones.
func (s *Server) write(stop context.Context) {
	lazy := time.NewTicker(lazyInterval)
	defer lazy.Stop()
	for first := true; ; first = false { // the first write records that this run has begun
		last := stop.Err() != nil
		if !s.writeOnce(stop, first) || last {
			return
		}
		select {
		case <-s.writer.wake:
		case <-lazy.C:
		case <-stop.Done():
		}
	}
}

// writeOnce writes the pending changes, and retries until that succeeds. It reports false if it was
// stopped while the disk was failing.
func (s *Server) writeOnce(stop context.Context, evenIfEmpty bool) bool {
	s.mu.Lock()
	changes, whole := s.state.Changes(s.cfg.Disk.WantsSnapshot() && stop.Err() == nil)
	position := s.state.Position()
	s.mu.Unlock()
	if len(changes) == 0 && !whole && !evenIfEmpty {
		return true
	}

	for failures := 1; ; failures++ {
		err := s.cfg.Disk.Write(context.WithoutCancel(stop), changes, whole)
		s.mu.Lock()
		if err != nil {
			s.writer.err = fmt.Errorf("the broker cannot store messages: %w", err)
		} else {
			s.writer.err, s.writer.written = nil, position
		}
		s.updateWritable()
		s.writer.progress.raise()
		s.mu.Unlock()
		if err == nil || !writeRetries.Wait(stop, failures) {
			return err == nil
		}
	}
}

func (s *Server) updateWritable() {
	s.state.Unwritable = s.writer.err
	if s.writer.err == nil {
		s.state.Unwritable = s.noSpace
	}
}

// awaitStored waits until a position is on disk, or the disk fails. The caller holds Server.mu.
func (s *Server) awaitStored(cancel <-chan struct{}, position sessions.Position) error {
	w := &s.writer
	if w.written < position {
		select {
		case w.wake <- struct{}{}:
		default:
		}
	}
	for w.written < position {
		if w.err != nil {
			return w.err
		}
		if !w.progress.wait(&s.mu, cancel) {
			return net.ErrClosed
		}
	}
	return nil
}
