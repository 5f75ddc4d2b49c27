package logfile

import (
	"cmp"
	"errors"
	"io/fs"
	"math"
	"path/filepath"
	"slices"
	"time"
)

// trail is the sequence of files that have had one name. The current file is read to its end before
// the next one starts. Former files are still watched, because their writer may continue until it
// reopens the log.
type trail struct {
	name    string
	atName  identity // the file that now has this name; zero if none, or if another trail has it
	current *file    // nil before the first file, and after a truncation
	past    []*file
	// since is the modification time of the last file that is gone. Older files were already read,
	// or are not wanted. While there is a current file, its written field is used instead.
	since int64
}

// Values of since for names that existed before the first start. No rotated files are read, and the
// current file is read from its beginning or from its end.
const (
	fromBeginning = math.MaxInt64
	fromEnd       = math.MaxInt64 - 1
)

// maxPast is how many former files of one name stay open, besides those whose new names match the
// path.
const maxPast = 2

// files returns the rotated files and the current one, oldest first.
func (t *trail) files() []*file {
	all := slices.Clone(t.past)
	if t.current != nil {
		all = append(all, t.current)
	}
	return all
}

// rotatedAway reports whether a file no longer has the trail's name.
func (t *trail) rotatedAway(f *file) bool { return f != t.current || t.atName != f.id }

// ended reports whether to move on to the next file. With multiline, it waits for the last event to
// complete.
func (t *trail) ended(multiline bool) bool {
	current := t.current
	if current == nil {
		return true
	}
	replaced := current.drained && t.atName != current.id
	flushed := current.offset == current.size || current.drainedWith >= flushMultiline
	return replaced && (!multiline || flushed)
}

// next opens the next file of a trail whose current file has ended, or returns nil if there is none
// yet. Files that were rotated in and out between two scans come first: they are unknown, and newer
// than the last file read.
func (f *follower) next(t *trail) (*file, error) {
	since := t.since
	if t.current != nil {
		since = t.current.modTime
	}
	if since < fromEnd {
		known := f.known()
		folder, base := realLocation(f.options.folder, t.name)
		missed, err := stableEntries(folder, func(name string) bool {
			if !rotated(base, name) || compressed(name) {
				return false
			}
			matchesPath := folder == f.options.folder && matches(f.options.name, name)
			return !matchesPath
		})
		if err != nil {
			return nil, err
		}
		missed = slices.DeleteFunc(missed, func(e entry) bool { return e.modTime < since || known[e.id] != nil })
		if len(missed) > 0 {
			return f.open(slices.MinFunc(missed, func(a, b entry) int { return cmp.Compare(a.modTime, b.modTime) }))
		}
	}
	if t.atName == (identity{}) {
		return nil, nil
	}
	return f.open(entry{path: filepath.Join(f.options.folder, t.name), id: t.atName})
}

// open opens a file if it is still the one that was listed. Otherwise it returns nil and requests a
// new scan. An unreadable file counts as gone, so that it does not block the others. After an
// error, the file may still exist.
func (f *follower) open(e entry) (*file, error) {
	next, err := openFile(e.path)
	if err == nil && next.id == e.id {
		return next, nil
	}
	f.stale = true
	if err == nil {
		next.close()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		err = nil
	}
	return nil, err
}

// switchToNext switches a trail to its next file, and reports whether there is one.
func (f *follower) switchToNext(t *trail) bool {
	next, err := f.next(t)
	if err != nil || next == nil {
		return false // Poll reports the error
	}
	if t.current == nil && t.since == fromEnd {
		if err := next.skipToEnd(); err != nil {
			next.close()
			return false
		}
	}
	if t.current != nil {
		t.past = append(t.past, t.current)
	}
	t.current, t.since = next, next.modTime
	f.dirty = true
	return true
}

