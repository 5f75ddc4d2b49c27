package logfile

import (
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"banyan/devices"
	"banyan/model"
)

// follower reads all files of a device during one run of its stream.
//
// Each line becomes exactly one event: the read positions are stored together with the events, and
// a run resumes from them. Lines keep their order within a file, and from a rotated file to its
// successor. Lines are lost only if they are truncated, compressed or deleted before they are read.
type follower struct {
	options *options
	counts  *counts
	builder *eventBuilder
	events  devices.EventRecorder

	trails   []*trail
	lastScan time.Time // when the folder was last scanned
	scanned  int64     // the same time, comparable with modification times
	first    bool      // first start with this path: the existing files predate the device
	stale    bool      // the folder has changed since the last scan
	dirty    bool      // the read position (mark) has changed
	turn     int       // which trail is read first

	batch []model.Event
	bytes int // size of batch
}

// clockSlack is how far a file's modification time can lag our clock, because the kernel uses a
// coarse one.
const clockSlack = 20 * time.Millisecond

// known returns all open files.
func (f *follower) known() map[identity]*file {
	known := map[identity]*file{}
	for _, t := range f.trails {
		for _, p := range t.files() {
			known[p.id] = p
		}
	}
	return known
}

// matching returns the files that match the path, or none if the folder does not exist yet.
func (f *follower) matching() (all []entry, err error) {
	if f.options.hasWildcard() {
		all, err = entries(f.options.folder, func(name string) bool { return matches(f.options.name, name) && !compressed(name) })
	} else {
		all = make([]entry, 1)
		all[0], err = entryAt(f.options.folder, f.options.name)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrInvalid) {
		return nil, nil
	}
	return all, err
}

// scan lists the folder to see which file has which name. If that fails, the last result stays in
// use.
func (f *follower) scan(now time.Time) {
	f.lastScan, f.stale = now, false
	found, err := f.matching()
	if err != nil {
		return // Poll reports the error
	}
	scanned := now.Add(-clockSlack).UnixNano()
	known := f.known()
	for _, p := range known {
		p.listed = false
	}
	for _, t := range f.trails {
		t.atName = identity{}
	}

	for _, e := range found {
		at := slices.IndexFunc(f.trails, func(t *trail) bool { return t.name == e.name })
		if p := known[e.id]; p != nil {
			p.listed = true
			if at >= 0 && f.trails[at].current == p {
				f.trails[at].atName = e.id
			}
			continue
		}
		if f.options.hasWildcard() && f.isCopy(e, now) {
			continue
		}
		if at < 0 {
			if len(f.trails) >= maxFiles {
				continue // too many files; Poll reports this
			}
			at = len(f.trails)
			f.trails = append(f.trails, f.newTrail(e.name))
			f.dirty = true
		}
		f.trails[at].atName = e.id
	}

	for _, t := range f.trails {
		f.prune(t)
	}
	f.trails = slices.DeleteFunc(f.trails, func(t *trail) bool {
		noFiles := t.current == nil && len(t.past) == 0 && t.atName == (identity{})
		return noFiles && f.options.hasWildcard()
	})
	f.dirty = f.dirty || f.first
	f.first, f.scanned = false, scanned
}

// newTrail creates the trail for a name that is not followed yet.
func (f *follower) newTrail(name string) *trail {
	t := &trail{name: name, since: f.scanned}
	if f.first {
		t.since = fromEnd
		if f.options.fromBeginning {
			t.since = fromBeginning
		}
	}
	return t
}

// collect reads from all files until the batch is full, and reports whether there may be more.
func (f *follower) collect(now time.Time) (more bool) {
	for i := range f.trails {
		t := f.trails[(f.turn+i)%len(f.trails)]
		for _, p := range t.files() {
			busy, err := f.readChunk(t, p, now)
			if err != nil {
				busy = f.handleReplaced(t, p)
			}
			more = more || busy
		}
		if f.full() {
			f.turn = (f.turn + i + 1) % len(f.trails)
			return true
		}
		if t.ended(f.options.eventStart != nil) && f.switchToNext(t) {
			more = true
		}
	}
	return more
}

