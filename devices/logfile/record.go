package logfile

import (
	"context"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
)

// storeBackoff spaces the attempts to store events.
var storeBackoff = backoff.Policy{First: 250 * time.Millisecond, Max: 10 * time.Second}

// run follows the files until ctx ends. changes signals changes in the folder.
func (f *follower) run(ctx context.Context, changes <-chan folderChange) error {
	defer f.close()
	for ctx.Err() == nil {
		now := time.Now()
		if f.stale || now.Sub(f.lastScan) >= f.options.intervals.scan {
			f.scan(now)
		}
		more := f.collect(now)
		for more && !f.full() {
			more = f.collect(now)
		}
		if err := f.record(ctx); err != nil {
			return err
		}
		if !more {
			f.wait(ctx, changes)
		}
	}
	return ctx.Err()
}

func (f *follower) close() {
	for _, p := range f.known() {
		p.close()
	}
}

// wait waits until there may be something to read.
func (f *follower) wait(ctx context.Context, changes <-chan folderChange) {
	files, waiting := int64(0), int64(0)
	for _, t := range f.trails {
		for _, p := range t.files() {
			files++
			waiting += p.size - p.offset
		}
	}
	f.counts.files.Store(files)
	f.counts.waiting.Store(waiting)
	pause := f.options.intervals.scan
	if waiting > 0 {
		pause /= 4 // a line or an event that is not complete yet
	}
	timer := time.NewTimer(pause)
	defer timer.Stop()
	select {
	case n := <-changes:
		f.stale = f.stale || n == changeNames
	case <-timer.C:
	case <-ctx.Done():
	}
}

// record stores the batch together with the read positions. While the log is full or unavailable it
// retries, and reading pauses.
func (f *follower) record(ctx context.Context) error {
	if len(f.batch) == 0 && !f.dirty {
		return nil
	}
	f.counts.received.Add(int64(len(f.batch)))
	f.counts.unparsed.Add(f.builder.unparsed)
	f.counts.unknownTime.Add(f.builder.unknownTime)
	f.counts.unknownEncoding.Add(f.builder.unknownEncoding)
	if f.builder.unknownEncoding > 0 {
		devices.ReportUndecodable(f.events, f.builder.undecodable)
	}
	f.builder.unparsed = 0
	f.builder.unknownTime = 0
	f.builder.unknownEncoding = 0
	mark := f.mark().encode()
	for failures := 1; ; failures++ {
		err := f.events.Record(ctx, f.batch, mark)
		if err == nil {
			break
		}
		if kind := model.KindOf(err); ctx.Err() != nil || kind != model.KindExhausted && kind != model.KindUnavailable {
			return err // the stored mark shows the next run whether they were stored
		}
		f.counts.storeErr.Store(&err)
		if !storeBackoff.Wait(ctx, failures) {
			return ctx.Err()
		}
	}
	f.counts.storeErr.Store(nil)
	f.counts.stored.Add(int64(len(f.batch)))
	clear(f.batch)
	f.batch = f.batch[:0]
	f.bytes = 0
	f.dirty = false
	return nil
}

// mark returns the read positions, including the current batch.
func (f *follower) mark() *mark {
	m := &mark{path: filepath.Join(f.options.folder, f.options.name), scanned: f.scanned}
	for _, t := range f.trails {
		marked := markedTrail{name: t.name, since: t.since, hasCurrent: t.current != nil}
		for _, p := range t.files() {
			marked.files = append(marked.files, markedFile{id: p.id, fingerprint: p.fingerprint, part: p.part, modTime: p.modTime})
		}
		m.trails = append(m.trails, marked)
	}
	return m
}

// newFollower creates a follower that resumes at the stored mark.
func newFollower(ctx context.Context, o *options, c *counts, events devices.EventRecorder) (*follower, error) {
	f := &follower{options: o, counts: c, events: events, builder: newEventBuilder(o), first: true, stale: true}
	stored, err := events.Mark(ctx)
	if err != nil || stored == nil {
		return f, err
	}
	m, err := decodeMark(stored)
	if err != nil {
		return nil, err
	}
	f.scanned = m.scanned
	f.first = m.path != filepath.Join(o.folder, o.name)
	if filepath.Dir(m.path) != o.folder {
		return f, nil
	}
	for _, marked := range m.trails {
		if !matches(o.name, marked.name) {
			continue
		}
		if err := f.restore(marked); err != nil {
			f.close()
			return nil, err
		}
	}
	return f, nil
}

// errEmpty reports an empty folder in which files were followed before.
var errEmpty = errors.New("the files are gone; their file system may not be mounted yet")

// restore finds a trail's files again: by inode, under any name in their folder, or else by
// content. It fails if it cannot tell whether they exist, because forgetting them would reread them
// from the start when they come back.
func (f *follower) restore(marked markedTrail) error {
	t := &trail{name: marked.name, since: marked.since}
	f.trails = append(f.trails, t)
	folder, _ := realLocation(f.options.folder, t.name)
	all, err := stableEntries(folder, func(string) bool { return true })
	danglingLink := func() bool { return !f.options.hasWildcard() && dangles(filepath.Join(f.options.folder, t.name)) }
	switch {
	case errors.Is(err, fs.ErrPermission) && f.options.hasWildcard():
		err = nil // one unreadable file must not block the others
	case err == nil && (len(all) == 0 || danglingLink()):
		err = errEmpty
	}
	if err != nil && slices.ContainsFunc(marked.files, func(m markedFile) bool { return m.offset > 0 }) {
		return explain(folder, err)
	}
	for i, m := range marked.files {
		last := marked.hasCurrent && i == len(marked.files)-1
		if last {
			t.since = m.modTime
		}
		if last && m.offset == 0 {
			continue // it will be picked up as a new file
		}
		p, err := f.reopen(t, m, all)
		switch {
		case err != nil:
			return explain(folder, err)
		case p == nil && last:
			f.counts.truncated.Add(1)
		case p == nil: // it was read to its end, and is deleted or compressed now
		case last:
			t.current = p
		default:
			t.past = append(t.past, p)
		}
	}
	return nil
}

// reopen finds the file of a stored read position, or a copy of it. It returns nil if there is none.
func (f *follower) reopen(t *trail, m markedFile, all []entry) (*file, error) {
	for _, e := range all {
		if e.id != m.id || e.size < m.offset {
			continue
		}
		p, err := f.open(e)
		if err != nil {
			return nil, err
		}
		if p != nil {
			if m.matches(p.handle) && p.adopt(m.fingerprint) == nil {
				p.part = m.part
				return p, nil
			}
			p.close()
		}
	}
	p, err := f.copyOf(t, m.fingerprint, nil)
	if p != nil {
		p.part = m.part
	}
	return p, err
}