// handleReplaced handles a file that no longer contains what was read from it. Truncation usually
// follows a copy (copytruncate), so the rest is read from that. It returns false if the search for a
// copy failed; the file is then kept for another attempt.
func (f *follower) handleReplaced(t *trail, old *file) bool {
	rest, err := f.copyOf(t, old.fingerprint, old)
	if err != nil {
		return false
	}
	seen := old.offset
	if rest != nil {
		rest.part = old.part
		rest.first = old.first
		rest.listed = old.listed
		seen = max(seen, rest.size)
	} else {
		f.counts.truncated.Add(1)
	}
	f.counts.lost.Add(max(0, old.verifiedSize-seen)) // written after the copy was made, and never read
	old.close()
	f.dirty, f.stale = true, true
	if old == t.current {
		t.current, t.since = rest, old.modTime
		return true
	}
	t.past = slices.DeleteFunc(t.past, func(p *file) bool { return p == old })
	if rest != nil {
		t.past = append(t.past, rest)
	}
	return true
}

// copyOf opens the newest unknown sibling that contains what was read, or returns nil. old is nil
// if the original is no longer open. The copy may be shorter than what was read, if the last lines
// came after it was made.
func (f *follower) copyOf(t *trail, read fingerprint, old *file) (*file, error) {
	if read.offset == 0 {
		return nil, nil
	}
	folder, base := realLocation(f.options.folder, t.name)
	all, err := stableEntries(folder, func(name string) bool { return (name == base || rotated(base, name)) && !compressed(name) })
	if err != nil {
		return nil, err
	}
	known := f.known()
	if old != nil {
		delete(known, old.id) // a network file system may require reopening it
	}
	slices.SortFunc(all, func(a, b entry) int { return cmp.Compare(b.modTime, a.modTime) })
	for _, e := range all {
		truncatedOriginal := old != nil && e.id == old.id && e.size < read.offset
		if e.size == 0 || known[e.id] != nil || truncatedOriginal {
			continue
		}
		found, err := f.open(e)
		if err != nil {
			return nil, err
		}
		if found == nil {
			continue
		}
		if found.size >= read.offset && read.matches(found.handle) && found.adopt(read) == nil {
			return found, nil
		}
		if found.size < read.offset && old != nil && old.startsLike(found) {
			if all, err := fingerprintAt(found.handle, found.size); err == nil && found.adopt(all) == nil {
				return found, nil
			}
		}
		found.close()
	}
	return nil, nil
}

// prune closes files that are no longer written. Those that match the path stay open while they
// exist, or they would be taken for new ones.
func (f *follower) prune(t *trail) {
	crowded := t.atName == (identity{}) && len(f.trails) >= maxFiles // other names need the slot
	unlisted := 0
	for _, p := range t.past {
		if !p.listed {
			unlisted++
		}
	}
	t.past = slices.DeleteFunc(t.past, func(p *file) bool {
		withinLimits := !crowded && unlisted <= maxPast
		wanted := p.links > 0 && (p.listed || withinLimits)
		if wanted || !p.idle() {
			return false
		}
		if !p.listed {
			unlisted--
		}
		p.close()
		f.dirty = true
		return true
	})
	dispensable := func(p *file) bool { return p.links == 0 || crowded && !p.listed }
	nameGone := t.atName == (identity{})
	if current := t.current; current != nil && nameGone {
		if current.idle() && dispensable(current) {
			t.current, t.since = nil, current.modTime
			current.close()
			f.dirty = true
		}
	}
}

// idle reports whether a rotated file was read to its end and has stopped changing.
func (f *file) idle() bool { return f.drained && f.drainedWith == flushAll }

// copyWithin is how long after its last write a prefix of another file counts as a copy in
// progress.
const copyWithin = 5 * time.Second

// isCopy reports whether a new file is a copy of a followed file that is about to be truncated. A
// copy in progress counts too: it is a growing prefix of the original. It must have a rotated name,
// because separate logs may begin alike.
func (f *follower) isCopy(e entry, now time.Time) bool {
	var originals []*file
	for _, t := range f.trails {
		if rotated(t.name, e.name) {
			originals = append(originals, t.files()...)
		}
	}
	if len(originals) == 0 {
		return false
	}
	other, err := openFile(e.path)
	if err != nil {
		return false
	}
	defer other.close()
	grows := now.UnixNano()-other.modTime < int64(copyWithin)
	for _, original := range originals {
		if original.offset == 0 {
			continue
		}
		fullCopy := other.size >= original.offset && original.matches(other.handle)
		copyInProgress := other.size < original.offset && grows && original.startsLike(other)
		if fullCopy || copyInProgress {
			return true
		}
	}
	return false
}
