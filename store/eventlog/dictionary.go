package eventlog

import (
	"context"
	"fmt"
	"hash/crc32"

	"banyan/model"
	"banyan/store/internal/sqlite"
)

// dictionary looks up a segment's words for one reader, without holding a lock.
type dictionary struct {
	ordinal uint64
	words   []string
	load    func() ([]string, error)

	contextWord int64 // the word that was last decoded as a context; 0 for none
	contextID   model.ContextID
}

func (s *segment) dictionary(ctx context.Context) *dictionary {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return &dictionary{ordinal: s.ordinal, words: s.words, load: func() ([]string, error) { return s.loadWords(ctx) }}
}

// word returns the text for an ID. Words are committed with their events, so the word of any
// readable event exists.
func (d *dictionary) word(id int64) (string, error) {
	if id < 0 || id >= int64(len(d.words)) {
		words, err := d.load()
		if err != nil {
			return "", err
		}
		d.words = words
		if id < 0 || id >= int64(len(words)) {
			return "", model.Errorf(model.KindCorrupt, "segment %d of the event log has no word %d", d.ordinal, id)
		}
	}
	return d.words[id], nil
}

// resolve sets an event's context, source and name.
func (d *dictionary) resolve(e *model.Event, context, source, name int64) (err error) {
	if context == 0 || context != d.contextWord {
		raw, err := d.word(context)
		if err != nil {
			return err
		}
		id, err := sqlite.DecodeID([]byte(raw))
		if err != nil {
			return err
		}
		d.contextWord, d.contextID = context, id
	}

	e.Context = d.contextID
	if e.Source, err = d.word(source); err == nil {
		e.Name, err = d.word(name)
	}
	return err
}

// loadWords loads the dictionary entries not yet in memory. It returns them all, because sealing
// may clear s.words at any time.
func (s *segment) loadWords(ctx context.Context) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.db == nil {
		return nil, errSegmentGone
	}
	rows, err := s.db.QueryContext(ctx, "SELECT id, text, checksum FROM words WHERE id >= ?1 ORDER BY id", max(len(s.words), 1))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	if len(s.words) == 0 {
		s.words = []string{""} // IDs begin at 1
	}

	for rows.Next() {
		var id int64
		var text []byte
		var sum uint32
		if err := rows.Scan(&id, &text, &sum); err != nil {
			return nil, err
		}
		if id != int64(len(s.words)) || sum != wordSum(id, string(text)) {
			return nil, model.Errorf(model.KindCorrupt, "word %d of segment %d of the event log is damaged", id, s.ordinal)
		}
		s.words = append(s.words, string(text))
	}
	return s.words, rows.Err()
}

// wordSum returns the checksum of a dictionary row.
func wordSum(id int64, text string) uint32 {
	return crc32.Checksum(fmt.Appendf(nil, "%d:%s", id, text), sqlite.Castagnoli)
}
