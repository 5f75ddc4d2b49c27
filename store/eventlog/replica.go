package eventlog

import (
	"context"
	"errors"
	"path/filepath"

	"banyan/model"
	"banyan/store"
)

// Stamp returns the last replicated entry in the log, or the zero Stamp.
func (l *Log) Stamp() store.Stamp {
	l.writing.Lock()
	defer l.writing.Unlock()
	return l.active.applied
}

// Applied returns the index of Stamp.
func (l *Log) Applied() uint64 { return l.Stamp().Index }

// Numbering returns the epochs in which the log was written, which must not be changed, and the
// number of the node's newest own event. It does not wait for a write.
func (l *Log) Numbering() (epochs model.Chain, last uint64) {
	last = l.numbered.Load()
	return *l.chain.Load(), last
}

// ApplyEntry is Write for a replicated entry, whose events are numbered in the given epoch.
func (l *Log) ApplyEntry(at store.Stamp, epoch model.Epoch, group []*Recording) ([]model.Position, error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.extent != nil { // the entries store how far retention has come
		l.byEntries = true
		_, err := l.store.KeepExtent(l.cfg.Log, []byte{})
		if err := errors.Join(err, l.removeExtent()); err != nil {
			return nil, eventFailure("writing", err)
		}
	}
	l.epoch = epoch
	return l.write(group, at)
}

// Apply is ApplyEntry for an entry of which only the index is known.
func (l *Log) Apply(index uint64, epoch model.Epoch, group []*Recording) ([]model.Position, error) {
	return l.ApplyEntry(store.Stamp{Index: index}, epoch, group)
}

// CopyTo is LinkTo for another member. It adds the newest segment, which has no events then, but
// holds the marks, the coverage and the applied index.
func (l *Log) CopyTo(ctx context.Context, dir string) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.linkTo(ctx, dir); err != nil {
		return err
	}
	return l.active.session.CopyTo(filepath.Join(dir, filepath.Base(l.active.file)))
}