func (f *follower) full() bool { return len(f.batch) >= maxEvents || f.bytes >= maxBatch }

// readChunk reads one chunk of a file, and reports whether there is more. The only error that it
// returns is errReplaced; other errors are retried, and Poll reports them.
func (f *follower) readChunk(t *trail, p *file, now time.Time) (more bool, err error) {
	if f.full() {
		return true, nil
	}
	if err := p.refresh(now); err != nil {
		return false, replacedOnly(err)
	}
	mode := f.flushMode(p, t.rotatedAway(p), now)
	if p.drained && p.drainedWith >= mode {
		return false, nil
	}
	data, before, err := p.read()
	if err != nil {
		return false, replacedOnly(err)
	}
	rest := data[before:]
	whole := p.offset+int64(len(rest)) >= p.size
	if !whole {
		mode = flushNothing
	}
	used := f.addEvents(t, p, rest, mode)
	if used > 0 {
		p.advance(data, before, used)
	}
	p.drained = used == 0 || whole && !f.full()
	p.drainedWith = mode
	return !p.drained, nil
}

// replacedOnly returns errReplaced if err means that the file was replaced, and otherwise nil.
func replacedOnly(err error) error {
	if errors.Is(err, errReplaced) || errors.Is(err, syscall.ESTALE) {
		return errReplaced
	}
	return nil
}

// flushMode decides how to treat a file's incomplete end, from how long the file has been unchanged.
func (f *follower) flushMode(p *file, rotatedAway bool, now time.Time) flushMode {
	quiet := now.Sub(p.changed)
	switch {
	case rotatedAway && quiet >= f.options.intervals.partialLine:
		return flushAll
	case f.options.eventStart != nil && quiet >= f.options.intervals.multiline:
		return flushMultiline
	}
	return flushNothing
}

// addEvents converts a file's next data to events, and returns the number of bytes consumed.
func (f *follower) addEvents(t *trail, p *file, data []byte, mode flushMode) (used int) {
	text := string(data)
	f.builder.parser.setModTime(time.Unix(0, p.modTime))
	origin := textOrigin{first: &p.first}
	if f.options.hasWildcard() {
		origin.path = filepath.Join(f.options.folder, t.name)
	}
	frame := f.options.framing(p, data)
	origin.encoding = frame.encoding
	for !f.full() {
		used += frame.padding(data[used:], p.offset+int64(used), p.part == 0)
		size, whole := frame.next(data[used:], mode)
		if size == 0 {
			return used
		}
		origin.part = 0
		if !whole || p.part > 0 {
			origin.part = int(p.part) + 1
		}
		if units := frame.separate(data[used : used+size]); units != nil {
			for _, unit := range units {
				f.emit(p, &frame, unit, string(unit), origin)
			}
		} else {
			f.emit(p, &frame, data[used:used+size], text[used:used+size], origin)
		}
		p.part = int64(origin.part)
		if whole {
			p.part = 0
		}
		used += size
	}
	return used
}

// emit adds the event of one unit, given as bytes and as a string, to the batch.
func (f *follower) emit(p *file, frame *framing, data []byte, text string, origin textOrigin) {
	end := len(data) - frame.lineEnd(data)
	if end == 0 || origin.part == 0 && frame.blank(text[:end]) { // an empty line does not become an event
		return
	}
	f.batch = append(f.batch, model.Event{})
	e := &f.batch[len(f.batch)-1]
	f.bytes += f.builder.event(e, data[:end:end], text[:end], origin)
	if origin.part == 1 {
		p.first = model.Event{Time: e.Time, Source: strings.Clone(e.Source), Severity: e.Severity}
	}
}
