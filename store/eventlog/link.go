package eventlog

import (
	"context"
	"os"
	"path/filepath"
	"time"

	"banyan/internal/sys/atomicfile"
	"banyan/model"
)

// LinkTo hard-links the log's files into a new directory on the same disk. They hold all events
// stored so far and never change. They take no extra space, and survive when the log drops them. An
// empty log has no files to link.
func (l *Log) LinkTo(ctx context.Context, dir string) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.linkTo(ctx, dir)
}

// sealActive starts a new segment unless the active one is empty, and seals all before it. The
// caller holds writing.
func (l *Log) sealActive(ctx context.Context) error {
	if l.active == nil {
		return model.Errorf(model.KindUnavailable, "the event log is closed")
	}
	l.filesChecked = time.Time{}
	if err := l.checkFiles(ctx); err != nil {
		return err
	}
	if l.active.now.Key != l.active.begin.Key {
		if err := l.startSegment(ctx); err != nil {
			return eventFailure("starting a segment", err)
		}
	}
	if err := l.sealOld(ctx); err != nil {
		return eventFailure("sealing a segment", err)
	}
	if len(l.unsealed) > 0 {
		return &model.Error{Kind: model.KindUnavailable, Detail: "another program is reading a file of the event log, so it cannot be sealed", Remedy: "try again, or stop that program"}
	}
	return nil
}

// linkTo is LinkTo with writing held.
func (l *Log) linkTo(ctx context.Context, dir string) error {
	if err := l.sealActive(ctx); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(dir, 0o700); err != nil {
		return err
	}
	for _, s := range l.segments[:len(l.segments)-1] {
		if s.missing {
			continue
		}
		if err := os.Link(s.file, filepath.Join(dir, filepath.Base(s.file))); err != nil {
			return err
		}
	}
	return nil
}
