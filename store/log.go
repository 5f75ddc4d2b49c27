package store

import (
	"os"
	"path/filepath"
	"syscall"
	"time"
)

const (
	// blockingLogFactor is the multiple of Config.LongLog at which the writer waits for readers. The
	// WAL gets that long only if readers keep blocking the concurrent checkpoint, which takes a few
	// milliseconds.
	blockingLogFactor = 4
	// logPause is how long writes are refused without retrying after a checkpoint found the disk
	// full.
	logPause = 100 * time.Millisecond
)

// KeepLogShort checkpoints the WAL when it is long. Call it between transactions. SQLite's
// automatic checkpoint would hide errors. Here they stop the node, since a failed fsync must not be
// retried.
//
// A full disk is not an error: the WAL stays valid and the checkpoint is repeated. But nothing more
// is written until it succeeds (see Begin), or the WAL would use up the space that the checkpoint
// needs.
func (s *Store) KeepLogShort() error {
	if err := s.finishErasure(); err != nil {
		return err
	}
	info, err := os.Stat(s.logFile())
	if err != nil || info.Size() < s.cfg.LongLog {
		return nil //nolint:nilerr // no log, nothing to move
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	// The WAL file keeps its size when it is reused after a checkpoint, so a large file only means
	// that the real length is worth querying.
	length, left, err := s.writer.LogLength()
	tooLong := left > 0 && length >= blockingLogFactor*s.cfg.LongLog
	if err != nil || left < s.cfg.LongLog && !tooLong {
		return failure("reading the size of the write-ahead log", err)
	}
	// A database copy is a reader that can run for a long time on a slow disk. The writer does not
	// wait for it; the checkpoint catches up afterwards.
	if err := s.checkpointLog(tooLong && s.copying.Load() == 0); !IsFull(err) {
		return err
	}
	return nil
}

// checkpointLog checkpoints the WAL, and records whether the disk was full. The caller holds
// writing.
func (s *Store) checkpointLog(all bool) error {
	if err := s.cfg.Fault("checkpoint"); err != nil {
		return failure("checkpointing the write-ahead log", err)
	}
	err := failure("checkpointing the write-ahead log", s.writer.CheckpointWAL(all))
	s.diskFullAt = time.Time{}
	if IsFull(err) {
		s.diskFullAt = time.Now()
	}
	return err
}

// retryCheckpoint retries a checkpoint that found the disk full, at most once per logPause, since retrying
// on every transaction would slow down the refusals. The caller holds writing.
func (s *Store) retryCheckpoint() error {
	switch {
	case s.diskFullAt.IsZero():
		return nil
	case time.Since(s.diskFullAt) < logPause:
		return &Failure{Doing: "checkpointing the write-ahead log", Full: true, Err: syscall.ENOSPC}
	}
	return s.checkpointLog(false)
}

func (s *Store) logFile() string { return filepath.Join(s.cfg.Dir, "node.db-wal") }
