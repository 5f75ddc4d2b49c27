package devicehub

import (
	"bytes"
	"compress/flate"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/store"
)

const (
	// noteSpace has the records of devices.NoteKeeper, as compressed JSON. Each key is a context's ID,
	// a space and the note's name.
	noteSpace = "device-notes"
	// saveNotesAfter gathers the notes of many devices into one commit.
	saveNotesAfter = 2 * time.Second
	notesPerCommit = 1000
	// cleanNotesEvery is how often the notes of removed contexts are deleted.
	cleanNotesEvery = 24 * time.Hour
)

// notes holds the notes that are not on disk yet. They are written behind, so that no poll and no
// message waits for them.
type notes struct {
	mu      sync.Mutex         // guards unsaved
	unsaved map[string]*[]byte // JSON, by key
}

var _ devices.NoteKeeper = (*contextSink)(nil)

// ReadNote implements devices.NoteKeeper.
func (p *contextSink) ReadNote(name string, into any) {
	h, key := p.hub, p.id.String()+" "+name
	h.notes.mu.Lock()
	text := h.notes.unsaved[key]
	h.notes.mu.Unlock()

	var err error
	if text != nil {
		err = json.Unmarshal(*text, into)
	} else if p.slots.Load() != nil {
		err = h.readStoredNote(key, into)
	}
	if err != nil {
		h.log.Warn("cannot read what was noted about a device", "note", key, "error", err)
	}
}

func (h *Hub) readStoredNote(key string, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), commitTimeout)
	defer cancel()
	packed, found, err := h.store.Record(ctx, noteSpace, key)
	if !found {
		return err
	}
	return json.NewDecoder(flate.NewReader(bytes.NewReader(packed))).Decode(into)
}

// WriteNote implements devices.NoteKeeper.
func (p *contextSink) WriteNote(name string, value any) { p.hub.notes.write(p.id, name, value) }

func (n *notes) write(owner model.ContextID, name string, value any) {
	text, _ := json.Marshal(value) // notes are plain data
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.unsaved == nil {
		n.unsaved = map[string]*[]byte{}
	}
	n.unsaved[owner.String()+" "+name] = &text
}

// keepNotes stores notes until ctx ends.
func (h *Hub) keepNotes(ctx context.Context) {
	cleaned := time.Now().Add(time.Hour - cleanNotesEvery)
	for ; ctx.Err() == nil; backoff.Sleep(ctx, saveNotesAfter) {
		err := h.saveNotes(ctx)
		if err == nil && time.Since(cleaned) >= cleanNotesEvery {
			cleaned = time.Now()
			err = h.cleanNotes(ctx)
		}
		if err != nil && ctx.Err() == nil {
			h.log.Debug("what was noted about devices cannot be stored now", "error", err)
			backoff.Sleep(ctx, commitRetryDelay)
		}
	}
}

// saveNotes commits the unsaved notes. One that is too large for a record keeps its stored version.
func (h *Hub) saveNotes(ctx context.Context) error {
	h.notes.mu.Lock()
	taken := maps.Clone(h.notes.unsaved)
	h.notes.mu.Unlock()

	var packer *flate.Writer
	for keys := slices.Collect(maps.Keys(taken)); len(keys) > 0; {
		if packer == nil {
			packer, _ = flate.NewWriter(nil, flate.BestSpeed) // the level is valid
		}
		var changes []store.Change
		done, size := 0, 0
		for ; done < min(len(keys), notesPerCommit) && size < store.MaxRecordBytes; done++ {
			var packed bytes.Buffer
			packer.Reset(&packed)
			_, _ = packer.Write(*taken[keys[done]]) // a buffer cannot fail
			_ = packer.Close()
			if packed.Len() <= store.MaxRecordBytes {
				size += packed.Len()
				changes = append(changes, store.PutRecord{Space: noteSpace, Key: keys[done], Value: packed.Bytes()})
			}
		}
		if err := h.commitNotes(ctx, changes); err != nil {
			return err
		}

		h.notes.mu.Lock()
		for _, key := range keys[:done] {
			if h.notes.unsaved[key] == taken[key] {
				delete(h.notes.unsaved, key)
			}
		}
		h.notes.mu.Unlock()
		keys = keys[done:]
	}
	return nil
}

// cleanNotes deletes the notes of contexts that no longer exist. They stay for as long as the tree remembers
// the removal, which may be undone.
func (h *Hub) cleanNotes(ctx context.Context) error {
	var changes []store.Change
	err := h.store.Records(ctx, noteSpace, "", func(key string, _ []byte) error {
		owner, _, _ := strings.Cut(key, " ")
		id, _ := model.ParseContextID(owner) // no context has the zero ID
		if _, mayReturn := h.tree.Removed(id); !mayReturn && len(h.tree.ByID(id)) == 0 {
			changes = append(changes, store.DeleteRecord{Space: noteSpace, Key: key})
		}
		return nil
	})
	for some := range slices.Chunk(changes, notesPerCommit) {
		if err == nil {
			err = h.commitNotes(ctx, some)
		}
	}
	return err
}

func (h *Hub) commitNotes(ctx context.Context, changes []store.Change) error {
	if len(changes) == 0 {
		return nil
	}
	_, err := h.commits.Do(ctx, store.Commit{Class: store.ClassEvents, Changes: changes})
	return err
}
